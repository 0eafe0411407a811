// The one permission check. The pipeline, the applier, the readers and the watches all compare the
// footprint of a request with the rights of its caller here, each with the policy of its own place
// in the log.
//
// Thread: pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "node/auth/policy.h"
#include "node/base/error.h"

namespace aspen::auth {

// As in etcd: an empty `end` is the single key, and "\0" is every key from `key` on.
struct KeyRange {
  std::string_view key;
  std::string_view end;
  friend bool operator==(const KeyRange&, const KeyRange&) = default;
};

// What a request touches. It points into the request. It covers both branches of a transaction, at
// every depth, because the branch is chosen only when the command is applied.
struct Footprint {
  std::vector<KeyRange> reads{};  // compares and previous values are reads
  std::vector<KeyRange> writes{};
  // Those of `reads` that name a revision.
  std::vector<std::pair<KeyRange, std::int64_t>> past_reads{};
  // Only the state machine knows which keys a lease holds. A request that lists them reads them. A
  // request that attaches a key to the lease, renews it or revokes it decides when they are
  // deleted.
  std::vector<std::int64_t> lease_reads{};
  std::vector<std::int64_t> lease_writes{};
  // A caller may read its own user and its own roles.
  std::optional<std::string_view> user{};
  std::optional<std::string_view> role{};
  bool admin = false;        // only for the role root
  bool frees_space = false;  // admitted although the disk or the quota is full
};

// It points into the policy and the caller.
class Rights {
 public:
  // All rights.
  Rights() = default;
  // A null caller is trusted. While auth is disabled, every caller has all rights.
  // Possible errors: user_empty (anonymous), invalid_token (the password has changed since the
  // login), permission_denied (no such user).
  [[nodiscard]] static Result<Rights> of(const Policy& policy, const Caller* caller);

  [[nodiscard]] bool admin() const noexcept { return admin_; }
  [[nodiscard]] const std::vector<const IndexedRole*>& roles() const noexcept { return roles_; }

  // All of the footprint but its leases. Possible errors: permission_denied.
  [[nodiscard]] Result<void> permit(const Footprint& footprint) const;
  // The permissions of all roles count together. `mode` is read or write.
  [[nodiscard]] bool covers(Mode mode, KeyRange range) const;
  // A key up to which all keys from `key` on are covered: empty if all are, nothing if `key` is
  // not. Precondition: !admin().
  [[nodiscard]] std::optional<std::string_view> covered_until(Mode mode,
                                                              std::string_view key) const;

 private:
  bool admin_ = true;
  std::string_view name_;
  std::vector<const IndexedRole*> roles_;
};

// Both steps at once.
[[nodiscard]] Result<void> authorize(const Policy& policy, const Caller* caller,
                                     const Footprint& footprint);

}  // namespace aspen::auth
