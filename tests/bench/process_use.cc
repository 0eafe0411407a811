#include "tests/bench/process_use.h"

#include <fmt/core.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string_view>

#include "node/platform/prometheus/process_stat.h"

namespace aspen::bench {
namespace {

// The number in the line "FIELD: N" of a file in /proc; 0 if there is none.
double proc_field(const std::filesystem::path& file, std::string_view field) {
  std::ifstream in(file);
  for (std::string line; std::getline(in, line);) {
    if (line.starts_with(field)) return std::strtod(line.c_str() + field.size(), nullptr);
  }
  return 0;
}

// Zero if `folder` is not on a block device.
double device_bytes_of(const std::string& folder) {
  struct stat info {};
  if (::stat(folder.c_str(), &info) != 0) return 0;
  std::ifstream in(
      fmt::format("/sys/dev/block/{}:{}/stat", major(info.st_dev), minor(info.st_dev)));
  double sectors = 0;
  for (int field = 1; field <= 7; ++field) in >> sectors;  // the seventh is "write sectors"
  return sectors * 512;
}

}  // namespace

ThreadUse Use::busiest_thread() const {
  ThreadUse busiest;
  for (const auto& [id, thread] : threads) {
    if (thread.cpu_seconds > busiest.cpu_seconds) busiest = thread;
  }
  return busiest;
}

Use operator-(Use later, const Use& earlier) {
  later.cpu_seconds -= earlier.cpu_seconds;
  later.switches -= earlier.switches;
  later.syncs -= earlier.syncs;
  later.written_bytes -= earlier.written_bytes;
  later.device_bytes -= earlier.device_bytes;
  for (auto& [id, thread] : later.threads) {
    const auto before = earlier.threads.find(id);
    if (before != earlier.threads.end()) thread.cpu_seconds -= before->second.cpu_seconds;
  }
  return later;
}

Use use_of(const support::Cluster& cluster, const std::string& syncs_metric) {
  Use use;
  use.device_bytes = device_bytes_of(cluster.options().directory);
  for (std::size_t i = 0; i < cluster.nodes().size(); ++i) {
    const std::string folder = "/proc/" + std::to_string(cluster.node(i).pid);
    const auto stat = platform::read_process_stat(folder + "/stat");
    if (stat) use.cpu_seconds += stat->cpu_seconds;
    use.written_bytes += proc_field(folder + "/io", "write_bytes:") -
                         proc_field(folder + "/io", "cancelled_write_bytes:");
    // Threads that have ended take their count along; those of servers stay.
    std::error_code gone;
    for (const auto& thread : std::filesystem::directory_iterator(folder + "/task", gone)) {
      use.switches += proc_field(thread.path() / "status", "voluntary_ctxt_switches:") +
                      proc_field(thread.path() / "status", "nonvoluntary_ctxt_switches:");
      const auto thread_stat = platform::read_process_stat(thread.path() / "stat");
      if (!thread_stat) continue;
      ThreadUse& thread_use = use.threads[thread.path().filename()];
      thread_use.cpu_seconds = thread_stat->cpu_seconds;
      std::getline(std::ifstream(thread.path() / "comm"), thread_use.name);
    }
    if (!syncs_metric.empty()) use.syncs += std::max(cluster.metric(i, syncs_metric), 0.0);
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

double take_peak_resident_bytes(const support::Cluster& cluster) {
  double peak = 0;
  for (const support::NodeProcess& node : cluster.nodes()) {
    const std::string folder = "/proc/" + std::to_string(node.pid);
    peak = std::max(peak, proc_field(folder + "/status", "VmHWM:") * 1024);
    std::ofstream(folder + "/clear_refs") << "5";  // resets VmHWM, see proc(5)
  }
  return peak;
}

}  // namespace aspen::bench
