#include "node/replica/requests/proposals.h"

#include <gtest/gtest.h>

#include "node/kv/command.h"
#include "node/replica/errors.h"
#include "tests/replica/pieces.h"

namespace aspen::replica {
namespace {

using std::chrono::seconds;

std::string encoded_put() {
  kv::PutRequest put;
  put.key = "k";
  return kv::encode_request(put);
}

class NoPeers final : public Peers {
  void cast(std::vector<OutgoingCast>) override { ASPEN_UNREACHABLE(); }
  void transfer(OutgoingCast) override { ASPEN_UNREACHABLE(); }
  void set_members(ClusterId, const PeerId&, const Config&) override { ASPEN_UNREACHABLE(); }
  void probe(const std::string&, Duration, std::function<void(Result<wire::ProbeReply>)>) override {
    ASPEN_UNREACHABLE();
  }
  void assign(const std::string&, const wire::Assign&, Duration,
              std::function<void(Result<void>)>) override {
    ASPEN_UNREACHABLE();
  }
};

class ProposalsTest : public testing::Test {
 protected:
  Answered<CommandReply> put() {
    Answered<CommandReply> answer;
    proposals_.add({request_, pieces_.in(seconds(1)), false, traits_}, answer.responder());
    return answer;
  }
  Answered<CommandReply> propose(const kv::Request& request, bool from_client = true) {
    Answered<CommandReply> answer;
    proposals_.add({.request = Bytes(kv::encode_request(request)),
                    .deadline = pieces_.in(seconds(1)),
                    .from_client = from_client},
                   answer.responder());
    return answer;
  }
  // The one forward that left since the last call.
  wire::Forward forwarded() {
    const auto casts = pieces_.take_casts();
    EXPECT_EQ(casts.size(), 1U);
    EXPECT_EQ(casts.at(0).type, wire::cast_forward);
    return *wire::decode_forward(casts.at(0).payload);
  }
  void refuse(const wire::Forward& forward, Code code) {
    proposals_.refused({forward.term, forward.origin, forward.sequence, code});
  }

