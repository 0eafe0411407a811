// The cluster of tests/support/cluster.h with the client calls that these tests share.
//
// Owner and thread: one test, one thread. Files go to a temporary folder that is removed with it,
// unless the test failed.
#pragma once

#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "etcd/rpc.grpc.pb.h"
#include "tests/support/child_process.h"
#include "tests/support/cluster.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"
#include "tests/support/raw_connection.h"
#include "tests/support/temporary_folder.h"

namespace aspen::e2e {

// The program of that name beside the one that runs.
[[nodiscard]] std::string program(const std::string& name);

using support::channel_to;
using support::context;
using support::Ended;
using support::eventually;
using support::free_port;
using support::HttpAnswer;
using support::NodeProcess;
using support::RawConnection;
using support::read_text;
using support::run_to_end;
using support::TemporaryFolder;

// Exit statuses of a node.
inline constexpr int exit_usage = 2;
inline constexpr int exit_identity = 3;
inline constexpr int exit_durability = 4;

enum class Consistency : std::uint8_t { linearizable, serializable };

// The folder is a base class so that it exists before the cluster and outlives it.
class TestCluster : private TemporaryFolder, public support::Cluster {
 public:
  static constexpr std::size_t node_count = 3;

  explicit TestCluster(const std::string& election_timeout = "1s");

  // bootstrap(), with an error as a fatal failure of the test.
  void start();
  using Cluster::start;

  [[nodiscard]] bool logged(std::size_t node, const std::string& text) const;
  [[nodiscard]] std::size_t await_leader();

  grpc::Status compact(std::size_t node, std::int64_t revision);
  grpc::Status remove(std::size_t node, const std::string& key);
  grpc::Status put(std::size_t node, const std::string& key, const std::string& value,
                   std::chrono::milliseconds timeout = std::chrono::seconds(10));
  // Nothing if the key is not there or the read failed.
  std::optional<std::string> get(std::size_t node, const std::string& key,
                                 Consistency consistency = Consistency::linearizable);
  // A write through `node` that succeeds in the end.
  [[nodiscard]] bool eventually_put(std::size_t node, const std::string& key,
                                    const std::string& value);
  [[nodiscard]] etcdserverpb::KV::Stub& kv(std::size_t node) { return *stubs_.at(node); }
  // What `aspenctl` with these words prints about node `node`.
  [[nodiscard]] Ended ctl(std::size_t node, const std::vector<std::string>& words) const;

 private:
  std::vector<std::unique_ptr<etcdserverpb::KV::Stub>> stubs_;
};

}  // namespace aspen::e2e
