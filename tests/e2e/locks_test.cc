// Locks and elections over real nodes: one holder at a time, in the order of their coming, whoever
// dies, goes away or lets his lease end.
#include <fmt/format.h>

#include <atomic>
#include <thread>

#include "etcd/election.grpc.pb.h"
#include "etcd/lock.grpc.pb.h"
#include "tests/e2e/test_cluster.h"

namespace aspen::e2e {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A client that asks the next node when one is not available, as etcd's clients do.
class Client {
 public:
  Client(const TestCluster& cluster, std::size_t first) : node_(first) {
    for (std::size_t i = 0; i < TestCluster::node_count; ++i) {
      channels_.push_back(channel_to(cluster.node(i).client_address()));
    }
  }

  // `call(channel, context)` until it says something else than UNAVAILABLE.
  template <class Call>
  grpc::Status ask(Call call, milliseconds timeout = seconds(120)) {
    const auto by = std::chrono::steady_clock::now() + timeout;
    grpc::Status status;
    do {
      grpc::ClientContext context;
      context.set_deadline(std::chrono::system_clock::now() + timeout);
      status = call(channels_[node_], context);
      if (status.error_code() != grpc::StatusCode::UNAVAILABLE) return status;
      node_ = (node_ + 1) % channels_.size();
      std::this_thread::sleep_for(milliseconds(20));
    } while (std::chrono::steady_clock::now() < by);
    return status;
  }

  std::int64_t grant(std::int64_t ttl_s) {
    etcdserverpb::LeaseGrantRequest request;
    etcdserverpb::LeaseGrantResponse response;
    request.set_ttl(ttl_s);
    const grpc::Status status = ask([&](auto& channel, auto& context) {
      return etcdserverpb::Lease::NewStub(channel)->LeaseGrant(&context, request, &response);
    });
    EXPECT_TRUE(status.ok()) << status.error_message();
    return response.id();
  }
  grpc::Status lock(const std::string& name, std::int64_t lease, std::string& key,
                    milliseconds timeout = seconds(120)) {
    v3lockpb::LockRequest request;
    v3lockpb::LockResponse response;
    request.set_name(name);
    request.set_lease(lease);
    grpc::Status status = ask(
        [&](auto& channel, auto& context) {
          return v3lockpb::Lock::NewStub(channel)->Lock(&context, request, &response);
        },
        timeout);
    key = response.key();
    return status;
  }
  void unlock(const std::string& key) {
    v3lockpb::UnlockRequest request;
    v3lockpb::UnlockResponse response;
    request.set_key(key);
    const grpc::Status status = ask([&](auto& channel, auto& context) {
      return v3lockpb::Lock::NewStub(channel)->Unlock(&context, request, &response);
    });
    EXPECT_TRUE(status.ok()) << status.error_message();
  }
  etcdserverpb::RangeResponse range(const std::string& key, const std::string& end = {}) {
    etcdserverpb::RangeRequest request;
    etcdserverpb::RangeResponse response;
    request.set_key(key);
    request.set_range_end(end);
    const grpc::Status status = ask([&](auto& channel, auto& context) {
      return etcdserverpb::KV::NewStub(channel)->Range(&context, request, &response);
    });
    EXPECT_TRUE(status.ok()) << status.error_message();
    return response;
  }
  [[nodiscard]] int contenders(const std::string& name) {
    return static_cast<int>(range(name + "/", name + "0").count());
  }
  [[nodiscard]] const std::shared_ptr<grpc::Channel>& channel() const { return channels_[node_]; }

 private:
  std::vector<std::shared_ptr<grpc::Channel>> channels_;
  std::size_t node_;
};

class Locks : public testing::Test {
 protected:
  // One cluster for all tests: each leaves it whole.
  static void SetUpTestSuite() {
    shared = std::make_unique<TestCluster>();
    shared->start();
  }
  static void TearDownTestSuite() { shared.reset(); }

