#include "tests/bench/process_use.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "node/platform/prometheus/process_stat.h"

namespace aspen::bench {
namespace {

// The sum of both numbers in the lines "voluntary_ctxt_switches: N" and "nonvoluntary_...".
double switches_of(const std::filesystem::path& status) {
  std::ifstream in(status);
  double sum = 0;
  for (std::string line; std::getline(in, line);) {
    if (line.find("voluntary_ctxt_switches:") == std::string::npos) continue;
    sum += std::strtod(line.c_str() + line.find(':') + 1, nullptr);
  }
  return sum;
}

}  // namespace

Use use_of(const support::Cluster& cluster, const std::string& syncs_metric) {
  Use use;
  for (std::size_t i = 0; i < cluster.nodes().size(); ++i) {
    const std::string folder = "/proc/" + std::to_string(cluster.node(i).pid);
    const auto stat = platform::read_process_stat(folder + "/stat");
    if (stat) use.cpu_seconds += stat->cpu_seconds;
    // Threads that have ended take their count along; those of servers stay.
    std::error_code gone;
    for (const auto& thread : std::filesystem::directory_iterator(folder + "/task", gone)) {
      use.switches += switches_of(thread.path() / "status");
    }
    use.syncs += std::max(cluster.metric(i, syncs_metric), 0.0);
  }
  return use;
}

double resident_bytes_max(const support::Cluster& cluster) {
  double most = 0;
  for (const support::NodeProcess& node : cluster.nodes()) {
    const auto stat = platform::read_process_stat("/proc/" + std::to_string(node.pid) + "/stat");
    if (stat) most = std::max(most, stat->resident_bytes);
  }
  return most;
}

}  // namespace aspen::bench