  Pieces pieces_;
  CommitFeed feed_;
  DiskBudget disk_{{}, std::nullopt, 0};
  QuorumSpace::Memory space_memory_;
  QuorumSpace space_{pieces_.consensus, space_memory_};
  NoPeers peers_;
  NullLog log_;
  NullTelemetry telemetry_;
  Bytes request_{encoded_put()};
  LeaseClock leases_;
  std::optional<kv::CommandTraits> traits_;  // of request_; none: it is decoded
  Quota quota_{1000};
  PeerFormats formats_;
  auth::PolicyBoard policy_;
  Admission admission_{
      {pieces_.consensus, pieces_.place, feed_, leases_, formats_, disk_, space_, quota_, policy_}};
  Serving serving_{.caught_up = true};
  Proposals proposals_{{pieces_.consensus, pieces_.place, serving_, admission_, leases_, peers_,
                        log_, telemetry_.counter({"failed", "", {}})}};
};

TEST_F(ProposalsTest, AWriteWaitsForALeaderAndThenGoesToIt) {
  const auto answer = put();
  EXPECT_TRUE(pieces_.take_casts().empty());
  pieces_.follow(2, 5);
  proposals_.route_waiting();
  const wire::Forward forward = forwarded();
  EXPECT_EQ(forward.term, Term(5));
  EXPECT_EQ(forward.request, request_);
  proposals_.route_waiting();
  EXPECT_TRUE(pieces_.take_casts().empty()) << "the leader has it already";
  EXPECT_TRUE(answer.waits());
}

TEST_F(ProposalsTest, AFollowerHoldsTheWritesOfClientsUntilItHasCaughtUp) {
  serving_.caught_up = false;
  pieces_.follow(2, 5);
  const auto answer = propose(kv::PutRequest{"key", "value"});
  EXPECT_FALSE(proposals_.route_held());
  EXPECT_TRUE(pieces_.take_casts().empty());
  serving_.caught_up = true;
  EXPECT_TRUE(proposals_.route_held());
  EXPECT_EQ(forwarded().term, Term(5));
  EXPECT_TRUE(answer.waits());
}

TEST_F(ProposalsTest, AHeldWriteIsSentElsewhereAtItsDeadline) {
  serving_.caught_up = false;
  pieces_.follow(2, 5);
  const auto answer = propose(kv::DeleteRangeRequest{"key", ""});
  proposals_.expire(pieces_.in(seconds(1)));
  EXPECT_EQ(answer.error(), error_fallen_behind.what);
}

TEST_F(ProposalsTest, RenewalsAndAlarmsAreNeverHeld) {
  serving_.caught_up = false;
  pieces_.follow(2, 5);
  const auto renewal = propose(kv::LeaseRenewRequest{{7}});
  const auto alarm = propose(kv::AlarmRequest{}, false);
  EXPECT_EQ(pieces_.take_casts().size(), 2U);
  EXPECT_TRUE(renewal.waits() && alarm.waits());
}

TEST_F(ProposalsTest, ALaggingMemberRefusesWaitingPutsAndKeepsWaitingRenewals) {
  const auto answer = propose(kv::PutRequest{"key", "value"});
  const auto renewal = propose(kv::LeaseRenewRequest{{7}});
  serving_.has_leader = serving_.lags = true;
  proposals_.refuse_unserved();
  EXPECT_EQ(answer.error(), error_fallen_behind.what);
  EXPECT_TRUE(renewal.waits());
}

TEST_F(ProposalsTest, AForwardOnABrokenLinkEndsBeforeItsDeadline) {
  pieces_.follow(2, 5);
  const auto before = put();
  proposals_.reconnected();
  const auto after = put();
  proposals_.fail_lost(pieces_.in(seconds(0)));
  EXPECT_TRUE(before.waits()) << "the leader may have it";
  proposals_.fail_lost(pieces_.in(std::chrono::milliseconds(500)));
  EXPECT_EQ(before.error(), error_ended.what);
  EXPECT_TRUE(after.waits());
}

TEST_F(ProposalsTest, ARefusalThatPassesLetsItWaitAndAnotherOneReachesTheClient) {
  pieces_.follow(2, 5);
  const auto answer = put();
  refuse(forwarded(), Code::not_leader);
  EXPECT_TRUE(answer.waits());
  proposals_.route_waiting();
  refuse(forwarded(), Code::overloaded);
  EXPECT_EQ(answer.error(), error_overloaded.what);
}

TEST_F(ProposalsTest, ALeaseBeginsWhenItIsProposedHoweverLateTheTurnIs) {
  request_ = Bytes(kv::encode_request(kv::LeaseGrantRequest{7, 10}));
  pieces_.lead();
  leases_.lead(Index(1));
  leases_.applied(Index(1), {});
  leases_.look(pieces_.clock.now(), true);
  pieces_.clock.advance(std::chrono::milliseconds(300));
  const auto answer = put();
  EXPECT_TRUE(answer.waits());
  const raft::Effects effects = pieces_.turn();
  ASSERT_TRUE(effects.io.has_value());
  EXPECT_EQ(kv::decode_command(effects.io->append.back().payload)->header.time_ms, 300U);
}

TEST_F(ProposalsTest, ARefusalOfAFormerAttemptSaysNothingAboutThePresentOne) {
  pieces_.follow(2, 5);
  const auto answer = put();
  const wire::Forward first = forwarded();
  pieces_.follow(3, 6);
  proposals_.overtaken_by(Term(6));
  EXPECT_EQ(forwarded().term, Term(6));
  refuse(first, Code::overloaded);
  EXPECT_TRUE(answer.waits());
}

TEST_F(ProposalsTest, WhatALaterTermOvertookIsProposedAgain) {
  pieces_.follow(2, 5);
  const auto answer = put();
  EXPECT_EQ(forwarded().term, Term(5));
  proposals_.overtaken_by(Term(5));
  EXPECT_TRUE(pieces_.take_casts().empty()) << "its entry may still come in this term";
  pieces_.follow(3, 6);
  proposals_.overtaken_by(Term(6));
  EXPECT_EQ(forwarded().term, Term(6));
  EXPECT_TRUE(answer.waits());
}

TEST_F(ProposalsTest, AtTheDeadlineOnlyWhatALeaderHasMayStillTakeEffect) {
  const auto nobody_has_it = put();
  proposals_.expire(pieces_.in(seconds(1)));
  EXPECT_EQ(nobody_has_it.error(), error_no_leader.what);
  pieces_.follow(2, 5);
  const auto leader_has_it = put();
  proposals_.expire(pieces_.in(seconds(1)));
  EXPECT_EQ(leader_has_it.error(), error_timed_out.what);
  const auto former_leader_has_it = put();
  pieces_.follow(3, 6);
  proposals_.expire(pieces_.in(seconds(1)));
  EXPECT_EQ(former_leader_has_it.error(), error_leader_failed.what);
}

TEST_F(ProposalsTest, WhatASnapshotCoversIsUnknownAndNeverProposedAgain) {
  pieces_.follow(2, 5);
  const auto answer = put();
  EXPECT_EQ(forwarded().term, Term(5));
  proposals_.fail_covered({Term(6), Index(100)});
  EXPECT_EQ(answer.error(), error_timed_out.what);
  proposals_.overtaken_by(Term(7));
  EXPECT_TRUE(pieces_.take_casts().empty());
}

TEST_F(ProposalsTest, AMemberThatIsBeingRemovedGivesItsWritesToNobody) {
  pieces_.follow(2, 5);
  pieces_.place.leaves = true;
  const auto answer = put();
  EXPECT_TRUE(pieces_.take_casts().empty());
  proposals_.fail_waiting(error_removed);
  EXPECT_EQ(answer.error(), error_removed.what);
}

TEST_F(ProposalsTest, TheEntryOfAWriteCarriesWhoWaitsForIt) {
  pieces_.lead();
  const auto answer = put();
  const raft::Effects effects = pieces_.turn();
  ASSERT_TRUE(effects.io.has_value());
  const std::vector<Waiting> waiting = proposals_.take_committed(effects.io->append);
  ASSERT_EQ(waiting.size(), 1U);
  EXPECT_EQ(waiting[0].index, effects.io->append.back().id.index);
  EXPECT_TRUE(proposals_.take_committed(effects.io->append).empty());
}

TEST_F(ProposalsTest, AForwardIsTakenInItsTermAloneAndWithAReasonOtherwise) {
  pieces_.lead();
  const Term term = pieces_.consensus.soft.term;
  const auto refusal_of = [&](const wire::Forward& forward) {
    proposals_.forwarded({node_member(2).peer, forward}, kv::decode_traits(forward.request));
    const auto casts = pieces_.take_casts();
    return casts.empty() ? Code::ok : wire::decode_forward_reply(casts.at(0).payload)->code;
  };
  EXPECT_EQ(refusal_of({Term(term.value + 1), 5, 1, request_}), Code::not_leader);
  EXPECT_EQ(refusal_of({term, 5, 1, Bytes("nonsense")}), Code::invalid_argument);
  EXPECT_EQ(refusal_of({term, 5, 1, request_}), Code::ok);
  const raft::Effects effects = pieces_.turn();
  ASSERT_TRUE(effects.io.has_value());
  EXPECT_EQ(kv::command_origin(effects.io->append.back().payload)->boot, 5U);
}

TEST_F(ProposalsTest, AMalformedRequestIsRefusedAndReachesNoLog) {
  pieces_.lead();
  request_ = Bytes("nonsense");
  EXPECT_EQ(put().error(), error_malformed.what);
  request_ = Bytes();
  EXPECT_EQ(put().error(), error_malformed.what);
  EXPECT_FALSE(pieces_.turn().io.has_value());
}

// No build knows a command of this format.
constexpr kv::CommandTraits future_command{announced_format + 1};

// Node 1 leads, and takes each write once from its own client and once from node 2.
class AdmissionTest : public ProposalsTest {
 protected:
  AdmissionTest() { pieces_.lead(); }

