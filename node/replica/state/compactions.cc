#include "node/replica/state/compactions.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/base/limits.h"
#include "node/replica/errors.h"

namespace aspen::replica {

namespace {
constexpr Duration secure_wait_max = std::chrono::seconds(3);
}  // namespace

void Compactions::add(Waiting&& waiting, CommandReply&& reply, kv::Revision to_clean, Instant now) {
  if (held_.size() >= limits::physical_waits_max) return waiting.responder.fail(error_timed_out);
  // Liveness: a member that cannot flush must not make the compaction time out.
  const Instant secure_by = now + std::min(secure_wait_max, (waiting.deadline - now) / 2);
  held_.push_back(
      {std::move(waiting.responder), std::move(reply), to_clean, waiting.index, secure_by});
}

void Compactions::answer_complete(kv::Revision cleaned, Index secured, Instant now) noexcept {
  for (auto held = held_.begin(); held != held_.end();) {
    const bool deleted = held->to_clean == 0 || held->to_clean <= cleaned;
    if (deleted && (held->index <= secured || now >= held->secure_by)) {
      held->responder.reply(std::move(held->reply));
      held = held_.erase(held);
    } else {
      ++held;
    }
  }
}

bool Compactions::awaits_deletion() const noexcept {
  return std::ranges::any_of(held_, [](const Held& each) { return each.to_clean > 0; });
}

void Compactions::answer_all() noexcept {
  for (Held& held : std::exchange(held_, {})) held.responder.reply(std::move(held.reply));
}

void Compactions::fail(const Error& error) noexcept {
  for (Held& held : std::exchange(held_, {})) held.responder.fail(error);
}

}  // namespace aspen::replica
