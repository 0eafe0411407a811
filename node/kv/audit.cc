#include "node/kv/audit.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "node/base/assert.h"
#include "node/base/checksum.h"
#include "node/kv/auth_state.h"
#include "node/kv/erased_ranges.h"
#include "node/kv/errors.h"
#include "node/kv/layout.h"
#include "node/kv/read_state.h"
#include "node/kv/replication.h"
#include "node/kv/store.h"

// A finding stops a member, so only what every released build guarantees is demanded here.
namespace aspen::kv {
namespace {

// What reading a row costs beside its bytes.
constexpr std::size_t audited_row_overhead_bytes = 64;

tl::unexpected<Error> contradiction(const char* what) {
  return fail(Code::corrupt, what);
}

std::uint64_t hash_of_change(std::string_view key, Revision revision, bool tombstone) {
  return checksum64(key, 2 * static_cast<std::uint64_t>(revision) + (tombstone ? 1 : 0));
}

}  // namespace

Revision Audit::Ledger::span() const noexcept {
  return (through - after) / static_cast<Revision>(sums.size()) + 1;
}

void Audit::Ledger::add(Revision revision, std::uint64_t hash) noexcept {
  if (revision <= after || revision > through) return;
  sums[static_cast<std::size_t>((revision - after - 1) / span())] += hash;
}

bool Audit::Ledger::balanced(Revision compact_revision) const noexcept {
  ASPEN_ASSERT(after <= through);
  const Revision compacted = std::clamp(compact_revision, after, through) - after;
  const Revision first = compacted == 0 ? 0 : (compacted - 1) / span() + 1;
  return std::all_of(sums.begin() + first, sums.end(), [](std::uint64_t sum) { return sum == 0; });
}

// The rows of one view. Key rows are read beside the version rows, which have the same order.
class Audit::Rows {
 public:
  Rows(Audit& audit, const StateView& view, const State& state, ErasedRanges erased)
      : audit_(audit), view_(view), state_(state), erased_(std::move(erased)) {}

  Result<bool> walk(std::size_t bytes_max) {
    const auto rows = view_.iterator(audit_.next_row_, {});
    std::size_t bytes = 0;
    for (rows->seek(audit_.next_row_); rows->valid();) {
      const std::string_view row = rows->key();
      if (row.starts_with('k')) {
        rows->seek("l");
        continue;
      }
      if (auto sound = check(row, rows->value()); !sound) return tl::unexpected(sound.error());
      const std::size_t size = row.size() + rows->value().size() + audited_row_overhead_bytes;
      bytes += size;
      if (std::exchange(written_at_, 0) > audit_.ledger_->through) audit_.newer_bytes_ += size;
      if (bytes >= bytes_max) {
        ASPEN_ASSERT(row >= audit_.next_row_);
        audit_.next_row_.assign(row).push_back('\0');
        return false;
      }
      rows->next();
    }
    if (auto sound = rows->status(); !sound) return tl::unexpected(sound.error());
    ASPEN_ASSERT(!rows->valid());
    if (keys().valid()) return contradiction("state store: a key has no version");
    return keys().status().map([] { return true; });
  }

 private:
  Result<void> check(std::string_view row, std::string_view text) {
    const char kind = row.empty() ? '\0' : row.front();
    if (kind == 'v') return check_version(row, text);
    if (kind == 'r') return check_change(row, text);
    if (kind == 's') return check_superseded_put(row, text);
    if (kind == 'a') return check_attachment(row);
    if (kind == 'l') return check_lease(row, text);
    if (kind == 'u' && state_.has_auth) return check_auth_row(row, text);
    if (kind == 'e' || kind == 'm') return {};  // each step reads them
    return contradiction("state store: unknown row type");
  }

  Result<void> check_lease(std::string_view row, std::string_view text) const {
    ASPEN_ASSERT(row.starts_with('l'));
    if (const auto id = layout::id_of_lease_row(row); !id) return tl::unexpected(id.error());
    const auto lease = layout::decode_lease(text);
    if (!lease) return tl::unexpected(lease.error());
    if (lease->outlasts_ttl(state_.lease_clock_ms)) return tl::unexpected(errors::lease_outlasts);
    return {};
  }

