// Goal: a member that needs what is purged comes up by a snapshot, whatever happens on the way.
#include <gtest/gtest.h>

#include <algorithm>

#include "node/replica/driver/raft_actor.h"
#include "node/replica/errors.h"
#include "node/replica/snapshots/import_failures.h"
#include "node/wire/snapshot_codec.h"
#include "tests/replica/sim_cluster.h"

namespace aspen::replica {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::size_t value_bytes = 16 * 1024;
constexpr int puts = 300;  // some 5 MB: as many chunks

const snapshot::Piece* content_piece(const snapshot::Message& message) {
  const auto* piece = std::get_if<snapshot::Piece>(&message);
  return piece != nullptr && piece->part == snapshot::Part::content ? piece : nullptr;
}

class Snapshots : public testing::Test {
 protected:
  void SetUp() override {
    for (const auto& node : cluster.nodes) {
      node->system.reset();
      node->log_bytes_max = 256 * 1024;
      node->start();
    }
    cluster.lose = [this](const OutgoingCast& cast) {
      if (cast.type != wire::cast_snapshot) return false;
      const snapshot::Message message = wire::decode_snapshot(cast.payload).value();
      const snapshot::Piece* piece = content_piece(message);
      if (piece == nullptr) return on_other && on_other(cast.to);
      chunks.push_back(piece->number);
      return on_chunk && on_chunk(cast.to);
    };
    cluster.init();
    lagging = (leader() + 1) % 3;
  }
  std::size_t leader() { return cluster.leader().value(); }
  SimNode& behind() { return cluster.at(lagging); }

  void put_some(int count, const std::string& prefix) {
    for (int i = 0; i < count; ++i) {
      std::string value(value_bytes, static_cast<char>('a' + i % 26));
      const auto answer = cluster.at(leader()).put(prefix + std::to_string(i), value, seconds(10));
      ASSERT_TRUE(cluster.succeeds(answer));
    }
  }
  // The others go on without one, until their logs lack what it needs.
  void leave_behind() {
    cluster.isolate(lagging);
    put_some(puts, "key");
    ASSERT_TRUE(cluster.run_until(
        [this] { return cluster.at(leader()).view().raft.purged.index > behind().log->last(); }));
  }
  bool caught_up() {
    const ReplicaView there = cluster.at(leader()).view();
    const ReplicaView here = behind().view();
    return here.running && here.applied == there.applied && there.applied.value > puts;
  }
  void expect_equal() {
    cluster.run_for(seconds(1));
    EXPECT_TRUE(behind().state.rows() == cluster.at(leader()).state.rows());
    for (const auto& node : cluster.nodes) EXPECT_TRUE(node->fatal.errors.empty());
  }
  std::size_t repeated() const {
    return chunks.size() - std::set<std::uint32_t>(chunks.begin(), chunks.end()).size();
  }

