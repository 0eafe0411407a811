// The key-value state machine: applies committed entries to a StateStore, deterministically, so
// that equal logs give equal state, equal responses and equal errors on every member. It has no
// clock and no thread; an entry's effect, its log id, the revision and the compaction floor go into
// one atomic batch.
//
// Owner and thread: the applier; not thread-safe. Readers on other threads take a Snapshot.
// Bounds: limits::apply_batch_bytes_max per batch, limits::change_bytes_max and
// limits::command_response_bytes_max per command, limits::clean_rows_max per step of physical
// deletion.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "node/base/entry.h"
#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/kv/auth_state.h"
#include "node/kv/command.h"
#include "node/kv/erasure.h"
#include "node/kv/history.h"
#include "node/kv/journal.h"
#include "node/kv/lease_ends.h"
#include "node/kv/recent_keys.h"
#include "node/kv/request.h"
#include "node/kv/snapshot.h"
#include "node/port/state_store.h"

namespace aspen::kv {

class BatchBuilder;
class Overlay;
namespace layout {
struct ChangeId;
}

// The end of one command entry.
struct CommandResult {
  LogId id;
  Origin origin;
  Result<Response> response;
  LeaseId revoked = 0;  // by this command; see Store::revoking()
};

struct Applied {
  // How many of the given entries were applied. Fewer than given if the batch grew full, or if the
  // next command needs a batch of its own; 0 if the first is a delete that goes on with the next
  // call.
  std::size_t entries = 0;
  std::vector<CommandResult> results;  // one per command entry among them, ascending
  History history;                     // what they changed
  std::size_t lease_commands = 0;      // of the entries: those that concerned leases
  std::int64_t leases_ended = 0;       // because their time was over
};

// The newest configuration entry applied.
struct AppliedConfig {
  LogId id;
  Bytes payload;
  friend bool operator==(const AppliedConfig&, const AppliedConfig&) noexcept = default;
};

// As the state has it; empty if none was applied. Possible errors: io_error, corrupt.
[[nodiscard]] Result<std::optional<AppliedConfig>> read_config(const StateView& view);

// Puts another in its place, for who makes a new cluster of an old state. The writer alone.
// Possible errors: io_error, no_space.
[[nodiscard]] Result<void> replace_config(StateStore& state, const AppliedConfig& config);

class Store {
 public:
  // Reads what the state store holds; an empty one is a new store. `state` outlives the Store.
  // What it remembers of recent keys takes `recent_bytes` at most.
  // Possible errors: io_error, corrupt, unsupported (a newer format).
  [[nodiscard]] static Result<Store> open(StateStore& state,
                                          std::size_t recent_bytes = RecentKeys::bytes_default);

  // Applies a prefix of `entries` in one batch; call again with the rest. A command's own error
  // (such as `compacted`) is its result and changes nothing.
  // Precondition: entries is not empty, its indexes are contiguous and follow applied().
  // Possible errors, and then nothing was applied: no_space (call again when there is room),
  // io_error, corrupt, unsupported (a command of a newer format).
  [[nodiscard]] Result<Applied> apply(std::span<const Entry> entries);

  [[nodiscard]] const State& state() const noexcept { return state_; }
  [[nodiscard]] LogId applied() const noexcept { return state_.applied; }
  [[nodiscard]] Revision revision() const noexcept { return state_.revision; }
  [[nodiscard]] Revision compact_revision() const noexcept { return state_.compact_revision; }
  [[nodiscard]] const std::optional<AppliedConfig>& config() const noexcept { return config_; }
  [[nodiscard]] const AuthState& auth() const noexcept { return auth_; }
  [[nodiscard]] const Journal& journal() const noexcept { return journal_; }

  [[nodiscard]] std::size_t leases() const noexcept { return ends_.size(); }
  // The lease had too many keys for one command. The leader's next LeaseClockRequests delete the
  // rest.
  [[nodiscard]] bool revoking(LeaseId id) const { return ends_.all().contains({0, id}); }
  // When the first lease ends, by the lease clock; nothing if none will.
  [[nodiscard]] std::optional<std::uint64_t> lease_end_ms() const noexcept {
    return state_.role() == ClusterRole::primary ? ends_.first_ms() : std::nullopt;
  }

  // What would be applied after a crash now. Possible errors: io_error, corrupt.
  [[nodiscard]] Result<LogId> applied_durable() const;
  // Possible errors: io_error, corrupt.
  [[nodiscard]] Result<Snapshot> snapshot() const;
  // As snapshot().range(), for a fraction of the price: between two batches the state stands still
  // for its writer, who also knows busy keys. Precondition: the request names one key.
  [[nodiscard]] Result<RangeResponse> read_one(const RangeRequest& request);

  // ---- physical deletion behind the compaction floor
  // True if versions below the floor are still stored; then clean() has work.
  [[nodiscard]] bool clean_pending() const noexcept;
  // Every version that a compaction up to here removes is physically gone: a physical
  // CompactRequest for r is finished when cleaned() >= r.
  [[nodiscard]] Revision cleaned() const noexcept;
  // One bounded step, one batch, its cursor included; a restart goes on where it stopped.
  // Precondition: 0 < rows_max <= limits::clean_rows_max.
  // Possible errors, and then nothing changed: no_space, io_error, corrupt.
  [[nodiscard]] Result<void> clean(std::size_t rows_max);

  // Call it about once a second; see RecentKeys::age().
  void age_cache() noexcept { known_.age(); }

  // From here on, apply() fills History::replaced.
  void keep_replaced() noexcept { keeps_replaced_ = true; }

 private:
  enum class Step : std::uint8_t { done, needs_own_batch };

  Store(StateStore& state, std::size_t recent_bytes) : store_(&state), known_(recent_bytes) {}

  // What a batch wrote last to each key.
  void remember(const Overlay& overlay, History& history);

  [[nodiscard]] static Result<Step> apply_command(BatchBuilder& builder, const Entry& entry,
                                                  Applied& applied);
  // One step of the delete that is under way, or begins.
  [[nodiscard]] Result<Applied> erase_some(const Entry& entry);
  // False: it repeats a step of a follower.
  [[nodiscard]] Result<bool> check_erase(const Command& command) const;
  // Applies a delete as one that changes nothing.
  [[nodiscard]] Result<Applied> skip_erase(const Entry& entry, const Command& command,
                                           Result<Response> response);
  // The usage of all quotas once the delete is done.
  [[nodiscard]] Result<UsageChanges> usage_after(const EraseRequest& erase) const;
  // Walks over some `rows_max` changes and says in `next` where it stopped.
  [[nodiscard]] Result<void> clean_rows(std::size_t rows_max, StateBatch& batch, State& next) const;
  // Adds what goes with the row under the iterator. Gives the number of its changes.
  [[nodiscard]] Result<std::size_t> clean_row(StateBatch& batch, const layout::ChangeId& id,
                                              const StateIterator& rows) const;
  [[nodiscard]] Result<std::size_t> clean_erased_keys(StateBatch& batch, const layout::ChangeId& id,
                                                      const StateIterator& rows) const;
  // Large deletes below the floor, all of whose versions are gone.
  [[nodiscard]] Result<void> forget_erased_ranges(StateBatch& batch, State& next) const;

  StateStore* store_;
  State state_;
  std::optional<AppliedConfig> config_;
  RecentKeys known_;
  bool keeps_replaced_ = false;
  LeaseEnds ends_;
  AuthState auth_;
  Journal journal_;
  std::optional<Erasure> erasure_;
};

}  // namespace aspen::kv
