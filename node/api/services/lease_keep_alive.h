// One stream of etcdserverpb.Lease.LeaseKeepAlive: each request renews a lease and is answered in
// its turn; renewals are under way together.
//
// Owner: the call. Thread: any. Bound: limits::lease_renewals_max requests whose answers
// the client has not taken.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "node/api/services/handler.h"

namespace aspen::services {

class LeaseKeepAlive final : public rpc::StreamHandler,
                             public std::enable_shared_from_this<LeaseKeepAlive> {
 public:
  explicit LeaseKeepAlive(CallPtr call) : call_(std::move(call)) {}

  void on_open() override { call_->receive(); }
  void on_request(std::string_view message) override;
  void on_half_close() override;
  void on_sent() override;

 private:
  void on_renewed(std::uint64_t number, const pipeline::Reply<kv::LeaseRenewal>& renewed);
  // Preconditions of both: the lock is held.
  void send_answers();
  [[nodiscard]] std::size_t outstanding() const noexcept { return answers_.size() + untaken_; }

  const CallPtr call_;

  std::mutex mutex_;  // of what follows
  // In the order of the requests; absent while it is awaited.
  std::deque<std::optional<rpc::Message>> answers_;
  std::uint64_t first_ = 0;  // the number of the first of them
  std::size_t untaken_ = 0;  // sent, and not taken by the client
  bool receiving_ = true;    // the next request is awaited
  bool half_closed_ = false;
};

}  // namespace aspen::services
