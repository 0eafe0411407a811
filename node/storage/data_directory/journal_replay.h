// Takes the leases, users, roles and fences of a restored state to the recovery target, by the
// journal in the change logs (node/kv/journal.h).
//
// Owner: one restore. Thread: one. Bound: memory for each lease that the journal names.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "node/auth/fences.h"
#include "node/auth/policy.h"
#include "node/kv/journal.h"
#include "node/kv/snapshot.h"
#include "node/port/state_store.h"
#include "node/storage/snapshot/changes_file.h"

namespace aspen::data_directory {

class JournalReplay {
 public:
  struct Target {
    kv::Revision revision = 0;
    std::int64_t until_ms = 0;            // for the entries of that very revision
    std::size_t timeline = 0;             // likewise; 0: any
    std::int64_t demoted_ms = INT64_MAX;  // stands in for `timeline`, which samples lack
  };

  // `store` has a snapshot of `cluster`, and outlives the result. Possible errors of all calls:
  // corrupt, io_error, no_space.
  [[nodiscard]] static Result<JournalReplay> open(StateStore& store, ClusterId cluster);

  // In the order of the change logs, which may overlap. Entries beyond the target are left out.
  [[nodiscard]] Result<void> take(const snapshot::ChangesHead& head, const Target& target);
  // A whole policy. It counts if it is newer.
  void take(auth::Update policy);
  [[nodiscard]] const auth::Policy& policy() const noexcept { return policy_; }
  // Whether the journal says which roles the lease counts against.
  [[nodiscard]] bool has_roles_of(kv::LeaseId id) const;
  // Whether the target lies in a gap of the journal.
  [[nodiscard]] bool ends_in_gap() const noexcept {
    return gap_end_ || lacks_users_ || lacks_fences_;
  }
  // Whether it left out a change that may precede the target time.
  [[nodiscard]] bool ends_in_outage() const noexcept { return in_outage_; }
  [[nodiscard]] bool ends_on_standby() const noexcept { return on_standby_; }

  // Writes the leases and fences, after the keys. `later_fences`, unless empty, stand in for those
  // that change logs without a journal lack.
  [[nodiscard]] Result<void> finish(const std::string& later_fences);

 private:
  struct Lease {
    std::int64_t ttl_s = 0;  // 0: it has ended
    std::optional<std::string> roles{};
  };

  explicit JournalReplay(StateStore& store) : store_(&store) {}
  [[nodiscard]] bool is_new(ClusterId writer, const kv::JournalEntry& entry) const;
  [[nodiscard]] Result<void> apply(kv::JournalEntry& entry);
  [[nodiscard]] Result<void> apply_policy(kv::JournalEntry& entry);
  [[nodiscard]] Result<void> write_leases(kv::State& state, StateBatch& batch);

  StateStore* store_;
  kv::Revision snapshot_revision_ = 0;
  ClusterId writer_;  // of the last entry, as the next two
  std::uint64_t timeline_ = 0;
  kv::JournalPosition position_;
  auth::Policy policy_;
  auth::Fences fences_;
  std::optional<auth::Fences> gap_end_;
  std::map<kv::LeaseId, Lease> leases_;
  bool has_all_leases_ = false;
  bool lacks_users_ = false;
  bool lacks_fences_ = false;
  bool in_outage_ = false;
  bool on_standby_ = false;
};

}  // namespace aspen::data_directory
