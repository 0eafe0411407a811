#include "node/replica/log/boot_state.h"

#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "node/kv/lineage.h"
#include "node/kv/store.h"
#include "node/replica/mutants.h"
#include "node/replica/repair/damage.h"

namespace aspen::replica {

namespace {

Result<raft::LoggedConfig> to_logged(const Entry& entry) {
  ASPEN_ASSERT(entry.kind == EntryKind::config);
  Result<Config> config = decode_config(entry.payload.view());
  if (!config) return tl::unexpected<Error>(config.error());
  return raft::LoggedConfig{entry.id, std::move(*config)};
}

// Releases up to 0.4.0 restored a backup in etcd's format as the state of entry 1, and kept that
// entry in the log. A member that replayed such a log would lack the restored keys, so the entry
// counts as purged.
void purge_first_entry(raft::BootState& core) {
  if (core.purged.index != Index() || core.runs.empty()) return;
  core.purged = {core.runs.front().term, Index(1)};
  core.runs.front().from = Index(2);
  const Index next = core.runs.size() > 1 ? core.runs[1].from : core.last + 1;
  if (next == Index(2)) core.runs.erase(core.runs.begin());
}

// A member that joined can tell only by its state. A log makes at most one revision per entry.
Result<void> purge_if_restored(const StateStore& state, Booted& booted) {
  if (booted.core.purged.index != Index() || booted.core.durable == Index()) return {};
  const Result<std::vector<ClusterId>> lineage = kv::read_lineage(state);
  if (!lineage) return tl::unexpected<Error>(lineage.error());
  if (!lineage->empty() || std::cmp_greater(booted.revision, booted.core.applied.value)) {
    purge_first_entry(booted.core);
  }
  return {};
}

Result<void> read_position(StateStore& state, Booted& booted) {
  const Result<kv::Store> store = kv::Store::open(state);
  if (!store) return tl::unexpected<Error>(store.error());
  // After a restart inside the process the store still holds what it has not written to its disk.
  const Result<LogId> durable = store->applied_durable();
  if (!durable) return tl::unexpected<Error>(durable.error());
  booted.core.applied = store->applied().index;
  booted.core.durable = durable->index;
  booted.revision = store->revision();
  booted.alarms = store->state().alarms;
  if (durable->index >= booted.core.purged.index) return purge_if_restored(state, booted);
  if (booted.core.purged.index == Index(1)) {
    return fail(Code::corrupt,
                "the state is empty: either its restored files are missing, or the file init-plan, "
                "which proves that the cluster began empty");
  }
  return fail(Code::corrupt,
              "the state ends before the log begins: state files are missing, or the CURRENT or "
              "MANIFEST file is damaged");
}

}  // namespace

Result<Booted> boot_state(raft::BootState begun, const LogRecovered& recovered, StateStore& state,
                          InitialState initial) {
  raft::BootState boot = std::move(begun);
  boot.hard_state = recovered.hard_state;
  boot.purged = recovered.purged;
  for (const LogTermRun& run : recovered.runs) boot.runs.push_back({run.from, run.term});
  boot.last = recovered.last;
  std::vector<Entry> configs = recovered.config_entries;
  if (recovered.config_at_purge) configs.insert(configs.begin(), *recovered.config_at_purge);
  for (const Entry& entry : configs) {
    Result<raft::LoggedConfig> logged = to_logged(entry);
    if (!logged) return tl::unexpected<Error>(logged.error());
    boot.configs.push_back(std::move(*logged));
  }
  if (Result<void> valid = boot.tuning.validate(); !valid) {
    return tl::unexpected<Error>(valid.error());
  }
  if (initial == InitialState::maybe_restored) purge_first_entry(boot);
  Booted booted{std::move(boot), 0, {}};
  const Result<void> read = read_position(state, booted);
  if (!read && !report_if_damage(state, read.error())) return tl::unexpected<Error>(read.error());
  raft::BootState& core = booted.core;
  if (state.damage()) {
    // Nothing is applied or purged until a snapshot replaces the state.
    core.applied = core.purged.index;
    core.durable = core.applied;
  } else if (core.applied > core.last && !mutant_active(Mutant::lost_end_accepted)) {
    return fail(Code::corrupt, "the state is ahead of the log: replace this member",
                core.applied.value);
  }
  return booted;
}

}  // namespace aspen::replica
