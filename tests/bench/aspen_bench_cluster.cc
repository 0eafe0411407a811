#include "tests/bench/aspen_bench_cluster.h"

#include <signal.h>
#include <sys/wait.h>

#include <chrono>
#include <filesystem>
#include <fstream>

#include "node/client/client.h"
#include "node/platform/prometheus/process_stat.h"
#include "tests/bench/aspen_bench_load.h"
#include "tests/support/child_process.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"

namespace aspen::bench {
namespace {

using support::eventually;

constexpr std::size_t nodes = 3;
constexpr auto start_wait_max = std::chrono::seconds(30);
constexpr auto stop_wait_max = std::chrono::seconds(10);

std::string free_address() {
  return "127.0.0.1:" + std::to_string(support::free_port());
}

// Of the log, as each of them counts its syncs.
constexpr const char* aspen_syncs = "aspen_wal_fsync_seconds_count";
constexpr const char* etcd_syncs = "etcd_disk_wal_fsync_duration_seconds_count";

}  // namespace

tl::expected<std::unique_ptr<BenchCluster>, std::string> BenchCluster::start(
    Kind kind, const std::string& binary, const std::string& directory) {
  auto cluster = std::make_unique<BenchCluster>(kind, binary, directory);
  const auto started = cluster->start_all();
  if (!started) return tl::unexpected(started.error());
  return cluster;
}

BenchCluster::BenchCluster(Kind kind, std::string binary, std::string directory)
    : kind_(kind), binary_(std::move(binary)), directory_(std::move(directory)) {
  for (std::size_t i = 0; i < nodes; ++i) {
    client_.push_back(free_address());
    peer_.push_back(free_address());
    http_.push_back(free_address());
  }
}

BenchCluster::~BenchCluster() {
  for (const pid_t pid : pids_) ::kill(pid, SIGTERM);
  for (const pid_t pid : pids_) {
    if (support::wait_for_end(pid, stop_wait_max)) continue;
    ::kill(pid, SIGKILL);
    support::wait_for_end(pid);
  }
}

std::vector<std::string> BenchCluster::arguments_of(std::size_t node) const {
  const std::string name = "n" + std::to_string(node + 1);
  const std::string data = directory_ + "/" + name + "/data";
  if (kind_ == Kind::aspen) {
    return {binary_,
            "--name",
            name,
            "--data-dir",
            data,
            "--listen-client",
            client_[node],
            "--listen-peer",
            peer_[node],
            "--listen-http",
            http_[node],
            "--peer-secret-file",
            directory_ + "/secret"};
  }
  std::string all;
  for (std::size_t i = 0; i < nodes; ++i) {
    all += (i == 0 ? "n" : ",n") + std::to_string(i + 1) + "=http://" + peer_[i];
  }
  return {binary_,
          "--name=" + name,
          "--data-dir=" + data,
          "--listen-client-urls=http://" + client_[node],
          "--advertise-client-urls=http://" + client_[node],
          "--listen-peer-urls=http://" + peer_[node],
          "--initial-advertise-peer-urls=http://" + peer_[node],
          "--initial-cluster=" + all,
          "--initial-cluster-state=new",
          "--quota-backend-bytes=8589934592",
          "--log-level=warn"};
}

tl::expected<void, std::string> BenchCluster::start_all() {
  std::filesystem::create_directories(directory_);
  std::ofstream(directory_ + "/secret") << "a secret of the benchmark's cluster\n";
  std::filesystem::permissions(directory_ + "/secret", std::filesystem::perms::owner_read |
                                                           std::filesystem::perms::owner_write);
  for (std::size_t i = 0; i < nodes; ++i) {
    const std::string folder = directory_ + "/n" + std::to_string(i + 1);
    std::filesystem::create_directories(folder + "/data");
    std::filesystem::permissions(folder + "/data", std::filesystem::perms::owner_all);
    pids_.push_back(support::start({arguments_of(i), folder + "/log"}));
  }
  if (kind_ == Kind::aspen) {
    const auto made = init_aspen();
    if (!made) return made;
  }
  const auto led = [this] { return !alive() || !leader_of(client_).empty(); };
  if (!eventually(led, start_wait_max) || !alive()) {
    return tl::unexpected(binary_ + " found no leader; its logs are under " + directory_);
  }
  return {};
}

bool BenchCluster::alive() const {
  for (const pid_t pid : pids_) {
    siginfo_t ended{};
    if (::waitid(P_PID, static_cast<id_t>(pid), &ended, WEXITED | WNOHANG | WNOWAIT) != 0 ||
        ended.si_pid != 0) {
      return false;
    }
  }
  return true;
}

tl::expected<void, std::string> BenchCluster::init_aspen() const {
  client::Options options;
  options.endpoints = client_;
  options.timeout = std::chrono::seconds(20);
  const auto client = client::Client::create(options);
  if (!client) return tl::unexpected(client.error().message);
  for (std::size_t i = 0; i < nodes; ++i) {
    const auto answers = [&] { return !alive() || (*client)->state(i).has_value(); };
    if (!eventually(answers, start_wait_max) || !alive()) {
      return tl::unexpected(binary_ + " does not start; its logs are under " + directory_);
    }
  }
  aspen::v1::InitRequest request;
  for (std::size_t i = 0; i < nodes; ++i) {
    auto& member = *request.add_members();
    member.set_name("n" + std::to_string(i + 1));
    member.set_peer_address(peer_[i]);
    member.add_client_addresses(client_[i]);
  }
  // On a slow machine a member may be late: the same Init then goes on.
  std::string why;
  const auto initialised = [&] {
    const auto made = (*client)->init(0, request);
    if (!made) why = made.error().message;
    return made.has_value() || !alive();
  };
  if (!eventually(initialised, start_wait_max) || !alive()) {
    return tl::unexpected("init failed: " + why);
  }
  return {};
}

Use BenchCluster::use() const {
  Use total;
  for (std::size_t i = 0; i < pids_.size(); ++i) {
    total += use_of(pids_[i]);
    total.syncs +=
        kind_ == Kind::aspen ? metric_of(http_[i], aspen_syncs) : metric_of(client_[i], etcd_syncs);
  }
  return total;
}

double BenchCluster::resident_bytes_max() const {
  double most = 0;
  for (const pid_t pid : pids_) {
    const auto stat = platform::read_process_stat("/proc/" + std::to_string(pid) + "/stat");
    if (stat) most = std::max(most, stat->resident_bytes);
  }
  return most;
}

}  // namespace aspen::bench
