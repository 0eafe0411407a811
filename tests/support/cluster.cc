#include "tests/support/cluster.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <signal.h>
#include <sys/wait.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>

#include "aspen/v1/cluster.grpc.pb.h"
#include "node/base/assert.h"
#include "tests/support/child_process.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"
#include "tests/support/raw_connection.h"

namespace aspen::support {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr seconds start_timeout{60};
constexpr seconds stop_timeout{10};

std::string loopback(std::uint16_t port) {
  return "127.0.0.1:" + std::to_string(port);
}

// Leaves the exit status for wait_end() to collect.
bool has_exited(const NodeProcess& node) {
  if (node.pid == 0) return false;
  siginfo_t info{};
  return ::waitid(P_PID, static_cast<id_t>(node.pid), &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
         info.si_pid != 0;
}

tl::unexpected<std::string> failure(const ClusterOptions& options, const char* what) {
  return tl::unexpected(
      fmt::format("{} {}; its logs are under {}", options.binary, what, options.directory));
}

}  // namespace

std::string NodeProcess::client_address() const {
  return loopback(client_port);
}

std::string NodeProcess::peer_address() const {
  return loopback(advertised_port);
}

Cluster::Cluster(ClusterOptions options) : options_(std::move(options)) {
  if (options_.founders == 0) options_.founders = options_.nodes;
  std::filesystem::create_directories(options_.directory);
  const std::string secret = options_.directory + "/secret";
  std::ofstream(secret) << "a secret that is long enough for a test\n";
  std::filesystem::permissions(secret, std::filesystem::perms::owner_read);
  for (std::size_t i = 0; i < options_.nodes; ++i) {
    NodeProcess& process = nodes_.emplace_back();
    process.name = "n" + std::to_string(i + 1);
    process.directory = options_.directory + "/" + process.name;
    process.client_port = free_port();
    process.peer_port = free_port();
    process.http_port = free_port();
    process.advertised_port = process.peer_port;
    channels_.push_back(channel_to(process.client_address()));
  }
}

Cluster::~Cluster() {
  for (std::size_t i = 0; i < nodes_.size(); ++i) kill(i);
}

void Cluster::set_flags(std::size_t index, std::vector<std::string> flags) {
  nodes_.at(index).flags = std::move(flags);
}

void Cluster::advertise_peer(std::size_t index, std::uint16_t port) {
  nodes_.at(index).advertised_port = port;
}

std::vector<std::string> Cluster::command(std::size_t index) const {
  const NodeProcess& process = node(index);
  std::vector<std::string> words{options_.binary,
                                 "--name=" + process.name,
                                 "--data-dir=" + process.directory,
                                 "--listen-client=" + loopback(process.client_port),
                                 "--listen-peer=" + loopback(process.peer_port),
                                 "--listen-http=" + loopback(process.http_port),
                                 "--peer-secret-file=" + options_.directory + "/secret"};
  if (!options_.segment.empty()) words.push_back("--segment-bytes=" + options_.segment);
  return words;
}

tl::expected<void, std::string> Cluster::bootstrap() {
  start_all();
  if (auto initialized = init(); !initialized) return initialized;
  if (!wait_until([this] { return all_ready() && leader().has_value(); })) {
    return failure(options_, "found no leader");
  }
  return {};
}

tl::expected<void, std::string> Cluster::init() const {
  aspen::v1::InitRequest request;
  for (std::size_t i = 0; i < options_.founders; ++i) {
    if (!wait_until([&] { return http(i, "/livez").status == 200; })) {
      return failure(options_, "does not start");
    }
    auto& member = *request.add_members();
    member.set_name(node(i).name);
    member.set_peer_address(node(i).peer_address());
    member.add_client_addresses(node(i).client_address());
  }
  // On a slow machine a member may be late. Repeating the same Init completes it.
  grpc::Status last;
  const auto accepted = [&] {
    aspen::v1::InitResponse response;
    const auto stub = aspen::v1::Cluster::NewStub(connect(0));
    last = stub->Init(context(seconds(5)).get(), request, &response);
    return last.ok();
  };
  if (!wait_until(accepted)) return tl::unexpected("init failed: " + last.error_message());
  return {};
}

bool Cluster::wait_until(const std::function<bool()>& condition) const {
  const auto any_exited = [this] { return std::ranges::any_of(nodes_, has_exited); };
  return eventually([&] { return any_exited() || condition(); }, start_timeout) && !any_exited();
}

void Cluster::start_all() {
  for (std::size_t i = 0; i < options_.founders; ++i) start(i);
}

void Cluster::start(std::size_t index) {
  NodeProcess& process = nodes_.at(index);
  ASPEN_ASSERT(process.pid == 0);
  std::vector<std::string> words;
  for (const auto& part : {wrapper_, command(index), options_.flags, process.flags}) {
    words.insert(words.end(), part.begin(), part.end());
  }
  process.pid = support::start({std::move(words), log_file(index), open_files_max_});
}

void Cluster::kill(std::size_t index) {
  NodeProcess& process = nodes_.at(index);
  if (process.pid == 0) return;
  ::kill(process.pid, SIGKILL);
  wait_for_end(std::exchange(process.pid, 0));
}

int Cluster::terminate(std::size_t index) {
  NodeProcess& process = nodes_.at(index);
  ASPEN_ASSERT(process.pid != 0);
  ::kill(process.pid, SIGTERM);
  return wait_for_end(std::exchange(process.pid, 0));
}

std::optional<int> Cluster::wait_end(std::size_t index, milliseconds timeout) {
  NodeProcess& process = nodes_.at(index);
  ASPEN_ASSERT(process.pid != 0);
  const std::optional<int> exit_status = wait_for_end(process.pid, timeout);
  if (exit_status) process.pid = 0;
  return exit_status;
}

void Cluster::stop_all() {
  for (const NodeProcess& process : nodes_) {
    if (process.pid != 0) ::kill(process.pid, SIGTERM);
  }
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    if (node(i).pid != 0 && !wait_end(i, stop_timeout)) kill(i);
  }
}

