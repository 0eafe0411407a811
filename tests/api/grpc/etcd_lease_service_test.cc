// Goal: etcdserverpb.Lease as a client sees it, above all the stream that renews leases.
#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <mutex>
#include <optional>
#include <vector>

#include "etcd/rpc.grpc.pb.h"
#include "node/base/limits.h"
#include "tests/api/grpc/server_fixture.h"
#include "tests/support/eventually.h"

namespace aspen::net {
namespace {

using etcdserverpb::LeaseKeepAliveRequest;
using etcdserverpb::LeaseKeepAliveResponse;
using ::grpc::StatusCode;
using support::eventually;

class LeaseService : public ServerFixture {
 protected:
  void SetUp() override {
    ServerFixture::SetUp();
    lease = etcdserverpb::Lease::NewStub(channel);
  }
  ::grpc::ClientContext context;
  std::unique_ptr<etcdserverpb::Lease::Stub> lease;
};

TEST_F(LeaseService, AGrantSaysWhatWasGranted) {
  service.on_grant_lease = [](kv::LeaseGrantRequest asked, const pipeline::RequestContext&,
                              auto done) {
    done(reply(kv::LeaseGrantResponse{42, asked.id + 1, asked.ttl_s + 1}));
  };
  etcdserverpb::LeaseGrantRequest request;
  request.set_id(10);
  request.set_ttl(20);
  etcdserverpb::LeaseGrantResponse response;
  ASSERT_TRUE(lease->LeaseGrant(&context, request, &response).ok());
  EXPECT_EQ(response.id(), 11);
  EXPECT_EQ(response.ttl(), 21);
  EXPECT_EQ(response.header().revision(), 42);
}

TEST_F(LeaseService, ARevokeOfAnUnknownLeaseHasEtcdsText) {
  service.on_revoke_lease = [](kv::LeaseId, const pipeline::RequestContext&, auto done) {
    done(refusal<kv::LeaseRevokeResponse>(
        Error{Code::not_found, "etcdserver: requested lease not found"}));
  };
  etcdserverpb::LeaseRevokeResponse response;
  const ::grpc::Status status = lease->LeaseRevoke(&context, {}, &response);
  EXPECT_EQ(status.error_code(), StatusCode::NOT_FOUND);
  EXPECT_EQ(status.error_message(), "etcdserver: requested lease not found");
}

TEST_F(LeaseService, WhatIsLeftOfALeaseComesWithItsKeys) {
  service.on_lease = [](kv::LeaseId id, bool with_keys, auto done) {
    EXPECT_TRUE(with_keys);
    done(reply(kv::LeaseView{id, 7, 30, {"a", "b"}}));
  };
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_id(5);
  request.set_keys(true);
  etcdserverpb::LeaseTimeToLiveResponse response;
  ASSERT_TRUE(lease->LeaseTimeToLive(&context, request, &response).ok());
  EXPECT_EQ(response.id(), 5);
  EXPECT_EQ(response.ttl(), 7);
  EXPECT_EQ(response.grantedttl(), 30);
  ASSERT_EQ(response.keys_size(), 2);
  EXPECT_EQ(response.keys(1), "b");
}

TEST_F(LeaseService, TheListNamesEachLease) {
  service.on_leases = [](auto done) { done(reply(kv::LeaseList{{3, 9}})); };
  etcdserverpb::LeaseLeasesResponse response;
  ASSERT_TRUE(lease->LeaseLeases(&context, {}, &response).ok());
  ASSERT_EQ(response.leases_size(), 2);
  EXPECT_EQ(response.leases(1).id(), 9);
}

// A node that answers renewals when the test says so.
class KeepAlive : public LeaseService {
 protected:
  struct Renewal {
    kv::LeaseId id = 0;
    pipeline::Done<kv::LeaseRenewal> done;
  };
  void SetUp() override {
    LeaseService::SetUp();
    service.on_renew_lease = [this](kv::LeaseId id, const pipeline::RequestContext&, auto done) {
      const std::lock_guard lock(mutex);
      waiting.push_back({id, std::move(done)});
      most = std::max(most, waiting.size());
    };
  }
  void open() { stream = lease->LeaseKeepAlive(&context); }
  void ask(kv::LeaseId id) {
    LeaseKeepAliveRequest request;
    request.set_id(id);
    ASSERT_TRUE(stream->Write(request));
  }
  [[nodiscard]] bool under_way(std::size_t count) {
    return eventually([&] {
      const std::lock_guard lock(mutex);
      return waiting.size() == count;
    });
  }
  std::vector<Renewal> take() {
    const std::lock_guard lock(mutex);
    return std::exchange(waiting, {});
  }
  [[nodiscard]] std::optional<kv::LeaseId> next() {
    LeaseKeepAliveResponse response;
    if (!stream->Read(&response)) return std::nullopt;
    EXPECT_EQ(response.ttl(), response.id() * 10);
    return response.id();
  }
  static void answer(Renewal& renewal) {
    renewal.done(reply(kv::LeaseRenewal{renewal.id, renewal.id * 10}));
  }

