#include "node/replica/log/log_opener.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/kv/command.h"
#include "node/kv/read_state.h"
#include "node/kv/store.h"
#include "node/replica/mutants.h"
#include "node/replica/repair/damage.h"
#include "node/storage/snapshot/part_directory.h"

namespace aspen::replica {

namespace {

// Every founder begins with the same first entry: the membership that Init listed.
constexpr LogId bootstrap_id{Term(1), Index(1)};

// Who joins later gets it from the leader, as the log it joins may begin behind it.
LogBatch bootstrap_batch(const Identity& identity) {
  LogBatch batch;
  batch.hard_state = HardState{bootstrap_id.term, std::nullopt};
  if (identity.joined) return batch;
  ASPEN_ASSERT(!identity.bootstrap.empty());
  batch.entries.push_back(
      Entry{bootstrap_id, EntryKind::config, Bytes(encode(identity.bootstrap))});
  if (!identity.standby) return batch;
  // Safety: every founder has this entry, so no write can come before it.
  const kv::RoleRequest follow{.self = identity.cluster, .timeline = 1, .nonce = 1};
  batch.entries.push_back(Entry{{bootstrap_id.term, bootstrap_id.index + 1},
                                EntryKind::command,
                                kv::encode_command({}, kv::encode_request(follow))});
  return batch;
}

Result<void> append_durably(LogStore& log, const LogBatch& batch) {
  if (Result<void> appended = log.append(batch); !appended) return appended;
  Result<void> synced = fail(Code::io_error, "the log did not report the result of a sync");
  log.sync([&synced](Result<void> result) { synced = result; });
  return synced;
}

// An empty log gets its first entry, once; a crash before that is durable leaves it empty again.
// Safety: a log that is empty although it was begun has lost what it promised.
Result<std::shared_ptr<LogStore>> open_begun(const LogOpener::Open& open,
                                             const Identity& identity) {
  ASPEN_ASSERT(identity.initialised());
  Result<std::shared_ptr<LogStore>> log = open(identity);
  if (!log) return log;
  ASPEN_ASSERT(*log != nullptr);
  const LogRecovered& recovered = (*log)->recovered();
  const bool fresh = recovered.last == Index() && recovered.hard_state == HardState{};
  if (!fresh) return log;
  if (identity.started) {
    return fail(Code::corrupt,
                "the log is empty, but this member has written to it before: replace this member");
  }
  Result<void> appended = append_durably(**log, bootstrap_batch(identity));
  if (!appended) return tl::unexpected<Error>(appended.error());
  log->reset();  // closed before it is opened again
  return open(identity);
}

// The state became that of a snapshot, and the log did not follow yet: so it does now. Safety:
// without the manifest that is kept for this very moment the log has lost its end, which is another
// matter.
Result<std::optional<LogBatch>> missing_reset(const LogOpener::Parts& parts,
                                              const LogRecovered& log) {
  const bool skipped = mutant_active(Mutant::log_not_reset_at_start);
  if (parts.files == nullptr || skipped) return std::optional<LogBatch>();
  const Result<kv::State> state = kv::read_state(parts.state);
  if (!state && report_if_damage(parts.state, state.error())) return std::optional<LogBatch>();
  if (!state) return tl::unexpected<Error>(state.error());
  const LogId applied = state->applied;
  if (log.leads_to(applied) || applied.index < log.purged.index) return std::optional<LogBatch>();
  const auto kept = snapshot::keeps_manifest_of(*parts.files, parts.snapshots, applied);
  if (!kept) return tl::unexpected<Error>(kept.error());
  if (!*kept) return std::optional<LogBatch>();
  const auto config = kv::read_config(parts.state);
  if (!config && report_if_damage(parts.state, config.error())) return std::optional<LogBatch>();
  if (!config) return tl::unexpected<Error>(config.error());
  if (!config->has_value()) return fail(Code::corrupt, "the state has no membership configuration");
  ASPEN_ASSERT((*config)->id.index <= applied.index);
  LogBatch batch;
  batch.reset = LogReset{applied, Entry{(*config)->id, EntryKind::config, (*config)->payload}};
  if (log.hard_state.term < applied.term) batch.hard_state = HardState{applied.term, std::nullopt};
  return std::optional<LogBatch>(std::move(batch));
}

Result<std::shared_ptr<LogStore>> open_whole(const LogOpener::Parts& parts,
                                             const Identity& identity) {
  Result<std::shared_ptr<LogStore>> log = open_begun(parts.open, identity);
  if (!log) return log;
  ASPEN_ASSERT(*log != nullptr);
  const auto batch = missing_reset(parts, (*log)->recovered());
  if (!batch) return tl::unexpected<Error>(batch.error());
  if (!batch->has_value()) return log;
  if (Result<void> appended = append_durably(**log, **batch); !appended) {
    return tl::unexpected<Error>(appended.error());
  }
  log->reset();  // closed before it is opened again
  return parts.open(identity);
}

// A change of users or roles, or a write that names its caller.
bool shows_users(const Entry& entry) {
  return entry.kind == EntryKind::command &&
         entry.payload.view().starts_with(static_cast<char>(kv::command_format_auth));
}

// After a crash, the first users may be only in the log, and without a quorum they stay there.
bool cluster_has_users(const StateStore& store, const LogStore& log) {
  constexpr std::uint64_t entries_without_state = 4096;
  const Result<kv::State> state = kv::read_state(store);
  if (state && state->has_auth) return true;
  const Index last = log.recovered().last;
  const Index tail(last.value - std::min(last.value, entries_without_state));
  const Index applied = state && !store.damage() ? state->applied.index : tail;
  for (Index seen = std::max(applied, log.recovered().purged.index); seen < last;) {
    const auto entries = log.read(seen + 1, last, limits::append_bytes_max);
    if (!entries || std::ranges::any_of(*entries, shows_users)) return true;
    ASPEN_ASSERT(!entries->empty());
    seen = entries->back().id.index;
  }
  return false;
}

}  // namespace

void LogOpener::on(OpenLog&& message, actor::Responder<OpenedLog>&& responder, Context&) noexcept {
  Result<std::shared_ptr<LogStore>> log = open_whole(parts_, message.identity);
  if (!log) return responder.fail(log.error());
  const bool has_users = cluster_has_users(parts_.state, **log);
  responder.reply(OpenedLog{std::move(*log), has_users});
}

}  // namespace aspen::replica
