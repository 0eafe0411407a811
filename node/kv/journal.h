// The changes that a watch cannot see: of leases, users, roles and prefix fences, each with its
// revision. A member keeps the newest in memory, and continuous backup archives them. The encoding
// is part of the change log's format. Pure.
//
// Owner: the Store. Bound: Journal::bytes_max.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "node/auth/types.h"
#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/kv/replication_batch.h"

namespace aspen::kv {

// It holds the new state of what has changed, so a repeated replay does no harm.
struct JournalEntry {
  // The numbers are part of the format.
  enum class Kind : std::uint8_t {
    change,
    replicated,  // a change on a standby, without the roles of its leases
    promotion,   // all leases, fences, users and roles
    checkpoint,  // the same, in place of the unknown entries from `gap_from` on
    demotion,    // the timeline has no later change
  };

  Kind kind = Kind::change;
  Revision revision = 0;  // of the store after the change
  std::uint64_t timeline = 0;
  std::uint64_t index = 0;                // in the cluster's Raft log
  std::int64_t unix_ms = 0;               // it happened no later; 0: not known yet
  Revision gap_from = 0;                  // of a promotion: the revision before it
  std::vector<ReplicatedLease> leases{};  // TTL 0: it has ended
  bool has_fences = false;
  std::string fences{};           // an auth::Fences; empty: there are none
  std::string policy{};           // an auth::Update; empty: no change
  std::uint64_t policy_base = 0;  // the version that it changes; 0: it is a whole policy
  std::vector<std::string> deleted_users{};
  std::vector<std::string> deleted_roles{};
  std::int64_t earliest_ms = 0;  // it happened no earlier
  bool on_standby = false;       // which only samples its primary's leases and users

  [[nodiscard]] bool is_whole() const noexcept {
    return kind == Kind::promotion || kind == Kind::checkpoint;
  }
  // Whether a replay up to this entry has the final state of a timeline that a switchover ended.
  [[nodiscard]] bool completes(std::uint64_t ended) const noexcept {
    if (kind == Kind::promotion) return timeline == ended + 1 && gap_from == revision;
    return kind == Kind::demotion && timeline == ended;
  }
  [[nodiscard]] bool empty() const noexcept {
    return leases.empty() && !has_fences && policy.empty();
  }
  // Leaves out the token key.
  void set_policy(auth::Update update, std::uint64_t base);
  friend bool operator==(const JournalEntry&, const JournalEntry&) = default;
};

// Encoded entries can be concatenated. Possible errors: corrupt.
[[nodiscard]] std::string encode(const JournalEntry& entry);
[[nodiscard]] Result<std::vector<JournalEntry>> decode_journal(std::string_view text);

class Journal {
 public:
  static constexpr std::size_t bytes_max = std::size_t{2} * 1024 * 1024;
  // Of the times of entries, while continuous backup runs.
  static constexpr std::int64_t precision_ms = 3000;

  // Forgets all entries. The store is at this position.
  void restart(JournalPosition start);
  void add(const JournalEntry& entry);
  // The entries after the index or, if that is 0, from the revision on.
  [[nodiscard]] JournalPage read(JournalPosition after, Index applied) const;

 private:
  struct Item {
    JournalPosition position;
    bool has_users = false;
    std::string encoded;
  };

  JournalPosition start_;  // of the newest entry that may be missing
  std::deque<Item> items_;
  std::size_t bytes_ = 0;
};

}  // namespace aspen::kv
