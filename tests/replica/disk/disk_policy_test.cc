#include "node/replica/disk/disk_policy.h"

#include <gtest/gtest.h>

#include "node/base/prng.h"

namespace aspen::replica {
namespace {

constexpr std::uint64_t mib = 1024 * 1024;
constexpr std::uint64_t reserve = 192 * mib;

// A log of 200 MiB of which `purgeable_mib` can go, and two large spare segments.
DiskUsage usage_with(std::uint64_t free_mib, std::uint64_t purgeable_mib = 0) {
  return {.free_bytes = free_mib * mib,
          .state_bytes = 1000 * mib,
          .log_bytes = 200 * mib,
          .log = {purgeable_mib * mib, 128 * mib, 112 * mib}};
}

TEST(DiskPolicy, YieldsCheckpointsThenLogThenSparesThenPuts) {
  const DiskDecision ample = decide(usage_with(320, 150), reserve);
  EXPECT_EQ(ample.checkpoints, DropCheckpoints::none);
  EXPECT_EQ(ample.spares, SpareSegments::plenty);

  const DiskDecision tight = decide(usage_with(319, 150), reserve);
  EXPECT_EQ(tight.checkpoints, DropCheckpoints::idle);
  EXPECT_GE(tight.log_bytes_max, 200 * mib);

  const DiskDecision purging = decide(usage_with(206, 150), reserve);
  EXPECT_EQ(purging.log_bytes_max, 190 * mib) << "only as much as is missing";
  EXPECT_EQ(purging.spares, SpareSegments::needed);

  const DiskDecision shrinking = decide(usage_with(180), reserve);
  EXPECT_EQ(shrinking.spares, SpareSegments::smallest);
  EXPECT_FALSE(shrinking.full);

  EXPECT_TRUE(decide({.free_bytes = 191 * mib}, reserve).full);
}

TEST(DiskPolicy, AMemberThatFailsToFreeSpaceBecomesFull) {
  EXPECT_FALSE(decide(usage_with(180, 150), reserve, {false, reclaim_time_max / 2}).full);
  EXPECT_TRUE(decide(usage_with(180, 150), reserve, {false, reclaim_time_max}).full);
}

TEST(DiskPolicy, AFullMemberNeedsMoreThanTheReserveToRecover) {
  EXPECT_TRUE(decide(usage_with(203), reserve, {true}).full);
  EXPECT_FALSE(decide(usage_with(204), reserve, {true}).full);
}

TEST(DiskPolicy, ATransferEndsOnlyIfItsCheckpointIsWhatFillsTheDisk) {
  DiskUsage usage{.free_bytes = 150 * mib, .checkpoint_bytes = 10 * mib};
  EXPECT_EQ(decide(usage, reserve).checkpoints, DropCheckpoints::idle);
  usage.checkpoint_bytes = 100 * mib;
  EXPECT_EQ(decide(usage, reserve).checkpoints, DropCheckpoints::all);
}

TEST(DiskPolicy, AWriteThatFailedOutweighsWhatLooksFree) {
  for (const bool of_log : {false, true}) {
    DiskUsage usage = usage_with(10'000, 150);
    (of_log ? usage.log_refused : usage.state_refused) = true;
    const DiskDecision decision = decide(usage, reserve, {false, reclaim_time_max});
    EXPECT_TRUE(decision.full && decision.exhausted);
    EXPECT_EQ(decision.log_bytes_max, 0U);
  }
}

TEST(DiskPolicy, ALogOnItsOwnVolumeAnswersToThatVolume) {
  DiskUsage usage = usage_with(180, 150);
  usage.log_free_bytes = 10'000 * mib;
  EXPECT_TRUE(decide(usage, reserve).full) << "a purge would free nothing here";
  EXPECT_GT(decide(usage, reserve).log_bytes_max, usage.log_bytes);
  usage.free_bytes = 10'000 * mib;
  usage.log_free_bytes = 100 * mib;
  EXPECT_FALSE(decide(usage, reserve).full);
  EXPECT_LT(decide(usage, reserve).log_bytes_max, usage.log_bytes);
}

TEST(DiskPolicy, TheRestOfAnIncomingSnapshotIsNotFree) {
  EXPECT_TRUE(decide({.free_bytes = 1000 * mib, .promised_bytes = 950 * mib}, reserve).exhausted);
}

TEST(DiskPolicy, AFollowerKeepsSpaceForWhatItHasNotApplied) {
  EXPECT_EQ(decide({.free_bytes = 496 * mib}, reserve).appendable_bytes, 100 * mib);
  EXPECT_EQ(
      decide({.free_bytes = 496 * mib, .unapplied_bytes = 400 * mib}, reserve).appendable_bytes,
      0U);
}

TEST(DiskPolicy, ASnapshotMayUseTheReserveIfItsInstallationGivesItBack) {
  EXPECT_EQ(snapshot_bytes_max({.free_bytes = 90 * mib, .state_bytes = 500 * mib}, reserve),
            66 * mib);
  EXPECT_EQ(snapshot_bytes_max({.free_bytes = 90 * mib}, reserve), 0U);
  EXPECT_EQ(snapshot_bytes_max({.free_bytes = 1000 * mib}, reserve), 856 * mib);
  EXPECT_EQ(replacement_bytes_max({.free_bytes = 90 * mib, .state_bytes = 500 * mib}, reserve),
            446 * mib);
}

TEST(DiskPolicy, AFlushNeedsSpaceForWhatTheBuffersHold) {
  EXPECT_EQ(flush_bytes(0, reserve), 4 * mib);
  EXPECT_EQ(flush_bytes(10 * mib, reserve), 24 * mib);
  EXPECT_EQ(flush_bytes(UINT64_MAX, reserve), 36 * mib);
}

TEST(DiskPolicy, MoreFreeSpaceNeverMakesADecisionStricter) {
  Prng prng(1);
  for (int i = 0; i < 10'000; ++i) {
    DiskUsage usage = usage_with(prng.below(400), prng.below(200));
    usage.checkpoint_bytes = prng.below(100) * mib;
    const DiskHistory history{prng.chance(1, 2)};
    const DiskDecision less = decide(usage, reserve, history);
    usage.free_bytes = prng.chance(1, 10) ? UINT64_MAX : usage.free_bytes + prng.below(100) * mib;
    const DiskDecision more = decide(usage, reserve, history);
    ASSERT_TRUE(less.full >= more.full && less.exhausted >= more.exhausted);
    ASSERT_TRUE(less.spares >= more.spares && less.log_bytes_max <= more.log_bytes_max);
    ASSERT_LE(less.writable_bytes, more.writable_bytes);
  }
}

}  // namespace
}  // namespace aspen::replica
