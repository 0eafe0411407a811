// aspen-sim and aspen-sim-mutants: the levels of Raft cores and of whole nodes.
#include "node/actors/links/mutants.h"
#include "node/platform/posix/standard_streams.h"
#include "node/raft/mutants.h"
#include "node/replica/mutants.h"
#include "tests/sim/core/level.h"
#include "tests/sim/node/level.h"

ASPEN_OPEN_STANDARD_STREAMS_AT_START;

int main(int argc, char** argv) {
  using namespace aspen;
  using namespace aspen::sim;
  Level cores = core::level();
  Level nodes = node::level();
#ifdef ASPEN_MUTANTS
  cores.mistakes = {mistakes_of(mutant_in_force<raft::Mutant>),
                    mistakes_of(slip_in_force<core::Slip>)};
  nodes.mistakes = {mistakes_of(slip_in_force<node::Slip>), mistakes_of(slip_in_force<ClientSlip>),
                    mistakes_of(mutant_in_force<replica::Mutant>),
                    mistakes_of(mutant_in_force<cluster::Mutant>)};
  nodes.borrowed = {mistakes_of(mutant_in_force<raft::Mutant>)};
  nodes.small_disk_mutants = {"space_not_reported", "compaction_not_secured", "log_outranks_puts",
                              "full_follower_gets_no_snapshot"};
#endif
  return run_main({cores, nodes}, argc, argv);
}
