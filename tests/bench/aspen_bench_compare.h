// Aspen and etcd side by side: a cluster of each on one machine, driven in alternation.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <tl/expected.hpp>
#include <vector>

#include "node/base/time.h"
#include "tests/bench/aspen_bench_kubernetes.h"
#include "tests/bench/aspen_bench_load.h"

namespace aspen::bench {

enum class Target { leader, all };  // which nodes are asked

struct Comparison {
  std::string aspen_binary;
  std::string etcd_binary;  // empty: Aspen alone
  std::string directory;    // a folder of its own is made there and removed at the end
  std::size_t rounds = 3;
  std::size_t members = 3;
  std::vector<std::string> aspen_flags;  // added to the command line of each aspen-node

  // Only for compare_kubernetes(); each may be empty.
  std::string baseline_binary;                       // an earlier aspen-node
  std::map<std::string, std::string> single_stores;  // the programs of "kine" and "t4"

  // Only for compare().
  std::vector<Operation> operations{Operation::put, Operation::get};
  std::vector<std::size_t> clients{1, 16, 64, 256};
  std::vector<Target> targets{Target::leader, Target::all};
  Load load;  // durations, sizes, connections
};

// Prints progress to stderr and the table to stdout. Fails with a text for people.
[[nodiscard]] tl::expected<void, std::string> compare(const Comparison& comparison);

// The same for the Kubernetes workload. Each round starts an empty cluster of each system, one at a
// time. A wrong response is a failure; a phase that a server refuses is marked in the table.
[[nodiscard]] tl::expected<void, std::string> compare_kubernetes(const Comparison& comparison,
                                                                 const KubernetesLoad& load);

}  // namespace aspen::bench
