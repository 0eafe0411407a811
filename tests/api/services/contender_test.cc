// Goal: a contender becomes the first when all before it have gone, and leaves nothing behind.
// Method: the test is the node, and answers each request by hand.
#include "node/api/services/contender.h"

#include <gtest/gtest.h>

#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/api/pipeline/operations.h"
#include "tests/api/fake_backend.h"

namespace aspen::services {
namespace {

using pipeline::Done;
using pipeline::Reply;
using pipeline::RequestContext;

constexpr Error no_leader{Code::no_leader, "etcdserver: no leader"};
constexpr Error unknown{Code::timed_out, "etcdserver: request timed out"};

// What the contender asks of its stream of watches.
struct Watches final : WatchStream {
  void create(WatchSpec spec) override { created.push_back(std::move(spec)); }
  void cancel(WatchId id) override { cancelled.push_back(id); }
  void ask_progress() override {}
  void taken(std::size_t) override {}

  std::vector<WatchSpec> created;
  std::vector<WatchId> cancelled;
};

class Contenders : public ::testing::Test {
 protected:
  struct Txn {
    kv::TxnRequest request;
    Done<kv::TxnResponse> done;
  };

  void SetUp() override {
    service.on_txn = [this](kv::TxnRequest request, const RequestContext&,
                            Done<kv::TxnResponse> done) {
      asked.push_back({std::move(request), std::move(done)});
    };
    service.on_watch = [this](std::shared_ptr<WatchSink> opened, auto done) {
      sink = std::move(opened);
      done(net::reply(std::shared_ptr<WatchStream>(watches)));
    };
    service.on_grant_lease = [this](kv::LeaseGrantRequest request, const RequestContext&,
                                    auto done) {
      granted_s = request.ttl_s;
      done(net::reply(kv::LeaseGrantResponse{1, 10, request.ttl_s}));
    };
    service.on_renew_lease = [this](kv::LeaseId id, const RequestContext&, auto done) {
      renewed.push_back(id);
      done(net::reply(kv::LeaseRenewal{id, 60}));
    };
    service.on_revoke_lease = [this](kv::LeaseId id, const RequestContext&, auto done) {
      revoked.push_back(id);
      done(net::reply(kv::LeaseRevokeResponse{1}));
    };
  }
  void enter(kv::LeaseId lease) {
    contender = std::make_shared<Contender>(
        service.pipeline, Candidacy{"n", lease, "v"},
        RequestContext{.operation = pipeline::find_operation(pipeline::lock_service, "Lock")},
        [this](Result<Reply<FirstPlace>>&& answer) { answers.push_back(std::move(answer)); });
    contender->enter();
  }

  static kv::ResponseOp found(const std::string& key, kv::Revision created) {
    kv::RangeResponse range;
    if (created != 0) range.kvs.push_back({key, created, created, 1, "", 10});
    return {range};
  }
  void answer(Result<Reply<kv::TxnResponse>>&& reply) {
    ASSERT_EQ(asked.size(), 1U);
    const Done<kv::TxnResponse> done = std::move(asked.front().done);
    asked.pop_front();
    done(std::move(reply));
  }
  void answer(std::vector<kv::ResponseOp> responses, kv::Revision revision) {
    Reply<kv::TxnResponse> reply{net::test_header(), {revision, true, std::move(responses)}};
    reply.header.revision = revision;
    answer(std::move(reply));
  }
  // The key is there since revision 7; the first one is `first`.
  void claim(const std::string& first) {
    answer({{kv::PutResponse{}}, found("n/a", 7), found(first, 3)}, 7);
  }
  // The own key is as it was, or gone; nobody is before it, or `before`.
  void look(kv::Revision own, const std::string& before, kv::Revision revision) {
    answer({found("n/a", own), found(before, before.empty() ? 0 : 3)}, revision);
  }
  void wait_behind(const std::string& before) {
    enter(10);
    claim(before);
    look(7, before, 8);
    ASSERT_TRUE(asked.empty());
    ASSERT_NE(sink, nullptr);
  }
  void tell(WatchMessage message) {
    std::vector<WatchMessage> messages;
    messages.push_back(std::move(message));
    sink->deliver(std::move(messages));
  }
  void tell_deletion() {
    WatchMessage message{1, 9};
    message.events = {Bytes("an event")};
    tell(std::move(message));
  }

