#include "node/replica/requests/control_requests.h"

#include <gtest/gtest.h>

#include "node/replica/errors.h"
#include "tests/replica/pieces.h"
#include "tests/replica/sim_cluster.h"

namespace aspen::replica {
namespace {

using membership::AddMember;
using membership::Change;
using membership::ControlRefusal;
using membership::Objection;
using std::chrono::seconds;

class ControlRequestsTest : public testing::Test {
 protected:
  Answered<ControlAnswer> ask(decltype(Control::what) what) {
    Answered<ControlAnswer> answer;
    requests_.add({std::move(what), pieces_.in(seconds(5))}, answer.responder());
    return answer;
  }
  // The one request that left since the last call.
  wire::Control sent() {
    const auto casts = pieces_.take_casts();
    EXPECT_EQ(casts.size(), 1U);
    return *wire::decode_control(casts.at(0).payload);
  }

  Pieces pieces_;
  auth::PolicyBoard policy_;
  LeaderSearch search_{seconds(1), 5};
  sim::SimEntropy entropy_{Prng(1)};
  ControlService service_{pieces_.consensus, pieces_.place, entropy_};
  std::vector<std::string> probed_;
  ControlRequests requests_{{pieces_.consensus, pieces_.place, search_, service_, policy_,
                             [this](std::uint64_t, const std::string& address, Duration) {
                               probed_.push_back(address);
                             }}};
};

TEST_F(ControlRequestsTest, ARefusalThatPassesIsTriedAgainAndAnotherOneIsTheAnswer) {
  pieces_.follow(2, 5);
  const auto answer = ask(Change{membership::RemoveMember{NodeId(3)}, {}});
  requests_.settle(sent().sequence, ControlRefusal{raft::Refusal::none, Objection::busy});
  EXPECT_TRUE(answer.waits());
  requests_.route_waiting();
  const ControlRefusal last{raft::Refusal::none, Objection::last_voter};
  requests_.settle(sent().sequence, last);
  EXPECT_EQ(answer.error(), membership::error_of(last).what);
}

TEST_F(ControlRequestsTest, ANewMemberIsAskedWhoItIsBeforeTheLeaderHearsOfIt) {
  pieces_.follow(2, 5);
  AddMember add;
  add.peer_address = "n4:2380";
  const auto answer = ask(Change{add, {}});
  EXPECT_EQ(probed_, std::vector<std::string>{"n4:2380"});
  EXPECT_TRUE(pieces_.take_casts().empty());
  const wire::ProbeReply found{ClusterId(), {NodeId(), Incarnation{7, 4}}, "n4", "n4:2379"};
  requests_.probed(1, found);
  const wire::Control control = sent();
  const auto& asked = std::get<AddMember>(std::get<Change>(control.what).what);
  EXPECT_EQ(asked.name, "n4");
  EXPECT_EQ(asked.incarnation, (Incarnation{7, 4}));
  EXPECT_EQ(asked.client_addresses, std::vector<std::string>{"n4:2379"});
}

TEST_F(ControlRequestsTest, ANodeOfAnotherClusterIsNoNewMember) {
  pieces_.follow(2, 5);
  AddMember add;
  add.peer_address = "n4:2380";
  const auto answer = ask(Change{add, {}});
  requests_.probed(1, wire::ProbeReply{ClusterId(8), {NodeId(4), Incarnation{7, 4}}, "n4", ""});
  EXPECT_EQ(answer.error(), membership::error_of(Objection::not_empty).what);
  EXPECT_TRUE(pieces_.take_casts().empty());
}

TEST_F(ControlRequestsTest, ATransferIsDoneWhenItsTargetLeadsAlthoughNobodySaysSo) {
  pieces_.follow(2, 5);
  const auto answer = ask(membership::TransferRequest{NodeId(3)});
  pieces_.follow(3, 6);
  requests_.note_leader();
  ASSERT_TRUE(answer.succeeded());
  EXPECT_EQ(std::get<membership::TransferResult>(answer.value().result).leader, NodeId(3));
}

TEST_F(ControlRequestsTest, AtTheDeadlineOnlyWhatALeaderHasMayStillTakeEffect) {
  const auto waits = ask(membership::TransferRequest{NodeId(3)});
  requests_.expire(pieces_.in(seconds(5)));
  EXPECT_EQ(waits.error(), error_no_leader.what);
  pieces_.follow(2, 5);
  const auto given = ask(membership::TransferRequest{NodeId(3)});
  requests_.expire(pieces_.in(seconds(5)));
  EXPECT_EQ(given.error(), error_control_unknown.what);
}

}  // namespace
}  // namespace aspen::replica
