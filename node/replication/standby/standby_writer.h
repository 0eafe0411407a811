// One session of a follower on its standby. It splits batches into commands, and repeats a command
// until it has a definite answer; the sequence number makes that safe.
//
// Owner: the follower; the client outlives it. Thread: one; calls block. After a failure, begin()
// must start a new session.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <stop_token>
#include <string>
#include <utility>

#include "node/kv/replication_batch.h"
#include "node/port/state_store.h"
#include "node/replication/outcome.h"

namespace aspen::replication {

// Whether the changes of one revision can only come from a delete of a whole range.
[[nodiscard]] bool is_large_delete(std::span<const kv::KeyValue> revision);

class StandbyWriter {
 public:
  using OnRetry = std::function<void(const Failure&)>;
  StandbyWriter(client::Client& standby, std::stop_token stop, OnRetry on_retry)
      : standby_(standby), stop_(std::move(stop)), on_retry_(std::move(on_retry)) {}

  // Fails unless the standby is still on this timeline.
  [[nodiscard]] Outcome<v1::StandbyStatus> begin(const std::string& source, std::uint64_t timeline);
  [[nodiscard]] std::uint64_t session() const noexcept { return session_; }

  // A batch of any size, which follows the standby's revision.
  [[nodiscard]] Outcome<void> replay(kv::ReplicationBatch batch);
  // Replaces the standby's data. `base` describes the view, and has its policy and its sync.
  [[nodiscard]] Outcome<void> copy(const StateView& view, kv::ReplicationBatch base,
                                   const Meter& meter);

 private:
  // Gives a batch with users its token key. True if that must replace the standby's.
  [[nodiscard]] Outcome<bool> add_token_key(kv::ReplicationBatch& batch);
  [[nodiscard]] Outcome<void> send(kv::ReplicationBatch& batch);
  // Sends the batch as far as `through`, and leaves an empty one that follows it.
  [[nodiscard]] Outcome<void> flush(kv::ReplicationBatch& batch, kv::Revision through);
  [[nodiscard]] Outcome<void> erase(kv::ReplicationBatch& before, const kv::EraseRequest& range,
                                    kv::Revision revision);
  // Returns the standby's revision. A base copy waits for space, so that it need not start again.
  [[nodiscard]] Outcome<kv::Revision> submit(v1::ReplayRequest& request, bool waits_for_space);

  client::Client& standby_;
  const std::stop_token stop_;
  const OnRetry on_retry_;
  std::uint64_t session_ = 0;
  std::uint64_t sequence_ = 0;
};

}  // namespace aspen::replication