  void use(const kv::Request& request) {
    request_ = Bytes(kv::encode_request(request));
    traits_ = kv::traits_of(request);
  }
  void use_leases() {
    leases_.lead(Index(1));
    leases_.applied(Index(1), {.clock_ms = 1, .commands = 1, .first_end_ms = {}});
  }
  void fence(const char* prefix) {
    const auth::Fence set{prefix, auth::Fence::State::restoring, auth::operator_import_token};
    policy_.publish(auth::Fencing{.fences = std::make_shared<auth::Fences>(auth::Fences{{set}})});
  }
  bool appended() { return pieces_.turn().io.has_value(); }
  // Both give `ok` if the write entered the log, and `unavailable` if it has to wait.
  Code local() {
    std::optional<Code> refusal;
    proposals_.add({request_, pieces_.in(seconds(1)), false, traits_},
                   CommandResponder::calling(
                       [&refusal](Result<CommandReply>&& reply) { refusal = reply.error().code; }));
    const Code code = appended() ? Code::ok : refusal.value_or(Code::unavailable);
    proposals_.fail_all(error_stopping);
    return code;
  }
  Code remote() {
    proposals_.forwarded({node_member(2).peer, {pieces_.consensus.soft.term, 5, 1, request_}},
                         traits_.value());
    if (appended()) return Code::ok;
    return wire::decode_forward_reply(pieces_.take_casts().at(0).payload)->code;
  }
  void expect_both(Code code) {
    EXPECT_EQ(local(), code);
    EXPECT_EQ(remote(), code);
  }
};

class FutureFormatTest : public AdmissionTest, public testing::WithParamInterface<bool> {
 protected:
  FutureFormatTest() {
    traits_ = future_command;
    if (GetParam()) fence("");
    formats_.linked(NodeId(2), future_command.format);
  }
};
INSTANTIATE_TEST_SUITE_P(AllKeysFenced, FutureFormatTest, testing::Bool());

TEST_P(FutureFormatTest, IsRefusedWhileOneMemberAnnouncesLess) {
  formats_.linked(NodeId(3), announced_format);
  EXPECT_EQ(put().error(), error_older_member.what);
  EXPECT_EQ(remote(), Code::unsupported);
  formats_.linked(NodeId(3), future_command.format);
  expect_both(Code::ok);
}

TEST_P(FutureFormatTest, WaitsWhileAMemberIsUnheard) {
  EXPECT_EQ(remote(), Code::unavailable);
  const auto answer = put();
  EXPECT_TRUE(answer.waits());
  EXPECT_FALSE(appended());
  formats_.linked(NodeId(3), future_command.format);
  proposals_.route_waiting();
  EXPECT_TRUE(appended());
}

TEST_P(FutureFormatTest, IsNotCapableIfAMemberStaysUnheardUntilTheDeadline) {
  const auto answer = put();
  proposals_.expire(pieces_.in(seconds(1)));
  EXPECT_EQ(answer.error(), error_older_member.what);
}

TEST_F(ProposalsTest, AFollowerReportsTheLeadersRefusalOfAFutureFormatAsNotCapable) {
  traits_ = future_command;
  pieces_.follow(2, 5);
  for (const Code code : {Code::unsupported, Code::invalid_argument}) {
    const auto answer = put();
    refuse(forwarded(), code);
    EXPECT_EQ(answer.error(), error_older_member.what);
  }
}

TEST_F(AdmissionTest, TheFormatsOfTheOldestPeerWaitForNoMember) {
  for (std::uint8_t format = 1; format <= oldest_peer_format; ++format) {
    traits_ = kv::CommandTraits{.format = format};
    expect_both(Code::ok);
  }
}

TEST_F(AdmissionTest, AFenceOfAllKeysLetsItsCommandsPassAMemberThatIsUnheard) {
  traits_ = kv::CommandTraits{.format = 10};
  fence("shop/");
  expect_both(Code::unavailable);
  fence("");
  expect_both(Code::ok);
  formats_.linked(NodeId(3), oldest_peer_format);
  EXPECT_EQ(remote(), Code::unsupported);
  EXPECT_NE(put().error().find("needs release 0.6.0"), std::string::npos);
}

TEST_F(AdmissionTest, ANodeCannotJoinAClusterWhoseStateItCannotRead) {
  wire::ProbeReply node{ClusterId(), {NodeId(), Incarnation{7, 4}}, "n4", ""};
  node.format = oldest_peer_format;
  fence("shop/");
  EXPECT_FALSE(admission_.refusal_to_join(node).has_value());
  fence("");
  EXPECT_TRUE(admission_.refusal_to_join(node).has_value());
  node.format = announced_format;
  EXPECT_FALSE(admission_.refusal_to_join(node).has_value());
}

TEST_F(AdmissionTest, AboveTheQuotaOnlyWhatFreesSpaceIsAdmitted) {
  ASSERT_TRUE(quota_.measured(1001));
  use(kv::PutRequest{"k", "v"});
  expect_both(Code::no_space);
  use(kv::DeleteRangeRequest{"k", "", false});
  expect_both(Code::ok);
  use(kv::CompactRequest{5, false});
  expect_both(Code::ok);
  ASSERT_TRUE(quota_.measured(0));
  use(kv::PutRequest{"k", "v"});
  expect_both(Code::ok);
}

TEST_F(AdmissionTest, AFullDiskAdmitsWhatFreesSpaceWhileTheLogHasSpace) {
  const std::uint64_t two_small_entries_bytes = 150;
  ASSERT_TRUE(
      disk_.measure({.log_refused = true, .preallocated_bytes = two_small_entries_bytes}, Instant())
          .full);
  use(kv::PutRequest{"k", "v"});
  expect_both(Code::no_space);
  use(kv::DeleteRangeRequest{"k", "", false});
  expect_both(Code::ok);
  expect_both(Code::no_space);
}

TEST_F(AdmissionTest, ALargePutThatWaitsForSpaceIsNotBlamedOnAnOlderRelease) {
  traits_ = kv::CommandTraits{.format = kv::command_format_large};
  space_.report(NodeId(1), {});
  const auto answer = put();
  ASSERT_TRUE(answer.waits());
  proposals_.expire(pieces_.in(seconds(1)));
  EXPECT_EQ(answer.error(), error_late.what);
}

TEST_F(AdmissionTest, ACorruptLeaderTakesForwardedWritesAndItsOwn) {
  use_leases();
  pieces_.place.alarms.push_back({NodeId(1), kv::AlarmKind::corrupt});
  use(kv::PutRequest{"k", "v"});
  EXPECT_EQ(remote(), Code::ok);
  proposals_.add({request_, pieces_.in(seconds(1))}, CommandResponder());
  EXPECT_TRUE(appended());
}

}  // namespace
}  // namespace aspen::replica
