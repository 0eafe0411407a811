// Leases that are copied live here as long as there, whatever happens in between.
#include "node/replication/migration/lease_replicator.h"

#include <gtest/gtest.h>

#include <atomic>

#include "etcd/rpc.grpc.pb.h"
#include "node/port/sleep.h"
#include "tests/client/fake_member.h"
#include "tests/support/eventually.h"

namespace aspen::replication {
namespace {

using support::eventually;

constexpr std::int64_t leased_id = 7;
constexpr std::int64_t leased_ttl_s = 1;

// A cluster that has one lease, or none.
struct LeaseCluster final : etcdserverpb::Lease::Service {
  template <class M>
  using Stream = ::grpc::ServerReaderWriter<etcdserverpb::LeaseKeepAliveResponse, M>;

  ::grpc::Status LeaseGrant(::grpc::ServerContext* /*context*/,
                            const etcdserverpb::LeaseGrantRequest* request,
                            etcdserverpb::LeaseGrantResponse* response) override {
    ++grants;
    alive = true;
    response->set_id(request->id());
    response->set_ttl(request->ttl());
    return grant_answer;
  }
  ::grpc::Status LeaseKeepAlive(::grpc::ServerContext* /*context*/,
                                Stream<etcdserverpb::LeaseKeepAliveRequest>* stream) override {
    etcdserverpb::LeaseKeepAliveRequest request;
    while (stream->Read(&request)) {
      etcdserverpb::LeaseKeepAliveResponse response;
      response.set_id(request.id());
      response.set_ttl(alive ? leased_ttl_s : 0);
      if (alive) ++renewals;
      stream->Write(response);
    }
    return ::grpc::Status::OK;
  }
  ::grpc::Status LeaseTimeToLive(::grpc::ServerContext* /*context*/,
                                 const etcdserverpb::LeaseTimeToLiveRequest* request,
                                 etcdserverpb::LeaseTimeToLiveResponse* response) override {
    response->set_id(request->id());
    response->set_ttl(alive ? left_s.load() : -1);
    response->set_grantedttl(alive ? leased_ttl_s : 0);
    return ::grpc::Status::OK;
  }
  // As a member that has not heard of the lease, or has no leader.
  ::grpc::Status LeaseLeases(::grpc::ServerContext* /*context*/,
                             const etcdserverpb::LeaseLeasesRequest* /*request*/,
                             etcdserverpb::LeaseLeasesResponse* /*response*/) override {
    return list_answer;
  }

  ::grpc::Status grant_answer;
  ::grpc::Status list_answer;
  std::atomic<bool> alive{false};
  std::atomic<std::int64_t> left_s{leased_ttl_s};
  std::atomic<int> grants{0};
  std::atomic<int> renewals{0};
};

struct CopiedLeasesLaw : testing::Test {
  CopiedLeasesLaw() { there.alive = true; }

  LeaseCluster there;
  LeaseCluster here;
  const client::FakeMember from_member{there};
  const client::FakeMember to_member{here};
  const std::unique_ptr<client::Client> from = client::client_of_members({from_member.address()});
  const std::unique_ptr<client::Client> to = client::client_of_members({to_member.address()});

  void expect_renewals() {
    LeaseReplicator leases(*from, *to);
    EXPECT_TRUE(leases.copy(leased_id).value());
    EXPECT_TRUE(eventually([&] { return here.renewals > 2; }));
    EXPECT_EQ(leases.count(), 1U);
  }
};

TEST_F(CopiedLeasesLaw, OneThatAListLacksIsRenewed) {
  expect_renewals();
}

TEST_F(CopiedLeasesLaw, OneIsRenewedWhileNobodyAnswersThere) {
  there.list_answer = ::grpc::Status(::grpc::StatusCode::UNAVAILABLE, "no leader");
  expect_renewals();
}

TEST_F(CopiedLeasesLaw, OneThatHasEndedThereIsForgotten) {
  LeaseReplicator leases(*from, *to);
  EXPECT_TRUE(leases.copy(leased_id).value());
  there.alive = false;
  EXPECT_TRUE(eventually([&] { return leases.count() == 0; }));
  EXPECT_FALSE(leases.copy(leased_id).value());
}

TEST_F(CopiedLeasesLaw, OneInItsLastSecondHasNotEnded) {
  there.left_s = 0;
  EXPECT_TRUE(LeaseReplicator(*from, *to).copy(leased_id).value());
}

TEST_F(CopiedLeasesLaw, AGrantFindsWhatTheOneBeforeItHasMade) {
  here.grant_answer =
      ::grpc::Status(::grpc::StatusCode::FAILED_PRECONDITION, "lease already exists");
  EXPECT_TRUE(LeaseReplicator(*from, *to).copy(leased_id).has_value());
  EXPECT_EQ(here.grants, 1);
}

TEST_F(CopiedLeasesLaw, ALapseIsToldAndTheLeaseIsMadeAnew) {
  LeaseReplicator leases(*from, *to);
  const std::stop_token lapse = leases.next_lapse();
  EXPECT_TRUE(leases.copy(leased_id).value());
  here.alive = false;
  wait_until_stopped(lapse);
  EXPECT_TRUE(leases.copy(leased_id).value());
  EXPECT_EQ(here.grants, 2);
}

}  // namespace
}  // namespace aspen::replication