  Result<void> check_attachment(std::string_view row) {
    ASPEN_ASSERT(row.starts_with('a'));
    const auto id = layout::id_of_attached_row(row);
    if (!id) return tl::unexpected(id.error());
    if (std::exchange(lease_, *id) != *id) {
      const auto lease = view_.get(layout::lease_row(*id));
      if (!lease) return tl::unexpected(lease.error());
      if (!*lease) return contradiction("state store: a key is attached to a missing lease");
    }
    const auto text = view_.get(layout::key_row(layout::key_of_attached_row(row)));
    if (!text) return tl::unexpected(text.error());
    if (!*text) return contradiction("state store: a missing key is attached to a lease");
    const auto meta = layout::decode_meta(**text);
    if (!meta) return tl::unexpected(meta.error());
    ASPEN_ASSERT(lease_ == *id);
    written_at_ = meta->mod;
    if (meta->lease == *id) return {};
    return contradiction("state store: a lease lists a key that has a different lease ID");
  }

  Result<void> check_change(std::string_view row, std::string_view text) {
    ASPEN_ASSERT(row.starts_with('r'));
    const auto id = layout::id_of_change_row(row);
    if (!id) return tl::unexpected(id.error());
    written_at_ = id->revision;
    const bool large = layout::holds_erased_keys(text);
    // A large delete that is under way has written rows of the next revision.
    const bool hidden = large && state_.erasing && id->revision - 1 == state_.revision;
    if (id->revision > state_.revision && !hidden) return tl::unexpected(errors::row_from_future);
    if (large) return check_erased_keys(id->revision, text);
    const auto change = layout::decode_change(text);
    if (!change) return tl::unexpected(change.error());
    if (change->previous >= id->revision) return tl::unexpected(errors::supersedes_itself);
    if (change->superseded) return {};
    ASPEN_ASSERT(audit_.ledger_.has_value());
    audit_.ledger_->add(id->revision, hash_of_change(change->key, id->revision, change->tombstone));
    return {};
  }

  // A change may lack this row, and below the floor the row may outlive its change.
  Result<void> check_superseded_put(std::string_view row, std::string_view text) {
    ASPEN_ASSERT(row.starts_with('s'));
    std::string change_row(row);
    change_row.front() = 'r';
    const auto id = layout::id_of_change_row(change_row);
    if (!id) return tl::unexpected(id.error());
    ASPEN_ASSERT(layout::superseded_row(*id) == row);
    written_at_ = id->revision;
    const auto version = layout::decode_version(id->revision, text);
    if (!version) return tl::unexpected(version.error());
    if (id->revision < state_.compact_revision) return {};
    const auto stored = view_.get(change_row);
    if (!stored) return tl::unexpected(stored.error());
    const auto change = layout::decode_change(*stored ? std::string_view(**stored) : "");
    if (change && change->superseded && !change->tombstone && !version->tombstone) return {};
    return contradiction("state store: a superseded version has no change");
  }

  static Result<void> check_erased_keys(Revision revision, std::string_view text) {
    const auto keys = layout::decode_erased_keys(text);
    if (!keys) return tl::unexpected(keys.error());
    ASPEN_ASSERT(!keys->empty());
    const auto later = [revision](const auto& key) { return key.previous >= revision; };
    if (std::ranges::any_of(*keys, later)) return tl::unexpected(errors::supersedes_itself);
    return {};
  }

  Result<void> check_version(std::string_view row, std::string_view text) {
    ASPEN_ASSERT(row.starts_with('v'));
    const auto mod = layout::mod_of_version_row(row);
    if (!mod) return tl::unexpected(mod.error());
    if (*mod > state_.revision) return tl::unexpected(errors::row_from_future);
    written_at_ = *mod;
    auto key = layout::key_of_version_row(row);
    if (!key) return tl::unexpected(key.error());
    if (key->empty()) return contradiction("state store: a version of an empty key");
    const auto version = layout::decode_version(*mod, text);
    if (!version) return tl::unexpected(version.error());
    ASPEN_ASSERT(audit_.ledger_.has_value());
    audit_.ledger_->add(*mod, 0 - hash_of_change(*key, *mod, version->tombstone));
    if (*key == audit_.last_key_) return {};
    const bool live = !version->tombstone && erased_.erased_at(row, *mod) == 0;
    const Result<void> agrees = check_key(*key, live ? &version->meta : nullptr);
    audit_.last_key_ = std::move(*key);
    return agrees;
  }

