#include "node/platform/log/repeated_lines.h"

#include <gtest/gtest.h>

#include <vector>

namespace aspen::platform {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

const Line refused{"n1", "cluster", "a peer refuses", {{"peer", "p1"}}};

TEST(RepeatedLines, WhatGoesOnForEverIsWrittenLessAndLess) {
  RepeatedLines lines;
  Instant now;
  std::vector<int> written(24);  // in each hour
  std::uint64_t told = 0;
  int said = 0;
  for (; now < Instant() + hours(24); now += milliseconds(300)) {
    const auto left_out = lines.admit(refused, now);
    if (!left_out) continue;
    ++written[static_cast<std::size_t>((now - Instant()) / hours(1))];
    told += *left_out;
    ++said;
  }
  EXPECT_LE(written[0], 8);
  for (std::size_t hour = 2; hour < written.size(); ++hour) EXPECT_LE(written[hour], 1) << hour;
  EXPECT_GT(told + static_cast<std::uint64_t>(said), 23U * 3600 * 1000 / 300) << "all are counted";
}

TEST(RepeatedLines, AnotherReasonIsWrittenAtOnce) {
  RepeatedLines lines;
  EXPECT_TRUE(lines.admit(refused, Instant()));
  EXPECT_FALSE(lines.admit(refused, Instant()));
  EXPECT_TRUE(lines.admit({"n1", "cluster", "a peer refuses", {{"peer", "p2"}}}, Instant()));
  EXPECT_TRUE(lines.admit({"n1", "cluster", "a peer is silent", {{"peer", "p1"}}}, Instant()));
  EXPECT_TRUE(lines.admit({"n1", "raft", "a peer refuses", {{"peer", "p1"}}}, Instant()));
}

TEST(RepeatedLines, AnInfoLineDoesNotSuppressAnError) {
  RepeatedLines lines;
  EXPECT_TRUE(lines.admit({"n1", "init", "refusing", {}, 0, LogLevel::info}, Instant()));
  EXPECT_TRUE(lines.admit({"n1", "init", "refusing", {}, 0, LogLevel::error}, Instant()));
}

TEST(RepeatedLines, ANumberThatGrowsIsNoNews) {
  RepeatedLines lines;
  EXPECT_TRUE(lines.admit({"n1", "raft", "no leader", {{"term", Term(3)}}}, Instant()));
  EXPECT_FALSE(lines.admit({"n1", "raft", "no leader", {{"term", Term(4)}}}, Instant()));
  EXPECT_FALSE(
      lines.admit({"n1", "raft", "no leader", {{"detail", "now"}, {"term", Term(4)}}}, Instant()));
}

TEST(RepeatedLines, WhatHappensNowAndThenIsWrittenEachTime) {
  RepeatedLines lines;
  for (Instant now; now < Instant() + hours(24); now += minutes(10)) {
    EXPECT_EQ(lines.admit(refused, now), 0U);
  }
}

TEST(RepeatedLines, AfterSomeSilenceALineIsNewAgain) {
  RepeatedLines lines;
  Instant now;
  for (; now < Instant() + hours(3); now += seconds(1))
    static_cast<void>(lines.admit(refused, now));
  now += minutes(2);
  EXPECT_TRUE(lines.admit(refused, now));
  EXPECT_FALSE(lines.admit(refused, now + milliseconds(500)));
  EXPECT_TRUE(lines.admit(refused, now + seconds(2)));
}

TEST(RepeatedLines, EndlessNewLinesTakeNoEndlessMemory) {
  RepeatedLines lines;
  for (std::size_t i = 0; i < 3 * RepeatedLines::kinds_max; ++i) {
    const std::string text = "stranger " + std::to_string(i);
    EXPECT_TRUE(lines.admit({"n1", "cluster", text, {}}, Instant() + milliseconds(i)));
  }
  const std::string last = "stranger " + std::to_string(3 * RepeatedLines::kinds_max - 1);
  EXPECT_FALSE(lines.admit({"n1", "cluster", last, {}}, Instant() + seconds(3)));
}

}  // namespace
}  // namespace aspen::platform
