// The Applier takes over a snapshot.
#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/failpoint.h"
#include "node/replica/errors.h"
#include "node/replica/mutants.h"
#include "node/replica/state/applier.h"

namespace aspen::replica {

void Applier::on(InstallState&& message, Context&) noexcept {
  ASPEN_ASSERT(message.id.index.value > 0);
  ASPEN_ASSERT(!installed_.has_value());
  if (damaged_ || (!ended_ && parts_.state.damage())) return replace_damaged(message);
  if (ended_) return;
  StateInstalled done{parts_.boot, {}, Index(), 0};
  const bool behind =
      store_->applied().index < message.id.index || mutant_active(Mutant::older_snapshot_installed);
  if (behind && !install(message, done)) return;
  done.applied = store_->applied().index;
  done.revision = store_->revision();
  installed_ = std::move(done);
  tell_installed();
}

// The replica starts again on the new state, so this actor does not open it.
void Applier::replace_damaged(const InstallState& message) noexcept {
  stop_applying();
  const Result<void> installed = parts_.state.install(message.directory);
  if (!installed && installed.error().code != Code::corrupt) {
    return parts_.fatal.fail("state", installed.error());
  }
  installed_ = StateInstalled{parts_.boot, installed, message.id.index, 0, true};
  tell_installed();
}

void Applier::on(DiscardState&& message, Context&) noexcept {
  if (message.reason != nullptr) {
    stop_applying(error_stale);
    parts_.state.mark_damaged(message.reason);
  }
  if (!parts_.state.damage()) return;  // a snapshot came before
  stop_applying();
  parts_.state.discard();
}

bool Applier::install(const InstallState& message, StateInstalled& done) noexcept {
  ASPEN_FAILPOINT("raftBeforeApplySnap");
  const Result<void> installed = parts_.state.install(message.directory);
  if (!installed && installed.error().code == Code::corrupt) {
    done.result = installed;  // the old state stays
    return true;
  }
  ASPEN_FAILPOINT("applyBeforeOpenSnapshot");
  Result<kv::Store> store = installed ? kv::Store::open(parts_.state, parts_.recent_keys_bytes)
                                      : tl::unexpected<Error>(installed.error());
  if (store && store->applied() != message.id) {
    store = fail(Code::corrupt, "the installed snapshot does not match its metadata");
  }
  if (!store) {
    ended_ = true;
    parts_.fatal.fail("state", store.error());
    return false;
  }
  // Only a diverged state is ahead of a newer snapshot. Its watches need a restart of the replica.
  done.replaced_damaged = store->revision() < store_->revision();
  store_.emplace(std::move(*store));
  publish_position();
  tell_watches({});
  publish_policy();
  ++lease_commands_;  // those within the snapshot
  ASPEN_ASSERT(store_->applied() == message.id);
  skip_to_installed();
  return true;
}

// What was to be applied up to there is part of the snapshot: with what result, nobody knows.
void Applier::skip_to_installed() noexcept {
  const Index applied = store_->applied().index;
  while (!entries_.empty() && entries_.front().id.index <= applied) entries_.pop_front();
  if (!entries_.empty() && entries_.front().id.index != applied + 1) entries_.clear();
  while (!waiting_.empty() && waiting_.front().index <= applied) {
    waiting_.front().responder.fail(error_timed_out);
    waiting_.pop_front();
  }
  compactions_.fail(error_timed_out);
  revocations_.applied(*store_, header(term_));
  committed_ = std::max(committed_, applied);
  durable_ = std::max(durable_, applied);
  flush_pace_.flushed(parts_.clock.now());
  sizes_ = parts_.state.sizes();
  ASPEN_ASSERT(durable_ <= store_->applied().index);
  ASPEN_ASSERT(committed_ >= store_->applied().index);
}

void Applier::tell_installed() noexcept {
  if (!installed_) return;
  if (parts_.raft.tell(std::move(*installed_))) installed_.reset();
}

}  // namespace aspen::replica
