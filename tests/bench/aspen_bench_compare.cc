#include "tests/bench/aspen_bench_compare.h"

#include <fmt/core.h>
#include <stdlib.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <system_error>

#include "node/platform/posix/clock.h"
#include "node/platform/posix/file_system.h"
#include "tests/bench/fsync_baseline.h"
#include "tests/bench/process_use.h"
#include "tests/support/cluster.h"
#include "tests/support/eventually.h"

namespace aspen::bench {
namespace {

struct System {
  std::string name;
  std::unique_ptr<support::Cluster> cluster;
  std::string syncs_metric;  // counts the fsyncs of its log
  bool has_leader = true;
};

// One process of kine, on SQLite, or of T4, without object storage. Neither elects a leader.
class SingleStore final : public support::Cluster {
 public:
  SingleStore(support::ClusterOptions options, std::string name)
      : Cluster(std::move(options)), name_(std::move(name)) {}

 private:
  [[nodiscard]] std::vector<std::string> command(std::size_t index) const override {
    const support::NodeProcess& own = node(index);
    if (name_ == "t4") {
      return {options().binary, "run", "--data-dir=" + own.directory,
              "--listen=" + own.client_address(),
              fmt::format("--metrics-addr=127.0.0.1:{}", own.http_port)};
    }
    // Its default database, with its default options, is below the working directory.
    std::filesystem::create_directories(own.directory);
    return {"env", "--chdir=" + own.directory, std::filesystem::absolute(options().binary),
            "--listen-address=" + own.client_address(), "--metrics-bind-address=0"};
  }

  std::string name_;
};

tl::expected<void, std::string> start_system(const System& system) {
  if (system.has_leader) return system.cluster->bootstrap();
  system.cluster->start_all();
  if (support::eventually([&] { return system.cluster->status(0).has_value(); })) return {};
  return tl::unexpected(system.name + " does not start");
}

struct Cell {
  std::vector<double> per_second;
  // Of the three nodes, for one operation.
  std::vector<double> cpu_us;
  std::vector<double> switches;
  std::vector<double> syncs;
  Latencies latencies;  // of all rounds
  std::uint64_t errors = 0;

