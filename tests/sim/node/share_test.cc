// A share of the whole node's simulator in every test run, with the same seeds each time: a red one
// is the fault of the change. Fresh seeds are for campaigns: aspen-sim run --profile node.
#include <gtest/gtest.h>

#include "tests/sim/node/faults.h"
#include "tests/sim/node/runner.h"
#include "tests/sim/share.h"

namespace aspen::sim::node {
namespace {

TEST(NodeSimulator, SeedsAreClean) {
  expect_clean_share(BatchOptions(), 250);
}

TEST(NodeSimulator, StormySeedsAreClean) {
  expect_clean(BatchOptions{{.seeds = 20}, {Profile::storm, 10 * second}});
}

TEST(NodeSimulator, SeedsWithSmallDisksAreClean) {
  expect_clean_share(BatchOptions{{}, {Profile::disk}}, 100);
}

// In most, a member that had no space for a snapshot counted as one that could store puts.
TEST(NodeSimulator, SeedsWithSmallDisksThatFoundSomethingAreClean) {
  for (const std::uint64_t seed :
       {154UL, 191UL, 634UL, 727UL, 1289UL, 375'891'946UL, 673'712'363UL}) {
    const Report report = run_seed(seed, {Profile::disk});
    EXPECT_FALSE(report.violation) << report.violation->check << ": " << report.violation->text;
  }
}

// Seeds that found a mistake, of the product or of a check, when they were fresh.
TEST(NodeSimulator, SeedsThatFoundSomethingAreClean) {
  for (const std::uint64_t seed : {
           120'004'221UL,  // who stood still ends a handshake with a node whose disk was exchanged
           120'013'158UL,  // a removed node's word on the members shut a voter out
           1'023UL,        // a watch met damage while it read a previous value
           274UL,          // the end of a handshake arrived after its sender's disk was replaced
           493'269'537UL,  // a hung disk outlasted the stop deadline after a repair
           375'892'420UL,  // a follower waited for a read index that was never committed
           38'049'866UL,   // a repair's snapshot was older than a write that the member answered
           38'050'895UL,   // a snapshot came from a sender whose earlier transfer had failed
       }) {
    const Report report = run_seed(seed, {});
    EXPECT_FALSE(report.violation) << report.violation->check << ": " << report.violation->text;
  }
}

TEST(NodeSimulator, SameSeedTakesSameCourse) {
  const RunOptions options{.horizon = 5 * second};
  std::uint64_t previous = 0;
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    const Report once = run_seed(seed, options);
    const Report again = run_seed(seed, options);
    EXPECT_EQ(once.trace_hash, again.trace_hash) << "seed " << seed;
    EXPECT_NE(once.trace_hash, previous) << "two seeds took one course";
    previous = once.trace_hash;
  }
}

TEST(NodeSimulator, RangesAreReadAsTheyAreWritten) {
  const std::set<std::uint64_t> numbers{1, 3, 4, 5, 9, 10};
  EXPECT_EQ(to_ranges(numbers), "1,3-5,9-10");
  EXPECT_EQ(parse_ranges("1,3-5,9-10"), numbers);
  EXPECT_EQ(parse_ranges(""), std::set<std::uint64_t>{});
  EXPECT_FALSE(parse_ranges("1,x"));
  EXPECT_FALSE(parse_ranges("5-3"));
}

}  // namespace
}  // namespace aspen::sim::node