void Cluster::wipe(std::size_t index) const {
  ASPEN_ASSERT(node(index).pid == 0);
  std::filesystem::remove_all(node(index).directory);
}

std::vector<std::string> Cluster::endpoints() const {
  std::vector<std::string> list;
  for (const NodeProcess& process : nodes_) list.push_back(process.client_address());
  return list;
}

std::string Cluster::log_file(std::size_t index) const {
  return node(index).directory + ".log";
}

std::string Cluster::log(std::size_t index) const {
  return read_text(log_file(index));
}

std::uint16_t Cluster::http_port(std::size_t index) const {
  return node(index).http_port;
}

HttpAnswer Cluster::http(std::size_t index, const std::string& path) const {
  RawConnection connection(http_port(index));
  if (!connection.connected()) return {};
  connection.send("GET " + path + " HTTP/1.0\r\nHost: localhost\r\n\r\n");
  std::string text;
  if (!connection.ends_within(seconds(5), &text)) return {};
  const std::size_t body = text.find("\r\n\r\n");
  if (text.size() < 12 || body == std::string::npos) return {};
  return {std::atoi(text.c_str() + 9), text.substr(body + 4)};
}

double Cluster::metric(std::size_t index, const std::string& series) const {
  const std::string page = http(index, "/metrics").body;
  const std::size_t at = page.find("\n" + series + " ");
  return at == std::string::npos ? -1 : std::strtod(page.c_str() + at + series.size() + 2, nullptr);
}

bool Cluster::ready(std::size_t index) const {
  return http(index, "/readyz").status == 200;
}

bool Cluster::all_ready() const {
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    if (node(i).pid != 0 && !ready(i)) return false;
  }
  return true;
}

std::shared_ptr<grpc::Channel> Cluster::connect(std::size_t index) const {
  return channels_.at(index);
}

std::optional<etcdserverpb::StatusResponse> Cluster::status(std::size_t index) const {
  etcdserverpb::StatusResponse response;
  const auto stub = etcdserverpb::Maintenance::NewStub(connect(index));
  if (!stub->Status(context(seconds(2)).get(), {}, &response).ok()) return std::nullopt;
  return response;
}

std::optional<std::size_t> Cluster::leader() const {
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    if (node(i).pid == 0) continue;
    const auto answer = status(i);
    if (answer && answer->leader() != 0 && answer->leader() == answer->header().member_id()) {
      return i;
    }
  }
  return std::nullopt;
}

bool Cluster::hashes_equal() const {
  std::set<std::pair<std::uint32_t, std::int64_t>> seen;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    if (node(i).pid == 0) continue;
    etcdserverpb::HashKVResponse response;
    const auto stub = etcdserverpb::Maintenance::NewStub(connect(i));
    if (!stub->HashKV(context(seconds(5)).get(), {}, &response).ok()) return false;
    seen.emplace(response.hash(), response.header().revision());
  }
  return seen.size() == 1;
}

std::vector<std::string> EtcdCluster::command(std::size_t index) const {
  std::vector<std::string> members;
  for (const NodeProcess& each : nodes()) {
    members.push_back(fmt::format("{}=http://{}", each.name, each.peer_address()));
  }
  const NodeProcess& process = node(index);
  return {options().binary,
          "--name=" + process.name,
          "--data-dir=" + process.directory,
          "--listen-client-urls=http://" + process.client_address(),
          "--advertise-client-urls=http://" + process.client_address(),
          "--listen-peer-urls=http://" + loopback(process.peer_port),
          "--initial-advertise-peer-urls=http://" + process.peer_address(),
          fmt::format("--initial-cluster={}", fmt::join(members, ",")),
          "--initial-cluster-state=new",
          "--log-level=warn"};
}

// Older releases of etcd have no /readyz.
bool EtcdCluster::ready(std::size_t index) const {
  const auto answer = status(index);
  return answer && answer->leader() != 0;
}

// etcd serves its HTTP pages on the client port.
std::uint16_t EtcdCluster::http_port(std::size_t index) const {
  return node(index).client_port;
}

void add_tls_flags(std::vector<std::string>& flags, const std::string& port,
                   const std::string& folder) {
  flags.push_back(fmt::format("--{}-tls-cert={}/tls.crt", port, folder));
  flags.push_back(fmt::format("--{}-tls-key={}/tls.key", port, folder));
  flags.push_back(fmt::format("--{}-tls-ca={}/ca.crt", port, folder));
}

std::shared_ptr<grpc::Channel> channel_to(const std::string& address) {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 200);
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 50);
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, 1000);
  arguments.SetMaxSendMessageSize(-1);
  return grpc::CreateCustomChannel(address, grpc::InsecureChannelCredentials(), arguments);
}

std::unique_ptr<grpc::ClientContext> context(milliseconds timeout) {
  auto made = std::make_unique<grpc::ClientContext>();
  made->set_deadline(std::chrono::system_clock::now() + timeout);
  // A call that fails at once would leave the channel no time to connect.
  made->set_wait_for_ready(true);
  return made;
}

}  // namespace aspen::support