  SimCluster cluster{3};
  std::size_t lagging = 0;
  std::vector<std::uint32_t> chunks;               // as the network saw them
  std::function<bool(NodeId)> on_chunk, on_other;  // lost if true
};

TEST_F(Snapshots, BringUpAMemberThatNeedsWhatIsPurged) {
  leave_behind();
  cluster.heal();
  ASSERT_TRUE(cluster.run_until([this] { return caught_up(); }));
  EXPECT_GE(chunks.size(), 4U);
  EXPECT_EQ(repeated(), 0U);
  expect_equal();
  // The log goes on behind it, for good.
  put_some(5, "after");
  behind().crash(0);
  behind().start();
  ASSERT_TRUE(cluster.run_until([this] { return caught_up(); }));
  expect_equal();
  EXPECT_TRUE(behind().files.list_directories("snapshots").value().empty());
  EXPECT_TRUE(behind().files.list("snapshots").value().empty());
}

TEST_F(Snapshots, AMemberWhoseDiskKeepsFailingEndsButNotOneWhoseDiskIsFull) {
  leave_behind();
  Code error = Code::no_space;
  on_other = on_chunk = [&](NodeId) {
    behind().files.fail_at(behind().files.operations() + 1, error);
    return false;
  };
  cluster.heal();
  cluster.run_for(seconds(60));
  ASSERT_FALSE(caught_up());
  error = Code::io_error;
  cluster.run_for(seconds(20));
  EXPECT_TRUE(behind().fatal.errors.empty());
  ASSERT_TRUE(cluster.run_until([this] { return !behind().fatal.errors.empty(); }));
  EXPECT_EQ(behind().fatal.errors.front().code, Code::io_error);
  on_other = on_chunk = nullptr;
}

TEST(ImportFailures, ProgressAndSilenceBeginTheCountAgain) {
  ImportFailures failures;
  Instant now;
  for (std::uint64_t missing = 10; missing > 0; --missing) {
    EXPECT_FALSE(failures.failed(now = now + seconds(20), missing));
  }
  EXPECT_FALSE(failures.failed(now = now + seconds(20), 1));
  failures.heard(now = now + seconds(600));
  EXPECT_FALSE(failures.failed(now, 1));
  EXPECT_FALSE(failures.failed(now = now + seconds(20), 9));
  EXPECT_TRUE(failures.failed(now + seconds(20), 1));
}

// Goal: whoever runs it learns why, clients go elsewhere, and no line is written again and again.
TEST_F(Snapshots, AMemberWithoutRoomForOneSaysSoAndAnswersNobody) {
  leave_behind();
  behind().crash(0);
  behind().free_bytes = 1'500'000;
  behind().start();
  cluster.heal();
  const auto unready = [this] { return behind().health.last.reason; };
  ASSERT_TRUE(cluster.run_until([&] {
    return unready().find("the volume is too small") != std::string::npos;
  })) << unready();
  EXPECT_NE(unready().find("1.4 MiB are available"), std::string::npos) << unready();
  cluster.run_for(seconds(30));
  EXPECT_FALSE(behind().health.last.ready);
  EXPECT_EQ(behind().get_local("key0").error(), error_stale);
  EXPECT_EQ(std::ranges::count_if(
                behind().log_sink.warnings,
                [](const auto& line) { return line.find("too small") != std::string::npos; }),
            1);
  behind().free_bytes = UINT64_MAX;
  ASSERT_TRUE(cluster.run_until([this] { return caught_up(); }));
  EXPECT_TRUE(cluster.run_until([this] { return behind().health.last.ready; }));
  EXPECT_TRUE(behind().get_local("key0").has_value());
}

// The log grows to 12 times what is kept for a member that lags, and the member restarts meanwhile.
TEST_F(Snapshots, OneSufficesUnderWritesThatOutgrowTheUsualLog) {
  leave_behind();
  bool stalled = true;
  on_chunk = [&](NodeId) { return stalled && chunks.size() > 2; };
  cluster.heal();
  ASSERT_TRUE(cluster.run_until([&] { return chunks.size() > 2; }));
  put_some(200, "during");
  cluster.run_for(seconds(10));
  EXPECT_TRUE(behind().health.last.reason.starts_with("receiving a snapshot: "))
      << behind().health.last.reason;
  behind().crash(0);
  cluster.run_for(seconds(10));
  behind().start();
  stalled = false;
  const Index snapshot_end = cluster.at(leader()).view().applied - 200;
  EXPECT_LE(cluster.at(leader()).view().raft.purged.index, snapshot_end);
  ASSERT_TRUE(cluster.run_until([this] { return caught_up(); }));
  EXPECT_LE(std::ranges::max(chunks), puts * value_bytes / limits::snapshot_chunk_bytes + 1)
      << "a second snapshot would be larger";
  EXPECT_EQ(behind().view().standing->snapshot, std::nullopt);
  expect_equal();
}

TEST_F(Snapshots, GoOnAfterTheLinkBroke) {
  leave_behind();
  std::size_t cut_at = 3;
  on_chunk = [&](NodeId) { return chunks.size() >= cut_at; };
  on_other = [&](NodeId) { return chunks.size() >= cut_at; };
  cluster.heal();
  ASSERT_TRUE(cluster.run_until([&] { return chunks.size() >= cut_at; }));
  cluster.run_for(seconds(20));
  cut_at = SIZE_MAX;
  ASSERT_TRUE(cluster.run_until([this] { return caught_up(); }));
  // What the broken link had taken is asked for again, and nothing else.
  EXPECT_LE(repeated(), limits::snapshot_window_chunks);
  expect_equal();
}

TEST_F(Snapshots, AnAbandonedPartIsRemovedOnlyWhenSpaceIsShort) {
  leave_behind();
  on_chunk = [&](NodeId) { return chunks.size() > 2; };
  cluster.heal();
  ASSERT_TRUE(cluster.run_until([&] { return chunks.size() > 2; }));
  cluster.run_for(milliseconds(100));
  cluster.isolate(lagging);
  cluster.run_for(seconds(120));
  const auto removed = [this] { return behind().files.list_directories("snapshots")->empty(); };
  EXPECT_FALSE(removed());
  behind().free_bytes = 1500;
  EXPECT_TRUE(cluster.run_until(removed));
}

TEST_F(Snapshots, GoOnAfterTheReceiverStartedAgain) {
  leave_behind();
  std::size_t stop_at = 3;
  on_chunk = [&](NodeId) { return chunks.size() > stop_at; };
  cluster.heal();
  ASSERT_TRUE(cluster.run_until([&] { return chunks.size() > stop_at; }));
  cluster.run_for(milliseconds(100));
  behind().crash(0);
  on_chunk = nullptr;
  chunks.clear();
  behind().start();
  ASSERT_TRUE(cluster.run_until([this] { return caught_up(); }));
  for (const std::uint32_t early : {0U, 1U, 2U}) {
    EXPECT_EQ(std::count(chunks.begin(), chunks.end(), early), 0) << "it was there already";
  }
  expect_equal();
}

TEST_F(Snapshots, ANewLeaderBringsUpWhomTheOldOneBegan) {
  leave_behind();
  on_chunk = [&](NodeId) { return chunks.size() > 3; };
  cluster.heal();
  ASSERT_TRUE(cluster.run_until([&] { return chunks.size() > 3; }));
  const std::size_t old = leader();
  cluster.isolate(old);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.leader().has_value(); }));
  ASSERT_NE(leader(), old);
  on_chunk = nullptr;
  ASSERT_TRUE(cluster.run_until([this] { return caught_up(); }));
  cluster.heal();
  put_some(3, "after");
  ASSERT_TRUE(cluster.run_until([this] { return caught_up(); }));
  expect_equal();
}

