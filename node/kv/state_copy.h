// Repeats the changes of another store, with their revisions: from the first one on in an empty
// store, where what the other had compacted is compacted too, or behind what a copy of it has.
//
// Owner: the caller; the store outlives it, and nobody else uses it. Thread: one; blocks. Bound:
// some megabytes wait to be written. After an error the store is good for nothing.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "node/base/error.h"
#include "node/kv/layout.h"
#include "node/kv/store.h"
#include "node/port/state_store.h"

namespace aspen::kv {

class StateCopy {
 public:
  struct Floor {
    Revision compacted = compact_revision_initial;
    Revision cleaned = compact_revision_initial;  // what that removes is gone up to here
  };
  struct Change {
    layout::ChangeId id;
    bool tombstone = false;
    std::string_view key;
    layout::Meta meta;  // of a tombstone: nothing
    std::string_view value;
  };

  // Of an empty store.
  StateCopy(StateStore& store, const Floor& floor);
  // Goes on behind the newest revision. Possible errors: those of read_state().
  [[nodiscard]] static Result<StateCopy> behind(StateStore& store);

  // The lease restarts with its full TTL. Possible errors: corrupt.
  [[nodiscard]] Result<void> add_lease(LeaseId id, std::int64_t ttl_s);
  // Possible errors: io_error, corrupt.
  [[nodiscard]] Result<bool> has_lease(LeaseId id) const;
  // In the order of their ids; a revision may change a key more than once. Possible errors: corrupt
  // (not a history that a store can have), no_space, io_error.
  [[nodiscard]] Result<void> add(const Change& change);
  // The state is at the last change. A live key whose lease does not exist stays, without a lease;
  // older versions keep naming theirs. Possible errors: as add().
  [[nodiscard]] Result<void> finish();
  // The same, as if `config` had been the last entry.
  [[nodiscard]] Result<void> finish(const AppliedConfig& config);

 private:
  StateCopy(StateStore& store, State state)
      : store_(store),
        state_(std::move(state)),
        last_{state_.revision, std::numeric_limits<std::uint32_t>::max()} {}

  struct Newest {
    bool live = false;
    layout::Meta meta;  // of a key that is not live: mod only, which may be 0 for older revisions
  };

  // The newest version of a key, before a change at `revision`.
  [[nodiscard]] Result<Newest> newest(const std::string& key, Revision revision) const;
  // Marks the key's earlier change in the current revision as superseded.
  [[nodiscard]] Result<void> supersede(std::string_view key);
  // Detaches as many keys from the lease as fit into a batch. Returns false if none was attached.
  [[nodiscard]] Result<bool> detach_some(LeaseId id);
  [[nodiscard]] Result<void> detach_from_missing_leases();
  [[nodiscard]] Result<void> write();

  StateStore& store_;
  State state_;               // but for its revision, which is that of the last change
  std::set<LeaseId> leases_;  // that were added
  std::set<LeaseId> named_;   // by changes
  layout::ChangeId last_;
  StateBatch batch_;
  std::map<std::string, Newest> waiting_;  // keys in the batch
};

}  // namespace aspen::kv
