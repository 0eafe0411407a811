#include "tests/sim/node/border.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/wire/raft_codec.h"
#include "node/wire/snapshot_codec.h"

namespace aspen::sim::node {

namespace {

void take(const HardState& state, OnDisk& disk) {
  disk.term = state.term;
  disk.vote.reset();
  if (state.vote) disk.vote = state.vote->id.value;
}

}  // namespace

// What a log recovers it has made durable.
WatchedLog::WatchedLog(std::shared_ptr<LogStore> log, OnDisk& disk)
    : log_(std::move(log)), disk_(disk) {
  ASPEN_ASSERT(log_ != nullptr);
  take(log_->recovered().hard_state, disk_);
  disk_.last = log_->recovered().last;
  written_ = disk_;
}

Result<void> WatchedLog::append(const LogBatch& batch) {
  Result<void> appended = log_->append(batch);
  if (!appended) return appended;
  if (batch.hard_state) take(*batch.hard_state, written_);
  written_.last = log_->last();
  // What was there may be gone from now on.
  if (batch.truncate_from) disk_.last = std::min(disk_.last, *batch.truncate_from - 1);
  if (batch.reset) disk_.last = std::min(disk_.last, batch.reset->purged.index);
  return appended;
}

void WatchedLog::sync(std::function<void(Result<void>)> done) {
  log_->sync([this, then = written_, done = std::move(done)](Result<void> synced) {
    if (synced) disk_ = then;
    done(std::move(synced));
  });
}

void WatchedPeers::cast(std::vector<replica::OutgoingCast> casts) {
  for (const replica::OutgoingCast& each : casts) {
    if (each.type != wire::cast_raft) continue;
    const Result<raft::Message> message = wire::decode_raft(
        each.tail.empty() ? each.payload
                          : Bytes(std::string(each.payload.view()).append(each.tail.view())));
    ASPEN_ASSERT(message.has_value());
    heard_.raft(each.to, *message);
  }
  peers_.cast(std::move(casts));
}

void WatchedPeers::transfer(replica::OutgoingCast cast) {
  if (cast.type == wire::cast_snapshot) {
    const Result<snapshot::Message> message = wire::decode_snapshot(cast.payload);
    ASPEN_ASSERT(message.has_value());
    heard_.snapshot(cast.to, *message);
  }
  peers_.transfer(std::move(cast));
}

}  // namespace aspen::sim::node
