#include "node/replication/prefix/prefix_fence.h"

#include <algorithm>
#include <random>

#include "node/backup/cluster_calls.h"
#include "node/base/printable.h"
#include "node/history/revision_bump.h"
#include "node/platform/posix/clock.h"
#include "node/replication/migration/fenced_walk.h"
#include "node/replication/migration/write_batcher.h"

namespace aspen::replication {

auth::Fence FenceList::of(const std::string& prefix) const {
  const auto found = std::ranges::find(fences, prefix, &auth::Fence::prefix);
  return found == fences.end() ? auth::Fence{prefix} : *found;
}

std::int64_t FenceList::revision_to_unfence(const std::string& prefix) const {
  const auth::Fence fence = of(prefix);
  if (fence.state != auth::Fence::State::moved) return 0;
  return history::bumped_revision(revision, platform::posix::PosixClock().wall());
}

Outcome<FenceList> list_fences(client::Client& client) {
  const auto listed = client.fences();
  if (!listed) return tl::unexpected(listed.error());
  FenceList list{listed->header().cluster_id(), listed->header().revision()};
  for (const aspen::v1::Fence& each : listed->fences())
    list.fences.push_back({each.prefix(), static_cast<auth::Fence::State>(each.state()),
                           each.token(), 0, each.completed_revision()});
  return list;
}

std::uint64_t new_fencing_token() {
  std::random_device device;
  return std::uniform_int_distribution<std::uint64_t>(1)(device);
}

Outcome<std::int64_t> PrefixFence::send(auth::Fence::State state,
                                        aspen::v1::SetFenceRequest request) {
  aspen::v1::Fence& fence = *request.mutable_fence();
  fence.set_prefix(prefix_);
  fence.set_state(static_cast<aspen::v1::FenceState>(state));
  fence.set_token(token_);
  return retry_transient([&] { return client_.set_fence(request); }).map([](const auto& set) {
    return set.header().revision();
  });
}

Outcome<void> PrefixFence::record_complete(std::int64_t copied_revision) {
  aspen::v1::SetFenceRequest request;
  request.set_copied_revision(copied_revision);
  return send(auth::Fence::State::restoring, std::move(request)).map([](std::int64_t) {});
}

Outcome<void> PrefixFence::discard() {
  const auth::Fence held{prefix_, auth::Fence::State::restoring, token_};
  WriteBatcher writes(client_, held);
  for (client::RangeWalk keys = walk_prefix(client_, held);; keys.next()) {
    const auto pair = retry_transient([&keys] { return keys.now(); });
    if (!pair) return tl::unexpected(pair.error());
    if (*pair == nullptr) return writes.flush();
    if (auto erased = writes.erase((*pair)->key()); !erased) return erased;
  }
}

Outcome<std::int64_t> PrefixFence::begin_import() {
  return send(auth::Fence::State::restoring, {});
}

Outcome<std::int64_t> PrefixFence::make_read_only() {
  return send(auth::Fence::State::read_only, {});
}

Outcome<std::int64_t> PrefixFence::mark_moved(std::int64_t copied_revision,
                                              std::int64_t return_revision) {
  aspen::v1::SetFenceRequest request;
  request.set_copied_revision(copied_revision);
  request.mutable_fence()->set_return_revision(return_revision);
  return send(auth::Fence::State::moved, std::move(request));
}

Outcome<std::int64_t> PrefixFence::lift(std::int64_t revision_min) {
  aspen::v1::SetFenceRequest request;
  request.set_min_revision(revision_min);
  return send(auth::Fence::State::none, std::move(request));
}

Outcome<auth::Fence> PrefixFence::begin_restore(ExistingKeys existing, std::int64_t revision_min) {
  aspen::v1::SetFenceRequest request;
  request.set_min_revision(revision_min);
  request.set_require_empty(existing == ExistingKeys::refuse);
  auto begun = send(auth::Fence::State::restoring, std::move(request));
  if (begun) return auth::Fence{prefix_, auth::Fence::State::restoring, token_};
  if (begun.error().reason == Reason::prefix_not_empty) {
    begun.error().message = "the destination has keys with the prefix " + printable(prefix_) +
                            ": pass --replace to replace them all. Nothing was changed";
  }
  return tl::unexpected(begun.error());
}

}  // namespace aspen::replication
