// Runs the seeds of a batch in worker processes: an assertion that fails ends a worker and is
// reported with its seed. Not deterministic itself: it measures real time.
//
// Thread: a process that has no other, since it forks.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "tests/sim/report.h"

namespace aspen::sim {

struct Batch {
  std::uint64_t first = 1;
  std::uint64_t seeds = 100;
  unsigned jobs = 1;
  double budget_s = 0;        // real time after which no seed is begun; 0: none
  std::string campaign = {};  // a file that remembers how far it came; empty: none
  bool repeats = true;        // every hundredth seed runs twice, and must give the same trace hash
};

struct Summary {
  std::uint64_t first = 0;
  std::uint64_t seeds = 0;  // clean ones
  std::uint64_t twice = 0;  // of them executed twice
  double real_s = 0;
  double cpu_s = 0;  // of all workers
  Counters counters = {};
  Report last = {};  // of the seed that failed, if one did
};

// How far a campaign came, in its batch's file: seeds below `next` are clean.
class Campaign {
 public:
  static constexpr std::uint64_t behind_max = 20;  // the file lags by fewer seeds

  // Leaves out of the batch what is clean already.
  explicit Campaign(Batch& batch);
  // Workers get ahead of each other, so seeds come in any order.
  void clean(std::uint64_t seed);
  void save();

 private:
  std::string file_;
  std::uint64_t next_ = 0;
  std::uint64_t saved_ = 0;  // what the file says
  std::set<std::uint64_t> ahead_;
};

using RunSeed = std::function<Report(std::uint64_t)>;

// Calls `run` in the workers, and stops at the first failure.
[[nodiscard]] Summary run_seeds(Batch batch, const RunSeed& run);

}  // namespace aspen::sim
