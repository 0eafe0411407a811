#include "node/replica/state/commit_feed.h"

#include <gtest/gtest.h>

#include "node/base/limits.h"
#include "node/replica/errors.h"
#include "tests/replica/pieces.h"

namespace aspen::replica {
namespace {

raft::CommitRange range(std::uint64_t after, std::uint64_t through, std::size_t bytes = 1) {
  raft::CommitRange range{Index(after), Index(through), {}};
  for (std::uint64_t i = after + 1; i <= through; ++i) {
    const LogId id{Term(1), Index(i)};
    range.entries.push_back({id, EntryKind::command, Bytes(std::string(bytes, 'x'))});
  }
  return range;
}

std::vector<Waiting> waiter(std::uint64_t index, Answered<CommandReply>& answer) {
  std::vector<Waiting> waiting;
  waiting.push_back({Index(index), answer.responder(), Instant{1}, false});
  return waiting;
}

TEST(CommitFeed, WhatTheApplierDoesNotTakeIsOneMessage) {
  CommitFeed feed;
  Answered<CommandReply> first;
  Answered<CommandReply> second;
  feed.add(range(0, 2), waiter(1, first), Term(1));
  feed.add(range(2, 3), waiter(3, second), Term(1));
  ASSERT_TRUE(feed.next().has_value());
  EXPECT_EQ(feed.next()->range.through, Index(3));
  EXPECT_EQ(feed.next()->range.entries, range(0, 3).entries);
  EXPECT_EQ(feed.next()->waiting.size(), 2U);
}

TEST(CommitFeed, JoinedEntriesHaveNoGap) {
  CommitFeed feed;
  feed.add(range(0, 2), {}, Term(1));
  feed.add({Index(2), Index(5), range(3, 5).entries}, {}, Term(1));
  feed.add(range(5, 6), {}, Term(1));
  EXPECT_EQ(feed.next()->range.entries, range(3, 6).entries);
}

TEST(CommitFeed, EntriesBeyondItsBoundAreNotHeldInMemory) {
  CommitFeed feed;
  const std::size_t half = limits::apply_backlog_bytes_max / 2;
  feed.add(range(0, 1, half), {}, Term(1));
  feed.next().reset();
  feed.add(range(1, 2, half), {}, Term(1));
  EXPECT_TRUE(feed.next()->range.entries.empty());
  feed.next().reset();
  feed.applied({0, Index(2), Index(0), 3, std::nullopt});
  feed.add(range(2, 3, half), {}, Term(1));
  EXPECT_EQ(feed.next()->range.entries.size(), 1U);
}

TEST(CommitFeed, ASnapshotEndsTheWaitForWhatItCovers) {
  CommitFeed feed;
  Answered<CommandReply> answer;
  feed.add(range(0, 2), waiter(1, answer), Term(1));
  feed.installed(Index(9), 7, error_timed_out);
  EXPECT_EQ(answer.error(), error_timed_out.what);
  EXPECT_FALSE(feed.next().has_value());
  EXPECT_EQ(feed.applied(), Index(9));
  EXPECT_EQ(feed.through(), Index(9));
  EXPECT_FALSE(feed.lags());
}

}  // namespace
}  // namespace aspen::replica
