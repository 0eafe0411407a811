// What counts against the roles' limits on bytes, keys and leases.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "node/base/error.h"
#include "node/kv/batch/access_part.h"
#include "node/kv/lease_ends.h"
#include "node/kv/reading.h"
#include "node/kv/replication_batch.h"

namespace aspen::kv {

class QuotaPart : private BatchPart {
 public:
  QuotaPart(BatchDraft& draft, const UsageByRole& stored, const AccessPart& access)
      : BatchPart(draft), stored_usage_(stored), access_(access) {}

  [[nodiscard]] const UsageChanges& changes() const noexcept { return usage_; }
  void forget(auth::RoleId role) { usage_[role].reset(); }
  void begin_command() noexcept { charges_.clear(); }
  [[nodiscard]] bool charged() const noexcept { return !charges_.empty(); }

  [[nodiscard]] Result<void> recount(const auth::Role& role, const auth::Limits& limits);
  // Before the key gets a value of that size, or is deleted.
  [[nodiscard]] Result<void> charge(const Reading& keys, std::string_view key,
                                    std::optional<std::size_t> value_bytes);
  // Possible errors: bytes_exceeded, keys_exceeded.
  [[nodiscard]] Result<void> check_charges() const;
  void book_charges();
  // Returns the encoded ids of the roles that it counts against.
  [[nodiscard]] Result<std::string> charge_lease(LeaseId id);
  [[nodiscard]] Result<void> refund_lease(LeaseId id);
  void count_leases(const std::vector<ReplicatedLease>& all, const LeaseChanges& changes);

 private:
  // What the current command adds to a quota.
  struct Charge {
    const auth::Limits* limits = nullptr;
    auth::Usage added{};
  };
  [[nodiscard]] auth::Usage usage_of(auth::RoleId role) const;

  const UsageByRole& stored_usage_;
  const AccessPart& access_;
  UsageChanges usage_;
  std::map<auth::RoleId, Charge> charges_;  // of the current command
};

}  // namespace aspen::kv
