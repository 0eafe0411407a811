// Alarms on real processes: one that a client raises, and the one for a member whose disk returns
// other data than it was given.
#include "node/storage/rocksdb/rocksdb_state_store.h"
#include "tests/e2e/test_cluster.h"

namespace aspen::e2e {
namespace {

using etcdserverpb::AlarmRequest;
using std::chrono::seconds;

class AlarmProcesses : public testing::Test {
 protected:
  void SetUp() override {
    cluster.start();
    ASSERT_FALSE(HasFatalFailure());
    for (const char* key : {"a", "b", "c"}) ASSERT_TRUE(cluster.eventually_put(0, key, "value"));
  }

  Result<etcdserverpb::AlarmResponse> ask(std::size_t node, const AlarmRequest& request) {
    etcdserverpb::AlarmResponse response;
    const auto stub =
        etcdserverpb::Maintenance::NewStub(channel_to(cluster.node(node).client_address()));
    const auto status = stub->Alarm(context(seconds(10)).get(), request, &response);
    if (!status.ok()) return fail(Code::unavailable, "refused");
    return response;
  }
  [[nodiscard]] bool raise(std::size_t node, std::uint64_t member, etcdserverpb::AlarmType kind) {
    AlarmRequest request;
    request.set_action(AlarmRequest::ACTIVATE);
    request.set_memberid(member);
    request.set_alarm(kind);
    return ask(node, request).has_value();
  }
  // As a node says it.
  std::string alarms(std::size_t node) {
    const auto response = ask(node, {});
    if (!response) return "no answer";
    std::string listed;
    for (const auto& each : response->alarms()) listed += each.ShortDebugString() + "\n";
    return listed;
  }
  [[nodiscard]] std::uint64_t id(std::size_t node) {
    return cluster.status(node).value().header().member_id();
  }

  // Another value at one key of a node that has stopped, in a row that is sound by itself.
  void damage(std::size_t node, std::string_view key) {
    storage::rocksdb::RocksdbOptions options;
    options.directory = cluster.node(node).directory + "/state";
    options.memory_bytes = limits::state_store_memory_bytes_min;
    auto state = storage::rocksdb::RocksdbStateStore::open(options);
    ASSERT_TRUE(state.has_value()) << state.error().what;
    const std::string versions = "v" + std::string(key);
    const auto rows = (*state)->iterator(versions, "w");
    rows->seek(versions);
    ASSERT_TRUE(rows->valid());
    ASSERT_TRUE(rows->key().starts_with(versions));
    std::string text(rows->value());
    text.back() = 'X';
    StateBatch batch;
    batch.put(rows->key(), text);
    ASSERT_TRUE((*state)->write(batch).has_value());
  }

  void expect_refused(std::size_t node) {
    const grpc::Status put = cluster.put(node, "refused", "1");
    EXPECT_EQ(put.error_code(), grpc::StatusCode::DATA_LOSS);
    EXPECT_EQ(put.error_message(), "etcdserver: corrupt cluster");
    EXPECT_EQ(cluster.get(node, "b"), std::nullopt);
    EXPECT_EQ(cluster.get(node, "b", Consistency::serializable), std::nullopt);
    HttpAnswer ready;
    EXPECT_TRUE(eventually([&] {
      ready = cluster.http(node, "/readyz");
      return ready.status == 503 && ready.body.find("alarm CORRUPT") != std::string::npos;
    })) << ready.body;
  }

  TestCluster cluster;
};

TEST_F(AlarmProcesses, WithoutSpaceAllMembersRefuseWritesUntilTheAlarmIsDisarmed) {
  ASSERT_TRUE(raise(1, 5, etcdserverpb::NOSPACE));
  for (std::size_t node = 0; node < TestCluster::node_count; ++node) {
    EXPECT_EQ(alarms(node), "memberID: 5 alarm: NOSPACE\n");
    const grpc::Status put = cluster.put(node, "a", "new");
    EXPECT_EQ(put.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
    EXPECT_EQ(put.error_message(), "etcdserver: mvcc: database space exceeded");
    EXPECT_EQ(cluster.get(node, "a"), "value");
  }
  EXPECT_TRUE(cluster.remove(2, "b").ok());
  EXPECT_EQ(cluster.ctl(2, {"alarm", "disarm"}).status, 0);
  EXPECT_EQ(alarms(0), "");
  EXPECT_TRUE(cluster.put(0, "a", "new").ok());
}

// Goal: a member that the others outvote is found and gets their data, with nobody acting.
TEST_F(AlarmProcesses, AMemberWithOtherDataIsFoundAndRepairsItself) {
  const std::size_t bad = (cluster.await_leader() + 1) % TestCluster::node_count;
  const std::size_t good = (bad + 1) % TestCluster::node_count;
  const std::uint64_t member = id(bad);
  EXPECT_EQ(cluster.terminate(bad), 0);
  damage(bad, "b");
  ASSERT_FALSE(HasFatalFailure());
  cluster.start(bad);
  ASSERT_TRUE(eventually([&] { return cluster.get(bad, "b") == "value"; })) << cluster.log(bad);
  EXPECT_NE(cluster.log(bad).find("differs from that of a majority"), std::string::npos);
  EXPECT_TRUE(eventually([&] { return alarms(good).empty(); })) << alarms(good);
  EXPECT_EQ(id(bad), member);
}

TEST_F(AlarmProcesses, AMemberWithTheAlarmCorruptServesNobodyAlsoAfterARestart) {
  const std::size_t bad = (cluster.await_leader() + 1) % TestCluster::node_count;
  const std::size_t good = (bad + 1) % TestCluster::node_count;
  const std::string corrupt = "memberID: " + std::to_string(id(bad)) + " alarm: CORRUPT\n";
  ASSERT_TRUE(raise(good, id(bad), etcdserverpb::CORRUPT));
  ASSERT_TRUE(eventually([&] { return alarms(bad) == corrupt; }));
  expect_refused(bad);
  EXPECT_TRUE(cluster.eventually_put(good, "after", "1"));

  cluster.kill(bad);
  cluster.start(bad);
  ASSERT_TRUE(eventually([&] { return alarms(bad) == corrupt; }));
  expect_refused(bad);
}

}  // namespace
}  // namespace aspen::e2e
