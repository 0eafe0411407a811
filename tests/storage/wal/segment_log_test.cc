// What the contract does not say: readers beside the writer, memory, options.
#include "node/storage/wal/segment_log.h"

#include <gtest/gtest.h>

#include <atomic>
#include <thread>

#include "node/platform/posix/file_system.h"
#include "tests/contract/log_store_samples.h"
#include "tests/contract/sim_file_system.h"
#include "tests/storage/wal/segment_log_subject.h"
#include "tests/support/temporary_folder.h"

namespace aspen::storage::wal {
namespace {

using contract::make_entries;
using contract::SimFileSystem;

// Goal: reads are right while the writer appends, truncates, purges, resets and files get a new
// life. Method: payloads tell their index; readers check what they get. TSan watches.
TEST(SegmentLog, ReadersRunBesideTheWriter) {
  // The machine's files: the lock of simulated ones would order what must not need it.
  const support::TemporaryFolder directory;
  platform::posix::PosixFileSystem files;
  auto log = SegmentLog::open(files, small_options(directory.path() + "/log"));
  ASSERT_TRUE(log.has_value());
  std::atomic<std::uint64_t> newest = 0;
  std::atomic<std::uint64_t> reads = 0;
  std::atomic<bool> stop = false;
  const auto reader = [&](std::uint64_t back) {
    while (!stop) {
      const std::uint64_t at = newest.load();
      if (at <= back) continue;
      const auto got = (*log)->read(Index(at - back), Index(at), 4'000);
      if (!got) {
        EXPECT_EQ(got.error().code, Code::not_found) << got.error().what;
        continue;
      }
      for (std::size_t i = 0; i < got->size(); ++i) {
        const Entry& entry = got->at(i);
        ASSERT_EQ(entry.id.index, Index(at - back + i));
        ASSERT_EQ(entry, make_entries(entry.id, entry.id.index, 700).front());
      }
      reads += 1;
    }
  };
  std::thread near(reader, 5);
  std::thread far(reader, 40);
  std::uint64_t reset_at = 0;
  for (std::uint64_t i = 1; i <= 1'500 || reads < 100; ++i) {
    const LogId id{Term(1 + i / 50), Index(i)};
    // Every tenth entry replaces the one before it as well.
    LogBatch batch{{}, {}, make_entries(id, id.index, 700)};
    if (i % 10 == 0)
      batch = {id.index - 1, {}, make_entries({id.term, id.index - 1}, id.index, 700)};
    ASSERT_TRUE((*log)->append(batch).has_value());
    newest = i;
    if (i % 10 != 0) continue;
    (*log)->sync([](Result<void> done) { ASSERT_TRUE(done.has_value()); });
    if (i > 100) {
      ASSERT_TRUE((*log)->purge(Index(i - 30)).has_value());
    }
    if (i % 200 != 0 || i == reset_at) continue;
    // What it drops is written again, so that readers ask for it all the while.
    reset_at = i;
    i -= 20;
    const LogReset reset{{Term(1 + i / 50), Index(i)}, {}};
    ASSERT_TRUE((*log)->append({{}, {}, {}, reset}).has_value());
    (*log)->sync([](Result<void> done) { ASSERT_TRUE(done.has_value()); });
  }
  stop = true;
  near.join();
  far.join();
}

// What every put of a lone client costs. The note that all is durable waits until nothing comes.
TEST(SegmentLog, ABatchIsOneWriteAndOneSync) {
  contract::SimFileSystem files;
  const auto log = open_sound(files);
  const auto operations_of = [&files](const auto& work) {
    const std::uint64_t before = files.operations();
    work();
    return files.operations() - before;
  };
  const auto sync = [&log] { log->sync([](Result<void> done) { ASSERT_TRUE(done.has_value()); }); };
  for (std::uint64_t i = 1; i <= 3; ++i) {
    const LogId id{Term(1), Index(i)};
    EXPECT_EQ(operations_of([&] {
                ASSERT_TRUE(log->append({{}, {}, make_entries(id, id.index, 100)}).has_value());
                sync();
              }),
              2U);
  }
  EXPECT_EQ(operations_of(sync), 1U);
  EXPECT_EQ(operations_of(sync), 2U);
  EXPECT_EQ(operations_of(sync), 0U);
}

// Two would rename each other's files, as the threads that prepare them know only their own.
TEST(SegmentLog, IsOpenedOnlyWhenTheOneBeforeIsClosed) {
  const support::TemporaryFolder directory;
  platform::posix::PosixFileSystem files;
  const SegmentLogOptions options = small_options(directory.path() + "/log");
  auto log = SegmentLog::open(files, options);
  ASSERT_TRUE(log.has_value());
  const auto second = SegmentLog::open(files, options);
  ASSERT_FALSE(second.has_value());
  EXPECT_EQ(second.error().code, Code::unavailable);
  log->reset();
  EXPECT_TRUE(SegmentLog::open(files, options).has_value());
}

TEST(SegmentLog, ASpareIsReadyBeforeItIsNeeded) {
  SimFileSystem files;
  SegmentLogOptions options = small_options("log");
  auto log = SegmentLog::open(files, options);
  ASSERT_TRUE(log.has_value());
  // The helper thread makes them without being asked.
  std::size_t spares = 0;
  while (spares < limits::log_spares_ready) {
    spares = 0;
    const std::vector<std::string> names = files.list("log").value();
    for (const std::string& name : names) {
      spares += SegmentPool::owns(name) && !name.ends_with(".new") ? 1 : 0;
    }
    std::this_thread::yield();
  }
}

// Segments of another size that a purge sets free must not become segments of the new size: each
// round purges what the one before wrote, and uses what the purge gave back.
TEST(SegmentLog, AnotherSegmentSizeHoldsForNewSegments) {
  SimFileSystem files;
  SegmentLogOptions options = small_options("log");
  options.preparation = Preparation::in_line;
  Index purged;
  for (std::uint64_t size : {16u, 64u, 64u, 32u, 16u, 16u}) {
    SCOPED_TRACE(size);
    options.segment_bytes = size * 1024 + 5;  // rounded down to whole blocks
    LogDamage damage;
    auto log = SegmentLog::open(files, options, &damage);
    ASSERT_TRUE(log.has_value()) << log.error().what << "; " << describe(damage);
    const Index before = (*log)->last();
    if (before > purged + 40) {
      ASSERT_TRUE((*log)->purge(before - 3).has_value());
      purged = before - 3;
    }
    for (int i = 0; i < 60; ++i) {
      const LogId id{Term(1), (*log)->last() + 1};
      ASSERT_TRUE((*log)->append({{}, {}, make_entries(id, id.index, 2'000)}).has_value());
    }
    (*log)->sync([](Result<void> done) { ASSERT_TRUE(done.has_value()); });
    const auto all = (*log)->read(purged + 1, (*log)->last(), UINT64_MAX);
    ASSERT_EQ(all.value().size(), (*log)->last().value - purged.value);
  }
  options.segment_bytes = 8 * 1024;
  EXPECT_EQ(SegmentLog::open(files, options).error().code, Code::invalid_argument);
}

// The largest entry that a request can make, in the smallest segments that are meant for it.
TEST(SegmentLog, TheLargestEntryFits) {
  SimFileSystem files;
  SegmentLogOptions options = small_options("log");
  options.preparation = Preparation::in_line;
  options.segment_bytes = 16 * 1024 * 1024;
  auto log = SegmentLog::open(files, options);
  ASSERT_TRUE(log.has_value());
  const Bytes payload(std::string(limits::entry_bytes_max, 'x'));
  std::vector<Entry> entries;
  for (std::uint64_t i = 1; i <= 7; ++i) {
    entries.push_back({{Term(1), Index(i)}, EntryKind::command, i % 2 == 0 ? payload : Bytes("s")});
  }
  ASSERT_TRUE((*log)->append({{}, {}, entries}).has_value());
  EXPECT_TRUE((*log)->read(Index(1), Index(7), UINT64_MAX).value() == entries);
  log->reset();
  log = SegmentLog::open(files, options);
  ASSERT_TRUE(log.has_value()) << "recovery reads records above the ordinary size";
  EXPECT_TRUE((*log)->read(Index(1), Index(7), UINT64_MAX).value() == entries);
}

// A log whose segments grow from 16 KiB to 256 KiB.
class GrowingSegments : public testing::Test {
 protected:
  static constexpr std::uint64_t initial_bytes = limits::log_segment_bytes_min;
  static constexpr std::uint64_t largest_bytes = 16 * initial_bytes;

  GrowingSegments() { open(initial_bytes); }
  void open(std::uint64_t initial) {
    SegmentLogOptions options = simulated_options();
    options.segment_bytes = largest_bytes;
    options.initial_segment_bytes = initial;
    log_.reset();
    log_ = SegmentLog::open(files_, options).value();
  }
  void append(std::uint64_t count, std::size_t bytes) {
    const LogId id{Term(1), log_->last() + 1};
    ASSERT_TRUE(log_->append({{}, {}, make_entries(id, log_->last() + count, bytes)}));
    log_->sync([](Result<void> done) { ASSERT_TRUE(done.has_value()); });
  }
  std::uint64_t newest_segment_bytes() {
    std::string newest;
    const std::vector<std::string> names = files_.list("log").value();
    for (const std::string& name : names) {
      if (name.ends_with(".log")) newest = name;
    }
    return files_.content("log/" + newest).size();
  }

  SimFileSystem files_;
  std::unique_ptr<SegmentLog> log_;
};

TEST_F(GrowingSegments, FollowTheSizeOfTheLog) {
  EXPECT_EQ(newest_segment_bytes(), initial_bytes);
  for (int i = 0; i < 500; ++i) append(1, 4'000);
  EXPECT_EQ(newest_segment_bytes(), largest_bytes);
  for (int i = 0; i < 2'000; ++i) {
    append(1, 4'000);
    ASSERT_TRUE(log_->purge(log_->last()));
  }
  EXPECT_LE(newest_segment_bytes(), 2 * initial_bytes);
}

TEST_F(GrowingSegments, TakeEntriesAndBatchesAboveTheirSize) {
  append(1, 10 * initial_bytes);
  append(100, initial_bytes / 2);
  append(1, 100);
  // Also with a fixed size, as a release that knows no other opens them.
  for (const std::uint64_t initial : {initial_bytes, std::uint64_t{0}}) {
    open(initial);
    EXPECT_EQ(log_->read(Index(1), Index(102), UINT64_MAX).value().size(), 102U);
  }
}

}  // namespace
}  // namespace aspen::storage::wal
