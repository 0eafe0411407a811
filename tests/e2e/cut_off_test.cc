// Links that are cut in one direction or in both, between real processes: a leader that cannot
// reach a majority steps down and says so to its clients, and a node that comes back disturbs
// nobody.
#include <fmt/format.h>

#include <future>

#include "aspen/v1/cluster.grpc.pb.h"
#include "tests/e2e/peer_network.h"
#include "tests/e2e/test_cluster.h"

namespace aspen::e2e {
namespace {

using aspen::v1::RaftState;
using std::chrono::milliseconds;
using std::chrono::seconds;
using Moment = std::chrono::steady_clock::time_point;

constexpr milliseconds cut_off_election_timeout{500};
// A busy machine may make any leader lose its term; a node that disturbs it does so every time.
constexpr int attempts = 3;

milliseconds since(Moment begin) {
  return std::chrono::duration_cast<milliseconds>(std::chrono::steady_clock::now() - begin);
}

// How the links of one node to all others are cut.
enum class Cut { silent, cannot_hear, cannot_send, refused };

const char* name_of(Cut cut) {
  switch (cut) {
    case Cut::silent:
      return "is cut off";
    case Cut::cannot_hear:
      return "sends but does not hear";
    case Cut::cannot_send:
      return "hears but does not send";
    case Cut::refused:
      return "is refused";
  }
  return "";
}

struct Answer {
  grpc::Status status;
  milliseconds took{};
};

std::string text_of(const Answer& answer) {
  const grpc::Status& status = answer.status;
  return fmt::format("{} '{}' after {} ms", static_cast<int>(status.error_code()),
                     status.error_message(), answer.took.count());
}

struct View {
  std::uint64_t term = 0;
  std::uint64_t leader = 0;
  RaftState role = aspen::v1::RAFT_STATE_UNSPECIFIED;
  std::string reason;
};

class CutOff : public testing::TestWithParam<Cut> {
 protected:
  // One cluster for all tests: each leaves it whole.
  static void SetUpTestSuite() {
    shared = std::make_unique<TestCluster>(fmt::format("{}ms", cut_off_election_timeout.count()));
    between = std::make_unique<PeerNetwork>(*shared);
    shared->start();
  }
  static void TearDownTestSuite() {
    shared.reset();
    between.reset();
  }

  void cut(std::size_t node) {
    for (std::size_t other = 0; other < TestCluster::node_count; ++other) {
      if (other == node) continue;
      if (GetParam() == Cut::refused) network.refuse(node, other);
      if (GetParam() == Cut::silent || GetParam() == Cut::cannot_hear) {
        network.silence(other, node);
      }
      if (GetParam() == Cut::silent || GetParam() == Cut::cannot_send) {
        network.silence(node, other);
      }
    }
  }

  View view(std::size_t node) {
    aspen::v1::StateResponse state;
    const auto stub = aspen::v1::Cluster::NewStub(channel_to(cluster.node(node).client_address()));
    EXPECT_TRUE(stub->State(context(seconds(10)).get(), {}, &state).ok());
    return {state.term(), state.leader().node_id(), state.raft_state(), state.reason()};
  }

  // Whether a client rather hears at once that there is no leader than waits for one.
  enum class LeaderNeeded { in_the_end, at_once };
  static std::unique_ptr<grpc::ClientContext> context_of(LeaderNeeded needed) {
    auto made = context(seconds(60));
    if (needed == LeaderNeeded::at_once) made->AddMetadata("hasleader", "true");
    return made;
  }
  Answer write(std::size_t node, const std::string& key,
               LeaderNeeded needed = LeaderNeeded::in_the_end) {
    etcdserverpb::PutRequest request;
    etcdserverpb::PutResponse response;
    request.set_key(key);
    request.set_value("1");
    const auto begin = std::chrono::steady_clock::now();
    grpc::Status status = cluster.kv(node).Put(context_of(needed).get(), request, &response);
    return {std::move(status), since(begin)};
  }
  Answer read(std::size_t node, LeaderNeeded needed = LeaderNeeded::in_the_end) {
    etcdserverpb::RangeRequest request;
    etcdserverpb::RangeResponse response;
    request.set_key("before");
    const auto begin = std::chrono::steady_clock::now();
    grpc::Status status = cluster.kv(node).Range(context_of(needed).get(), request, &response);
    return {std::move(status), since(begin)};
  }

  static void expect_no_leader(const Answer& answer, const std::string& what) {
    EXPECT_EQ(answer.status.error_code(), grpc::StatusCode::UNAVAILABLE) << what;
    EXPECT_EQ(answer.status.error_message(), "etcdserver: no leader") << what;
    fmt::print("  {}: {}\n", what, text_of(answer));
  }
  static bool is_unknown(const Answer& answer) {
    return answer.status.error_code() == grpc::StatusCode::UNAVAILABLE &&
           answer.status.error_message().starts_with("etcdserver: request timed out");
  }
  // A deposed leader that hears knows of its successor until the others give up its silent links.
  // If it learns of that one only after the check, it forwards the first write, which is lost.
  Answer write_without_leader(std::size_t deposed) {
    const auto attempt = [&] {
      EXPECT_TRUE(eventually([&] { return view(deposed).leader == 0; }));
      return write(deposed, "later", LeaderNeeded::at_once);
    };
    const Answer first = attempt();
    return GetParam() == Cut::cannot_send && is_unknown(first) ? attempt() : first;
  }
  // What those are told who wait for a leader as long as the node lets them.
  void expect_patient_clients_told(std::size_t cut_off, std::future<Answer>& under_way) {
    auto later = std::async(std::launch::async, [&] { return write(cut_off, "later"); });
    auto later_read = std::async(std::launch::async, [&] { return read(cut_off); });
    const Ended put = cluster.ctl(cut_off, {"--timeout", "60", "put", "later", "1"});
    fmt::print("  aspenctl put: status {}, {}", put.status, put.output);
    EXPECT_EQ(put.status, 1);
    EXPECT_NE(put.output.find("etcdserver: no leader"), std::string::npos);
    expect_no_leader(later.get(), "a write that waits");
    expect_no_leader(later_read.get(), "a read that waits");
    const Answer lost = under_way.get();
    EXPECT_TRUE(is_unknown(lost));
    EXPECT_TRUE(lost.status.error_message().ends_with("previous leader failure"));
    fmt::print("  a write that was under way: {}\n", text_of(lost));
  }

