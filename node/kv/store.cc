#include "node/kv/store.h"

#include <algorithm>
#include <string>
#include <utility>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/base/limits.h"
#include "node/kv/batch_builder.h"
#include "node/kv/command_table.h"
#include "node/kv/errors.h"
#include "node/kv/footprint.h"
#include "node/kv/layout.h"
#include "node/kv/read_state.h"
#include "node/kv/reading.h"
#include "node/kv/replication.h"

namespace aspen::kv {
namespace {

// What the rows of an ordinary put take in a batch, which does not copy the value.
constexpr std::size_t put_rows_bytes = 256;

std::string encode(const AppliedConfig& config) {
  ASPEN_ASSERT(config.id.index.value > 0);
  Writer out;
  out.varint(config.id.term.value).varint(config.id.index.value).raw(config.payload.view());
  return out.take();
}

Result<AppliedConfig> decode_config_row(std::string_view text) {
  Reader in(text);
  AppliedConfig config;
  config.id.term = Term(in.varint());
  config.id.index = Index(in.varint());
  const bool sound = in.ok() && config.id.index.value > 0;
  if (!sound) return fail(Code::corrupt, "state store: malformed configuration row");
  config.payload = Bytes(in.rest());
  ASPEN_ASSERT(config.payload.size() <= text.size());
  return config;
}

bool is_erasure(const Entry& entry) {
  if (entry.kind != EntryKind::command || entry.payload.size() <= command_header_bytes)
    return false;
  return is_erase(entry.payload.view().substr(command_header_bytes));
}

// Erases by range, not change by change: an older release compacts the changes and leaves these.
Result<void> erase_superseded_puts(const StateView& view, Revision floor, StateBatch& batch) {
  if (floor <= 0) return {};
  const layout::RowRange range = layout::superseded_rows(floor);
  const auto rows = view.iterator(range.lower, range.upper);
  rows->seek(range.lower);
  if (rows->valid()) batch.erase_range(range.lower, range.upper);
  return rows->status();
}

}  // namespace

Result<std::optional<AppliedConfig>> read_config(const StateView& view) {
  const auto row = view.get(layout::config_row);
  if (!row) return tl::unexpected(row.error());
  if (!*row) return std::optional<AppliedConfig>();
  auto config = decode_config_row(**row);
  if (!config) return tl::unexpected(config.error());
  ASPEN_ASSERT(config->id.index.value > 0);
  return std::optional<AppliedConfig>(std::move(*config));
}

Result<void> replace_config(StateStore& state, const AppliedConfig& config) {
  StateBatch batch;
  batch.put(layout::config_row, encode(config));
  return state.write(batch);
}

Result<Store> Store::open(StateStore& state, std::size_t recent_bytes) {
  Store store(state, recent_bytes);
  const auto read = read_state(state);
  if (!read) return tl::unexpected(read.error());
  store.state_ = *read;
  store.journal_.restart({read->applied.index.value, read->revision});
  auto config = read_config(state);
  if (!config) return tl::unexpected(config.error());
  store.config_ = std::move(*config);
  auto ends = LeaseEnds::read(state);
  if (!ends) return tl::unexpected(ends.error());
  store.ends_ = std::move(*ends);
  auto auth = store.state_.has_auth ? read_auth(state) : AuthState();
  if (!auth) return tl::unexpected(auth.error());
  store.auth_ = std::move(*auth);
  if (store.state_.has_fences) {
    auto fences = read_fences(state);
    if (!fences) return tl::unexpected(fences.error());
    store.auth_.fencing.fences = std::make_shared<auth::Fences>(*std::move(fences));
  }
  if (store.state_.standby) {
    auto record = read_replication(state);
    if (!record) return tl::unexpected(record.error());
    store.auth_.fencing.replication = std::make_shared<Replication>(*std::move(record));
    store.auth_.fencing.role = store.state_.role();
  }
  ASPEN_ASSERT(store.state_.cleaned_revision <= store.state_.compact_revision);
  ASPEN_ASSERT(store.state_.compact_revision <= store.state_.revision);
  return store;
}

Result<Applied> Store::apply(std::span<const Entry> entries) {
  ASPEN_ASSERT(!entries.empty());
  ASPEN_ASSERT(entries.front().id.index == state_.applied.index + 1);
  ASPEN_ASSERT(entries.front().id.term >= state_.applied.term);
  if (is_erasure(entries.front())) return erase_some(entries.front());
  BatchDraft draft{*store_, state_};
  BatchBuilder builder(draft, {known_, ends_, auth_});
  draft.rows.reserve((entries.size() + 1) * put_rows_bytes);
  Applied applied;
  std::optional<AppliedConfig> config;
  for (const Entry& entry : entries) {
    const bool full =
        draft.memory_bytes >= limits::apply_batch_bytes_max ||
        builder.part<KeyPart>().response_bytes() >= limits::apply_batch_responses_bytes_max;
    // The end of a base copy replaces the history, so no change may share its batch.
    const bool copying = state_.role() == ClusterRole::copying;
    if (full || (copying != (builder.state().role() == ClusterRole::copying))) break;
    if (entry.kind == EntryKind::config) config = AppliedConfig{entry.id, entry.payload};
    if (entry.kind == EntryKind::command) {
      const auto executed = apply_command(builder, entry, applied);
      if (!executed) return tl::unexpected(executed.error());
      if (*executed == Step::needs_own_batch) break;
    }
    ASPEN_ASSERT(entry.id.index == builder.state().applied.index + 1);
    builder.state().applied = entry.id;
    ++applied.entries;
  }
  ASPEN_ASSERT(applied.entries > 0);
  if (config) draft.rows.put(layout::config_row, encode(*config));
  builder.finish();
  if (const auto written = store_->write(draft.rows); !written) {
    return tl::unexpected(written.error());
  }
  applied.history.first = state_.revision + 1;
  const bool copied = state_.role() == ClusterRole::copying;
  state_ = builder.state();
  applied.history.last = state_.revision;
  applied.history.rows = std::move(draft.rows);
  remember(builder.part<KeyPart>().overlay(), applied.history);
  for (const JournalEntry& entry : builder.journal()) journal_.add(entry);
  if (copied) {
    // Its rows are no changes. Watches read the history from the store.
    applied.history = {};
    journal_.restart({state_.applied.index.value, state_.revision});
    known_.clear();
  }
  ends_.follow(builder.part<LeasePart>().changes());
  auth_.policy = builder.part<AccessPart>().policy();
  auth_.fencing = builder.fencing();
  auth_.follow(builder.part<QuotaPart>().changes());
  if (config) config_ = std::move(config);
  return applied;
}

void Store::remember(const Overlay& overlay, History& history) {
  const StateBatch& rows = history.rows;
  for (const auto& [key, pending] : overlay.entries()) {
    if (keeps_replaced_) {
      if (auto replaced = known_.take(key)) history.replaced.push_back(std::move(*replaced));
    }
    if (!pending.live) {
      known_.set(key, false, pending.meta);
      continue;
    }
    ASPEN_ASSERT(rows[pending.operation].key.starts_with('v'));
    known_.set_written(key, pending.meta, rows.tail(pending.operation));
  }
}

// What a crash leaves of it is written again by the same entry, row for row.
Result<Applied> Store::erase_some(const Entry& entry) {
  const auto command = decode_command(entry.payload);
  if (!command) return tl::unexpected(command.error());
  const auto* replayed = std::get_if<ReplayEraseRequest>(&command->request);
  const auto& erase =
      replayed != nullptr ? replayed->erase : std::get<EraseRequest>(command->request);
  if (!erasure_) {
    const Result<bool> due = check_erase(*command);
    if (!due) return skip_erase(entry, *command, tl::unexpected(due.error()));
    if (!*due) return skip_erase(entry, *command, DeleteRangeResponse{state_.revision, 0, {}});
    erasure_.emplace(erase, state_.revision + 1);
  }
  ASPEN_ASSERT(entry.id.index == state_.applied.index + 1);
  StateBatch batch;
  const auto done = erasure_->step(*store_, batch);
  const auto usage =
      done.and_then([&](bool last) { return last ? usage_after(erase) : UsageChanges(); });
  if (!usage) {
    erasure_.reset();
    return tl::unexpected(usage.error());
  }
  write_rows(*usage, batch);
  State next = state_;
  next.erasing = !*done;
  if (*done) {
    next.applied = entry.id;
    if (replayed != nullptr) ++next.standby->sequence;
    if (erasure_->erased() > 0) {
      ++next.revision;
      ++next.large_deletes;
    }
  }
  batch.put(layout::state_row, layout::encode(next));
  if (const auto written = store_->write(batch); !written) {
    erasure_.reset();  // it begins again
    return tl::unexpected(written.error());
  }
  state_ = next;
  auth_.follow(*usage);
  Applied applied;
  if (!*done) return applied;
  ASPEN_ASSERT(!state_.erasing);
  applied.entries = 1;
  applied.results.push_back(
      {entry.id, command->header.origin,
       Response(DeleteRangeResponse{state_.revision, erasure_->erased(), {}})});
  known_.clear();
  erasure_.reset();
  return applied;
}

Result<bool> Store::check_erase(const Command& command) const {
  const Request& request = command.request;
  const Result<void> allowed = rights_of(*auth_.policy, command).and_then([&](auto&& rights) {
    return rights.permit(footprint_of(request))
        .and_then([&] { return check_role(state_.role(), request); })
        .and_then([&] { return check_fences(auth_.fencing.fences.get(), request, rights); });
  });
  const auto* replayed = std::get_if<ReplayEraseRequest>(&request);
  if (!allowed || replayed == nullptr) return allowed.map([] { return true; });
  // The batch before it has made the cluster a standby, and has ended any demotion token.
  const bool follows =
      state_.role() == ClusterRole::standby && auth_.fencing.replication->nonce == 0;
  const Result<bool> is_next = check_step(state_, auth_.fencing.replication.get(), replayed->step);
  return is_next.value_or(false) && !follows ? tl::unexpected(errors::diverged) : is_next;
}

Result<Applied> Store::skip_erase(const Entry& entry, const Command& command,
                                  Result<Response> response) {
  State next = state_;
  next.applied = entry.id;
  StateBatch batch;
  batch.put(layout::state_row, layout::encode(next));
  if (const auto written = store_->write(batch); !written) return tl::unexpected(written.error());
  ASPEN_ASSERT(!next.erasing);
  state_ = next;
  Applied applied;
  applied.entries = 1;
  applied.results.push_back({entry.id, command.header.origin, std::move(response)});
  return applied;
}

// The last step has not been written yet, so the store still has all keys.
Result<UsageChanges> Store::usage_after(const EraseRequest& erase) const {
  UsageChanges changes;
  ASPEN_ASSERT(erasure_.has_value());
  for (const auth::Role* role : auth_.policy->roles()) {
    const auto before = auth_.usage.find(role->id);
    if (!role->limits.has_quota() || before == auth_.usage.end()) continue;
    const auto gone = measure_usage(*store_, role->limits.prefix, {erase.key, erase.range_end});
    if (!gone) return tl::unexpected(gone.error());
    const auth::Usage& used = before->second;
    changes[role->id] = {std::max<std::int64_t>(used.bytes - gone->bytes, 0),
                         std::max<std::int64_t>(used.keys - gone->keys, 0), used.leases};
  }
  return changes;
}

Result<Store::Step> Store::apply_command(BatchBuilder& builder, const Entry& entry,
                                         Applied& applied) {
  auto command = decode_command(entry.payload, Values::shared);
  if (!command) return tl::unexpected(command.error());
  const bool own_batch = is_erasure(entry) || builder.must_start_a_batch(command->request);
  if (own_batch) {
    ASPEN_ASSERT(applied.entries > 0);
    return Step::needs_own_batch;
  }
  if (traits_of(command->request).uses_lease_clock) ++applied.lease_commands;
  auto response = builder.execute(*command);
  if (!response && durability_failure(response.error().code)) {
    return tl::unexpected(response.error());
  }
  if (response && std::holds_alternative<LeaseClockResponse>(*response)) {
    applied.leases_ended += std::get<LeaseClockResponse>(*response).ended;
  }
  ASPEN_ASSERT(applied.results.size() <= applied.entries);
  const auto* revoke = std::get_if<LeaseRevokeRequest>(&command->request);
  applied.results.push_back(
      {entry.id, command->header.origin, std::move(response), revoke != nullptr ? revoke->id : 0});
  return Step::done;
}

Result<LogId> Store::applied_durable() const {
  const auto text = store_->get_durable(layout::state_row);
  if (!text) return tl::unexpected(text.error());
  if (!*text) return LogId{};
  const auto state = parse_state(**text);
  if (!state) return tl::unexpected(state.error());
  ASPEN_ASSERT(state->applied.index <= state_.applied.index);
  ASPEN_ASSERT(state->revision <= state_.revision);
  return state->applied;
}

Result<Snapshot> Store::snapshot() const {
  return Snapshot::open(store_->snapshot());
}

Result<RangeResponse> Store::read_one(const RangeRequest& request) {
  ASPEN_ASSERT(!request.key.empty() && request.range_end.empty());
  ByteBudget budget(limits::response_bytes_max);
  const Reading reading(*store_, {state_.revision, state_.compact_revision},
                        {nullptr, nullptr, &known_});
  auto response = reading.range(request, budget);
  const bool newest = request.revision <= 0 || request.revision == state_.revision;
  if (!response || !newest || response->kvs.empty()) return response;
  // It may be asked for again.
  const KeyValue& pair = response->kvs.front();
  if (request.keys_only || known_.touch(pair.key)) return response;
  known_.set_read(pair.key, {pair.create_revision, pair.mod_revision, pair.version, pair.lease},
                  pair.value);
  return response;
}

// ---- physical deletion

bool Store::clean_pending() const noexcept {
  return state_.cleaned_revision < state_.compact_revision;
}

Revision Store::cleaned() const noexcept {
  return state_.cleaned_revision;
}

Result<void> Store::clean(std::size_t rows_max) {
  ASPEN_ASSERT(rows_max > 0);
  ASPEN_ASSERT(rows_max <= limits::clean_rows_max);
  if (!clean_pending()) return {};
  State next = state_;
  StateBatch batch;
  if (const auto walked = clean_rows(rows_max, batch, next); !walked) return walked;
  ASPEN_ASSERT(next.cleaned_revision >= state_.cleaned_revision);
  batch.put(layout::state_row, layout::encode(next));
  if (const auto written = store_->write(batch); !written) return written;
  state_ = next;
  return {};
}

Result<void> Store::clean_rows(std::size_t rows_max, StateBatch& batch, State& next) const {
  const Revision floor = state_.compact_revision;
  const layout::RowRange range =
      layout::change_rows({state_.clean_next_revision, state_.clean_next_sub});
  const auto rows = store_->iterator(range.lower, range.upper);
  rows->seek(range.lower);
  for (std::size_t count = 0; rows->valid(); rows->next()) {
    const auto id = layout::id_of_change_row(rows->key());
    if (!id) return tl::unexpected(id.error());
    if (id->revision > floor) break;
    if (count >= rows_max || batch.size_bytes() >= limits::apply_batch_bytes_max) {
      next.clean_next_revision = id->revision;
      next.clean_next_sub = id->sub;
      next.cleaned_revision = std::max(next.cleaned_revision, id->revision - 1);
      ASPEN_ASSERT(next.cleaned_revision < floor);
      return {};
    }
    const auto cleaned = clean_row(batch, *id, *rows);
    if (!cleaned) return tl::unexpected(cleaned.error());
    count += *cleaned;
  }
  if (const auto sound = rows->status(); !sound) return sound;
  // Rows at the floor stay, for a watch that starts there: the next floor begins with them.
  next.clean_next_revision = std::max<Revision>(floor, 0);
  next.clean_next_sub = 0;
  next.cleaned_revision = floor;
  ASPEN_ASSERT(next.clean_next_revision >= state_.clean_next_revision);
  if (const auto erased = erase_superseded_puts(*store_, floor, batch); !erased) return erased;
  return forget_erased_ranges(batch, next);
}

Result<void> Store::forget_erased_ranges(StateBatch& batch, State& next) const {
  if (next.large_deletes == 0 || next.compact_revision <= 0) return {};
  const layout::RowRange range = layout::erased_range_rows(next.compact_revision);
  const auto rows = store_->iterator(range.lower, range.upper);
  for (rows->seek(range.lower); rows->valid(); rows->next()) {
    batch.erase(rows->key());
    if (next.large_deletes == 0) return tl::unexpected(errors::deletes_miscounted);
    --next.large_deletes;
  }
  return rows->status();
}

Result<std::size_t> Store::clean_erased_keys(StateBatch& batch, const layout::ChangeId& id,
                                             const StateIterator& rows) const {
  const auto keys = layout::decode_erased_keys(rows.value());
  if (!keys) return tl::unexpected(keys.error());
  // At the floor the row stays; then its versions went when the floor came there.
  const bool gone = id.revision <= state_.cleaned_revision;
  for (const layout::ErasedKey& erased : *keys) {
    if (erased.previous >= id.revision) return tl::unexpected(errors::supersedes_itself);
    if (!gone) batch.erase(layout::version_row(erased.key, erased.previous));
  }
  if (id.revision < state_.compact_revision) batch.erase(rows.key());
  return gone ? 1 : keys->size();
}

Result<std::size_t> Store::clean_row(StateBatch& batch, const layout::ChangeId& id,
                                     const StateIterator& rows) const {
  ASPEN_ASSERT(id.revision <= state_.compact_revision);
  if (layout::holds_erased_keys(rows.value())) return clean_erased_keys(batch, id, rows);
  const auto change = layout::decode_change(rows.value());
  if (!change) return tl::unexpected(change.error());
  if (change->previous >= id.revision) return tl::unexpected(errors::supersedes_itself);
  if (change->previous > 0) batch.erase(layout::version_row(change->key, change->previous));
  if (change->tombstone && !change->superseded) {
    batch.erase(layout::version_row(change->key, id.revision));
  }
  if (id.revision < state_.compact_revision) batch.erase(rows.key());
  ASPEN_ASSERT(!change->key.empty());
  return 1;
}

}  // namespace aspen::kv
