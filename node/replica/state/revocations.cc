#include "node/replica/state/revocations.h"

#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/replica/errors.h"

namespace aspen::replica {

void Revocations::add(kv::LeaseId lease, CommandResponder&& responder) {
  if (waiting_.size() >= limits::physical_waits_max) return responder.fail(error_timed_out);
  waiting_.emplace(lease, std::move(responder));
}

void Revocations::applied(const kv::Store& store, const ReplyHeader& header) noexcept {
  ASPEN_ASSERT(header.revision == store.revision());
  idle_ticks_ = 0;
  for (auto at = waiting_.begin(); at != waiting_.end();) {
    const auto each = at++;
    if (store.revoking(each->first)) continue;
    each->second.reply(CommandReply{header, kv::LeaseRevokeResponse{header.revision}});
    waiting_.erase(each);
  }
}

void Revocations::tick() noexcept {
  constexpr std::uint64_t idle_ticks_max = 300;  // 30 s
  if (++idle_ticks_ == idle_ticks_max) fail(error_timed_out);
}

void Revocations::fail(const Error& error) noexcept {
  for (auto& [lease, responder] : std::exchange(waiting_, {})) responder.fail(error);
}

}  // namespace aspen::replica