  // `newest`: of the key's versions; null if the key is deleted.
  Result<void> check_key(const std::string& key, const layout::Meta* newest) {
    ASPEN_ASSERT(!key.empty());
    StateIterator& rows = keys();
    if (auto sound = rows.valid() ? Result<void>() : rows.status(); !sound) return sound;
    const int order = rows.valid() ? layout::key_of_key_row(rows.key()).compare(key) : 1;
    if (order < 0) return contradiction("state store: a key has no version");
    if (order > 0 && newest == nullptr) return {};
    if (order > 0) return contradiction("state store: a live version has no key row");
    const auto meta = layout::decode_meta(rows.value());
    if (!meta) return tl::unexpected(meta.error());
    if (newest == nullptr || *meta != *newest) {
      return contradiction("state store: a key row differs from the key's newest version");
    }
    ASPEN_ASSERT(meta->mod <= state_.revision);
    rows.next();
    // A large delete that is under way detaches its keys before it removes them.
    if (meta->lease == 0 || state_.erasing) return {};
    const auto attached = view_.get(layout::attached_row(meta->lease, key));
    if (!attached) return tl::unexpected(attached.error());
    if (!*attached) return contradiction("state store: a key is not attached to its lease");
    return {};
  }

  // The key rows that are not compared yet.
  StateIterator& keys() {
    if (keys_ != nullptr) return *keys_;
    const std::string from = audit_.last_key_ ? *audit_.last_key_ + '\0' : std::string();
    const layout::RowRange range = layout::key_rows(from, {});
    keys_ = view_.iterator(range.lower, range.upper);
    ASPEN_ASSERT(keys_ != nullptr);
    keys_->seek(range.lower);
    return *keys_;
  }

  Audit& audit_;
  const StateView& view_;
  const State& state_;
  const ErasedRanges erased_;
  std::unique_ptr<StateIterator> keys_;
  std::optional<LeaseId> lease_;  // known to exist
  Revision written_at_ = 0;       // of the row that was just checked, if it has one
};

Result<bool> Audit::step(const StateView& view, std::size_t bytes_max) {
  ASPEN_ASSERT(bytes_max > 0);
  newer_bytes_ = 0;
  if (!files_) files_ = view.files();
  if (!files_->empty()) {
    if (auto sound = view.verify_file(files_->back()); !sound) return tl::unexpected(sound.error());
    files_->pop_back();
    return false;
  }
  const auto state = read_state(view);
  if (!state) return tl::unexpected(state.error());
  if (const auto config = read_config(view); !config) return tl::unexpected(config.error());
  if (const auto fences = state->has_fences ? read_fences(view) : auth::Fences(); !fences)
    return tl::unexpected(fences.error());
  if (const auto record = state->standby ? read_replication(view) : Replication(); !record)
    return tl::unexpected(record.error());
  if (state->role() == ClusterRole::copying) return true;  // its rows are incomplete
  auto erased = ErasedRanges::read(view);
  if (!erased) return tl::unexpected(erased.error());
  if (erased->size() != state->large_deletes) return tl::unexpected(errors::deletes_miscounted);
  if (erased->newest() > state->revision) return tl::unexpected(errors::row_from_future);
  if (!ledger_) ledger_ = Ledger{std::max<Revision>(state->compact_revision, 0), state->revision};
  ASPEN_ASSERT(ledger_->after <= ledger_->through);
  const auto done = Rows(*this, view, *state, std::move(*erased)).walk(bytes_max);
  if (!done || !*done || ledger_->balanced(state->compact_revision)) return done;
  return contradiction("state store: the changes and the versions of a revision differ");
}

Result<void> audit(const StateView& view) {
  Audit all;
  for (;;) {
    const auto done = all.step(view, SIZE_MAX);
    if (!done) return tl::unexpected(done.error());
    if (*done) return {};
  }
}

}  // namespace aspen::kv
