#include "node/replica/log/boot_state.h"

#include <utility>
#include <vector>

#include "node/base/assert.h"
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
  if (durable->index >= booted.core.purged.index) return {};
  return fail(Code::corrupt,
              "the state ends before the log begins: state files are missing, or the CURRENT or "
              "MANIFEST file is damaged");
}

}  // namespace

Result<Booted> boot_state(raft::BootState begun, const LogRecovered& recovered, StateStore& state) {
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
