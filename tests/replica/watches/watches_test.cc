#include "node/replica/watches/watches.h"

#include <gtest/gtest.h>

#include "node/kv/errors.h"
#include "node/kv/store.h"
#include "tests/contract/memory_state_store.h"
#include "tests/kv/machine.h"
#include "tests/support/watch_event.h"

namespace aspen::replica {
namespace {

using kv::del;
using kv::put;
using std::chrono::seconds;

// What a client sees: one line for each message.
struct Client final : WatchSink {
  void deliver(std::vector<WatchMessage>&& messages) noexcept override {
    for (const WatchMessage& message : messages) {
      outstanding += message.size_bytes();
      std::string line = std::to_string(message.id) + "@" + std::to_string(message.revision);
      if (message.created) line += " created";
      if (message.cancelled) line += " cancelled";
      if (message.compact_revision != 0)
        line += " compacted " + std::to_string(message.compact_revision);
      if (message.fragment) line += " fragment";
      if (*message.reason != '\0') line += std::string(" ") + message.reason;
      for (const Bytes& bytes : message.events) line += " " + event(bytes);
      lines.push_back(line);
    }
  }
  void end(const Error& error) noexcept override { ended = error.what; }

  // a1: a put; -a: a deletion; a1(2): with the value before.
  static std::string event(const Bytes& bytes) {
    const auto events = decode_watch_events(bytes);
    if (!events) return "?";
    std::string text;
    for (const WatchEvent& event : *events) {
      if (!text.empty()) text += ' ';
      text += event.erased ? "-" + event.key : event.key + event.value;
      if (event.previous_value) text += "(" + *event.previous_value + ")";
    }
    return text;
  }
  std::vector<std::string> take() { return std::exchange(lines, {}); }

  std::vector<std::string> lines;
  std::size_t outstanding = 0;
  std::string ended;
};

using Lines = std::vector<std::string>;

class WatchesTest : public testing::Test {
 protected:
  WatchesTest() { EXPECT_TRUE(watches_.changed({}, 1, -1)); }

  // The applier's part: one batch, told at once unless it is lost on its way.
  void write(const kv::Request& request, bool told = true) {
    machine_.append(request);
    auto applied = machine_.apply_some(1);
    ASSERT_TRUE(applied.has_value());
    const kv::Store& store = machine_.store();
    if (!told) return;
    ASSERT_TRUE(
        watches_.changed(std::move(applied->history), store.revision(), store.compact_revision()));
  }
  void catch_up() {
    while (watches_.behind()) {
      const auto page = watches_.catch_up();
      ASSERT_TRUE(page.has_value());
      if (!*page) continue;
      ASSERT_TRUE(watches_.read(kv::read_history(state_, **page, page_bytes_)));
      ++pages_read_;
    }
  }
  void watch(WatchSpec spec) { watches_.create(stream_, std::move(spec), now_); }
  static WatchSpec all(kv::Revision first = 0) {
    WatchSpec spec;
    spec.key = "a";
    spec.range_end = "z";
    spec.start_revision = first;
    return spec;
  }

  contract::MemoryStateStore state_;
  kv::Machine machine_{state_};
  WatchTuning tuning_{1000, 1000, 100, seconds(10)};
  Watches watches_{state_, tuning_};
  std::shared_ptr<Client> client_ = std::make_shared<Client>();
  Watches::StreamId stream_ = watches_.open(client_);
  Instant now_{1};
  std::size_t page_bytes_ = 1;
  int pages_read_ = 0;
};

TEST_F(WatchesTest, ReadsAheadUnlessAnotherWatchWaitsForItsTurn) {
  for (const char* key : {"a", "b", "c", "d"}) write(put(key, "1"), false);
  write(put("e", "1"));
  watch(all(3));
  client_->take();
  auto page = kv::read_history(state_, watches_.catch_up().value().value(), page_bytes_);
  const auto ahead = watches_.read_ahead(*page);
  ASSERT_TRUE(ahead.has_value());
  ASSERT_TRUE(watches_.read(std::move(page)));
  EXPECT_EQ(client_->take(), Lines{"0@3 b1"});
  EXPECT_FALSE(watches_.behind());

  watch(all(2));
  client_->take();
  page = kv::read_history(state_, *ahead, page_bytes_);
  EXPECT_FALSE(watches_.read_ahead(*page).has_value());
  ASSERT_TRUE(watches_.read(std::move(page)));
  EXPECT_EQ(client_->take(), Lines{"0@4 c1"});
  catch_up();
  EXPECT_EQ(watches_.counts().lagging, 0U);
}

TEST_F(WatchesTest, WatchesThatCatchUpTakeTurns) {
  for (const char* key : {"a", "b", "c", "d", "e", "f", "g", "h"}) write(put(key, "1"), false);
  write(put("i", "1"));
  watch(all(2));
  watch(all(7));
  client_->take();
  for (int turn = 0; turn < 4; ++turn) {
    const auto page = watches_.catch_up().value().value();
    ASSERT_TRUE(watches_.read(kv::read_history(state_, page, page_bytes_)));
  }
  EXPECT_EQ(client_->take(), (Lines{"0@2 a1", "1@7 f1", "0@3 b1", "1@8 g1"}));
}

// A large delete, whose changes come from the disk in parts.
class LargeDeletes : public WatchesTest {
 protected:
  static constexpr int keys = 3 * static_cast<int>(kv::Erasure::row_keys_max);

