// aspen.v1.Cluster.WatchNodes against real nodes: members, their roles, addresses and links as they
// change, and an honest end. And what else a program learns from aspen.v1 when it changes members.
#include <fmt/format.h>

#include <condition_variable>
#include <mutex>
#include <thread>

#include "aspen/v1/cluster.grpc.pb.h"
#include "tests/e2e/test_cluster.h"

namespace aspen::e2e {
namespace {

using aspen::v1::Cluster;
using aspen::v1::NodeStatus;
using aspen::v1::WatchNodesResponse;
using std::chrono::seconds;

constexpr seconds notice_max{30};

// One stream and what has come by it. A thread of its own reads.
class Watch {
 public:
  explicit Watch(const std::string& address)
      : stub_(Cluster::NewStub(channel_to(address))), stream_(stub_->WatchNodes(&context_, {})) {
    thread_ = std::thread([this] { read(); });
  }
  ~Watch() {
    context_.TryCancel();
    thread_.join();
  }
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  // Whether a view that has come or comes is so.
  [[nodiscard]] bool shows(const std::function<bool(const WatchNodesResponse&)>& wanted) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, notice_max, [&] {
      for (; seen_ < views_.size(); ++seen_) {
        if (wanted(views_[seen_])) return true;
      }
      return false;
    });
  }
  [[nodiscard]] bool shows_node(const std::string& name,
                                const std::function<bool(const NodeStatus&)>& wanted) {
    return shows([&](const WatchNodesResponse& view) {
      for (const NodeStatus& node : view.nodes()) {
        if (node.member().name() == name) return wanted(node);
      }
      return false;
    });
  }
  // How the stream ended; nothing if it goes on.
  [[nodiscard]] std::optional<grpc::Status> end() {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, notice_max, [this] { return end_.has_value(); });
    return end_;
  }
  [[nodiscard]] std::string last() {
    const std::lock_guard lock(mutex_);
    return views_.empty() ? "nothing came" : views_.back().ShortDebugString();
  }

 private:
  void read() {
    for (WatchNodesResponse view; stream_->Read(&view);) {
      const std::lock_guard lock(mutex_);
      views_.push_back(view);
      changed_.notify_all();
    }
    grpc::Status end = stream_->Finish();
    const std::lock_guard lock(mutex_);
    end_ = std::move(end);
    changed_.notify_all();
  }

  grpc::ClientContext context_;
  std::unique_ptr<Cluster::Stub> stub_;
  std::unique_ptr<grpc::ClientReader<WatchNodesResponse>> stream_;
  std::mutex mutex_;  // guards what follows
  std::condition_variable changed_;
  std::vector<WatchNodesResponse> views_;
  std::size_t seen_ = 0;  // by shows()
  std::optional<grpc::Status> end_;
  std::thread thread_;
};

class WatchNodes : public testing::Test {
 protected:
  void SetUp() override {
    cluster.start();
    ASSERT_FALSE(HasFatalFailure());
    leader = cluster.await_leader();
    follower = (leader + 1) % TestCluster::node_count;
    other = (leader + 2) % TestCluster::node_count;
    for (std::size_t i = 0; i < TestCluster::node_count; ++i) {
      stubs.push_back(Cluster::NewStub(channel_to(cluster.node(i).client_address())));
    }
  }

  [[nodiscard]] aspen::v1::StateResponse state(std::size_t node) {
    aspen::v1::StateResponse response;
    EXPECT_TRUE(stubs[node]->State(context(seconds(10)).get(), {}, &response).ok());
    return response;
  }
  [[nodiscard]] std::uint64_t id(std::size_t node) { return state(node).node_id(); }

  // The voters; those that are none any more stay as learners.
  grpc::Status make_voters(const std::vector<std::size_t>& nodes) {
    aspen::v1::ChangeMembershipRequest request;
    aspen::v1::ChangeMembershipResponse response;
    *request.mutable_expect() = state(leader).config_id();
    for (const std::size_t node : nodes) request.add_voters(id(node));
    request.set_leaving(aspen::v1::ChangeMembershipRequest::LEAVING_LEARNER);
    return stubs[leader]->ChangeMembership(context(seconds(10)).get(), request, &response);
  }
  // Known to the cluster by another address than the one it listens on.
  grpc::Status update_peer_address(std::size_t node, const std::string& address) {
    etcdserverpb::MemberUpdateRequest request;
    etcdserverpb::MemberUpdateResponse response;
    request.set_id(id(node));
    request.add_peerurls("http://" + address);
    const auto stub =
        etcdserverpb::Cluster::NewStub(channel_to(cluster.node(leader).client_address()));
    return stub->MemberUpdate(context(seconds(10)).get(), request, &response);
  }

  TestCluster cluster;
  std::vector<std::unique_ptr<Cluster::Stub>> stubs;
  std::size_t leader = 0;
  std::size_t follower = 0;
  std::size_t other = 0;
};

