// The simulator is judged by the mistakes it notices.
#include "tests/sim/core/mutants.h"

#include <gtest/gtest.h>

namespace aspen::sim {
namespace {

void expect_killed(const char* mutant, Insight insight) {
  const auto kill = kill_mutant(mutant, 1000, insight);
  ASSERT_TRUE(kill) << mutant << " is not noticed in 1,000 seeds";
  std::cout << mutant << ": seed " << kill->seed << ", " << kill->check << " " << kill->text
            << "\n";
}

TEST(Mutants, VoteReplyBeforeFsyncIsNoticed) {
  expect_killed("vote_reply_before_fsync", Insight::full);
}

// Without looking at single messages: two votes, two leaders or a lost entry must show.
TEST(Mutants, VoteReplyBeforeFsyncIsNoticedFromOutside) {
  expect_killed("vote_reply_before_fsync", Insight::outside);
}

TEST(Mutants, CommitOfOlderTermIsNoticed) {
  expect_killed("commit_older_term", Insight::full);
}

// One of each sort: a membership, a transfer, a snapshot.
TEST(Mutants, MistakesOfChangesTransfersAndSnapshotsAreNoticed) {
  for (const char* mutant : {"joint_counts_the_union", "changes_overlap", "learner_counts",
                             "transfer_vote_refused", "snapshot_of_newest_config"}) {
    expect_killed(mutant, Insight::full);
  }
}

TEST(Mutants, MistakesOfLeasesAndWatchesAreNoticed) {
  for (const char* mutant : {"lease_time_of_the_wall", "lease_ends_not_heard",
                             "leap_passes_watches", "progress_while_behind"}) {
    expect_killed(mutant, Insight::full);
  }
}

TEST(Mutants, CoreWithoutMistakeIsClean) {
  EXPECT_FALSE(kill_mutant("none", 100, Insight::full));
}

}  // namespace
}  // namespace aspen::sim
