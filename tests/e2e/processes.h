// A cluster of real node processes on loopback, for tests: start, kill -9, restart, stop. What it
// started ends with it.
//
// Owner and thread: one test, one thread.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/support/child_process.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"

namespace aspen::e2e {

using support::Ended;
using support::eventually;
using support::free_port;
using support::run_to_end;

// Exit statuses of a node that a test expects.
inline constexpr int exit_usage = 2;
inline constexpr int exit_identity = 3;
inline constexpr int exit_durability = 4;

struct NodeProcess {
  std::string name;
  std::string directory;
  std::uint16_t client_port = 0;
  std::uint16_t peer_port = 0;
  std::uint16_t http_port = 0;
  std::uint16_t advertised_port = 0;  // that the others reach its peer port at
  pid_t pid = 0;                      // 0: not running

  [[nodiscard]] std::string client_address() const {
    return "127.0.0.1:" + std::to_string(client_port);
  }
  [[nodiscard]] std::string peer_address() const {
    return "127.0.0.1:" + std::to_string(advertised_port);
  }
};

struct ClusterOptions {
  std::string binary;     // aspen-node
  std::string directory;  // made, and kept for a look after a failure
  std::size_t nodes = 3;
  std::vector<std::string> flags;  // of every node
};

class ClusterProcesses {
 public:
  explicit ClusterProcesses(ClusterOptions options);
  // Kills what still runs.
  ~ClusterProcesses();
  ClusterProcesses(const ClusterProcesses&) = delete;
  ClusterProcesses& operator=(const ClusterProcesses&) = delete;

  // Starts every node; the log of each goes to DIRECTORY/nK.log.
  void start_all();
  void start(std::size_t node) { start(node, {}); }
  // With flags after the usual ones, which win.
  void start(std::size_t node, const std::vector<std::string>& flags);
  // The exit status of a node that ends by itself, 128 + N for signal N; nothing if it still runs
  // after `patience`.
  std::optional<int> wait_end(std::size_t node, std::chrono::milliseconds patience);
  // Of nodes that start from now on; the hard limit, so that they cannot raise it.
  void limit_open_files(std::uint64_t most) { open_files_max_ = most; }
  // Before Init: the others reach it at another port than the one it listens on.
  void advertise_peer(std::size_t node, std::uint16_t port);
  void kill9(std::size_t node);
  // SIGTERM; gives the exit status.
  int terminate(std::size_t node);

  [[nodiscard]] const std::vector<NodeProcess>& nodes() const noexcept { return nodes_; }
  [[nodiscard]] std::vector<std::string> endpoints() const;
  // The flags of one node, complete.
  [[nodiscard]] std::vector<std::string> arguments(std::size_t node) const;
  [[nodiscard]] std::string log_file(std::size_t node) const;
  [[nodiscard]] const ClusterOptions& options() const noexcept { return options_; }

 private:
  ClusterOptions options_;
  std::uint64_t open_files_max_ = 0;  // 0: that of the test
  std::vector<NodeProcess> nodes_;
};

[[nodiscard]] std::string read_text(const std::string& file);

}  // namespace aspen::e2e
