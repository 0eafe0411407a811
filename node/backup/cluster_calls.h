// Requests that backup and migration share. Thread: any; calls block.
#pragma once

#include <chrono>
#include <string>
#include <thread>

#include "node/backup/failure.h"

namespace aspen::backup {

// The cluster's id and current revision, by a linearizable read: a stale member cannot answer it.
[[nodiscard]] inline Outcome<etcdserverpb::ResponseHeader> current_header(client::Client& client) {
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  return client.range(request).map([](const auto& response) { return response.header(); });
}

// Retries `call` on transient failures for a minute, which covers a leader election. Each attempt
// may have taken effect, so the call must be idempotent.
template <class Call, class IsTransient = bool (*)(const Failure&)>
[[nodiscard]] auto retry_transient(const Call& call, IsTransient is_transient = client::may_pass) {
  constexpr auto pause = std::chrono::milliseconds(200);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while (true) {
    auto outcome = call();
    if (outcome || !is_transient(outcome.error()) || std::chrono::steady_clock::now() >= deadline) {
      return outcome;
    }
    std::this_thread::sleep_for(pause);
  }
}

}  // namespace aspen::backup
