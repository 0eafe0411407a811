// aspen-bench: a load generator that speaks etcd's API, and the comparison with etcd.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "node/base/flag_words.h"
#include "node/client/client.h"
#include "node/platform/posix/standard_streams.h"
#include "node/version.h"
#include "tests/bench/aspen_bench_compare.h"
#include "tests/bench/aspen_bench_kubernetes.h"
#include "tests/bench/aspen_bench_leases.h"
#include "tests/bench/aspen_bench_load.h"
#include "tests/bench/aspen_bench_watches.h"

namespace {

using aspen::Duration;
namespace bench = aspen::bench;

constexpr int exit_failed = 1;
constexpr int exit_usage = 2;

struct Arguments {
  bench::Load load;
  bench::Comparison comparison;
  bench::KubernetesLoad kubernetes;
  bench::LeaseLoad leases;
  bench::WatchLoad watches;
  double ttl_seconds = 60;
  double renewed_seconds = 60;
  std::string endpoints;
  std::string operation = "put";
  std::string target;  // empty: what the command does by itself
  double seconds = 5;
  double warmup_seconds = 1;
};

Duration duration_of(double seconds) {
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
}

bench::Operation operation_of(const std::string& name) {
  if (name == "put") return bench::Operation::put;
  return name == "get" ? bench::Operation::get : bench::Operation::get_serializable;
}

double milliseconds(Duration duration) {
  return std::chrono::duration<double, std::milli>(duration).count();
}

CLI::Validator as_seconds() {
  return {aspen::convert_to_seconds, "DURATION"};
}

void add_load_flags(CLI::App& app, Arguments& arguments) {
  bench::Load& load = arguments.load;
  app.add_option("--seconds", arguments.seconds, "how long to count")
      ->transform(as_seconds())
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  app.add_option("--warmup", arguments.warmup_seconds, "seconds before that")
      ->transform(as_seconds())
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  app.add_option("--value-bytes", load.value_bytes, "size of a value")
      ->transform(CLI::Validator(aspen::convert_to_bytes, "SIZE"))
      ->capture_default_str();
  app.add_option("--keys", load.keys, "number of keys")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  app.add_option("--connections", load.connections, "number of connections")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  app.add_option("--target", arguments.target,
                 "which nodes are asked: leader or all (default: leader; compare: either)")
      ->check(CLI::IsMember({"leader", "all"}))
      ->capture_default_str();
}

// The flags that `load` has and `compare` lacks.
void add_request_flags(CLI::App& app, bench::Load& load) {
  app.add_option("--clients", load.clients, "requests outstanding")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  auto* operations = app.add_option("--operations", load.operations, "end after so many instead");
  app.add_option("--rate", load.rate, "open loop: requests a second, timed from when each is due")
      ->check(CLI::Range(0.001, 1e7))
      ->excludes(operations);
  app.add_option("--compact-every", load.compact_every, "compact after every so many puts");
  app.add_flag("--in-order", load.in_order, "use the keys in turn, not at random");
  app.add_flag("--pods", load.pods, "put values that compress like Kubernetes objects");
}

void add_lease_flags(CLI::App& app, Arguments& arguments) {
  app.add_option("--endpoints", arguments.endpoints, "host:port separated by commas")
      ->envname("ASPEN_ENDPOINTS")
      ->required();
  app.add_option("--leases", arguments.leases.leases, "how many, each with a key")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  app.add_option("--streams", arguments.leases.streams, "connections that renew them")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  app.add_option("--ttl", arguments.ttl_seconds, "their time, in seconds")
      ->transform(as_seconds())
      ->check(CLI::Range(1.0, 1e6))
      ->capture_default_str();
  app.add_option("--renewed", arguments.renewed_seconds, "seconds that they are renewed for")
      ->transform(as_seconds())
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  app.add_flag("--together", arguments.leases.together, "let all end in one second");
}

void add_watch_flags(CLI::App& app, Arguments& arguments) {
  bench::WatchLoad& load = arguments.watches;
  app.add_option("--endpoints", arguments.endpoints, "host:port separated by commas")
      ->envname("ASPEN_ENDPOINTS")
      ->required();
  const auto count = [&app](const char* flag, std::size_t& value, const char* text) {
    app.add_option(flag, value, text)->check(CLI::PositiveNumber)->capture_default_str();
  };
  count("--streams", load.streams, "streams that are read");
  count("--connections", load.connections, "connections that carry them");
  count("--watches", load.watches, "watches of each stream, each of one key");
  count("--keys", load.keys, "number of keys");
  count("--rate", load.rate, "puts a second");
  app.add_option("--stalled", load.stalled, "streams that watch all keys and are not read")
      ->capture_default_str();
  app.add_option("--seconds", arguments.seconds, "how long to write")
      ->transform(as_seconds())
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
}

void add_comparison_flags(CLI::App& app, bench::Comparison& comparison) {
  app.add_option("--dir", comparison.directory, "where the data goes: a folder on the disk")
      ->required();
  app.add_option("--aspen", comparison.aspen_binary, "default: aspen-node beside this program");
  app.add_option("--etcd", comparison.etcd_binary,
                 "default: $ASPEN_ETCD, or etcd on PATH; empty: Aspen alone");
  app.add_option("--node-flag", comparison.aspen_flags,
                 "a flag for aspen-node, as in --node-flag=--memory-limit=1GiB; repeatable")
      ->allow_extra_args(false);
  app.add_option("--rounds", comparison.rounds, "how often each is driven")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
}

void add_kubernetes_flags(CLI::App& app, Arguments& arguments) {
  using bench::KubernetesLoad;
  KubernetesLoad& load = arguments.kubernetes;
  app.add_option("--objects", load.objects, "number of pods")
      ->check(CLI::Range(KubernetesLoad::clients, KubernetesLoad::objects_max))
      ->capture_default_str();
  app.add_option("--value-bytes", load.object_bytes, "size of a pod")
      ->transform(CLI::Validator(aspen::convert_to_bytes, "SIZE"))
      ->check(CLI::Range(std::size_t{1}, KubernetesLoad::object_bytes_max))
      ->capture_default_str();
  app.add_option("--seconds", arguments.seconds, "length of a phase; short reads take half of it")
      ->transform(as_seconds())
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  app.add_option("--members", arguments.comparison.members, "size of each cluster")
      ->check(CLI::Range(1, 7))
      ->capture_default_str();
  app.add_flag("--prev-kv", load.previous_values,
               "watch with previous values, as Kubernetes before 1.38 does");
  app.add_flag("--random", load.incompressible, "incompressible values, like encrypted objects");
  app.add_option("--baseline", arguments.comparison.baseline_binary,
                 "another aspen-node to compare with; exit 1 on a clear regression")
      ->check(CLI::ExistingFile);
  for (const std::string name : {"kine", "t4"}) {
    const auto add = [&arguments, name](const std::string& program) {
      arguments.comparison.single_stores[name] = program;
    };
    app.add_option_function<std::string>("--" + name, add, "also run this program of " + name)
        ->check(CLI::ExistingFile);
  }
  app.add_option("--phases", load.phases, "phases to run after create (default: all)")
      ->delimiter(',')
      ->check(CLI::IsMember(bench::kubernetes_phases()));
  app.add_option("--offered", load.offered_percents,
                 "then update in an open loop at these percentages of etcd's rate, as in 25,50,90")
      ->delimiter(',')
      ->check(CLI::Range(0.1, 10'000.0));
}

int run_load(Arguments& arguments) {
  bench::Load& load = arguments.load;
  load.endpoints = aspen::client::split_endpoints(arguments.endpoints);
  load.operation = operation_of(arguments.operation);
  if (arguments.target != "all") {
    const std::string leader = bench::leader_of(load.endpoints);
    if (!leader.empty()) load.endpoints = {leader};
  }
  const auto result = bench::run_load(load);
  if (!result) {
    std::fprintf(stderr, "aspen-bench: %s\n", result.error().c_str());
    return exit_failed;
  }
  const auto& latencies = result->latencies;
  std::printf(
      "ops %llu  ops/s %.0f  p50 %.3f ms  p99 %.3f ms  p99.9 %.3f ms  max %.3f ms  errors %llu\n",
      static_cast<unsigned long long>(result->succeeded()), result->per_second(),
      milliseconds(latencies.quantile(0.5)), milliseconds(latencies.quantile(0.99)),
      milliseconds(latencies.quantile(0.999)), milliseconds(latencies.max()),
      static_cast<unsigned long long>(result->error_count()));
  for (const auto& [text, count] : result->errors) {
    std::printf("  %llu x %s\n", static_cast<unsigned long long>(count), text.c_str());
  }
  if (result->unanswered > 0) {
    std::fprintf(stderr, "aspen-bench: the rate was not sustained: %llu requests are unanswered\n",
                 static_cast<unsigned long long>(result->unanswered));
    return exit_failed;
  }
  if (!result->failed()) return 0;
  std::fprintf(stderr, "aspen-bench: more than 1 %% of the requests failed\n");
  return exit_failed;
}

int run_leases(Arguments& arguments) {
  bench::LeaseLoad& load = arguments.leases;
  load.endpoints = aspen::client::split_endpoints(arguments.endpoints);
  load.ttl = duration_of(arguments.ttl_seconds);
  load.renewed_for = duration_of(arguments.renewed_seconds);
  const auto result = bench::run_leases(load);
  if (!result) {
    std::fprintf(stderr, "aspen-bench: %s\n", result.error().c_str());
    return exit_failed;
  }
  const double seconds = arguments.renewed_seconds;
  std::printf(
      "leases %zu  granted in %.1f s  renewals/s %.0f  streams broken %llu  early %llu  "
      "missing %llu  late p50 %.0f ms  late max %.0f ms  all ended within %.2f s\n",
      load.leases, milliseconds(result->granting) / 1000,
      seconds > 0 ? static_cast<double>(result->renewals) / seconds : 0,
      static_cast<unsigned long long>(result->broken_streams),
      static_cast<unsigned long long>(result->early),
      static_cast<unsigned long long>(result->missing), milliseconds(result->late_median),
      milliseconds(result->late_max), milliseconds(result->ending) / 1000);
  return result->early + result->missing == 0 ? 0 : exit_failed;
}

void print(const char* what, const bench::Latencies& latencies) {
  std::printf("  %s %llu  p50 %.2f ms  p99 %.2f ms  p99.9 %.2f ms  max %.2f ms\n", what,
              static_cast<unsigned long long>(latencies.count()),
              milliseconds(latencies.quantile(0.5)), milliseconds(latencies.quantile(0.99)),
              milliseconds(latencies.quantile(0.999)), milliseconds(latencies.max()));
}

int run_watches(Arguments& arguments) {
  bench::WatchLoad& load = arguments.watches;
  load.endpoints = aspen::client::split_endpoints(arguments.endpoints);
  load.duration = duration_of(arguments.seconds);
  const auto result = bench::run_watches(load, [&load] {
    std::printf("%zu watches on %zu streams\n", load.streams * load.watches, load.streams);
    std::fflush(stdout);
  });
  if (!result) {
    std::fprintf(stderr, "aspen-bench: %s\n", result.error().c_str());
    return exit_failed;
  }
  print("puts", result->puts);
  print("events", result->events);
  if (result->missing == 0) return 0;
  std::fprintf(stderr, "aspen-bench: %llu events did not come\n",
               static_cast<unsigned long long>(result->missing));
  return exit_failed;
}

int exit_status(const tl::expected<void, std::string>& done) {
  if (done) return 0;
  std::fprintf(stderr, "aspen-bench: %s\n", done.error().c_str());
  return exit_failed;
}

int run_compare(Arguments& arguments) {
  arguments.comparison.load = arguments.load;
  if (arguments.target == "leader") arguments.comparison.targets = {bench::Target::leader};
  if (arguments.target == "all") arguments.comparison.targets = {bench::Target::all};
  return exit_status(bench::compare(arguments.comparison));
}

int run_kubernetes(Arguments& arguments) {
  if (!arguments.comparison.single_stores.empty() && arguments.comparison.members != 1) {
    std::fputs("aspen-bench: --kine and --t4 need --members 1\n", stderr);
    return exit_usage;
  }
  arguments.kubernetes.duration = duration_of(arguments.seconds);
  return exit_status(bench::compare_kubernetes(arguments.comparison, arguments.kubernetes));
}

std::string default_etcd() {
  const char* set = std::getenv("ASPEN_ETCD");
  return set != nullptr ? set : "etcd";
}

std::string default_aspen() {
  std::error_code error;
  const auto self = std::filesystem::read_symlink("/proc/self/exe", error);
  return (self.parent_path() / "aspen-node").string();
}

}  // namespace

ASPEN_OPEN_STANDARD_STREAMS_AT_START;

int main(int argc, char** argv) {
  // gRPC's client may overlook that a socket has something to read, whoever the server is. Its
  // second look comes after 5 s unless it is told otherwise.
  ::setenv("GRPC_CLIENT_CHANNEL_BACKUP_POLL_INTERVAL_MS", "200", 0);
  Arguments arguments;
  bench::Comparison& comparison = arguments.comparison;
  comparison.aspen_binary = default_aspen();
  comparison.etcd_binary = default_etcd();
  CLI::App app("Load generator for anything that speaks etcd's API", "aspen-bench");
  app.require_subcommand(1);
  app.set_version_flag("--version", std::string("aspen-bench ") + aspen::version);

  auto* load = app.add_subcommand("load", "drive a running cluster");
  load->add_option("--endpoints", arguments.endpoints, "host:port separated by commas")
      ->envname("ASPEN_ENDPOINTS")
      ->required();
  load->add_option("--op", arguments.operation, "put, get or get-serializable")
      ->check(CLI::IsMember({"put", "get", "get-serializable"}))
      ->capture_default_str();
  add_request_flags(*load, arguments.load);
  add_load_flags(*load, arguments);

  auto* leases = app.add_subcommand("leases", "hold many leases of a running cluster");
  add_lease_flags(*leases, arguments);

  auto* watches =
      app.add_subcommand("watches", "how long changes are on their way to many watches");
  add_watch_flags(*watches, arguments);

  auto* compare = app.add_subcommand("compare", "Aspen and etcd side by side, three nodes each");
  add_comparison_flags(*compare, comparison);
  compare->add_option("--clients", comparison.clients, "requests outstanding, several values")
      ->capture_default_str();
  std::vector<std::string> operations{"put", "get"};
  compare->add_option("--ops", operations, "put, get, get-serializable")
      ->check(CLI::IsMember({"put", "get", "get-serializable"}))
      ->capture_default_str();
  add_load_flags(*compare, arguments);

  auto* kubernetes =
      app.add_subcommand("kubernetes", "Aspen and etcd under the requests of Kubernetes");
  add_comparison_flags(*kubernetes, comparison);
  add_kubernetes_flags(*kubernetes, arguments);

  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : exit_usage;
  }
  arguments.load.duration = duration_of(arguments.seconds);
  arguments.load.warmup = duration_of(arguments.warmup_seconds);
  comparison.operations.clear();
  for (const auto& name : operations) comparison.operations.push_back(operation_of(name));
  if (kubernetes->parsed()) return run_kubernetes(arguments);
  if (leases->parsed()) return run_leases(arguments);
  if (watches->parsed()) return run_watches(arguments);
  return load->parsed() ? run_load(arguments) : run_compare(arguments);
}