  std::unique_ptr<::grpc::ClientReaderWriter<LeaseKeepAliveRequest, LeaseKeepAliveResponse>> stream;
  std::mutex mutex;  // of what follows
  std::vector<Renewal> waiting;
  std::size_t most = 0;
};

TEST_F(KeepAlive, AnswersComeInTheOrderOfTheRequests) {
  open();
  for (kv::LeaseId id = 1; id <= 3; ++id) ask(id);
  ASSERT_TRUE(under_way(3));
  std::vector<Renewal> renewals = take();
  for (auto at = renewals.rbegin(); at != renewals.rend(); ++at) answer(*at);
  for (kv::LeaseId id = 1; id <= 3; ++id) EXPECT_EQ(next(), id);
}

TEST_F(KeepAlive, AClientThatSaysNoMoreGetsAllItsAnswers) {
  open();
  ask(1);
  ask(2);
  ASSERT_TRUE(stream->WritesDone());
  ASSERT_TRUE(under_way(2));
  for (Renewal& renewal : take()) answer(renewal);
  EXPECT_EQ(next(), 1);
  EXPECT_EQ(next(), 2);
  EXPECT_EQ(next(), std::nullopt);
  EXPECT_TRUE(stream->Finish().ok());
}

// The client writes more than may be under way; each answer that it takes makes room.
TEST_F(KeepAlive, ABoundedNumberOfRenewalsIsUnderWay) {
  open();
  constexpr std::size_t more = 50;
  constexpr std::size_t all = limits::lease_renewals_max + more;
  for (std::size_t i = 1; i <= all; ++i) ask(static_cast<kv::LeaseId>(i));
  ASSERT_TRUE(under_way(limits::lease_renewals_max));
  for (Renewal& renewal : take()) answer(renewal);
  for (std::size_t i = 1; i <= limits::lease_renewals_max; ++i) {
    ASSERT_EQ(next(), static_cast<kv::LeaseId>(i));
  }
  ASSERT_TRUE(under_way(more));
  for (Renewal& renewal : take()) answer(renewal);
  for (std::size_t i = limits::lease_renewals_max + 1; i <= all; ++i) {
    ASSERT_EQ(next(), static_cast<kv::LeaseId>(i));
  }
  const std::lock_guard lock(mutex);
  EXPECT_EQ(most, limits::lease_renewals_max);
}

TEST_F(KeepAlive, ARenewalThatFailsEndsTheStream) {
  open();
  ask(1);
  ASSERT_TRUE(under_way(1));
  take()[0].done(refusal<kv::LeaseRenewal>({Code::no_leader, "etcdserver: no leader"}));
  EXPECT_EQ(next(), std::nullopt);
  const ::grpc::Status status = stream->Finish();
  EXPECT_EQ(status.error_code(), StatusCode::UNAVAILABLE);
  EXPECT_EQ(status.error_message(), "etcdserver: no leader");
}

TEST_F(KeepAlive, AnAnswerForAClientThatHasGoneIsDropped) {
  open();
  ask(1);
  ASSERT_TRUE(under_way(1));
  context.TryCancel();
  EXPECT_EQ(stream->Finish().error_code(), StatusCode::CANCELLED);
  const std::string cancelled =
      "aspen_grpc_server_handled_total grpc_service=etcdserverpb.Lease "
      "grpc_method=LeaseKeepAlive grpc_code=Canceled";
  EXPECT_TRUE(eventually([&] { return telemetry.value(cancelled) == 1; }));
  answer(take()[0]);
}

TEST_F(KeepAlive, AStopSendsClientsElsewhereAtOnce) {
  open();
  ask(1);
  ASSERT_TRUE(under_way(1));
  server->stop(std::chrono::hours(1));
  EXPECT_EQ(next(), std::nullopt);
  EXPECT_EQ(stream->Finish().error_code(), StatusCode::UNAVAILABLE);
}

// One watch of the node serves all streams that want a leader; the others go on without one.
TEST_F(KeepAlive, WithoutALeaderTheStreamsThatWantOneEnd) {
  struct Opened final : WatchStream {
    void create(WatchSpec) override {}
    void cancel(WatchId) override {}
    void ask_progress() override {}
    void taken(std::size_t) override {}
  };
  std::vector<std::shared_ptr<WatchSink>> sinks;
  service.on_watch = [&](std::shared_ptr<WatchSink> sink, auto done) {
    sinks.push_back(std::move(sink));
    done(reply(std::shared_ptr<WatchStream>(std::make_shared<Opened>())));
  };
  open();
  ask(1);
  ASSERT_TRUE(under_way(1));
  for (unsigned i = 0; i < 2; ++i) {
    ::grpc::ClientContext wants_leader;
    wants_leader.AddMetadata("hasleader", "true");
    ::grpc::ClientContext too;
    too.AddMetadata("hasleader", "true");
    const auto first = lease->LeaseKeepAlive(&wants_leader);
    const auto second = lease->LeaseKeepAlive(&too);
    ASSERT_TRUE(first->Write({}));
    ASSERT_TRUE(second->Write({}));
    ASSERT_TRUE(under_way(3));
    ASSERT_EQ(sinks.size(), i + 1U);
    sinks.back()->end({Code::no_leader, "etcdserver: no leader"});
    EXPECT_EQ(first->Finish().error_message(), "etcdserver: no leader");
    EXPECT_EQ(second->Finish().error_message(), "etcdserver: no leader");
    const std::lock_guard lock(mutex);
    waiting.resize(1);
  }
  answer(take()[0]);
  EXPECT_EQ(next(), 1);
}

}  // namespace
}  // namespace aspen::net
