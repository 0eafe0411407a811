// What a watch asks of one member after another, and what it makes of their answers. The members
// are scripted; tests/interop has real ones.
#include "node/client/watch.h"

#include <gtest/gtest.h>

#include <functional>
#include <future>
#include <mutex>
#include <utility>

#include "etcd/rpc.grpc.pb.h"
#include "tests/client/fake_member.h"
#include "tests/support/ports.h"

namespace aspen::client {
namespace {

using etcdserverpb::WatchCreateRequest;
using etcdserverpb::WatchRequest;
using etcdserverpb::WatchResponse;
using Stream = ::grpc::ServerReaderWriter<WatchResponse, WatchRequest>;

WatchResponse created_at(std::int64_t revision, std::uint64_t cluster = 1) {
  WatchResponse response;
  response.set_created(true);
  response.mutable_header()->set_cluster_id(cluster);
  response.mutable_header()->set_revision(revision);
  return response;
}

// Its header is ahead of its events, as that of a member whose watch lags.
WatchResponse changes_at(const std::vector<std::int64_t>& revisions) {
  WatchResponse response;
  response.mutable_header()->set_cluster_id(1);
  response.mutable_header()->set_revision(1'000);
  for (const std::int64_t revision : revisions) {
    response.add_events()->mutable_kv()->set_mod_revision(revision);
  }
  return response;
}

WatchResponse progress_at(std::int64_t revision) {
  WatchResponse response = created_at(revision);
  response.set_created(false);
  response.set_watch_id(-1);
  return response;
}

// Gives each watch the next of some answers; the call ends behind them, as when a member stops.
class ScriptedWatch final : public etcdserverpb::Watch::Service {
 public:
  using Script = std::vector<std::vector<WatchResponse>>;
  explicit ScriptedWatch(Script script) : script_(std::move(script)) {}

  ::grpc::Status Watch(::grpc::ServerContext* /*context*/, Stream* stream) override {
    WatchRequest request;
    stream->Read(&request);
    std::vector<WatchResponse> answers;
    {
      const std::lock_guard lock(mutex_);
      if (asked_.size() < script_.size()) answers = script_[asked_.size()];
      asked_.push_back(request.create_request().start_revision());
    }
    for (const WatchResponse& answer : answers) stream->Write(answer);
    return {::grpc::StatusCode::UNAVAILABLE, "stopping"};
  }
  // The start revisions of the watches so far.
  [[nodiscard]] std::vector<std::int64_t> asked() {
    const std::lock_guard lock(mutex_);
    return asked_;
  }

 private:
  const Script script_;
  std::mutex mutex_;
  std::vector<std::int64_t> asked_;
};

// What next() gives until it fails, as revisions.
std::pair<std::vector<std::int64_t>, Failure> told_by(Watch& watch) {
  std::vector<std::int64_t> revisions;
  while (true) {
    const auto changes = watch.next({});
    if (!changes) return {revisions, changes.error()};
    for (const auto& event : *changes) revisions.push_back(event.kv().mod_revision());
  }
}

WatchResponse compacted_at(std::int64_t revision) {
  WatchResponse response = progress_at(revision);
  response.set_canceled(true);
  response.set_compact_revision(revision);
  return response;
}

TEST(Watch, GoesOnBehindTheLastChangeItWasTold) {
  ScriptedWatch service({{created_at(9), changes_at({10, 10, 12})},
                         {created_at(20), changes_at({15})},
                         {created_at(20), compacted_at(30)}});
  const FakeMember member(service);
  const auto client = client_of_members({member.address()});
  Watch watch(*client, {});
  int losses = 0;
  watch.when_lost([&losses](const Failure&) { ++losses; });
  const auto [told, end] = told_by(watch);
  EXPECT_EQ(told, (std::vector<std::int64_t>{10, 10, 12, 15}));
  EXPECT_EQ(service.asked(), (std::vector<std::int64_t>{0, 13, 16}));
  EXPECT_EQ(losses, 2);
  EXPECT_EQ(end.code, Code::compacted);
  EXPECT_NE(end.message.find("revision 16 has been compacted"), std::string::npos) << end.message;
  EXPECT_NE(end.message.find("begins at revision 30"), std::string::npos) << end.message;
}

// The client logs in again by it.
TEST(Watch, ARejectionHasAReason) {
  WatchResponse rejected = created_at(9);
  rejected.set_canceled(true);
  rejected.set_cancel_reason(
      "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token");
  ScriptedWatch service(ScriptedWatch::Script(1, {rejected}));
  const FakeMember member(service);
  const auto client = client_of_members({member.address()});
  Watch watch(*client, {});
  EXPECT_EQ(told_by(watch).second.reason, Reason::token_invalid);
}

// Otherwise a change between the loss and the next member would be missed.
TEST(Watch, FromNowOnMeansWhenTheFirstMemberTookIt) {
  ScriptedWatch service({{created_at(9)}, {created_at(50), progress_at(60)}, {compacted_at(99)}});
  const FakeMember member(service);
  const auto client = client_of_members({member.address()});
  Watch watch(*client, {});
  static_cast<void>(told_by(watch));
  // Progress counts as told: what is compacted up to there is no loss.
  EXPECT_EQ(service.asked(), (std::vector<std::int64_t>{0, 10, 61}));
}

TEST(Watch, StartsInThePastWhereItWasAskedTo) {
  ScriptedWatch service({{created_at(9)}, {created_at(9), changes_at({4})}, {compacted_at(99)}});
  const FakeMember member(service);
  const auto client = client_of_members({member.address()});
  WatchCreateRequest range;
  range.set_start_revision(3);
  Watch watch(*client, range);
  static_cast<void>(told_by(watch));
  EXPECT_EQ(service.asked(), (std::vector<std::int64_t>{3, 3, 5}));
}

TEST(Watch, DoesNotGoOnInAnotherCluster) {
  ScriptedWatch service({{created_at(9, 1)}, {created_at(9, 2)}});
  const FakeMember member(service);
  const auto client = client_of_members({member.address()});
  Watch watch(*client, {});
  EXPECT_EQ(told_by(watch).second.code, Code::wrong_cluster);
}

TEST(Watch, PassesOverMembersThatAreDown) {
  ScriptedWatch service({{created_at(9), changes_at({10})}, {compacted_at(99)}});
  const FakeMember member(service);
  const auto client = client_of_members({"127.0.0.1:1", member.address()});
  Watch watch(*client, {});
  EXPECT_EQ(told_by(watch).first, std::vector<std::int64_t>{10});
}

TEST(Watch, FailsIfNobodyIsThereFromTheBeginning) {
  const auto client = client_of_members({"127.0.0.1:1"});
  const auto started = Watch(*client, {}).start({});
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().conclusion, Conclusion::unreachable);
}

// Who has read there before knows that the endpoints are right.
TEST(Watch, WaitsForAClusterThatItKnows) {
  const int port = support::free_port();
  const auto client = client_of_members({"127.0.0.1:" + std::to_string(port)});
  Watch watch(*client, {}, 1);
  auto started = std::async(std::launch::async, [&watch] { return watch.start({}); });
  ScriptedWatch service({{created_at(9)}});
  const FakeMember member(service, port);
  EXPECT_TRUE(started.get());
}

TEST(Watch, DoesNotBeginInAnotherClusterThanTheOneItKnows) {
  ScriptedWatch service({{created_at(9, 2)}});
  const FakeMember member(service);
  const auto client = client_of_members({member.address()});
  const auto started = Watch(*client, {}, 1).start({});
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code, Code::wrong_cluster);
}

TEST(Watch, EndsWhenItIsTold) {
  std::stop_source stop;
  stop.request_stop();
  ScriptedWatch service({{created_at(9), changes_at({10})}});
  const FakeMember member(service);
  const auto client = client_of_members({member.address()});
  const auto changes = Watch(*client, {}).next(stop.get_token());
  ASSERT_TRUE(changes);
  EXPECT_TRUE(changes->empty());
}

}  // namespace
}  // namespace aspen::client