  static std::unique_ptr<TestCluster> shared;
  TestCluster& cluster = *shared;
  Client client{cluster, 0};
};

std::unique_ptr<TestCluster> Locks::shared;

// Method: each contender takes the lock several times while the leader, and then another node, dies
// and comes back. The creation revision of the holder's key is the fence: it grows.
TEST_F(Locks, HaveOneHolderAtATimeWhoeverDies) {
  constexpr std::size_t contenders = 12;
  std::atomic<bool> done{false};
  std::atomic<int> holders{0};
  std::atomic<int> taken{0};
  std::atomic<std::int64_t> fence{0};
  std::vector<std::thread> threads;
  for (std::size_t i = 0; i < contenders; ++i) {
    threads.emplace_back([&, i] {
      Client mine(cluster, i % TestCluster::node_count);
      const std::int64_t lease = mine.grant(300);
      while (!done) {
        std::string key;
        const grpc::Status status = mine.lock("contended", lease, key);
        ASSERT_TRUE(status.ok()) << status.error_message();
        EXPECT_EQ(holders.fetch_add(1), 0);
        const auto held = mine.range(key);
        ASSERT_EQ(held.kvs_size(), 1);
        EXPECT_GT(held.kvs(0).create_revision(), fence.exchange(held.kvs(0).create_revision()));
        taken.fetch_add(1);
        holders.fetch_sub(1);
        mine.unlock(key);
      }
    });
  }
  const auto passes_on = [&] {
    return eventually([&, before = taken.load()] { return taken >= before + 15; }, seconds(100));
  };
  for (const std::size_t after_leader : {0U, 1U}) {
    EXPECT_TRUE(passes_on());
    const std::size_t dies = (cluster.await_leader() + after_leader) % TestCluster::node_count;
    cluster.kill(dies);
    EXPECT_TRUE(passes_on());
    cluster.start(dies);
    EXPECT_TRUE(eventually([&] { return cluster.all_ready(); }));
  }
  done = true;
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(client.contenders("contended"), 0);
}

TEST_F(Locks, PassOnWhenTheLeaseOfTheirHolderEnds) {
  std::string first;
  std::string second;
  std::chrono::steady_clock::time_point began;
  // On a busy machine the lease may expire before the lock is taken.
  ASSERT_TRUE(eventually([&] {
    began = std::chrono::steady_clock::now();
    return client.lock("expiring", client.grant(2), first).ok();
  }));
  Client other(cluster, 1);
  ASSERT_TRUE(other.lock("expiring", other.grant(300), second).ok());
  EXPECT_GE(std::chrono::steady_clock::now() - began, seconds(2));
  // Who held it before, and says so late, takes it from nobody.
  client.unlock(first);
  EXPECT_EQ(client.range(second).kvs_size(), 1);
  client.unlock(second);
}

TEST_F(Locks, LeaveNoKeyOfACallerThatHasGone) {
  std::string held;
  ASSERT_TRUE(client.lock("left", client.grant(300), held).ok());
  Client other(cluster, 1);
  for (const std::int64_t lease : {other.grant(300), std::int64_t{0}}) {
    std::string none;
    const grpc::Status status = other.lock("left", lease, none, milliseconds(1500));
    EXPECT_EQ(status.error_code(), grpc::StatusCode::DEADLINE_EXCEEDED);
    EXPECT_TRUE(eventually([&] { return client.contenders("left") == 1; }));
  }
  client.unlock(held);
}

TEST_F(Locks, NeedALeaseThatIsThere) {
  std::string key;
  const grpc::Status status = client.lock("l", 77, key);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::UNKNOWN);  // etcd's
  EXPECT_EQ(status.error_message(), "etcdserver: requested lease not found");
}

class Elections : public Locks {
 protected:
  using Election = v3electionpb::Election;

  v3electionpb::LeaderKey campaign(Client& as, const std::string& value) {
    v3electionpb::CampaignRequest request;
    v3electionpb::CampaignResponse response;
    request.set_name("e");
    request.set_value(value);
    const grpc::Status status = as.ask([&](auto& channel, auto& context) {
      return Election::NewStub(channel)->Campaign(&context, request, &response);
    });
    EXPECT_TRUE(status.ok()) << status.error_message();
    return response.leader();
  }
  grpc::Status proclaim(const v3electionpb::LeaderKey& leader, const std::string& value) {
    v3electionpb::ProclaimRequest request;
    v3electionpb::ProclaimResponse response;
    *request.mutable_leader() = leader;
    request.set_value(value);
    return client.ask([&](auto& channel, auto& context) {
      return Election::NewStub(channel)->Proclaim(&context, request, &response);
    });
  }
  void resign(const v3electionpb::LeaderKey& leader) {
    v3electionpb::ResignRequest request;
    v3electionpb::ResignResponse response;
    *request.mutable_leader() = leader;
    const grpc::Status status = client.ask([&](auto& channel, auto& context) {
      return Election::NewStub(channel)->Resign(&context, request, &response);
    });
    EXPECT_TRUE(status.ok()) << status.error_message();
  }
  // The value of who leads, or the reason.
  std::string leader() {
    v3electionpb::LeaderRequest request;
    v3electionpb::LeaderResponse response;
    request.set_name("e");
    const grpc::Status status = client.ask([&](auto& channel, auto& context) {
      return Election::NewStub(channel)->Leader(&context, request, &response);
    });
    return status.ok() ? response.kv().value() : status.error_message();
  }
};

// Method: the observer is there before the first leader; the second candidate waits meanwhile.
TEST_F(Elections, ShowEachLeaderAndEachValueThatItProclaims) {
  EXPECT_EQ(leader(), "election: no leader");
  Client observer(cluster, 2);
  grpc::ClientContext watching;
  v3electionpb::LeaderRequest request;
  request.set_name("e");
  const auto stream = Election::NewStub(observer.channel())->Observe(&watching, request);
  v3electionpb::LeaderResponse seen;

  const v3electionpb::LeaderKey first = campaign(client, "a1");
  ASSERT_TRUE(stream->Read(&seen));
  EXPECT_EQ(seen.kv().value(), "a1");
  EXPECT_EQ(seen.kv().create_revision(), first.rev());
  v3electionpb::LeaderKey second;
  std::thread waiting([&] {
    Client other(cluster, 1);
    second = campaign(other, "b1");
  });
  EXPECT_TRUE(eventually([&] { return client.contenders("e") == 2; }));
  for (const char* value : {"a2", "a3"}) EXPECT_TRUE(proclaim(first, value).ok());
  EXPECT_EQ(leader(), "a3");
  resign(first);
  waiting.join();
  for (const char* value : {"a2", "a3", "b1"}) {
    ASSERT_TRUE(stream->Read(&seen));
    EXPECT_EQ(seen.kv().value(), value);
  }
  EXPECT_EQ(proclaim(first, "late").error_message(), "election: not leader");
  resign(first);  // again: changes nothing
  EXPECT_EQ(leader(), "b1");
  resign(second);
  watching.TryCancel();
  while (stream->Read(&seen)) {
  }
  EXPECT_EQ(stream->Finish().error_code(), grpc::StatusCode::CANCELLED);
}

}  // namespace
}  // namespace aspen::e2e
