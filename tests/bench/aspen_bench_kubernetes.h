// The requests that Kubernetes API servers send to their store; see docs/internals/benchmarks.md.
// Each member gets one connection, as from an API server beside it. Every response is checked.
//
// Thread: the caller's, which blocks. Bound: `clients` requests outstanding, and six watches.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <tl/expected.hpp>
#include <vector>

#include "node/base/time.h"
#include "tests/bench/aspen_bench_load.h"
#include "tests/bench/process_use.h"
#include "tests/support/cluster.h"

namespace aspen::bench {

struct KubernetesLoad {
  static constexpr std::size_t clients = 96;  // each writes only its own keys
  static constexpr std::size_t objects_max = 100'000'000;
  static constexpr std::size_t object_bytes_max = 1024 * 1024;

  std::size_t objects = 100'000;  // at least `clients`
  std::size_t object_bytes = 4096;
  bool previous_values = false;  // in watches, as API servers before 1.38 ask
  bool incompressible = false;   // as encrypted objects are
  Duration duration = std::chrono::seconds(5);
  std::vector<std::string> phases;  // empty: all. A phase also runs if a selected one needs it
  // After those phases, updates run in an open loop at each of these percentages of `full_rate`.
  std::vector<double> offered_percents;
  double full_rate = 0;  // 0: that of the phase update in the same run
};

// One phase of one round.
struct PhaseResult {
  std::string name;
  bool shows_time = false;  // the median latency matters, not the rate
  LoadResult requests;      // a whole list counts as one request
  // Of all members, from the end of the previous phase. Empty for update-in-lists, whose cost
  // cannot be told from that of the lists beside it.
  Use use;
  double peak_resident_bytes = 0;
  double put_bytes = 0;     // keys and values, times the number of members
  double offered_rate = 0;  // not 0: an open loop
};

struct KubernetesResults {
  std::string system;
  std::vector<PhaseResult> phases;  // of all rounds
};

// The names that KubernetesLoad::phases accepts.
[[nodiscard]] std::vector<std::string> kubernetes_phases();

// The rate of the first phase update among `results`; 0 if there is none.
[[nodiscard]] double update_rate(const std::vector<PhaseResult>& results);

// Runs the phases on an empty cluster, appends their results, and prints progress to stderr.
// Refused requests are counted in the results; if the pods cannot be created, the other phases are
// skipped. Fails on a wrong response, a lost connection or watch, or a server that stalls.
[[nodiscard]] tl::expected<void, std::string> run_kubernetes(const KubernetesLoad& load,
                                                             const support::Cluster& cluster,
                                                             std::vector<PhaseResult>& results);

// A Markdown table of the medians over the rounds, with the lead of the first system: over the
// second in its own rows, and over each further system in that one's rows.
[[nodiscard]] std::string kubernetes_table(const std::vector<KubernetesResults>& systems);

// One line for each figure in which the best round of `build` is clearly worse than the median
// round of `baseline`: speed, CPU time or peak memory.
[[nodiscard]] std::string regressions(const KubernetesResults& build,
                                      const KubernetesResults& baseline);

// A Markdown table of the open loops: the medians over the rounds for each offered rate.
[[nodiscard]] std::string latency_table(const std::vector<KubernetesResults>& systems);

}  // namespace aspen::bench
