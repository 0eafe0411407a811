// Reads and writes keys, one revision at a time. txn.cc has the transactions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "node/base/error.h"
#include "node/kv/batch/lease_part.h"
#include "node/kv/overlay.h"
#include "node/kv/reading.h"
#include "node/kv/recent_keys.h"

namespace aspen::kv {

class KeyPart : private BatchPart {
 public:
  KeyPart(BatchDraft& draft, RecentKeys& known, QuotaPart& quotas, LeasePart& leases)
      : BatchPart(draft), known_(known), quotas_(quotas), leases_(leases) {}

  // What the batch wrote last to each key.
  [[nodiscard]] const Overlay& overlay() const noexcept { return overlay_; }
  [[nodiscard]] std::size_t response_bytes() const noexcept { return response_bytes_; }
  // By the current command.
  [[nodiscard]] bool changed() const noexcept { return sub_ > 0; }
  // Precondition: the command has changed no key yet.
  [[nodiscard]] Result<TxnResponse> txn(const TxnRequest& request);

  // Starts the budgets and the way back of a command or of a replayed revision.
  void begin_revision(std::size_t change_bytes_max);
  void end_revision();
  void roll_back();
  // The keys that one command changes all get one revision.
  [[nodiscard]] Result<RangeResponse> range(const RangeRequest& request);
  [[nodiscard]] Result<PutResponse> put(const PutRequest& request);
  [[nodiscard]] Result<DeleteRangeResponse> delete_range(const DeleteRangeRequest& request);
  [[nodiscard]] Result<LeaseRevokeResponse> revoke(const LeaseRevokeRequest& request);
  [[nodiscard]] Result<void> replay_revision(std::span<KeyValue> changes);
  void write_key_rows();

 private:
  // The chosen branch of every transaction that is reached, in the order of the operations.
  class Path;
  // What is known of a key before a change of it.
  struct Before {
    bool live = false;
    layout::Meta meta;
  };

  [[nodiscard]] Reading reading() const noexcept;
  // Precondition: its lease was checked.
  [[nodiscard]] Result<PutResponse> write_put(const PutRequest& request);
  [[nodiscard]] Result<Before> before(std::string_view key) const;
  [[nodiscard]] Result<void> write_version(std::string_view key, const Before& before,
                                           const layout::Meta& meta, Bytes value);
  // If this command has changed the key before, that change's version leaves the `v` table.
  void mark_superseded(std::string_view key);
  // Adds the change's row; the version's row was added just before. Possible errors: overloaded.
  [[nodiscard]] Result<void> write_change(std::string_view key, const layout::Change& change,
                                          const Pending& pending);
  [[nodiscard]] Result<void> write_tombstone(std::string_view key, const layout::Meta& meta);
  [[nodiscard]] Result<void> replay_change(KeyValue& change);

  [[nodiscard]] Result<void> txn_choose(const TxnRequest& request, Path& path) const;
  [[nodiscard]] Result<void> txn_check(const TxnRequest& request, Path& path) const;
  [[nodiscard]] Result<void> txn_check_put(const PutRequest& request) const;
  [[nodiscard]] Result<TxnResponse> txn_execute(const TxnRequest& request, Path& path);
  [[nodiscard]] Result<ResponseOp> txn_execute_one(const RequestOp& operation, Path& path);

  // The revision that this command's changes get.
  [[nodiscard]] Revision next_revision() const noexcept { return state_.revision + 1; }
  // The revision as this command sees it: after its own changes so far.
  [[nodiscard]] Revision revision_seen() const noexcept {
    return state_.revision + (changed() ? 1 : 0);
  }

  RecentKeys& known_;
  QuotaPart& quotas_;
  LeasePart& leases_;
  Overlay overlay_;
  std::size_t response_bytes_ = 0;
  // Of the current command.
  std::uint32_t sub_ = 0;  // its changes
  std::size_t first_operation_ = 0;
  std::size_t charged_text_bytes_ = 0;
  ByteBudget changes_{0};
  ByteBudget superseded_{0};
  ByteBudget responses_{0};
};

}  // namespace aspen::kv
