#include "node/replica/scrub/scrubber.h"

#include <gtest/gtest.h>

#include "tests/contract/counting_telemetry.h"
#include "tests/replica/pieces.h"
#include "tests/replica/sim_cluster.h"

namespace aspen::replica {
namespace {

using std::chrono::seconds;

const kv::Digest sound{1, 10, {}};
constexpr std::uint64_t other_sum = 666;

// Node 1 leads; the test is the members, and the state that the alarms go to.
class ScrubberTest : public testing::Test {
 protected:
  ScrubberTest() {
    view_.running = true;
    view_.config = three_nodes();
    view_.formats = formats_;
    for (const std::uint64_t n : {2U, 3U}) formats_->linked(NodeId(n), announced_format);
    view_.revision = 100;
    lead(1);
  }

  void lead(std::uint64_t term) {
    view_.raft.soft = {raft::RoleState::leader, NodeId(1), Term(term)};
  }
  // A second passes; what was asked is answered, and what was proposed takes effect.
  void look() {
    clock_.advance(seconds(1));
    ++view_.revision;
    tell();
    asked_ = scrubber_.take_questions();
    for (auto round = asked_; !round.empty(); round = scrubber_.take_questions()) {
      for (const Scrubber::Question& question : round) answer(question);
    }
    for (const kv::AlarmRequest& request : scrubber_.take_alarms()) apply(request);
  }
  void tell() {
    Standing standing;
    standing.alarms = alarms_;
    view_.standing = std::make_shared<const Standing>(standing);
    scrubber_.look(clock_.now(), view_);
  }
  void looks(int count) {
    for (int i = 0; i < count; ++i) look();
  }
  void answer(const Scrubber::Question& question) {
    if (silent_.contains(question.to)) return;
    wire::DigestAnswer said{question.what.number, spent_us_, std::nullopt};
    const bool compacted =
        question.to == NodeId(1) && question.what.part.revision < leader_compacted_;
    const auto behind = behind_.find(question.to);
    const int round = ++rounds_[{question.to, question.what.number}];
    if (round <= early_rounds_[question.to]) {
      said.reached = question.what.part.revision - 1;
    } else if (behind != behind_.end() &&
               (behind->second < question.what.part.revision || mute_.contains(question.to))) {
      said.reached = behind->second;
    } else if (!mute_.contains(question.to) && !compacted) {
      said.digest = question.what.part.from.empty() ? first_ : sound;
      const auto sum = sums_.find(question.to);
      if (sum != sums_.end()) said.digest->sum = sum->second;
      if (!question.what.part.from.empty()) said.digest->sum += later_sums_[question.to];
    }
    said.provenance = copies_[question.to];
    scrubber_.answered(question.to, said);
  }
  void apply(const kv::AlarmRequest& request) {
    std::erase_if(
        alarms_, [&request](const kv::Alarm& each) { return each.member == request.alarm.member; });
    if (request.raise) alarms_.push_back(request.alarm);
  }
  [[nodiscard]] std::vector<NodeId> alarmed() const {
    std::vector<NodeId> members;
    for (const kv::Alarm& each : alarms_) members.push_back(each.member);
    return members;
  }
  void set_members(const Config& config) { view_.config = config; }

