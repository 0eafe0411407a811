// A data directory that is not the member's own any more: the node is refused or refuses to start,
// says what to do, never votes, and the others go on.
#include <atomic>
#include <filesystem>
#include <fstream>

#include "aspen/v1/cluster.grpc.pb.h"
#include "node/base/identity.h"
#include "tests/e2e/repeating_clients.h"
#include "tests/e2e/test_cluster.h"

namespace aspen::e2e {
namespace {

namespace fs = std::filesystem;
using std::chrono::seconds;

constexpr const char* advice = "identity is lost: replace this member";

Identity read_identity(const std::string& directory) {
  const auto identity = decode_identity(read_text(directory + "/identity"));
  EXPECT_TRUE(identity.has_value());
  return identity.value_or(Identity{});
}

void write_file(const std::string& file, const std::string& bytes) {
  std::ofstream(file, std::ios::binary | std::ios::trunc) << bytes;
}

class IdentityLoss : public testing::Test {
 protected:
  void SetUp() override {
    cluster.start();
    ASSERT_FALSE(HasFatalFailure());
    ASSERT_TRUE(cluster.eventually_put(0, "before", "1"));
  }

  [[nodiscard]] std::string directory(std::size_t node) const {
    return cluster.node(node).directory;
  }

  // The node runs, is refused by the others and says so everywhere; they go on without it.
  void expect_refused(std::size_t node) {
    HttpAnswer ready;
    EXPECT_TRUE(eventually([&] {
      ready = cluster.http(node, "/readyz");
      return ready.status == 503 && ready.body.find(advice) != std::string::npos;
    })) << ready.body
        << cluster.log(node);
    EXPECT_TRUE(cluster.logged(node, advice));
    EXPECT_EQ(cluster.http(node, "/livez").status, 200);
    const Ended shown = cluster.ctl(node, {"cluster", "status"});
    EXPECT_NE(shown.output.find(advice), std::string::npos) << shown.output;
    expect_others_go_on(node);
    // Nobody counts on it: with one other node down there is no majority.
    const std::size_t other = (node + 1) % TestCluster::node_count;
    const std::size_t last = (node + 2) % TestCluster::node_count;
    cluster.kill(other);
    EXPECT_FALSE(cluster.put(last, "minority", "1", std::chrono::milliseconds(1500)).ok());
    cluster.start(other);
    EXPECT_TRUE(cluster.eventually_put(last, "majority", "1"));
  }

  void expect_others_go_on(std::size_t without) {
    for (std::size_t i = 0; i < TestCluster::node_count; ++i) {
      if (i == without) continue;
      EXPECT_TRUE(cluster.eventually_put(i, "after", std::to_string(i)));
      EXPECT_EQ(cluster.get(i, "before"), "1");
      EXPECT_TRUE(eventually([&] { return cluster.http(i, "/readyz").status == 200; }));
    }
  }

  // The node does not start, with this status and these words in its last lines.
  void expect_exit(std::size_t node, int status, const std::string& words) {
    cluster.start(node);
    const std::optional<int> ended = cluster.wait_end(node, seconds(20));
    ASSERT_TRUE(ended.has_value()) << cluster.log(node);
    EXPECT_EQ(*ended, status) << cluster.log(node);
    EXPECT_TRUE(cluster.logged(node, words)) << cluster.log(node);
    expect_others_go_on(node);
  }

