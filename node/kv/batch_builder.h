// Turns the commands of one batch into operations on the state store. Nothing reaches the store
// before finish(): a failed read leaves it as it was. A command that fails with an error of its own
// changes nothing either, whatever it had written before: BatchBuilder takes it back.
//
// Owned by one call of Store::apply().
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "node/base/error.h"
#include "node/kv/auth_state.h"
#include "node/kv/command.h"
#include "node/kv/lease_ends.h"
#include "node/kv/overlay.h"
#include "node/kv/reading.h"
#include "node/kv/recent_keys.h"
#include "node/kv/replication_batch.h"
#include "node/kv/request.h"
#include "node/kv/snapshot.h"
#include "node/port/state_store.h"

namespace aspen::kv {

// Possible errors: as auth::Rights::of().
[[nodiscard]] Result<auth::Rights> rights_of(const auth::Policy& policy, const Command& command);
// Possible errors: as auth::Fences::permit() and permit_holder().
[[nodiscard]] Result<void> check_fences(const auth::Policy& policy, const Request& request,
                                        const auth::Rights& rights);

class BatchBuilder {
 public:
  // What the store keeps in memory.
  struct Caches {
    RecentKeys& known;
    const LeaseEnds& ends;
    const AuthState& auth;
  };
  // `view` shows the state that `state` and the caches describe. All outlive the builder.
  BatchBuilder(const StateView& view, const State& state, const Caches& caches)
      : view_(view),
        known_(caches.known),
        ends_(caches.ends),
        stored_usage_(caches.auth.usage),
        state_(state),
        policy_(caches.auth.policy) {}
  BatchBuilder(const BatchBuilder&) = delete;
  BatchBuilder& operator=(const BatchBuilder&) = delete;

  // Executes a command. Possible errors of the command: those of errors.h and auth/errors.h. Errors
  // of the store (io_error, corrupt) end the batch: durability_failure(code).
  [[nodiscard]] Result<Response> execute(const Command& command);

  // The command must see the batch's writes as a past revision, or reads what only the state store
  // has: it needs a batch of its own.
  [[nodiscard]] bool must_start_a_batch(const Request& request) const;

  // What the batch takes in memory, with the copies that will be made of it.
  [[nodiscard]] std::size_t memory_bytes() const noexcept { return memory_bytes_; }
  [[nodiscard]] std::size_t response_bytes() const noexcept { return response_bytes_; }

  // What the batch wrote last to each key.
  [[nodiscard]] const Overlay& overlay() const noexcept { return overlay_; }
  [[nodiscard]] const LeaseChanges& leases() const noexcept { return leases_; }
  [[nodiscard]] const auth::PolicyPtr& policy() const noexcept { return policy_; }
  [[nodiscard]] const UsageChanges& usage() const noexcept { return usage_; }

  // Adds the rows of what is newest now: keys, leases and state. Call it once, last.
  void finish();

  // ---- what the apply functions of command_table.cc work with, during execute()

  // The keys that one command changes all get one revision.
  [[nodiscard]] Result<RangeResponse> range(const RangeRequest& request);
  [[nodiscard]] Result<PutResponse> put(const PutRequest& request);
  [[nodiscard]] Result<DeleteRangeResponse> delete_range(const DeleteRangeRequest& request);
  // Precondition: the command has changed no key yet.
  [[nodiscard]] Result<TxnResponse> txn(const TxnRequest& request);
  [[nodiscard]] Result<LeaseGrantResponse> grant(const LeaseGrantRequest& request);
  [[nodiscard]] Result<LeaseRenewResponse> renew(const LeaseRenewRequest& request);
  [[nodiscard]] Result<LeaseRevokeResponse> revoke(const LeaseRevokeRequest& request);
  [[nodiscard]] Result<LeaseClockResponse> end_leases();
  [[nodiscard]] Result<AuthResponse> change_auth(const AuthRequest& request);
  [[nodiscard]] Result<FenceResponse> set_fence(const FenceRequest& request);
  [[nodiscard]] Result<ReplicationResponse> change_role(const RoleRequest& request);
  // After `diverged`, the revisions before the one at fault stay applied.
  [[nodiscard]] Result<ReplicationResponse> replay(const ReplayRequest& request);
  // Forgets the floors of prefixes that the store's own floor has reached.
  void prune_floors();
  // For rows other than keys. The view lacks what the batch has written: a command that reads it
  // says `reads_stored_rows` in its row.
  [[nodiscard]] const StateView& view() const noexcept { return view_; }
  [[nodiscard]] StateBatch& batch() noexcept { return batch_; }
  [[nodiscard]] State& state() noexcept { return state_; }

 private:
  // The chosen branch of every transaction that is reached, in the order of the operations.
  class Path;
  // What is known of a key before a change of it.
  struct Before {
    bool live = false;
    layout::Meta meta;
  };

  // Starts the budgets and the way back of a command or of a replayed revision.
  void begin_revision(std::size_t change_bytes_max);
  // Takes a revision if it changes something.
  [[nodiscard]] Result<Response> execute_one(const Request& request);
  // Precondition: its lease was checked.
  [[nodiscard]] Result<PutResponse> write_put(const PutRequest& request);

  [[nodiscard]] Result<void> txn_choose(const TxnRequest& request, Path& path) const;
  [[nodiscard]] Result<void> txn_check(const TxnRequest& request, Path& path) const;
  [[nodiscard]] Result<void> txn_check_put(const PutRequest& request) const;
  [[nodiscard]] Result<TxnResponse> txn_execute(const TxnRequest& request, Path& path);
  [[nodiscard]] Result<ResponseOp> txn_execute_one(const RequestOp& operation, Path& path);