// A checkpoint whose file changed under it is made anew.
TEST_F(Snapshots, ADamagedChunkIsNotTaken) {
  leave_behind();
  bool damaged = false;
  on_chunk = [&](NodeId) {
    SimNode& from = cluster.at(leader());
    const auto made = from.files.list_directories("snapshots").value();
    if (!damaged) from.files.flip("snapshots/" + made.at(0) + "/rows", 3'500'000, 1);
    damaged = true;
    return false;
  };
  cluster.heal();
  ASSERT_TRUE(cluster.run_until([this] { return caught_up(); }));
  EXPECT_TRUE(damaged);
  expect_equal();
}

// The log that a member had before its state was exchanged: what a crash in between leaves.
class CutInstallation : public Snapshots {
 protected:
  // `manifest`: that of the snapshot, which is kept until the log has followed.
  void install_and_lose_the_log(std::string& name, std::string& manifest) {
    leave_behind();
    const contract::MemoryLogStore before = *behind().log;
    on_other = [&](NodeId to) {
      if (to == behind().id()) return false;
      const auto names = behind().files.list("snapshots");
      for (const std::string& file : *names) {
        name = "snapshots/" + file;
        manifest = behind().files.content(name);
      }
      return false;
    };
    cluster.heal();
    const Index at = cluster.at(leader()).view().applied;
    ASSERT_TRUE(cluster.run_until([&] { return behind().view().applied >= at; }));
    on_other = nullptr;
    cluster.isolate(lagging);
    ASSERT_TRUE(name.ends_with(".manifest"));
    behind().crash(0);
    *behind().log = before;
  }
};