  [[nodiscard]] bool failed() const { return LoadResult::too_many(errors, latencies.count()); }
};

struct Row {
  Operation operation;
  Target target;
  std::size_t clients;
  friend auto operator<=>(const Row&, const Row&) = default;
};
using Cells = std::map<Row, std::map<std::string, Cell>>;

const char* name_of(Operation operation) {
  switch (operation) {
    case Operation::put:
      return "put";
    case Operation::get:
      return "get";
    case Operation::get_serializable:
      return "get (s)";
  }
  return "";
}

const char* name_of(Target target) {
  return target == Target::leader ? "leader" : "all";
}

double milliseconds(Duration duration) {
  return std::chrono::duration<double, std::milli>(duration).count();
}

std::string spread(const std::vector<double>& values) {
  if (values.empty()) return "-";
  const auto [low, high] = std::minmax_element(values.begin(), values.end());
  return fmt::format("{:.0f} ({:.0f}-{:.0f})", median(values), *low, *high);
}

// An average node's operations for one sync of its log.
std::string batch_of(const Cell& cell) {
  const double syncs = median(cell.syncs);
  return syncs < 0.01 ? "-" : fmt::format("{:.1f}", 3 / syncs);
}

tl::expected<void, std::string> measure(const System& system, Load load, Target target,
                                        Cell& cell) {
  load.endpoints = system.cluster->endpoints();
  if (target == Target::leader) {
    const std::string leader = leader_of(load.endpoints);
    if (leader.empty()) return tl::unexpected(system.name + " has no leader");
    load.endpoints = {leader};
  }
  const Use before = use_of(*system.cluster, system.syncs_metric);
  const auto result = run_load(load);
  if (!result) return tl::unexpected(system.name + ": " + result.error());
  const Use use = use_of(*system.cluster, system.syncs_metric) - before;
  const double whole = std::chrono::duration<double>(load.duration + load.warmup).count();
  cell.per_second.push_back(result->per_second());
  const double operations = result->per_second() * whole;
  cell.cpu_us.push_back(use.cpu_seconds / operations * 1e6);
  cell.switches.push_back(use.switches / operations);
  cell.syncs.push_back(use.syncs / operations);
  cell.latencies.merge(result->latencies);
  cell.errors += result->error_count();
  fmt::print(stderr,
             "{:>8} {:>6} {:>4} {:>6}: {:>8.0f}/s  p50 {:.2f} ms  p99 {:.2f} ms  errors {}\n",
             name_of(load.operation), name_of(target), load.clients, system.name,
             result->per_second(), milliseconds(result->latencies.quantile(0.5)),
             milliseconds(result->latencies.quantile(0.99)), result->error_count());
  for (const auto& [text, count] : result->errors) fmt::print(stderr, "    {} x {}\n", count, text);
  return {};
}

void print_table(const Cells& cells, const std::vector<System>& systems) {
  fmt::print("{:<8} {:<6} {:>7}", "op", "to", "clients");
  for (const System& system : systems) {
    fmt::print(" | {:>24} {:>7} {:>7} {:>6} {:>8} {:>8} {:>6}", system.name + " ops/s (range)",
               "p50 ms", "p99 ms", "cpu us", "switches", "ops/sync", "errors");
  }
  fmt::print("{}\n", systems.size() > 1 ? " | ratio" : "");
  for (const auto& [row, by_system] : cells) {
    fmt::print("{:<8} {:<6} {:>7}", name_of(row.operation), name_of(row.target), row.clients);
    for (const System& system : systems) {
      const Cell& cell = by_system.at(system.name);
      fmt::print(" | {:>24} {:>7.2f} {:>7.2f} {:>6.0f} {:>8.1f} {:>8} {:>6}",
                 spread(cell.per_second), milliseconds(cell.latencies.quantile(0.5)),
                 milliseconds(cell.latencies.quantile(0.99)), median(cell.cpu_us),
                 median(cell.switches), batch_of(cell), cell.errors);
    }
    if (systems.size() > 1) {
      const Cell& ours = by_system.at(systems[0].name);
      const Cell& theirs = by_system.at(systems[1].name);
      const bool comparable = !ours.failed() && !theirs.failed();
      const double ratio = median(ours.per_second) / median(theirs.per_second);
      fmt::print(" | {:>5}", comparable ? fmt::format("{:.2f}", ratio) : "-");
    }
    fmt::print("\n");
  }
}

tl::expected<void, std::string> judge(const Cells& cells) {
  for (const auto& [row, by_system] : cells) {
    for (const auto& [name, cell] : by_system) {
      if (!cell.failed()) continue;
      return tl::unexpected(fmt::format("{}: more than 1 % of {} with {} clients failed", name,
                                        name_of(row.operation), row.clients));
    }
  }
  return {};
}

void print_baseline(const std::string& directory, const char* when, Duration phase) {
  platform::posix::PosixFileSystem files;
  platform::posix::PosixClock clock;
  const Duration each = std::min<Duration>(phase, std::chrono::seconds(1));
  const auto baseline = measure_fsync_baseline(files, clock, directory, each);
  if (!baseline) {
    fmt::print("disk {}: not measured: {}\n", when, baseline.error().what);
    return;
  }
  fmt::print("disk {}, 4 KiB write and fdatasync: growing file {}; prezeroed file {}\n", when,
             to_text(baseline->growing), to_text(baseline->prezeroed));
}

tl::expected<void, std::string> measure_row(const Comparison& comparison, const Row& row,
                                            const std::vector<System>& systems, Cells& cells) {
  Load load = comparison.load;
  load.operation = row.operation;
  load.clients = row.clients;
  load.connections = std::min(load.connections, row.clients);
  for (std::size_t round = 0; round < comparison.rounds; ++round) {
    load.seed = round + 1;
    for (std::size_t i = 0; i < systems.size(); ++i) {
      // The one that goes first changes with the round.
      const System& system = systems[(i + round) % systems.size()];
      const auto done = measure(system, load, row.target, cells[row][system.name]);
      if (!done) return done;
    }
  }
  return {};
}

tl::expected<void, std::string> measure_all(const Comparison& comparison,
                                            const std::vector<System>& systems, Cells& cells) {
  for (const Operation operation : comparison.operations) {
    for (const Target target : comparison.targets) {
      for (const std::size_t clients : comparison.clients) {
        const auto done = measure_row(comparison, {operation, target, clients}, systems, cells);
        if (!done) return done;
      }
    }
  }
  return {};
}

// Aspen, then those that are given of etcd, kine, T4 and the baseline. Starts nothing.
std::vector<System> systems_of(const Comparison& comparison, const std::string& directory) {
  std::vector<System> systems;
  const support::ClusterOptions aspen{.binary = comparison.aspen_binary,
                                      .directory = directory + "/aspen",
                                      .nodes = comparison.members,
                                      .flags = comparison.aspen_flags,
                                      .segment = ""};
  systems.push_back(
      {"aspen", std::make_unique<support::Cluster>(aspen), "aspen_wal_fsync_seconds_count"});
  if (!comparison.etcd_binary.empty()) {
    const support::ClusterOptions etcd{.binary = comparison.etcd_binary,
                                       .directory = directory + "/etcd",
                                       .nodes = comparison.members,
                                       .flags = {"--quota-backend-bytes=8589934592"}};
    systems.push_back({"etcd", std::make_unique<support::EtcdCluster>(etcd),
                       "etcd_disk_wal_fsync_duration_seconds_count"});
  }
  for (const auto& [name, binary] : comparison.single_stores) {
    const support::ClusterOptions options{binary, fmt::format("{}/{}", directory, name), 1};
    systems.push_back({name, std::make_unique<SingleStore>(options, name), "", false});
  }
  if (!comparison.baseline_binary.empty()) {
    support::ClusterOptions baseline = aspen;
    baseline.binary = comparison.baseline_binary;
    baseline.directory = directory + "/baseline";
    systems.push_back({"baseline", std::make_unique<support::Cluster>(baseline), ""});
  }
  return systems;
}

tl::expected<void, std::string> start_all(const Comparison& comparison,
                                          const std::vector<System>& systems) {
  for (const System& system : systems) {
    const auto formed = system.cluster->bootstrap();
    if (!formed) return tl::unexpected(formed.error());
  }
  for (const System& system : systems) {
    Load load = comparison.load;
    load.endpoints = {leader_of(system.cluster->endpoints())};
    const auto filled = fill(load);
    if (!filled) return tl::unexpected(system.name + ": " + filled.error());
  }
  return {};
}

tl::expected<void, std::string> run_rows(const Comparison& comparison,
                                         const std::vector<System>& systems) {
  Cells cells;
  if (auto started = start_all(comparison, systems); !started) return started;
  if (auto measured = measure_all(comparison, systems, cells); !measured) return measured;
  fmt::print("three nodes each, {} connections, {} B values, {} keys, {} rounds of {:.0f} s\n",
             comparison.load.connections, comparison.load.value_bytes, comparison.load.keys,
             comparison.rounds, std::chrono::duration<double>(comparison.load.duration).count());
  print_table(cells, systems);
  for (const System& system : systems) {
    fmt::print("{}: largest resident memory of a node {:.0f} MiB\n", system.name,
               resident_bytes_max(*system.cluster) / (1024.0 * 1024.0));
    system.cluster->stop_all();
  }
  return judge(cells);
}

tl::expected<void, std::string> run_phases(const Comparison& comparison, KubernetesLoad load,
                                           const std::vector<System>& systems) {
  std::vector<KubernetesResults> results(systems.size());
  // The first run sets the offered rates of all runs, so etcd starts if there are any.
  const std::size_t first = load.offered_percents.empty() || comparison.etcd_binary.empty() ? 0 : 1;
  for (std::size_t round = 0; round < comparison.rounds; ++round) {
    for (std::size_t i = 0; i < systems.size(); ++i) {
      const std::size_t index = (first + i + round) % systems.size();
      const System& system = systems[index];
      fmt::print(stderr, "round {} of {}: {}\n", round + 1, comparison.rounds, system.name);
      if (auto formed = start_system(system); !formed) return formed;
      results[index].system = system.name;
      const auto done = run_kubernetes(load, *system.cluster, results[index].phases);
      if (!done) return tl::unexpected(fmt::format("{}: {}", system.name, done.error()));
      load.full_rate = update_rate(results[first].phases);
      for (std::size_t node = 0; node < comparison.members; ++node) {
        system.cluster->kill(node);
        system.cluster->wipe(node);
      }
    }
  }
  fmt::print("\nmembers: {}, objects: {} of {} B, phases of {:g} s, medians of {} rounds\n\n",
             comparison.members, load.objects, load.object_bytes,
             std::chrono::duration<double>(load.duration).count(), comparison.rounds);
  fmt::print("{}\n", kubernetes_table(results));
  if (!load.offered_percents.empty()) {
    fmt::print(
        "updates in an open loop; 100 % is {:.0f}/s, the rate of {} in its first round\n\n{}\n",
        load.full_rate, systems[first].name, latency_table(results));
  }
  if (comparison.baseline_binary.empty()) return {};
  const std::string worse = regressions(results.front(), results.back());
  if (!worse.empty()) return tl::unexpected("regressions:\n" + worse);
  return {};
}

// Calls `run` with clusters in a new folder, between two measurements of the disk.
tl::expected<void, std::string> with_systems(
    const Comparison& comparison, Duration phase,
    const std::function<tl::expected<void, std::string>(const std::vector<System>&)>& run) {
  std::error_code reported_below;
  std::filesystem::create_directories(comparison.directory, reported_below);
  std::string directory = comparison.directory + "/aspen-bench.XXXXXX";
  if (::mkdtemp(directory.data()) == nullptr) {
    return tl::unexpected("cannot make a folder in " + comparison.directory);
  }
  print_baseline(directory, "before", phase);
  auto done = run(systems_of(comparison, directory));
  print_baseline(directory, "after", phase);
  // After a failure the logs are what one wants to see.
  if (done) std::filesystem::remove_all(directory);
  if (!done) fmt::print(stderr, "the data and logs are kept in {}\n", directory);
  return done;
}

}  // namespace

tl::expected<void, std::string> compare(const Comparison& comparison) {
  return with_systems(comparison, comparison.load.duration,
                      [&](const auto& systems) { return run_rows(comparison, systems); });
}

tl::expected<void, std::string> compare_kubernetes(const Comparison& comparison,
                                                   const KubernetesLoad& load) {
  return with_systems(comparison, load.duration,
                      [&](const auto& systems) { return run_phases(comparison, load, systems); });
}

}  // namespace aspen::bench