  ManualClock clock_;
  RecordedLog log_;
  CountingTelemetry telemetry_;
  ReplicaView view_;
  std::vector<kv::Alarm> alarms_;
  std::vector<Scrubber::Question> asked_;       // by the last look
  std::map<NodeId, std::uint64_t> sums_;        // of members whose data is another
  std::map<NodeId, std::uint64_t> later_sums_;  // added in all parts but the first
  std::set<NodeId> silent_;
  std::set<NodeId> mute_;                  // they answer that they cannot say
  std::map<NodeId, kv::Revision> behind_;  // they are up to date, but only at that revision
  std::map<NodeId, int> early_rounds_;     // answers that precede the write of the revision
  std::map<std::pair<NodeId, std::uint64_t>, int> rounds_;  // answers so far, by part
  kv::Revision leader_compacted_ = 0;
  kv::Digest first_ = sound;
  std::uint64_t spent_us_ = 0;
  std::map<NodeId, wire::Provenance> copies_;
  std::shared_ptr<PeerFormats> formats_ = std::make_shared<PeerFormats>();
  Scrubber scrubber_{{NodeId(1), log_, ScrubMetrics(telemetry_)}};
};

TEST_F(ScrubberTest, AllAreAskedForThePartAsItWasAtTheLastLook) {
  look();
  EXPECT_TRUE(asked_.empty()) << "the others may not have this revision yet";
  const kv::Revision before = view_.revision;
  look();
  ASSERT_EQ(asked_.size(), 3U);
  for (const Scrubber::Question& question : asked_) {
    EXPECT_EQ(question.what.part.revision, before);
    EXPECT_EQ(question.what.part.from, "");
  }
}

TEST_F(ScrubberTest, OnePartFollowsTheOtherAndThenTheFirstAgain) {
  first_.next = "m";
  looks(3);
  EXPECT_EQ(asked_.at(0).what.part.from, "m");
  look();
  EXPECT_EQ(asked_.at(0).what.part.from, "");
  looks(20);
  EXPECT_TRUE(alarmed().empty());
  EXPECT_TRUE(log_.warnings.empty());
}

TEST_F(ScrubberTest, WhoDiffersFromTheMajorityTwiceGetsTheAlarm) {
  sums_[NodeId(3)] = other_sum;
  looks(3);
  EXPECT_TRUE(alarmed().empty()) << "it is looked at again";
  const kv::Revision first = asked_.at(0).what.part.revision;
  look();
  EXPECT_EQ(alarmed(), std::vector{NodeId(3)});
  EXPECT_GT(asked_.at(0).what.part.revision, first);
  EXPECT_EQ(log_.warnings.size(), 1U);
  looks(20);
  EXPECT_EQ(log_.warnings.size(), 1U) << "it is said once";
}

TEST_F(ScrubberTest, MembersThatKeepAgreeingAreComparedOnceAMinuteUntilOneDiffers) {
  const auto passes_in = [this](int count) {
    int passes = 0;
    for (int i = 0; i < count; ++i) {
      look();
      passes += asked_.empty() ? 0 : 1;
    }
    return passes;
  };
  looks(70);
  EXPECT_EQ(passes_in(180), 3);
  lead(2);
  EXPECT_EQ(passes_in(10), 10);
  looks(60);
  sums_[NodeId(3)] = other_sum;
  looks(63);
  EXPECT_EQ(alarmed(), std::vector{NodeId(3)});
  sums_.clear();
  looks(3);
  EXPECT_TRUE(alarmed().empty());
}

TEST_F(ScrubberTest, ADifferenceThatPassesIsNone) {
  sums_[NodeId(3)] = other_sum;
  looks(2);
  sums_.clear();
  looks(20);
  EXPECT_TRUE(alarmed().empty());
}

TEST_F(ScrubberTest, TheLeaderItselfMayBeTheOddOne) {
  sums_[NodeId(1)] = other_sum;
  looks(4);
  EXPECT_EQ(alarmed(), std::vector{NodeId(1)});
  looks(2);
  EXPECT_EQ(scrubber_.take_outvoted(), std::vector{NodeId(1)});
}

TEST_F(ScrubberTest, AMemberIsOutvotedOnceTheMajorityHasAgreedOnEveryPart) {
  first_.next = "m";
  looks(3);
  sums_[NodeId(3)] = other_sum;
  looks(5);  // the pass ends, and both parts of the next one are compared twice
  ASSERT_EQ(alarmed(), std::vector{NodeId(3)});
  EXPECT_TRUE(scrubber_.take_outvoted().empty());
  looks(2);
  EXPECT_EQ(scrubber_.take_outvoted(), std::vector{NodeId(3)});
}

TEST_F(ScrubberTest, MembersThatAgreeOnlyOnSomePartsOutvoteNobody) {
  first_.next = "m";
  looks(10);
  sums_ = {{NodeId(2), other_sum}, {NodeId(3), other_sum}};
  later_sums_[NodeId(3)] = 1;
  looks(60);
  EXPECT_FALSE(alarmed().empty());
  EXPECT_TRUE(scrubber_.take_outvoted().empty());
}

TEST_F(ScrubberTest, ADifferenceInTheMiddleOfAPassWaitsForThePartsBeforeIt) {
  first_.next = "m";
  looks(3);
  ASSERT_EQ(asked_.at(0).what.part.from, "m");
  later_sums_[NodeId(3)] = 1;
  looks(3);  // the first part agrees, and the second is asked twice
  sums_[NodeId(3)] = other_sum;
  looks(3);
  ASSERT_EQ(alarmed(), std::vector{NodeId(3)});
  ASSERT_EQ(scrubber_.progress().from, "m");
  EXPECT_TRUE(scrubber_.take_outvoted().empty());
  looks(2);
  EXPECT_EQ(scrubber_.take_outvoted(), std::vector{NodeId(3)});
}

TEST_F(ScrubberTest, MissingAPassIsNoDifference) {
  first_.next = "m";
  silent_.insert(NodeId(3));
  looks(30);
  for (int i = 0; i < 10 && scrubber_.progress().from.empty(); ++i) look();
  ASSERT_EQ(scrubber_.progress().from, "m");
  silent_.clear();
  alarms_ = {{NodeId(3), kv::AlarmKind::corrupt, true}};
  sums_[NodeId(3)] = other_sum;
  later_sums_[NodeId(2)] = 1;
  looks(60);
  EXPECT_TRUE(scrubber_.take_outvoted().empty());
}

TEST_F(ScrubberTest, MembersUnderAnAlarmStopTheLastOneOnlyIfTheyAgreeOnAllKeys) {
  first_.next = "m";
  alarms_ = {{NodeId(2), kv::AlarmKind::corrupt, false},
             {NodeId(3), kv::AlarmKind::corrupt, false}};
  sums_ = {{NodeId(2), other_sum}, {NodeId(3), other_sum}};
  later_sums_[NodeId(3)] = 1;
  looks(60);
  EXPECT_EQ(alarmed(), (std::vector{NodeId(2), NodeId(3)}));
  later_sums_.clear();
  looks(20);
  EXPECT_EQ(alarmed(), (std::vector{NodeId(2), NodeId(3), NodeId(1)}));
}

TEST_F(ScrubberTest, ADifferenceIsCountedBeforeItRaisesAnAlarm) {
  alarms_ = {{NodeId(2), kv::AlarmKind::corrupt, false},
             {NodeId(3), kv::AlarmKind::corrupt, false}};
  sums_ = {{NodeId(2), other_sum}, {NodeId(3), other_sum}};
  looks(4);
  EXPECT_EQ(alarmed(), (std::vector{NodeId(2), NodeId(3)}));
  EXPECT_EQ(telemetry_.value("aspen_scrub_differences_total"), 1);
}

TEST_F(ScrubberTest, MembersThatAgreeOnlyOnSomePartsDoNotOutvoteOneThatIsBehind) {
  first_.next = "m";
  looks(10);
  behind_[NodeId(3)] = 90;
  later_sums_ = {{NodeId(1), 1}, {NodeId(2), 2}};
  looks(60);
  EXPECT_FALSE(alarmed().empty());
  EXPECT_TRUE(scrubber_.take_outvoted().empty());
}

TEST_F(ScrubberTest, WithoutAMajorityTheLeaderIsRightAndTheLogSaysThatNobodyKnows) {
  silent_.insert(NodeId(2));
  sums_[NodeId(3)] = other_sum;
  looks(30);
  EXPECT_EQ(alarmed(), std::vector{NodeId(3)});
  ASSERT_EQ(log_.warnings.size(), 1U);
  EXPECT_NE(log_.warnings[0].find("no majority to decide"), std::string::npos);
}

TEST_F(ScrubberTest, WhoCannotSayIsLeftOut) {
  mute_.insert(NodeId(3));  // its floor has passed the revision
  sums_[NodeId(3)] = other_sum;
  looks(20);
  EXPECT_TRUE(alarmed().empty());
  mute_ = {NodeId(1)};
  looks(20);
  EXPECT_TRUE(alarmed().empty()) << "without the leader's own there is nothing to go by";
  mute_.clear();
  looks(4);
  EXPECT_EQ(alarmed(), std::vector{NodeId(3)});
}

TEST_F(ScrubberTest, AMajorityOutvotesAMemberThatLacksItsRevision) {
  behind_[NodeId(3)] = 90;
  looks(6);
  EXPECT_EQ(scrubber_.take_outvoted(), std::vector{NodeId(3)});
}

TEST_F(ScrubberTest, ALeaderThatIsAheadIsComparedAtTheFollowersRevision) {
  behind_ = {{NodeId(2), 90}, {NodeId(3), 90}};
  sums_[NodeId(1)] = other_sum;
  looks(6);
  EXPECT_EQ(alarmed(), std::vector{NodeId(1)});
}

TEST_F(ScrubberTest, WithoutACommonRevisionTheMinorityGetsTheAlarmAndKeepsItsState) {
  behind_ = {{NodeId(2), 90}, {NodeId(3), 90}};
  leader_compacted_ = 100;
  looks(20);
  EXPECT_EQ(alarmed(), std::vector{NodeId(1)});
  EXPECT_TRUE(scrubber_.take_outvoted().empty());
}

TEST_F(ScrubberTest, WithoutACommonRevisionTheLastMemberThatServesGetsNoAlarm) {
  alarms_ = {{NodeId(2), kv::AlarmKind::corrupt, true}, {NodeId(3), kv::AlarmKind::corrupt, true}};
  behind_ = {{NodeId(2), 90}, {NodeId(3), 90}};
  leader_compacted_ = 100;
  looks(20);
  EXPECT_EQ(alarmed(), (std::vector{NodeId(2), NodeId(3)}));
}

TEST_F(ScrubberTest, APassMovesToTheOthersRevisionIfOnlyTheLeaderCanReadItsOwn) {
  mute_ = {NodeId(2), NodeId(3)};
  behind_ = {{NodeId(2), 500}, {NodeId(3), 400}};
  looks(3);
  EXPECT_EQ(asked_.at(0).what.part.revision, 400);
}

TEST_F(ScrubberTest, APassLeavesARevisionThatMembersKeepDeclining) {
  mute_ = {NodeId(2), NodeId(3)};
  looks(2);
  const kv::Revision first = asked_.at(0).what.part.revision;
  look();
  EXPECT_EQ(asked_.at(0).what.part.revision, first) << "they may only lag";
  looks(3);
  EXPECT_GT(asked_.at(0).what.part.revision, first);
}

// A write takes the cluster to the revision of a diverged leader between the followers' answers.
TEST_F(ScrubberTest, MembersWithDifferentDigestsAreNoGroupAgainstOneThatIsBehind) {
  sums_[NodeId(1)] = other_sum;
  behind_[NodeId(3)] = 90;
  leader_compacted_ = 100;
  looks(2);
  behind_.clear();
  looks(10);
  EXPECT_EQ(alarmed(), std::vector{NodeId(1)});
  EXPECT_EQ(log_.warnings.size(), 1U);
}

// The leader is ahead. Writes take some followers to its revision before they answer, and the
// others just after. The part has none of the keys that differ.
TEST_F(ScrubberTest, AMemberThatAnswersBeforeAWriteIsNotBehindOneThatAnswersAfterIt) {
  early_rounds_[NodeId(2)] = 1;
  looks(20);
  EXPECT_TRUE(log_.warnings.empty());
}

TEST_F(ScrubberTest, AMemberThatAnswersAfterAWriteIsNoMinorityWithALeaderThatIsAhead) {
  set_members({{node_member(1), node_member(2), node_member(3), node_member(4), node_member(5)}});
  for (const std::uint64_t n : {4U, 5U}) formats_->linked(NodeId(n), announced_format);
  early_rounds_ = {{NodeId(2), 1}, {NodeId(4), 2}, {NodeId(5), 3}};
  looks(20);
  EXPECT_TRUE(log_.warnings.empty());
}

TEST_F(ScrubberTest, AMemberThatHasCompactedTheRevisionIsAwaitedToBreakATie) {
  sums_[NodeId(1)] = other_sum;
  mute_.insert(NodeId(3));
  behind_[NodeId(3)] = 500;
  looks(20);
  EXPECT_TRUE(alarmed().empty());
  mute_.clear();
  looks(4);
  EXPECT_EQ(alarmed(), std::vector{NodeId(1)});
}

TEST_F(ScrubberTest, MembersThatHaveCompactedTheRevisionAreAwaitedIfTheyCanTurnTheVote) {
  set_members({{node_member(1), node_member(2), node_member(3), node_member(4), node_member(5)}});
  for (const std::uint64_t n : {4U, 5U}) formats_->linked(NodeId(n), announced_format);
  sums_ = {{NodeId(1), other_sum}, {NodeId(2), other_sum}};
  mute_ = {NodeId(4), NodeId(5)};
  behind_ = {{NodeId(4), 500}, {NodeId(5), 500}};
  looks(20);
  EXPECT_TRUE(alarmed().empty());
  sums_.erase(NodeId(1));
  mute_.erase(NodeId(4));
  looks(4);
  EXPECT_EQ(alarmed(), std::vector{NodeId(2)}) << "the fifth cannot turn three against one";
}

// Writes take the third member past the leader's revision, and a compaction follows.
TEST_F(ScrubberTest, AMemberThatHasCompactedTheRevisionLeavesNoTieForTheLeaderToWin) {
  mute_.insert(NodeId(3));
  behind_ = {{NodeId(2), 90}, {NodeId(3), 500}};
  leader_compacted_ = 100;
  looks(20);
  EXPECT_TRUE(alarmed().empty());
  behind_[NodeId(3)] = 90;
  looks(6);
  EXPECT_EQ(alarmed(), std::vector{NodeId(1)});
}

TEST_F(ScrubberTest, WithoutACommonRevisionOrAMajorityTheLeaderIsRight) {
  silent_.insert(NodeId(2));
  behind_[NodeId(3)] = 90;
  leader_compacted_ = 100;
  looks(40);
  EXPECT_EQ(alarmed(), std::vector{NodeId(3)});
}

TEST_F(ScrubberTest, FollowersThatOnlyLackTheSameRevisionAreNoMajority) {
  behind_ = {{NodeId(2), 90}, {NodeId(3), 80}};
  sums_ = {{NodeId(2), other_sum}, {NodeId(3), other_sum + 1}};
  looks(20);
  EXPECT_EQ(alarmed(), (std::vector{NodeId(2), NodeId(3)}));
  EXPECT_TRUE(scrubber_.take_outvoted().empty());
}

TEST_F(ScrubberTest, AFormerLeadersRevisionThatAllLackIsDropped) {
  scrubber_.follow(clock_.now(), {.term = Term(1), .from = "t", .revision = 500});
  behind_ = {{NodeId(1), 200}, {NodeId(2), 200}, {NodeId(3), 200}};
  looks(2);
  ASSERT_EQ(asked_.at(0).what.part.revision, 500);
  look();
  EXPECT_EQ(asked_.at(0).what.part.from, "t");
  EXPECT_LT(asked_.at(0).what.part.revision, view_.revision);
}

TEST_F(ScrubberTest, AMemberThatIsVerifiedBeforeItsAlarmIsRaisedGetsNone) {
  sums_[NodeId(3)] = other_sum;
  looks(3);
  sums_.clear();  // it has found the damage itself
  for (int i = 0; i < 3; ++i) {
    alarms_.clear();  // and disarms the alarm after its repair
    look();
  }
  EXPECT_EQ(log_.warnings.size(), 1U);
  EXPECT_TRUE(alarmed().empty());
}

TEST_F(ScrubberTest, AMemberThatHasNeverLinkedIsNotAsked) {
  *formats_ = {};
  formats_->linked(NodeId(2), oldest_peer_format);
  looks(2);
  ASSERT_EQ(asked_.size(), 2U);
  EXPECT_EQ(asked_[1].to, NodeId(2));
  *formats_ = {};
  looks(10);
  EXPECT_TRUE(asked_.empty()) << "there is nobody to compare with";
}

TEST_F(ScrubberTest, AnAlarmEndsAfterAWholePassWithoutADifference) {
  first_.next = "m";
  sums_[NodeId(3)] = other_sum;
  looks(5);
  ASSERT_EQ(alarmed(), std::vector{NodeId(3)});
  sums_.clear();  // its disk was replaced
  silent_.insert(NodeId(3));
  looks(60);
  EXPECT_EQ(alarmed(), std::vector{NodeId(3)}) << "it has not said that it is sound";
  silent_.clear();
  looks(20);
  EXPECT_TRUE(alarmed().empty());
}

TEST_F(ScrubberTest, AnAlarmEndsWithTheMembershipAndNotIfAClientRaisedIt) {
  const kv::Alarm by_hand{NodeId(2), kv::AlarmKind::corrupt, false};
  alarms_ = {by_hand, {NodeId(3), kv::AlarmKind::corrupt, true}};
  set_members({{node_member(1)}});
  looks(2);
  EXPECT_EQ(alarms_, std::vector{by_hand});
  set_members(three_nodes());
  looks(20);
  EXPECT_EQ(alarms_, std::vector{by_hand});
}

TEST_F(ScrubberTest, AnAlarmThatGotLostIsRaisedAgain) {
  sums_[NodeId(3)] = other_sum;
  looks(3);
  clock_.advance(seconds(1));
  tell();
  EXPECT_EQ(scrubber_.take_alarms().size(), 1U);
  clock_.advance(seconds(1));
  tell();
  EXPECT_EQ(scrubber_.take_alarms().size(), 1U);
}

TEST_F(ScrubberTest, WhoDoesNotLeadAsksNobodyAndANewLeaderResumes) {
  first_.next = "m";
  looks(3);
  EXPECT_EQ(asked_.at(0).what.part.from, "m");
  view_.raft.soft = {raft::RoleState::follower, NodeId(2), Term(2)};
  looks(5);
  EXPECT_TRUE(asked_.empty());
  scrubber_.follow(clock_.now(), {.term = Term(2), .from = "t", .revision = 50, .pass_s = 600});
  scrubber_.follow(clock_.now(), {.term = Term(1), .from = "of a deposed leader"});
  lead(3);
  look();
  EXPECT_EQ(asked_.at(0).what.part.from, "t");
  EXPECT_EQ(asked_.at(0).what.part.revision, 50);
  EXPECT_EQ(scrubber_.progress().pass_s, 601U);
  look();
  EXPECT_EQ(scrubber_.progress().pass_s, 0U);
}

TEST_F(ScrubberTest, APassKeepsItsRevisionUntilThatIsCompacted) {
  first_.next = "m";
  looks(2);
  const kv::Revision first = asked_.at(0).what.part.revision;
  mute_ = {NodeId(1), NodeId(2), NodeId(3)};
  look();
  EXPECT_EQ(asked_.at(0).what.part.revision, first);
  look();
  EXPECT_EQ(asked_.at(0).what.part.from, "m");
  EXPECT_GT(asked_.at(0).what.part.revision, first);
}

TEST_F(ScrubberTest, ACompactedRevisionIsRetriedAtThePaceOfTheAnswersAndFourTimesInARow) {
  spent_us_ = 10'000;
  looks(2);
  EXPECT_EQ(scrubber_.take_retry(clock_.now()), std::nullopt);
  mute_ = {NodeId(1), NodeId(2), NodeId(3)};
  behind_ = {{NodeId(1), 500}};
  for (int i = 0; i < 10; ++i) {
    look();
    EXPECT_EQ(asked_.at(0).what.part.revision == view_.revision, i % 5 > 0) << i;
    const std::optional<Duration> delay = scrubber_.take_retry(clock_.now());
    EXPECT_EQ(delay == std::chrono::milliseconds(40), i % 5 < 4) << i;
    EXPECT_EQ(scrubber_.take_retry(clock_.now()), std::nullopt);
  }
}

TEST_F(ScrubberTest, ASlowAnswerDelaysTheNextPartByFiveSecondsAtMost) {
  spent_us_ = 4'000'000;
  looks(2);
  int questions = 0;
  for (int i = 0; i < 50; ++i) {
    look();
    questions += asked_.empty() ? 0 : 1;
  }
  EXPECT_EQ(questions, 10);
}

TEST_F(ScrubberTest, ACopyIsNoSecondVote) {
  sums_ = {{NodeId(2), other_sum}, {NodeId(3), other_sum}};
  copies_[NodeId(3)] = 7;
  looks(20);
  EXPECT_EQ(alarmed(), (std::vector{NodeId(2), NodeId(3)}));
  EXPECT_FALSE(scrubber_.progress().verified.contains(NodeId(3)));
  EXPECT_TRUE(scrubber_.take_outvoted().empty());
}

TEST_F(ScrubberTest, AgreeingWithItsSourceDoesNotVerifyACopy) {
  copies_ = {{NodeId(2), 6}, {NodeId(3), 7}};
  alarms_ = {{NodeId(3), kv::AlarmKind::corrupt, true}};
  silent_ = {NodeId(2)};
  looks(40);
  EXPECT_EQ(scrubber_.progress().verified.at(NodeId(3)), wire::unknown_provenance);
  EXPECT_TRUE(alarmed().empty()) << "its source serves the same data";
  alarms_ = {{NodeId(1), kv::AlarmKind::corrupt, true}, {NodeId(3), kv::AlarmKind::corrupt, true}};
  looks(40);
  EXPECT_EQ(alarmed().size(), 2U) << "the member that they differ from is only away";
  silent_.clear();
  looks(10);
  EXPECT_EQ(scrubber_.progress().verified.at(NodeId(3)), 7U) << "all members agree";
  EXPECT_TRUE(alarmed().empty());
}

TEST_F(ScrubberTest, ALeaderUnderAnAlarmDoesNotStopTheLastMemberThatServes) {
  alarms_ = {{NodeId(1), kv::AlarmKind::corrupt, true}};
  copies_[NodeId(3)] = 7;
  sums_[NodeId(2)] = other_sum;
  looks(20);
  EXPECT_EQ(alarmed(), (std::vector{NodeId(1), NodeId(3)}));
  EXPECT_TRUE(scrubber_.take_outvoted().empty());
}

}  // namespace
}  // namespace aspen::replica
