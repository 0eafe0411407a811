#include "tests/e2e/test_cluster.h"

#include <filesystem>

namespace aspen::e2e {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

}  // namespace

std::string program(const std::string& name) {
  return (std::filesystem::read_symlink("/proc/self/exe").parent_path() / name).string();
}

TestCluster::TestCluster(const std::string& election_timeout)
    : Cluster({program("aspen-node"),
               path() + "/nodes",
               node_count,
               {"--election-timeout=" + election_timeout}}) {
  for (std::size_t i = 0; i < node_count; ++i) {
    stubs_.push_back(etcdserverpb::KV::NewStub(Cluster::connect(i)));
  }
}

void TestCluster::start() {
  const auto formed = bootstrap();
  ASSERT_TRUE(formed) << formed.error() << "\n" << log(0);
}

bool TestCluster::logged(std::size_t index, const std::string& text) const {
  return log(index).find(text) != std::string::npos;
}

std::size_t TestCluster::await_leader() {
  std::optional<std::size_t> found;
  EXPECT_TRUE(eventually([&] {
    found = leader();
    return found.has_value();
  }));
  return found.value_or(0);
}

grpc::Status TestCluster::put(std::size_t index, const std::string& key, const std::string& value,
                              milliseconds timeout) {
  etcdserverpb::PutRequest request;
  etcdserverpb::PutResponse response;
  request.set_key(key);
  request.set_value(value);
  return kv(index).Put(context(timeout).get(), request, &response);
}

grpc::Status TestCluster::compact(std::size_t index, std::int64_t revision) {
  etcdserverpb::CompactionRequest request;
  etcdserverpb::CompactionResponse response;
  request.set_revision(revision);
  return kv(index).Compact(context(seconds(10)).get(), request, &response);
}

grpc::Status TestCluster::remove(std::size_t index, const std::string& key) {
  etcdserverpb::DeleteRangeRequest request;
  etcdserverpb::DeleteRangeResponse response;
  request.set_key(key);
  return kv(index).DeleteRange(context(seconds(10)).get(), request, &response);
}

std::optional<std::string> TestCluster::get(std::size_t index, const std::string& key,
                                            Consistency consistency) {
  etcdserverpb::RangeRequest request;
  etcdserverpb::RangeResponse response;
  request.set_key(key);
  request.set_serializable(consistency == Consistency::serializable);
  if (!kv(index).Range(context(seconds(10)).get(), request, &response).ok()) return std::nullopt;
  if (response.kvs_size() == 0) return std::nullopt;
  return response.kvs(0).value();
}

bool TestCluster::eventually_put(std::size_t index, const std::string& key,
                                 const std::string& value) {
  return eventually([&] { return put(index, key, value, seconds(3)).ok(); });
}

Ended TestCluster::ctl(std::size_t index, const std::vector<std::string>& words) const {
  std::vector<std::string> arguments{program("aspenctl"), "--endpoints",
                                     node(index).client_address()};
  arguments.insert(arguments.end(), words.begin(), words.end());
  return run_to_end(arguments);
}

}  // namespace aspen::e2e