  // ---- leases: batch_leases.cc
  [[nodiscard]] Result<std::optional<layout::Lease>> lease(LeaseId id) const;
  void set_lease(LeaseId id, std::optional<layout::Lease> before, std::optional<layout::Lease> now);
  // Whether keys may be attached to it; 0 is no lease. Possible errors: lease_not_found, io_error,
  // corrupt.
  [[nodiscard]] Result<void> check_lease(LeaseId id) const;
  // Gives it its whole time to live, even if that is over. Precondition: it exists.
  [[nodiscard]] Result<void> restart_lease(LeaseId id);
  void attach(std::string_view key, LeaseId former, LeaseId lease);

  // ---- permissions and usage: batch_auth.cc
  // What the current command adds to a quota.
  struct Charge {
    const auth::Limits* limits = nullptr;
    auth::Usage added{};
  };
  // Sets `rights_`. Possible errors: those of auth::Rights, io_error, corrupt.
  [[nodiscard]] Result<void> authorize(const Command& command);
  [[nodiscard]] Result<bool> may_write_lease(LeaseId id) const;
  [[nodiscard]] Result<void> recount(const auth::Role& role, const auth::Limits& limits);
  [[nodiscard]] auth::Usage usage_of(auth::RoleId role) const;
  // Before the key gets a value of that size, or is deleted.
  [[nodiscard]] Result<void> charge(std::string_view key, std::optional<std::size_t> value_bytes);
  // Possible errors: bytes_exceeded, keys_exceeded.
  [[nodiscard]] Result<void> check_charges() const;
  void book_charges();
  [[nodiscard]] Result<void> charge_lease(LeaseId id);
  [[nodiscard]] Result<void> refund_lease(LeaseId id);

  // ---- fences: batch_fences.cc
  void write_fences(auth::Fences fences);
  [[nodiscard]] Result<void> restart_leases_of(const std::string& prefix);
  // These three read the keys of the lease from the view, so their commands begin a batch.
  [[nodiscard]] Result<bool> has_fenced_key(LeaseId id, auth::Fence::State state) const;
  // Whether it has keys, and all lie in one prefix that has moved.
  [[nodiscard]] Result<bool> has_moved(LeaseId id) const;
  // Possible errors: prefix_read_only, prefix_moved, io_error.
  [[nodiscard]] Result<void> check_revoke(LeaseId id) const;

  // ---- a standby: batch_replication.cc, and batch_sync.cc for what has no revision
  void write_replication(Replication record);
  [[nodiscard]] Result<void> check_empty();
  [[nodiscard]] Result<ReplicationBatch> assemble(const ReplayRequest& last);
  [[nodiscard]] Result<void> replay_batch(ReplicationBatch&& batch);
  [[nodiscard]] Result<void> replay_changes(ReplicationBatch& batch);
  [[nodiscard]] Result<void> replay_revision(std::span<KeyValue> changes);
  [[nodiscard]] Result<void> replay_change(KeyValue& change);
  void note_source(const ReplicationBatch& batch);
  [[nodiscard]] Result<void> begin_copy(const ReplicationBatch& batch);
  [[nodiscard]] Result<void> end_copy(const ReplicationBatch& batch);
  [[nodiscard]] Result<void> replay_policy(const ReplicationBatch& batch);
  [[nodiscard]] Result<void> replay_sync(const SyncState& sync);
  // Creates the lease, or gives it its whole time to live.
  [[nodiscard]] Result<void> keep_lease(LeaseId id, std::int64_t ttl_s);
  [[nodiscard]] Result<void> drop_leases_except(const std::vector<ReplicatedLease>& kept);
  void count_leases(const std::vector<ReplicatedLease>& all);

  [[nodiscard]] Result<Before> before(std::string_view key) const;
  [[nodiscard]] Result<void> write_version(std::string_view key, const Before& before,
                                           const layout::Meta& meta, Bytes value);
  [[nodiscard]] Result<void> write_tombstone(std::string_view key, const layout::Meta& meta);
  // If this command has changed the key before, that change's version leaves the `v` table.
  void mark_superseded(std::string_view key);
  // Adds the change's row; the version's row was added just before. Possible errors: overloaded.
  [[nodiscard]] Result<void> write_change(std::string_view key, const layout::Change& change,
                                          const Pending& pending);

  [[nodiscard]] Reading reading() const noexcept;
  [[nodiscard]] bool changed() const noexcept { return sub_ > 0; }
  // The revision that this command's changes get.
  [[nodiscard]] Revision next_revision() const noexcept { return state_.revision + 1; }
  // The revision as this command sees it: after its own changes so far.
  [[nodiscard]] Revision revision_seen() const noexcept {
    return state_.revision + (changed() ? 1 : 0);
  }

  const StateView& view_;
  RecentKeys& known_;
  const LeaseEnds& ends_;
  const UsageByRole& stored_usage_;
  State state_;
  auth::PolicyPtr policy_;
  UsageChanges usage_;
  auth::Rights rights_;                     // of the current command
  std::map<auth::RoleId, Charge> charges_;  // of the current command
  Overlay overlay_;
  LeaseChanges leases_;
  StateBatch batch_;
  std::uint32_t sub_ = 0;     // changes of the current command
  ByteBudget changes_{0};     // of the current command
  ByteBudget superseded_{0};  // of the current command
  std::size_t charged_text_bytes_ = 0;
  std::size_t memory_bytes_ = 0;
  ByteBudget responses_{0};  // of the current command
  std::size_t response_bytes_ = 0;
};

}  // namespace aspen::kv
