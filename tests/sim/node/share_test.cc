// A share of the seeds of whole nodes.
#include "tests/sim/share.h"

#include <gtest/gtest.h>

#include "tests/sim/node/level.h"

namespace aspen::sim::node {
namespace {

TEST(NodeSimulator, SeedsAreClean) {
  expect_clean_share(level(), Profile::swarm, 250);
}

TEST(NodeSimulator, StormySeedsAreClean) {
  expect_clean(level(), {.seeds = 20}, {.profile = Profile::storm, .horizon = 10 * second});
}

TEST(NodeSimulator, SeedsWithSmallDisksAreClean) {
  expect_clean_share(level(), Profile::disk, 100);
}

// In most, a member that had no space for a snapshot counted as one that could store puts.
TEST(NodeSimulator, SeedsWithSmallDisksThatFoundSomethingAreClean) {
  for (const std::uint64_t seed : {154UL, 191UL, 634UL, 727UL, 1289UL, 1'000'063UL, 328'902'209UL,
                                   375'891'946UL, 673'712'363UL}) {
    expect_clean(level().run({seed, Profile::disk}));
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
    expect_clean(level().run({seed}));
  }
}

TEST(NodeSimulator, SameSeedTakesSameCourse) {
  expect_repeatable(level(), 4, 5 * second);
}

}  // namespace
}  // namespace aspen::sim::node
