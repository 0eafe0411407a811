// When a lease counts as lost, by what its cluster answers.
#include "node/client/held_lease.h"

#include <gtest/gtest.h>

#include <atomic>

#include "etcd/rpc.grpc.pb.h"
#include "node/port/sleep.h"
#include "tests/client/fake_member.h"

namespace aspen::client {
namespace {

using etcdserverpb::LeaseKeepAliveRequest;
using etcdserverpb::LeaseKeepAliveResponse;

constexpr std::chrono::seconds ttl{3};

// Renews a lease as often as it may, and then says that it is gone.
class CountedRenewals final : public etcdserverpb::Lease::Service {
 public:
  explicit CountedRenewals(int left) : left_(left) {}

  ::grpc::Status LeaseGrant(::grpc::ServerContext* /*context*/,
                            const etcdserverpb::LeaseGrantRequest* request,
                            etcdserverpb::LeaseGrantResponse* response) override {
    response->set_id(7);
    response->set_ttl(request->ttl());
    return ::grpc::Status::OK;
  }
  ::grpc::Status LeaseKeepAlive(
      ::grpc::ServerContext* /*context*/,
      ::grpc::ServerReaderWriter<LeaseKeepAliveResponse, LeaseKeepAliveRequest>* stream) override {
    LeaseKeepAliveRequest request;
    while (stream->Read(&request)) {
      LeaseKeepAliveResponse response;
      response.set_id(request.id());
      response.set_ttl(left_-- > 0 ? ttl.count() : 0);
      stream->Write(response);
    }
    return ::grpc::Status::OK;
  }
  [[nodiscard]] int left() const { return left_; }

 private:
  std::atomic<int> left_;
};

TEST(HeldLease, IsLostWhenItsClusterSaysThatItIsGone) {
  CountedRenewals service(2);
  const FakeMember member(service);
  const auto client = client_of_members({member.address()});
  const auto lease = HeldLease::grant(*client, ttl);
  ASSERT_TRUE(lease);
  EXPECT_EQ((*lease)->id(), 7);
  wait_until_stopped((*lease)->lost());
  EXPECT_LT(service.left(), 0);
}

TEST(HeldLease, IsLostWhenNobodyRenewsIt) {
  constexpr std::chrono::seconds brief{1};
  CountedRenewals service(1'000'000);
  FakeMember member(service);
  const auto client = client_of_members({member.address()});
  const auto granted = std::chrono::steady_clock::now();
  const auto lease = HeldLease::grant(*client, brief);
  ASSERT_TRUE(lease);
  member.stop();
  wait_until_stopped((*lease)->lost());
  EXPECT_GE(std::chrono::steady_clock::now() - granted, brief - (*lease)->grace());
}

// The holder has grace() to stop before the cluster may give its keys away. The grant is backdated
// so that only grace() is left at the first renewal, which the server would accept.
TEST(HeldLease, IsLostBeforeItsEnd) {
  constexpr Duration grace = Duration(ttl) / 5;
  CountedRenewals service(1);
  const FakeMember member(service);
  const auto client = client_of_members({member.address()});
  etcdserverpb::LeaseGrantResponse granted;
  granted.set_id(7);
  granted.set_ttl(ttl.count());
  const HeldLease lease(*client, granted, std::chrono::steady_clock::now() - ttl + 2 * grace);
  ASSERT_EQ(lease.grace(), grace);
  wait_until_stopped(lease.lost());
  EXPECT_EQ(service.left(), 1);
}

}  // namespace
}  // namespace aspen::client