  SteadyClock clock;
  net::FakeBackend service{clock};
  std::shared_ptr<Watches> watches = std::make_shared<Watches>();
  std::shared_ptr<WatchSink> sink;
  std::deque<Txn> asked;
  std::vector<kv::LeaseId> renewed;
  std::vector<kv::LeaseId> revoked;
  std::int64_t granted_s = 0;
  std::vector<Result<Reply<FirstPlace>>> answers;
  std::shared_ptr<Contender> contender;
};

TEST_F(Contenders, AreTheFirstAtOnceWhereNobodyIs) {
  enter(10);
  ASSERT_EQ(asked.size(), 1U);
  const auto& put = std::get<kv::PutRequest>(asked[0].request.success.at(0).request);
  EXPECT_EQ(put.key, "n/a");
  EXPECT_EQ(put.value, "v");
  EXPECT_EQ(put.lease, 10);
  claim("n/a");
  ASSERT_EQ(answers.size(), 1U);
  ASSERT_TRUE(answers[0]);
  EXPECT_EQ(answers[0]->body.key, "n/a");
  EXPECT_EQ(answers[0]->body.revision, 7);
  EXPECT_TRUE(asked.empty());
}

TEST_F(Contenders, WaitForTheEndOfTheKeyJustBeforeTheirs) {
  wait_behind("n/1");
  ASSERT_EQ(watches->created.size(), 2U);
  EXPECT_EQ(watches->created[0].key, "n/1");
  EXPECT_EQ(watches->created[0].start_revision, 9);
  EXPECT_FALSE(watches->created[0].puts);
  EXPECT_EQ(watches->created[1].key, "n/a");
  tell({1, 9});  // nothing has happened
  EXPECT_TRUE(asked.empty());
  tell_deletion();
  look(7, "n/2", 12);  // who was before that one waits still
  ASSERT_EQ(watches->created.size(), 4U);
  EXPECT_EQ(watches->created[2].key, "n/2");
  EXPECT_EQ(watches->created[2].start_revision, 13);
  EXPECT_EQ(watches->cancelled, (std::vector<WatchId>{1, 2}));
  tell_deletion();
  look(7, "", 14);
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_TRUE(answers[0]);
}

TEST_F(Contenders, FailWhenAStageRejectsTheirWatch) {
  service.extra_stage = [](const auto& request, const auto&) -> Result<void> {
    if (pipeline::request_as<pipeline::CreateWatch>(request) == nullptr) return {};
    return fail(Code::permission_denied, "etcdserver: permission denied");
  };
  wait_behind("n/1");
  EXPECT_TRUE(watches->created.empty());
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].error().code, Code::permission_denied);
}

TEST_F(Contenders, LookAgainWhenTheHistoryOfAWatchIsGone) {
  wait_behind("n/1");
  WatchMessage message{1, 9};
  message.cancelled = true;
  message.compact_revision = 20;
  tell(std::move(message));
  look(7, "", 21);
  EXPECT_EQ(answers.size(), 1U);
}

TEST_F(Contenders, ClaimTheirKeyAgainWhenTheAnswerIsLostOrTheKeyIsGone) {
  enter(10);
  answer(tl::unexpected<Error>(unknown));
  claim("n/1");
  look(0, "n/1", 9);  // another call of the same lease has given it up
  claim("n/a");
  EXPECT_EQ(answers.size(), 1U);
}

TEST_F(Contenders, ThatLeaveWhileTheyClaimAKeyRemoveIt) {
  enter(10);
  contender->leave(Contender::Place::given_up);
  claim("n/a");
  ASSERT_EQ(asked.size(), 1U);
  const kv::TxnRequest& request = asked[0].request;
  // Unless another call has claimed it since then.
  EXPECT_EQ(request.compare.at(0).target, kv::CompareTarget::mod);
  EXPECT_EQ(request.compare.at(0).number, 7);
  EXPECT_EQ(std::get<kv::DeleteRangeRequest>(request.success.at(0).request).key, "n/a");
  answer(tl::unexpected<Error>(unknown));
  answer({{kv::DeleteRangeResponse{}}}, 8);
  EXPECT_TRUE(asked.empty());
  EXPECT_TRUE(answers.empty());
}

TEST_F(Contenders, KeepTheirPlaceWhenTheNodeCannotGoOn) {
  wait_behind("n/1");
  sink->end(no_leader);
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].error(), no_leader);
  contender->leave(Contender::Place::kept);
  EXPECT_TRUE(asked.empty());
}

TEST_F(Contenders, WithoutALeaseGetOneThatGoesWithThem) {
  enter(0);
  EXPECT_EQ(granted_s, 60);
  claim("n/1");
  look(7, "n/1", 8);
  tell_deletion();
  look(7, "", 10);
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(renewed, std::vector<kv::LeaseId>{10});
  // The answer did not arrive.
  contender->leave(Contender::Place::kept);
  EXPECT_EQ(revoked, std::vector<kv::LeaseId>{10});
}

TEST_F(Contenders, HearWhatIsWrongWithTheirLease) {
  enter(10);
  const Error missing{Code::not_found, "etcdserver: requested lease not found"};
  answer(tl::unexpected<Error>(missing));
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].error(), missing);
  EXPECT_TRUE(asked.empty());
}

}  // namespace
}  // namespace aspen::services