  static std::string key(int i) { return "k" + std::to_string(1000 + i); }
  LargeDeletes() {
    for (int i = 0; i < keys; ++i) write(put(key(i), "v"));
    erased_ = machine_.store().revision() + 1;
  }
  void read_page() {
    const auto page = watches_.catch_up();
    ASSERT_TRUE(page.has_value() && *page);
    EXPECT_TRUE(watches_.read(kv::read_history(state_, **page, page_bytes_)));
  }
  static WatchSpec one(const std::string& key) {
    WatchSpec spec;
    spec.key = key;
    return spec;
  }
  [[nodiscard]] std::string at(kv::Revision revision) const {
    return "@" + std::to_string(revision);
  }

  kv::Revision erased_ = 0;
};

TEST_F(LargeDeletes, AreToldAsOneRevisionToWhomItConcerns) {
  watch(all());
  watch(one(key(300)));
  watch(one("zz"));
  WatchSpec with_values = one(key(301));
  with_values.previous = true;
  watch(with_values);
  client_->take();
  write(kv::EraseRequest{"k", "l"});
  write(put(key(300), "again"));
  EXPECT_EQ(client_->take(), Lines());
  catch_up();
  Lines lines = client_->take();
  ASSERT_EQ(lines.size(), 3U) << "there is no room for more";
  std::string whole = "0" + at(erased_);
  for (int i = 0; i < keys; ++i) whole += " -" + key(i);
  EXPECT_EQ(lines[0], whole);
  EXPECT_EQ(lines[1], "1" + at(erased_) + " -" + key(300));
  EXPECT_EQ(lines[2], "3" + at(erased_) + " -" + key(301) + "(v)");
  watches_.taken(stream_, std::exchange(client_->outstanding, 0));
  catch_up();
  lines = client_->take();
  ASSERT_EQ(lines.size(), 2U);
  EXPECT_EQ(lines[0], "0" + at(erased_ + 1) + " " + key(300) + "again");
  EXPECT_EQ(lines[1], "1" + at(erased_ + 1) + " " + key(300) + "again");
  EXPECT_EQ(watches_.counts().lagging, 0U);
}

TEST_F(LargeDeletes, GoOnForTheOthersWhenOneLeavesInTheMiddle) {
  const auto other = std::make_shared<Client>();
  const auto second = watches_.open(other);
  watch(all());
  watches_.create(second, all(), now_);
  write(kv::EraseRequest{"k", "l"});
  read_page();
  watches_.cancel(stream_, 0);
  watches_.taken(stream_, std::exchange(client_->outstanding, 0));
  catch_up();
  EXPECT_EQ(client_->lines.size(), 2U) << "created and cancelled";
  EXPECT_EQ(other->lines.size(), 2U) << "created and told";
  // What it never got does not count: there is room again.
  watch(all());
  write(put("a", std::string(900, 'x')));
  EXPECT_EQ(client_->lines.size(), 4U);
}

TEST_F(LargeDeletes, EndForNobodyWithoutHarm) {
  watch(all());
  write(kv::EraseRequest{"k", "l"});
  read_page();
  const auto rest = watches_.catch_up();
  ASSERT_TRUE(rest.has_value() && *rest);
  watches_.close(stream_);
  EXPECT_TRUE(watches_.read(kv::read_history(state_, **rest, page_bytes_)));
  EXPECT_FALSE(watches_.behind());
}

TEST_F(LargeDeletes, AreNotToldInPartWhenACompactionOvertakesThem) {
  watch(all());
  client_->take();
  write(kv::EraseRequest{"k", "l"});
  read_page();
  write(put("a", "1"));
  write(kv::CompactRequest{erased_ + 1, false});
  const auto rest = watches_.catch_up();
  ASSERT_TRUE(rest.has_value() && *rest);
  Error compacted = kv::errors::compacted;
  compacted.detail = static_cast<std::uint64_t>(erased_ + 1);
  EXPECT_TRUE(watches_.read(tl::unexpected<Error>(compacted)));
  catch_up();
  EXPECT_EQ(client_->take(),
            (Lines{"0" + at(erased_ + 1) + " cancelled compacted " + std::to_string(erased_ + 1)}));
}

TEST_F(WatchesTest, AWatchIsToldWhatHappensInItsRangeFromNowOn) {
  write(put("a", "1"));
  watch(all());
  write(put("b", "2"));
  write(put("zz", "3"));
  write(del("a"));
  EXPECT_EQ(client_->take(), (Lines{"0@2 created", "0@3 b2", "0@5 -a"}));
}

TEST_F(WatchesTest, OneFromThePastIsToldWhatItMissedOnceAndInOrder) {
  for (const char* value : {"1", "2", "3"}) write(put("a", value));
  watch(all(3));
  write(put("b", "4"));
  catch_up();
  write(put("b", "5"));
  EXPECT_EQ(client_->take(), (Lines{"0@4 created", "0@3 a2", "0@4 a3", "0@5 b4", "0@6 b5"}));
  EXPECT_EQ(pages_read_, 0) << "all of it is recent";
}

TEST_F(WatchesTest, WhatIsNotRecentComesFromTheDisk) {
  write(put("a", "1"));
  write(put("b", "2"), false);  // lost on its way here
  write(put("c", "3"));
  watch(all(2));
  catch_up();
  EXPECT_EQ(client_->take(), (Lines{"0@4 created", "0@2 a1", "0@3 b2", "0@4 c3"}));
  EXPECT_GT(pages_read_, 0);
}

TEST_F(WatchesTest, WhoeverKeptUpMissesNothingThatWasLostOnItsWayHere) {
  watch(all());
  write(put("a", "1"), false);
  write(put("b", "2"));
  catch_up();
  EXPECT_EQ(client_->take(), (Lines{"0@1 created", "0@2 a1", "0@3 b2"}));
}

// A snapshot brings many revisions at once, without their changes.
TEST_F(WatchesTest, ALeapOfTheStatePassesNobodyWhoWaitsForARevisionInTheFuture) {
  watch(all(3));
  write(put("a", "1"), false);
  write(put("a", "2"), false);
  write(put("a", "3"), false);
  const kv::Store& store = machine_.store();
  ASSERT_TRUE(watches_.changed({}, store.revision(), store.compact_revision()));
  catch_up();
  EXPECT_EQ(client_->take(), (Lines{"0@1 created", "0@3 a2", "0@4 a3"}));
}

TEST_F(WatchesTest, NothingIsToldBelowAStartInTheFutureAndNoProgressEither) {
  WatchSpec spec = all(4);
  spec.progress = true;
  watch(spec);
  write(put("a", "1"));
  watches_.ask_progress(stream_);
  watches_.tick(now_ + seconds(10));
  write(put("a", "2"));
  write(put("a", "3"));
  watches_.ask_progress(stream_);
  EXPECT_EQ(client_->take(), (Lines{"0@1 created", "0@4 a3", "-1@4"}));
}

TEST_F(WatchesTest, SilenceIsExplainedToThoseThatAskedForIt) {
  WatchSpec spec = all();
  spec.progress = true;
  watch(spec);
  watch(all());
  write(put("zz", "elsewhere"));
  watches_.tick(now_ + seconds(9));
  watches_.tick(now_ + seconds(10));
  write(put("a", "1"));
  watches_.tick(now_ + seconds(20));  // it has heard something
  watches_.tick(now_ + seconds(30));
  EXPECT_EQ(client_->take(),
            (Lines{"0@1 created", "1@1 created", "0@2", "0@3 a1", "1@3 a1", "0@3"}));
}

TEST_F(WatchesTest, AStreamThatIsNotReadHoldsItsWindowAndLaterGetsTheRest) {
  const std::string large(100, 'x');
  watch(all());
  const auto other = std::make_shared<Client>();
  const auto second = watches_.open(other);
  watches_.create(second, all(), now_);
  for (int i = 0; i < 10; ++i) {
    write(put("a", large));
    watches_.taken(second, std::exchange(other->outstanding, 0));
  }
  EXPECT_EQ(other->lines.size(), 11U) << "the other one is told each change";
  EXPECT_LT(client_->lines.size(), 8U);
  EXPECT_EQ(watches_.counts().lagging, 1U);
  while (client_->outstanding > 0) {
    watches_.taken(stream_, std::exchange(client_->outstanding, 0));
    catch_up();
  }
  EXPECT_EQ(client_->lines.size(), 11U);
  EXPECT_EQ(watches_.counts().lagging, 0U);
}

TEST_F(WatchesTest, WhatAStreamHadNoRoomForIsNotReadFromTheDiskAgain) {
  page_bytes_ = SIZE_MAX;
  for (int i = 0; i < 40; ++i) write(put("a", std::string(100, 'x')), false);
  write(put("a", "last"));
  watch(all(2));
  catch_up();
  while (client_->outstanding > 0) {
    watches_.taken(stream_, std::exchange(client_->outstanding, 0));
    catch_up();
  }
  EXPECT_EQ(watches_.counts().events, 41U);
  EXPECT_EQ(pages_read_, 1);
}

TEST_F(WatchesTest, AHistoryThatIsCompactedEndsTheWatchAndSaysWhereToBegin) {
  for (const char* value : {"1", "2", "3"}) write(put("a", value));
  write(kv::compact(3));
  watch(all(2));
  watch(all(3));
  catch_up();
  EXPECT_EQ(client_->take(),
            (Lines{"0@4 created", "0@4 cancelled compacted 3", "1@4 created", "1@3 a2", "1@4 a3"}));
}

TEST_F(WatchesTest, ThePairBeforeAChangeIsThereUnlessItIsCompacted) {
  write(put("a", "1"));
  write(put("a", "2"));
  write(kv::compact(3));
  write(put("a", "3"));
  WatchSpec spec = all(3);
  spec.previous = true;
  watch(spec);
  catch_up();
  EXPECT_EQ(client_->take(), (Lines{"0@4 created", "0@3 a2", "0@4 a3(2)"}));
}

TEST_F(WatchesTest, ProgressIsSaidOnlyWhenAllOfAStreamKeepUp) {
  for (const char* value : {"1", "2"}) write(put("a", value));
  watches_.ask_progress(stream_);
  watch(all());
  watch(all(2));
  watches_.ask_progress(stream_);
  EXPECT_EQ(client_->take(), (Lines{"0@3 created", "1@3 created"}));
  catch_up();
  watches_.ask_progress(stream_);
  EXPECT_EQ(client_->take().back(), "-1@3");
}

TEST_F(WatchesTest, IdsAndRangesThatCannotBeAreRefusedAndTheStreamLivesOn) {
  watch(all());
  WatchSpec same = all();
  same.id = 7;
  watch(same);
  watch(same);
  WatchSpec empty = all();
  empty.range_end = "a";
  watch(empty);
  empty.start_revision = -1;
  watch(empty);
  watch(all(-1));
  watches_.cancel(stream_, 5);
  watches_.cancel(stream_, 7);
  const std::string compacted = kv::errors::compacted.what;
  EXPECT_EQ(client_->take(),
            (Lines{"0@1 created", "7@1 created",
                   "-1@1 created cancelled mvcc: duplicate watch ID provided on the WatchStream",
                   "-1@1 created cancelled mvcc: watcher range is empty",
                   "-1@1 created cancelled " + compacted, "-1@1 created cancelled " + compacted,
                   "7@1 cancelled"}));
}

TEST_F(WatchesTest, FiltersLeaveOutWhatNobodyAskedFor) {
  WatchSpec spec = all();
  spec.puts = false;
  watch(spec);
  write(put("a", "1"));
  write(del("a"));
  EXPECT_EQ(client_->take(), (Lines{"0@1 created", "0@3 -a"}));
}

TEST_F(WatchesTest, ALargeRevisionIsDividedForThoseThatAllowIt) {
  kv::TxnRequest txn;
  for (const char* key : {"a", "b", "c"}) {
    txn.success.push_back({put(key, std::string(60, 'x'))});
  }
  WatchSpec spec = all();
  spec.fragments = true;
  watch(spec);
  watch(all());
  write(txn);
  const Lines lines = client_->take();
  ASSERT_EQ(lines.size(), 6U);
  EXPECT_TRUE(lines[2].starts_with("0@2 fragment"));
  EXPECT_TRUE(lines[3].starts_with("0@2 fragment"));
  EXPECT_TRUE(lines[4].starts_with("0@2 c"));
  EXPECT_TRUE(lines[5].starts_with("1@2 ax"));
}

TEST_F(WatchesTest, EveryStreamHearsOfTheEnd) {
  watch(all());
  watches_.end_all(kv::errors::compacted);
  EXPECT_EQ(client_->ended, kv::errors::compacted.what);
  EXPECT_EQ(watches_.counts().watches, 0U);
}

TEST_F(WatchesTest, TheWindowGrowsForAClientThatReads) {
  watch(all());
  for (int i = 0; i < 200; ++i) write(put("a", std::string(100, 'v')));
  const std::size_t first = client_->outstanding;
  EXPECT_LT(first, 2 * tuning_.window_bytes);
  for (int i = 0; i < 3; ++i) {
    watches_.taken(stream_, std::exchange(client_->outstanding, 0));
    catch_up();
  }
  EXPECT_GT(client_->outstanding, 4 * first);
}

TEST_F(WatchesTest, RecentChangesLeaveMemoryAfterSomeSeconds) {
  write(put("a", "1"));
  for (const int disk_reads : {0, 1}) {
    watches_.tick(now_);
    watch(all(2));
    catch_up();
    EXPECT_EQ(pages_read_, disk_reads);
    now_ = now_ + seconds(5);
  }
}

TEST_F(WatchesTest, AFailoverCancelsAWatchThatWaitsForALostRevision) {
  using enum kv::RoleRequest::Action;
  watch(all(2));
  watch(all(3));
  client_->take();
  write(kv::RoleRequest{.action = demote, .self = ClusterId(1), .timeline = 1, .nonce = 1});
  write(kv::RoleRequest{
      .action = fail_over, .self = ClusterId(1), .timeline = 1, .revision_bump = 100});
  write(put("a", "1"));
  EXPECT_EQ(client_->take(), (Lines{"1@1 cancelled compacted 101", "0@102 a1"}));
}

TEST_F(WatchesTest, AWatchFromAReplacedPrimaryThatHasJumpedIsCanceled) {
  using enum kv::RoleRequest::Action;
  constexpr kv::Revision bumped = 20'000'000'000'000;
  constexpr kv::Revision foreign = bumped + 250'000;
  constexpr kv::Revision jumped = bumped + 500'000;
  const auto canceled = [this] {
    return std::ranges::count_if(client_->take(), [](const std::string& line) {
      return line.ends_with("cancelled compacted 20000000000000");
    });
  };
  watch(all(foreign));
  write(kv::RoleRequest{.action = demote, .self = ClusterId(1), .timeline = 1, .nonce = 1});
  write(kv::RoleRequest{
      .action = fail_over, .self = ClusterId(1), .timeline = 1, .revision_bump = bumped - 1});
  EXPECT_EQ(canceled(), 1) << "it was waiting";
  write(put("a", "1"));
  watch(all(foreign));
  EXPECT_EQ(canceled(), 1) << "in the future";
  write(kv::FenceRequest{.fence = {"/p/"}, .revision_min = jumped});
  write(put("a", "2"));
  watch(all(foreign));
  EXPECT_EQ(canceled(), 1) << "skipped";
  for (const kv::Revision own : {bumped, bumped + 2, jumped, jumped + 1, jumped + 1000})
    watch(all(own));
  EXPECT_EQ(canceled(), 0);
  watch(all(jumped + 10));
  watch(all(jumped + 30));
  for (const kv::Revision next : {jumped + 20, jumped + 40}) {
    write(kv::FenceRequest{.fence = {"/" + std::to_string(next)}, .revision_min = next});
    EXPECT_EQ(canceled(), 1) << "it was waiting inside a short jump";
  }
}

}  // namespace
}  // namespace aspen::replica