bool is_learner(const NodeStatus& node) {
  return node.member().role() == aspen::v1::MEMBER_ROLE_LEARNER;
}
bool is_voter(const NodeStatus& node) {
  return node.member().role() == aspen::v1::MEMBER_ROLE_VOTER;
}
bool is_up(const NodeStatus& node) {
  return node.link() == NodeStatus::LINK_UP;
}
bool is_down(const NodeStatus& node) {
  return node.link() == NodeStatus::LINK_DOWN;
}

TEST_F(WatchNodes, RolesAddressesAndLinksArriveAsTheyChange) {
  Watch at_leader(cluster.node(leader).client_address());
  Watch at_other(cluster.node(other).client_address());
  const std::string watched = cluster.node(follower).name;
  for (Watch* watch : {&at_leader, &at_other}) {
    ASSERT_TRUE(watch->shows([&](const WatchNodesResponse& view) {
      return view.nodes_size() == 3 && view.leader().name() == cluster.node(leader).name &&
             view.term() > 0;
    })) << watch->last();
  }
  // Only the leader hears of all others.
  ASSERT_TRUE(at_leader.shows_node(watched, is_up)) << at_leader.last();
  // Role.
  ASSERT_TRUE(eventually([&] { return make_voters({leader, other}).ok(); }));
  for (Watch* watch : {&at_leader, &at_other}) {
    ASSERT_TRUE(watch->shows_node(watched, is_learner)) << watch->last();
  }
  ASSERT_TRUE(eventually([&] { return make_voters({leader, other, follower}).ok(); }));
  for (Watch* watch : {&at_leader, &at_other}) {
    ASSERT_TRUE(watch->shows_node(watched, is_voter)) << watch->last();
  }
  // Address.
  const std::string moved = "127.0.0.1:" + std::to_string(free_port());
  ASSERT_TRUE(eventually([&] { return update_peer_address(follower, moved).ok(); }));
  const auto has_moved = [&](const NodeStatus& node) {
    return node.member().peer_address() == moved;
  };
  for (Watch* watch : {&at_leader, &at_other}) {
    ASSERT_TRUE(watch->shows_node(watched, has_moved)) << watch->last();
  }
  const std::string address = cluster.node(follower).peer_address();
  ASSERT_TRUE(eventually([&] { return update_peer_address(follower, address).ok(); }));
  // Health.
  cluster.kill(follower);
  ASSERT_TRUE(at_leader.shows_node(watched, is_down)) << at_leader.last();
  cluster.start(follower);
  ASSERT_TRUE(at_leader.shows_node(watched, is_up)) << at_leader.last();
  ASSERT_TRUE(cluster.eventually_put(leader, "after", "1"));
  ASSERT_TRUE(
      at_leader.shows_node(watched, [](const NodeStatus& node) { return node.match_index() > 0; }));
}

TEST_F(WatchNodes, EndsWithTheReasonWhenTheNodeStops) {
  Watch watch(cluster.node(follower).client_address());
  ASSERT_TRUE(watch.shows([](const WatchNodesResponse& view) { return view.nodes_size() == 3; }));
  EXPECT_EQ(cluster.terminate(follower), 0);
  const std::optional<grpc::Status> end = watch.end();
  ASSERT_TRUE(end.has_value());
  EXPECT_EQ(end->error_code(), grpc::StatusCode::UNAVAILABLE);
  EXPECT_NE(end->error_message(), "");
  fmt::print("a node that stops ends the stream with '{}'\n", end->error_message());
  // One that dies cannot say anything, but nobody waits for it.
  Watch at_dying(cluster.node(other).client_address());
  ASSERT_TRUE(
      at_dying.shows([](const WatchNodesResponse& view) { return view.nodes_size() == 3; }));
  cluster.kill(other);
  const std::optional<grpc::Status> broken = at_dying.end();
  ASSERT_TRUE(broken.has_value());
  EXPECT_EQ(broken->error_code(), grpc::StatusCode::UNAVAILABLE);
  fmt::print("one that dies: '{}'\n", broken->error_message());
}

// Two programs change the membership at the same time: one of them is told to look again.
TEST_F(WatchNodes, AChangeThatExpectsAFormerConfigurationIsRefusedAndSaysWhatToDo) {
  const aspen::v1::StateResponse before = state(follower);
  ASSERT_TRUE(eventually([&] { return make_voters({leader, other}).ok(); }));
  for (const std::size_t node : {leader, other}) {
    aspen::v1::RemoveNodeRequest request;
    aspen::v1::RemoveNodeResponse response;
    *request.mutable_expect() = before.config_id();
    request.set_node_id(before.node_id());
    const grpc::Status told =
        stubs[node]->RemoveNode(context(seconds(10)).get(), request, &response);
    EXPECT_EQ(told.error_code(), grpc::StatusCode::ABORTED) << told.error_message();
    EXPECT_EQ(told.error_message(),
              "the membership has changed since it was read: read the cluster state and try again");
  }
  EXPECT_EQ(state(leader).members_size(), 3);
}

}  // namespace
}  // namespace aspen::e2e