TEST_F(CutInstallation, IsFinishedAtTheNextStart) {
  std::string name;
  std::string manifest;
  install_and_lose_the_log(name, manifest);
  behind().files.replace(name, manifest);
  behind().start();
  cluster.run_for(seconds(1));
  EXPECT_TRUE(behind().fatal.errors.empty());
  EXPECT_TRUE(behind().view().running);
  EXPECT_EQ(behind().log->summary().purged.index, behind().log->last());
  EXPECT_TRUE(behind().files.list("snapshots").value().empty()) << "it has served its purpose";
  cluster.heal();
  put_some(3, "after");
  ASSERT_TRUE(cluster.run_until([this] { return caught_up(); }));
  expect_equal();
}

// A log that has lost its end is something else, and must not be papered over.
TEST_F(CutInstallation, IsToldFromALogThatLostItsEnd) {
  std::string name;
  std::string manifest;
  install_and_lose_the_log(name, manifest);
  behind().files.replace(name, std::nullopt);
  behind().start();
  cluster.run_for(seconds(1));
  ASSERT_FALSE(behind().fatal.errors.empty());
  EXPECT_EQ(behind().fatal.errors.front().code, Code::corrupt);
}

// Goal: whatever a power loss takes of a transfer or an installation, the member comes up. Method:
// the power fails at one operation after the other on its files.
class CutByPower : public Snapshots, public testing::WithParamInterface<std::uint64_t> {};

TEST_P(CutByPower, ATransferGoesOn) {
  leave_behind();
  SimNode& node = behind();
  node.files.crash_at(node.files.operations() + GetParam());
  cluster.heal();
  ASSERT_TRUE(cluster.run_until([&] { return node.files.crashed() || caught_up(); }));
  if (node.files.crashed()) {
    node.crash();
    node.files.restart(contract::Crash::power, cluster.prng);
    node.fatal.errors.clear();  // of a disk that answers no more
    node.start();
  }
  ASSERT_TRUE(cluster.run_until([this] { return caught_up(); }));
  expect_equal();
}

INSTANTIATE_TEST_SUITE_P(AtEveryOperation, CutByPower, testing::Range<std::uint64_t>(1, 41));

// Goal: no request takes effect twice. Method: a member forwards a put that is committed, hears
// nothing more, and gets a snapshot that has it: it does not know, and must not propose it again.
TEST_F(Snapshots, ARequestThatTheSnapshotCoversIsOfUnknownOutcome) {
  bool deaf = false;
  SimNode& follower = behind();
  const auto former = cluster.lose;
  cluster.lose = [&](const OutgoingCast& cast) {
    return (deaf && cast.to == follower.id()) || former(cast);
  };
  deaf = true;
  const auto answer = follower.put("once", "value", seconds(600));
  cluster.run_for(milliseconds(50));
  leave_behind();
  deaf = false;
  cluster.heal();
  ASSERT_TRUE(cluster.run_until([&] { return answer->has_value(); }));
  ASSERT_FALSE((*answer)->has_value());
  EXPECT_FALSE(certainly_not_applied((*answer)->error().code));
  ASSERT_TRUE(cluster.run_until([this] { return caught_up(); }));
  const auto read = cluster.at(leader()).get("once", seconds(10));
  ASSERT_TRUE(cluster.run_until([&] { return read->has_value(); }));
  const auto& response = std::get<kv::RangeResponse>((**read)->result);
  ASSERT_EQ(response.kvs.size(), 1U);
  EXPECT_EQ(response.kvs[0].version, 1);
}

}  // namespace
}  // namespace aspen::replica