  // A leader among the others; it has committed an entry of its term.
  std::size_t successor(std::size_t cut_off) {
    std::size_t found = 0;
    EXPECT_TRUE(eventually([&] {
      for (std::size_t i = 0; i < TestCluster::node_count; ++i) {
        if (i != cut_off && view(i).role == aspen::v1::RAFT_STATE_LEADER) {
          found = i;
          return cluster.put(i, "during", "1", seconds(3)).ok();
        }
      }
      return false;
    })) << cluster.log(0);
    return found;
  }

  // The others' leader keeps its place and its term when `healed` is back, and for three times as
  // long as a node waits before it stands for election.
  bool stays_undisturbed(std::size_t healed, std::size_t leader) {
    const View before = view(leader);
    network.heal();
    const auto begin = std::chrono::steady_clock::now();
    EXPECT_TRUE(eventually([&] {
      return view(healed).leader == view(leader).leader && cluster.all_ready() &&
             cluster.hashes_equal();
    })) << cluster.log(healed);
    fmt::print("  healed: it follows after {} ms\n", since(begin).count());
    const bool changed = eventually(
        [&] {
          const View now = view(leader);
          return now.term != before.term || now.role != aspen::v1::RAFT_STATE_LEADER;
        },
        3 * cut_off_election_timeout);
    const View after = view(healed);
    return !changed && after.term == before.term && after.leader == before.leader;
  }

  static std::unique_ptr<TestCluster> shared;
  static std::unique_ptr<PeerNetwork> between;
  TestCluster& cluster = *shared;
  PeerNetwork& network = *between;
};

std::unique_ptr<TestCluster> CutOff::shared;
std::unique_ptr<PeerNetwork> CutOff::between;

TEST_P(CutOff, LeaderStepsDownTellsItsClientsAndComesBackQuietly) {
  bool undisturbed = false;
  for (int attempt = 0; attempt < attempts && !undisturbed; ++attempt) {
    const std::size_t leader = cluster.await_leader();
    ASSERT_TRUE(cluster.eventually_put(leader, "before", "1"));
    cut(leader);
    const auto begin = std::chrono::steady_clock::now();
    auto write_under_way = std::async(std::launch::async, [&] { return write(leader, "held"); });
    auto read_under_way = std::async(std::launch::async, [&] { return read(leader); });
    ASSERT_TRUE(eventually([&] { return view(leader).role != aspen::v1::RAFT_STATE_LEADER; }));
    const milliseconds stepped_down = since(begin);
    const std::size_t next = successor(leader);
    fmt::print(
        "a leader that {}: stepped down after {} ms, the next one took a write after {} ms\n",
        name_of(GetParam()), stepped_down.count(), since(begin).count());
    expect_no_leader(write_without_leader(leader), "a write that needs a leader");
    expect_no_leader(read(leader, LeaderNeeded::at_once), "a read that needs a leader");
    EXPECT_EQ(cluster.get(leader, "before", Consistency::serializable), "1");
    EXPECT_TRUE(eventually([&] {
      return cluster.http(leader, "/readyz").body.find("no leader is known") != std::string::npos;
    }));
    if (GetParam() == Cut::silent) expect_patient_clients_told(leader, write_under_way);
    undisturbed = stays_undisturbed(leader, next);
    // Whoever waited through it all is served by the new leader, or told that this is not known.
    const Answer held = GetParam() == Cut::silent ? Answer{} : write_under_way.get();
    const Answer read_in_the_end = read_under_way.get();
    fmt::print("  a held write: {}\n  a held read: {}\n", text_of(held), text_of(read_in_the_end));
    EXPECT_TRUE(held.status.ok() || is_unknown(held)) << text_of(held);
    if (held.status.ok() && GetParam() != Cut::silent) {
      EXPECT_EQ(cluster.get(next, "held"), "1");
    }
  }
  EXPECT_TRUE(undisturbed);
}

TEST_P(CutOff, FollowerDisturbsNobodyWhileItIsAwayNorWhenItIsBack) {
  bool undisturbed = false;
  for (int attempt = 0; attempt < attempts && !undisturbed; ++attempt) {
    const std::size_t leader = cluster.await_leader();
    const std::size_t away = (leader + 1) % TestCluster::node_count;
    ASSERT_TRUE(cluster.eventually_put(leader, "before", "1"));
    const View before = view(leader);
    cut(away);
    ASSERT_TRUE(eventually([&] { return view(away).leader == 0; }));
    fmt::print("a follower that {}\n", name_of(GetParam()));
    expect_no_leader(write(away, "away", LeaderNeeded::at_once), "a write that needs a leader");
    ASSERT_TRUE(cluster.eventually_put(leader, "during", "1"));
    undisturbed = stays_undisturbed(away, leader) && view(leader).term == before.term;
  }
  EXPECT_TRUE(undisturbed);
}

INSTANTIATE_TEST_SUITE_P(Ways, CutOff,
                         testing::Values(Cut::silent, Cut::cannot_hear, Cut::cannot_send,
                                         Cut::refused));

}  // namespace
}  // namespace aspen::e2e
