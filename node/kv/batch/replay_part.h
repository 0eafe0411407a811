// The cluster's role and timelines, and the replay of its source on a standby.
#pragma once

#include <memory>
#include <utility>

#include "node/base/error.h"
#include "node/base/replication.h"
#include "node/kv/batch/fence_part.h"
#include "node/kv/replication_batch.h"

namespace aspen::kv {

class ReplayPart : private BatchPart {
 public:
  struct Targets {
    AccessPart& access;
    QuotaPart& quotas;
    LeasePart& leases;
    KeyPart& keys;
    FencePart& fences;
  };
  ReplayPart(BatchDraft& draft, std::shared_ptr<const Replication> record, const Targets& to)
      : BatchPart(draft),
        record_(std::move(record)),
        access_(to.access),
        quotas_(to.quotas),
        leases_(to.leases),
        keys_(to.keys),
        fences_(to.fences) {}

  // Null if the cluster never used a standby.
  [[nodiscard]] const std::shared_ptr<const Replication>& record() const noexcept {
    return record_;
  }

  [[nodiscard]] Result<ReplicationResponse> change_role(const RoleRequest& request);
  // After `diverged`, the revisions before the one at fault stay applied.
  [[nodiscard]] Result<ReplicationResponse> replay(const ReplayRequest& request);

 private:
  [[nodiscard]] Result<void> note_promotion(std::int64_t unix_ms);
  void write_replication(Replication record);
  [[nodiscard]] Result<void> check_empty();
  [[nodiscard]] Result<ReplicationBatch> assemble(const ReplayRequest& last);
  [[nodiscard]] Result<void> replay_batch(ReplicationBatch&& batch);
  [[nodiscard]] Result<void> replay_changes(ReplicationBatch& batch);
  void note_source(const ReplicationBatch& batch);
  [[nodiscard]] Result<void> begin_copy(const ReplicationBatch& batch);
  [[nodiscard]] Result<void> end_copy(const ReplicationBatch& batch);
  [[nodiscard]] Result<void> replay_policy(const ReplicationBatch& batch);
  [[nodiscard]] Result<void> replay_sync(const SyncState& sync);

  std::shared_ptr<const Replication> record_;
  AccessPart& access_;
  QuotaPart& quotas_;
  LeasePart& leases_;
  KeyPart& keys_;
  FencePart& fences_;
  bool rotates_key_ = false;  // of the current command
};

}  // namespace aspen::kv
