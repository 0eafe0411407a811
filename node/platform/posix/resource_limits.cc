#include "node/platform/posix/resource_limits.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <optional>
#include <vector>

namespace aspen::platform::posix {

namespace {

// A number alone in a file; nothing if it says "max" or cannot be read.
std::optional<std::uint64_t> read_number(const std::string& path) {
  std::ifstream file(path);
  std::uint64_t number = 0;
  if (!(file >> number)) return std::nullopt;
  return number;
}

std::uint64_t physical_bytes() {
  const auto pages = static_cast<std::uint64_t>(sysconf(_SC_PHYS_PAGES));
  return pages * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

// A limit counts for all groups below it: the files of this process's group and of those above.
void add_files_up(std::string base, std::string path, const char* name,
                  std::vector<std::string>& files) {
  // A path from outside of this namespace of groups cannot be followed; its root can.
  if (path.find("..") != std::string::npos) path.clear();
  while (!path.empty() && path.back() == '/') path.pop_back();
  files.push_back(base + path + "/" + name);
  while (!path.empty()) {  // shrinks
    path.resize(path.rfind('/') == std::string::npos ? 0 : path.rfind('/'));
    files.push_back(base + path + "/" + name);
  }
}

struct Controller {
  const char* name;
  const char* file_v1;
  const char* file_v2;
};

// Lines of /proc/self/cgroup: "0::/path" for version 2, "4:cpu,memory:/path" for version 1. Where
// the path is not to be seen, as in many containers, the roots are.
std::vector<std::string> limit_files(const std::string& root, const Controller& controller) {
  std::string unified;
  std::string own;
  const std::string listed = std::string(",") + controller.name + ",";
  std::ifstream groups(root + "proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    const std::size_t first = line.find(':');
    const std::size_t second = first == std::string::npos ? first : line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = "," + line.substr(first + 1, second - first - 1) + ",";
    if (controllers == ",,") unified = line.substr(second + 1);
    if (controllers.find(listed) != std::string::npos) own = line.substr(second + 1);
  }
  std::vector<std::string> files;
  add_files_up(root + "sys/fs/cgroup", unified, controller.file_v2, files);
  add_files_up(root + "sys/fs/cgroup/" + controller.name, own, controller.file_v1, files);
  return files;
}

}  // namespace

std::uint64_t memory_limit_bytes(const std::string& root) {
  const std::uint64_t physical = physical_bytes();
  const auto smallest = [&](const char* name) {
    std::uint64_t least = physical;
    for (const std::string& file : limit_files(root, {"memory", "memory.limit_in_bytes", name})) {
      const std::optional<std::uint64_t> limit = read_number(file);
      // Version 1 says "no limit" by an absurd number.
      if (limit && *limit > 0) least = std::min(least, *limit);
    }
    return least;
  };
  const std::uint64_t hard = smallest("memory.max");
  // Above memory.high the kernel throttles the process, which is as bad for a member as its end.
  // It grants nothing, though: a kubelet may set it to most of the Node's memory.
  return std::min(hard < physical ? hard : physical / 2, smallest("memory.high"));
}

CpuThrottling cpu_throttling(const std::string& root) {
  for (const std::string& path : limit_files(root, {"cpu", "cpu.stat", "cpu.stat"})) {
    std::ifstream file(path);
    CpuThrottling found;
    std::uint64_t number = 0;
    for (std::string name; file >> name >> number;) {
      if (name == "nr_periods") found.periods = number;
      if (name == "nr_throttled") found.throttled_periods = number;
    }
    if (found.periods > 0) return found;
  }
  return {};
}

std::size_t cpu_limit(const std::string& root) {
  cpu_set_t allowed;
  const bool known = ::sched_getaffinity(0, sizeof(allowed), &allowed) == 0;
  std::int64_t cpus = known ? CPU_COUNT(&allowed) : ::sysconf(_SC_NPROCESSORS_ONLN);
  for (const std::string& path : limit_files(root, {"cpu", "cpu.cfs_quota_us", "cpu.max"})) {
    // Version 2 has "QUOTA PERIOD" or "max PERIOD"; version 1 has QUOTA or -1, and a second file.
    std::ifstream file(path);
    std::int64_t quota = 0;
    std::int64_t period = 0;
    if (!(file >> quota) || quota <= 0) continue;
    if (!(file >> period)) {
      std::ifstream(path.substr(0, path.rfind('/')) + "/cpu.cfs_period_us") >> period;
    }
    if (period > 0) cpus = std::min(cpus, (quota - 1) / period + 1);
  }
  return static_cast<std::size_t>(std::max<std::int64_t>(cpus, 1));
}

}  // namespace aspen::platform::posix
