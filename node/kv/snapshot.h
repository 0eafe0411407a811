// A reader of the key-value state as of one applied entry: immutable, so it needs no lock and may
// be used on another thread than the store's, by one thread at a time. It keeps old data alive in
// the state store: drop it soon.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/base/limits.h"
#include "node/kv/messages.h"
#include "node/port/state_store.h"

namespace aspen::auth {
class Rights;
}

namespace aspen::kv {

// What the store says of itself in the same batch as the data.
struct State {
  LogId applied;  // the last entry whose effect is in the state
  Revision revision = revision_initial;
  Revision compact_revision = compact_revision_initial;
  // Every version that a compaction up to here removes is physically gone.
  Revision cleaned_revision = compact_revision_initial;
  // Where physical deletion goes on: a row of the revision table.
  Revision clean_next_revision = 0;
  std::uint32_t clean_next_sub = 0;
  // The time that leases live by, of the newest command that concerned one; 0: there never was one.
  std::uint64_t lease_clock_ms = 0;
  // A delete is under way: rows of the next revision are there already, which nobody may see.
  bool erasing = false;
  // That are raised, each member and kind once; at most limits::alarms_max.
  std::vector<Alarm> alarms;
  // Whose rows are there.
  std::uint64_t large_deletes = 0;
  bool has_auth = false;                  // there were users or roles at some time (auth_state.h)
  bool has_fences = false;                // there is a row of fences
  std::optional<StandbyState> standby{};  // if there is a Replication record (replication.h)

  [[nodiscard]] ClusterRole role() const noexcept {
    return standby ? standby->role : ClusterRole::primary;
  }
  friend bool operator==(const State&, const State&) = default;
};

// A digest can read a compacted revision until its versions are deleted.
[[nodiscard]] Revision oldest_digest_revision(const State& state) noexcept;

enum class HashScope : std::uint8_t {
  keys,     // the keys that exist at the revision; no compaction changes this hash
  history,  // all versions up to the revision that a compaction at the floor keeps
};

// The position of a hash that is computed in steps, all on the same state.
struct HashProgress {
  std::string next_row{};  // empty before the first step and after the last
  std::uint64_t sum = 0;
  // Of the last row that was added.
  std::string prefix{};
  Revision revision = 0;
  bool kept_at_floor = false;

  [[nodiscard]] bool under_way() const noexcept { return !next_row.empty(); }
};

class KeyCounts;

class Snapshot {
 public:
  // `counts`, if any, makes counts cheap. It is the thread's own and outlives the snapshot.
  // Possible errors: io_error, corrupt, unsupported (a newer format).
  [[nodiscard]] static Result<Snapshot> open(std::unique_ptr<StateView> view,
                                             KeyCounts* counts = nullptr);

  [[nodiscard]] const State& state() const noexcept { return state_; }
  [[nodiscard]] LogId applied() const noexcept { return state_.applied; }
  [[nodiscard]] Revision revision() const noexcept { return state_.revision; }
  [[nodiscard]] Revision compact_revision() const noexcept { return state_.compact_revision; }

  // Lowers the limit of responses that cannot be read in parts.
  void limit_responses(std::size_t bytes_max) noexcept { response_bytes_max_ = bytes_max; }

  // A large range that is not sorted comes in parts (Reading::range). Precondition: it is valid.
  // Possible errors: compacted, future_revision, overloaded (too large), io_error, corrupt.
  [[nodiscard]] Result<RangeResponse> range(const RangeRequest& request) const;
  // Precondition: is_read_only(request), validate(request) succeeded. Possible errors: as range().
  [[nodiscard]] Result<TxnResponse> txn(const TxnRequest& request) const;

  // `now_ms` by the lease clock. Possible errors: overloaded (too many keys), io_error, corrupt.
  [[nodiscard]] Result<LeaseView> lease(LeaseId id, std::uint64_t now_ms, bool with_keys) const;
  // Those that end first come first. Possible errors: io_error, corrupt.
  [[nodiscard]] Result<LeaseList> leases() const;
  // Whether the caller may read every key of these leases. Possible errors: permission_denied,
  // io_error, corrupt.
  [[nodiscard]] Result<void> permit_lease_reads(const auth::Rights& rights,
                                                std::span<const LeaseId> ids) const;

  // A checksum as of `revision` (<= 0: the newest), whatever physical deletion has done. Walks the
  // whole store, or with `progress` one step of it: then only the last step's response is valid.
  // Possible errors: compacted, future_revision, io_error, corrupt.
  [[nodiscard]] Result<HashKvResponse> hash_kv(Revision revision, HashScope scope = HashScope::keys,
                                               HashProgress* progress = nullptr) const;
  // A checksum of the whole state: its history, revision and floor. Equal between members at equal
  // applied index. Possible errors: io_error, corrupt.
  [[nodiscard]] Result<HashResponse> hash(HashProgress* progress = nullptr) const;
  // A checksum of a part of the keys, for members that compare it: equal between them whatever each
  // has applied, compacted and deleted since. Possible errors: compacted (see
  // oldest_digest_revision), future_revision, io_error, corrupt.
  [[nodiscard]] Result<Digest> digest(const DigestRequest& request) const;
  // See kv::pull().
  [[nodiscard]] Result<PullResponse> pull(const PullRequest& request) const;

 private:
  Snapshot(std::unique_ptr<StateView> view, const State& state, KeyCounts* counts)
      : view_(std::move(view)), state_(state), counts_(counts) {}

  std::unique_ptr<StateView> view_;
  State state_;
  KeyCounts* counts_;
  std::size_t response_bytes_max_ = limits::response_bytes_max;
};

}  // namespace aspen::kv
