#include "node/storage/data_directory/first_entry.h"

#include <utility>

#include "node/kv/layout.h"
#include "node/kv/lineage.h"
#include "node/kv/read_state.h"

namespace aspen::data_directory {

namespace {

// What a crash would leave.
Result<kv::State> read_durable_state(const StateStore& store) {
  return store.get_durable(kv::layout::state_row).and_then([](const auto& row) {
    return row ? kv::parse_state(*row) : Result<kv::State>();
  });
}

// A member that joined can tell only by its state. A log makes at most one revision per entry.
bool shows_restore(const StateStore& store, const kv::State& state) {
  if (state.applied.index == Index()) return false;
  const auto lineage = kv::read_lineage(store);
  return !lineage || !lineage->empty() ||
         std::cmp_greater(state.revision, state.applied.index.value);
}

}  // namespace

bool may_have_restored(const Identity& identity, IdentityStore& identities) {
  if (identity.joined || identity.bootstrap.members.size() > 1) return false;
  const Result<Identity> plan = identities.load_plan();
  return !plan || plan->self != identity.self;
}

Result<void> purge_restored_entry(storage::wal::SegmentLog& log, const OpenedMember& member,
                                  LogSink& sink) {
  if (log.recovered().purged.index != Index() || log.last() == Index()) return {};
  const Result<kv::State> state = read_durable_state(member.state);
  const bool restored = member.identity.joined
                            ? state && shows_restore(member.state, *state)
                            : may_have_restored(member.identity, member.identities);
  if (!restored) return {};
  log.skip_through(Index(1));
  // If the plan is put back, the log can still rebuild a lost state. So nothing is written then.
  if (!state || member.state.damage()) return {};
  if (state->applied.index == Index()) {
    sink.warn("node",
              "the state is empty: either its restored files are missing, or the file init-plan, "
              "which proves that the cluster began empty");
    return {};
  }
  // The state of today's restore is ahead of its new log, which is about to be reset.
  if (state->applied.index > log.last()) return {};
  const Result<void> recorded = log.record_skip();
  return !recorded && recorded.error().code == Code::no_space ? Result<void>() : recorded;
}

}  // namespace aspen::data_directory