  TestCluster cluster;
};

TEST_F(IdentityLoss, AnEmptiedDirectoryIsRefusedAndSaysThatItsIdentityIsLost) {
  cluster.kill(1);
  cluster.wipe(1);
  cluster.start(1);
  expect_refused(1);
  EXPECT_TRUE(cluster.logged(0, "replace this member"));
}

// Goal: one command brings the member back under load, and at no time do two members vote.
// Method: one client writes, another looks at the members of each node, over and over.
TEST_F(IdentityLoss, OneCommandReplacesALostDiskUnderLoad) {
  std::atomic<std::size_t> acknowledged{0};
  std::atomic<std::size_t> fewest_voters{TestCluster::node_count};
  RepeatingClients writer(1, [&](std::size_t, std::size_t i) {
    if (cluster.put(0, "load/" + std::to_string(i), "1").ok()) ++acknowledged;
    return true;
  });
  RepeatingClients watcher(1, [&](std::size_t, std::size_t i) {
    aspen::v1::StateResponse state;
    const auto channel = channel_to(cluster.node(i % 3).client_address());
    const auto stub = aspen::v1::Cluster::NewStub(channel);
    if (!stub->State(context(seconds(1)).get(), {}, &state).ok()) return true;
    std::size_t voters = 0;
    bool joint = false;
    for (const auto& member : state.members()) {
      voters += member.role() == aspen::v1::MEMBER_ROLE_VOTER ? 1U : 0U;
      joint = joint || member.outgoing_role() != aspen::v1::MEMBER_ROLE_UNSPECIFIED;
    }
    const bool at_rest = !joint && voters > 0;
    if (at_rest && voters < fewest_voters) fewest_voters = voters;
    return true;
  });
  cluster.kill(1);
  cluster.wipe(1);
  cluster.start(1);
  ASSERT_TRUE(eventually([&] { return cluster.logged(1, advice); })) << cluster.log(1);
  const std::string member = "name=n2,peer=127.0.0.1:" + std::to_string(cluster.node(1).peer_port) +
                             ",client=" + cluster.node(1).client_address();
  const Ended replaced =
      cluster.ctl(2, {"--timeout=10", "member", "add", "--member", member, "--replaces", "n2"});
  EXPECT_EQ(replaced.status, 0) << replaced.output;
  EXPECT_NE(replaced.output.find("voter"), std::string::npos) << replaced.output;
  EXPECT_TRUE(eventually([&] { return cluster.all_ready(); })) << cluster.log(1);
  const std::size_t before = acknowledged;
  EXPECT_TRUE(eventually([&] { return acknowledged > before + 20; }));
  writer.stop();
  watcher.stop();
  EXPECT_EQ(fewest_voters, TestCluster::node_count);
  EXPECT_TRUE(eventually([&] { return cluster.hashes_equal(); }));
  const Ended listed = cluster.ctl(0, {"-o", "json", "member", "list"});
  EXPECT_EQ(listed.output.find("n2"), listed.output.rfind("n2")) << "once: " << listed.output;
  // It counts: with another node down there is a majority.
  cluster.kill(2);
  EXPECT_TRUE(cluster.eventually_put(0, "after", "1"));
  EXPECT_EQ(cluster.get(1, "before"), "1");
  // Whose directory is there is not replaced.
  const Ended refused =
      cluster.ctl(0, {"--timeout=10", "member", "add", "--member", member, "--replaces", "n2"});
  EXPECT_EQ(refused.status, 1) << refused.output;
  EXPECT_NE(refused.output.find("not lost"), std::string::npos) << refused.output;
}

TEST_F(IdentityLoss, AnotherIncarnationUnderTheSameNameIsRefused) {
  cluster.kill(1);
  Identity identity = read_identity(directory(1));
  cluster.wipe(1);
  fs::create_directories(directory(1));
  identity.self.incarnation.low ^= 1;
  identity.started = false;
  for (Member& member : identity.bootstrap.members) {
    if (member.peer.id == identity.self.id) member.peer = identity.self;
  }
  write_file(directory(1) + "/identity", encode(identity));
  cluster.start(1);
  expect_refused(1);
}

// A copy of the directory that this member had in a former cluster at the same addresses.
TEST_F(IdentityLoss, ADirectoryOfAFormerClusterIsRefused) {
  for (std::size_t i = 0; i < TestCluster::node_count; ++i) {
    EXPECT_EQ(cluster.terminate(i), 0);
    fs::rename(directory(i), directory(i) + ".old");
  }
  cluster.start();
  ASSERT_TRUE(cluster.eventually_put(0, "before", "1"));
  cluster.kill(1);
  cluster.wipe(1);
  fs::rename(directory(1) + ".old", directory(1));
  cluster.start(1);
  expect_refused(1);
}

TEST_F(IdentityLoss, ExchangedDirectoriesAreRefusedByTheirNames) {
  cluster.kill(1);
  cluster.kill(2);
  fs::rename(directory(1), directory(1) + ".tmp");
  fs::rename(directory(2), directory(1));
  fs::rename(directory(1) + ".tmp", directory(2));
  for (const std::size_t node : {1U, 2U}) {
    cluster.start(node);
    EXPECT_EQ(cluster.wait_end(node, seconds(20)), exit_identity);
    EXPECT_TRUE(cluster.logged(node, "the data directory belongs to node")) << cluster.log(node);
    EXPECT_TRUE(cluster.logged(node, advice)) << cluster.log(node);
    EXPECT_FALSE(cluster.logged(node, "empty")) << cluster.log(node);
  }
  fs::rename(directory(1), directory(1) + ".tmp");
  fs::rename(directory(2), directory(1));
  fs::rename(directory(1) + ".tmp", directory(2));
  cluster.start(1);
  cluster.start(2);
  EXPECT_TRUE(cluster.eventually_put(0, "after", "1"));
  EXPECT_TRUE(eventually([&] { return cluster.all_ready() && cluster.hashes_equal(); }));
}

TEST_F(IdentityLoss, WithoutItsLogAMemberDoesNotStart) {
  cluster.kill(1);
  fs::remove_all(directory(1) + "/log");
  expect_exit(1, exit_durability, "the log is missing");
  EXPECT_TRUE(cluster.logged(1, "this member must be replaced")) << cluster.log(1);
  EXPECT_TRUE(cluster.logged(1, directory(1) + "/log")) << cluster.log(1);
}

// The log is the truth: as long as it is whole, the state is made from it again.
TEST_F(IdentityLoss, WithoutItsStateAMemberRebuildsItOrTakesASnapshot) {
  cluster.kill(1);
  fs::remove_all(directory(1) + "/state");
  cluster.start(1);
  EXPECT_TRUE(eventually([&] { return cluster.get(1, "before") == "1"; })) << cluster.log(1);
  EXPECT_TRUE(eventually([&] { return cluster.hashes_equal(); }));
  // Until the beginning of the log is purged.
  const std::string value(1'500'000, 'v');
  const std::string first = directory(1) + "/log/0000000000000001.log";
  for (int i = 0; i < 200 && fs::exists(first); ++i) {
    ASSERT_TRUE(cluster.put(1, "large/" + std::to_string(i % 4), value).ok()) << i;
  }
  ASSERT_TRUE(eventually([&] { return !fs::exists(first); })) << cluster.log(1);
  cluster.kill(1);
  fs::remove_all(directory(1) + "/state");
  cluster.start(1);
  EXPECT_TRUE(eventually([&] { return cluster.get(1, "before") == "1"; })) << cluster.log(1);
  EXPECT_TRUE(cluster.logged(1, "the state ends before the log begins")) << cluster.log(1);
  EXPECT_TRUE(eventually([&] { return cluster.hashes_equal(); }));
}

TEST_F(IdentityLoss, WithoutItsIdentityFileAMemberDoesNotStart) {
  cluster.kill(1);
  fs::remove(directory(1) + "/identity");
  expect_exit(1, exit_identity, advice);
  fs::remove_all(directory(1) + "/log");
  expect_exit(1, exit_identity, "'state' folder but no identity file");
}

TEST_F(IdentityLoss, ADamagedOrNewerIdentityFileIsRefused) {
  cluster.kill(1);
  const std::string whole = read_text(directory(1) + "/identity");
  write_file(directory(1) + "/identity", whole.substr(0, whole.size() / 2));
  expect_exit(1, exit_durability, "identity");
  std::string newer = whole;
  newer[8] = 99;  // the format
  write_file(directory(1) + "/identity", newer);
  expect_exit(1, exit_identity, "written by a newer version");
}

}  // namespace
}  // namespace aspen::e2e
