// Starts clusters of real processes on loopback for C++ tests and benchmarks. cluster.py is its
// counterpart for scripts.
//
// Only this module knows how a cluster is formed, so that a new flag or step changes one place. It
// does not use GoogleTest, because aspen-bench and aspen-chaos link it too.
//
// Owner: one test or benchmark. Thread: start and stop nodes from one thread, because a node dies
// with the thread that started it. Queries may come from any thread, and block for a few seconds at
// most.
#pragma once

#include <grpcpp/grpcpp.h>
#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <tl/expected.hpp>
#include <utility>
#include <vector>

#include "etcd/rpc.grpc.pb.h"

namespace aspen::support {

struct ClusterOptions {
  std::string binary;     // a path, or a name on PATH
  std::string directory;  // created, never removed; node 0 has its data in n1, its log in n1.log
  std::size_t nodes = 3;
  std::vector<std::string> flags{};  // of every node; they override the usual ones
  std::size_t founders = 0;          // how many nodes are the initial members; 0: all
  // Empty: the node's default. The smallest size starts fastest, because a new node fills two
  // segments with zeros.
  std::string segment = "16MiB";
};

struct NodeProcess {
  std::string name;
  std::string directory;
  std::uint16_t client_port = 0;
  std::uint16_t peer_port = 0;
  std::uint16_t http_port = 0;
  std::uint16_t advertised_port = 0;  // where the other nodes reach its peer port
  std::vector<std::string> flags;     // of this node alone
  pid_t pid = 0;                      // 0: not running

  [[nodiscard]] std::string client_address() const;
  [[nodiscard]] std::string peer_address() const;
};

struct HttpAnswer {
  int status = 0;  // 0: no response
  std::string body;
};

// Nodes of aspen-node, numbered from 0.
class Cluster {
 public:
  // Reserves the ports and starts nothing.
  explicit Cluster(ClusterOptions options);
  // Kills the nodes that still run.
  virtual ~Cluster();
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  // These three apply to nodes that start later. A node's own flags override all others.
  void set_flags(std::size_t node, std::vector<std::string> flags);
  // A command that execs the node, such as {"env", "LD_PRELOAD=..."}.
  void set_wrapper(std::vector<std::string> wrapper) { wrapper_ = std::move(wrapper); }
  // Sets the hard limit, so that a node cannot raise it.
  void limit_open_files(std::uint64_t most) { open_files_max_ = most; }
  // Before bootstrap(): the other nodes reach this one through a proxy at `port`.
  void advertise_peer(std::size_t node, std::uint16_t port);

  // Starts the founders, makes them a cluster, and waits until each is ready and one leads. Fails
  // when a node exits, or when a step takes more than a minute.
  [[nodiscard]] tl::expected<void, std::string> bootstrap();
  // Starts the founders.
  void start_all();
  void start(std::size_t node);
  // SIGKILL; returns when the process is gone. Does nothing to a stopped node.
  void kill(std::size_t node);
  // SIGTERM; returns the exit status.
  int terminate(std::size_t node);
  // The exit status, 128 + N for signal N; nothing if the node still runs after `timeout`.
  std::optional<int> wait_end(std::size_t node, std::chrono::milliseconds timeout);
  // SIGTERM to all nodes; kills those that do not exit in time.
  void stop_all();
  // Removes the data directory of a stopped node.
  void wipe(std::size_t node) const;

  [[nodiscard]] const ClusterOptions& options() const noexcept { return options_; }
  [[nodiscard]] const std::vector<NodeProcess>& nodes() const noexcept { return nodes_; }
  [[nodiscard]] const NodeProcess& node(std::size_t index) const { return nodes_.at(index); }
  [[nodiscard]] std::vector<std::string> endpoints() const;
  [[nodiscard]] std::string log(std::size_t node) const;
  [[nodiscard]] HttpAnswer http(std::size_t node, const std::string& path) const;
  // The value of a series on /metrics; -1 if there is none.
  [[nodiscard]] double metric(std::size_t node, const std::string& series) const;
  [[nodiscard]] virtual bool ready(std::size_t node) const;
  // Whether every running node is ready.
  [[nodiscard]] bool all_ready() const;

  // The channel of the queries below. It is plaintext; a cluster with client TLS overrides this.
  [[nodiscard]] virtual std::shared_ptr<grpc::Channel> connect(std::size_t node) const;
  [[nodiscard]] std::optional<etcdserverpb::StatusResponse> status(std::size_t node) const;
  // The node that reports itself as the leader.
  [[nodiscard]] std::optional<std::size_t> leader() const;
  // Whether all running nodes have the same HashKV at the same revision.
  [[nodiscard]] bool hashes_equal() const;

 private:
  [[nodiscard]] virtual std::vector<std::string> command(std::size_t node) const;
  [[nodiscard]] virtual tl::expected<void, std::string> init() const;
  [[nodiscard]] virtual std::uint16_t http_port(std::size_t node) const;
  // False if the condition does not hold in time, or if a node exits.
  [[nodiscard]] bool wait_until(const std::function<bool()>& condition) const;
  [[nodiscard]] std::string log_file(std::size_t node) const;

  ClusterOptions options_;
  std::vector<std::string> wrapper_;
  std::uint64_t open_files_max_ = 0;  // 0: the caller's limit
  std::vector<NodeProcess> nodes_;
  std::vector<std::shared_ptr<grpc::Channel>> channels_;
};

// Nodes of etcd, for comparisons. All of them are founders.
class EtcdCluster final : public Cluster {
 public:
  using Cluster::Cluster;
  [[nodiscard]] bool ready(std::size_t node) const override;

 private:
  [[nodiscard]] std::vector<std::string> command(std::size_t node) const override;
  // etcd takes its members from the command line.
  [[nodiscard]] tl::expected<void, std::string> init() const override { return {}; }
  [[nodiscard]] std::uint16_t http_port(std::size_t node) const override;
};

// Adds the flags for mutual TLS on `port` ("client" or "peer"), with the files tls.crt, tls.key and
// ca.crt of `folder`.
void add_tls_flags(std::vector<std::string>& flags, const std::string& port,
                   const std::string& folder);

// A plaintext channel that reconnects soon after its node restarts.
[[nodiscard]] std::shared_ptr<grpc::Channel> channel_to(const std::string& address);

// The context of a call that waits for its channel to connect.
[[nodiscard]] std::unique_ptr<grpc::ClientContext> context(std::chrono::milliseconds timeout);

}  // namespace aspen::support
