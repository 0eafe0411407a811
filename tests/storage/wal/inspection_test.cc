// Goal: inspect() finds what recovery would, writes nothing, and tells a torn tail, damage and a
// concurrent writer apart. Method: logs of several segments on the simulated file system.
#include "node/storage/wal/inspection.h"

#include <gtest/gtest.h>

#include "node/backup/file_system_decorator.h"
#include "node/storage/wal/recovery.h"
#include "tests/contract/log_store_samples.h"
#include "tests/contract/sim_file_system.h"
#include "tests/storage/wal/log_script.h"
#include "tests/storage/wal/segment_log_subject.h"

namespace aspen::storage::wal {
namespace {

// Lets the member work between a scan's listing and its reads.
class RacingFiles final : public backup::FileSystemDecorator {
 public:
  RacingFiles(FileSystem& files, std::function<void()> race)
      : FileSystemDecorator(files), race_(std::move(race)) {}
  Result<std::vector<std::string>> list(const std::string& path) override {
    auto names = FileSystemDecorator::list(path);
    race_();
    return names;
  }

 private:
  std::function<void()> race_;
};

class LogInspection : public testing::Test {
 protected:
  // About twelve fill a segment.
  void write(int entries) {
    for (; entries > 0; --entries) {
      const LogId id{Term(1), log_->last() + 1};
      ASSERT_TRUE(log_->append({{}, {}, contract::make_entries(id, id.index, 900)}));
      log_->sync([](Result<void> done) { ASSERT_TRUE(done); });
    }
  }
  Inspection inspected() { return inspect(files_, "log").value(); }
  RecordPlace damage_entry(std::size_t index) {
    const RecordPlace place = inspected().index.at(index - 1).place;
    files_.flip("log/" + segment_name(place.generation), place.offset + 100, 1);
    return place;
  }
  void expect_entries(const Inspection& found, Index last) {
    ASSERT_EQ(found.index.last(), last);
    std::vector<Entry> entries;
    for (std::size_t i = 0; i < found.index.size(); ++i) {
      std::ranges::copy(found.read_record(i).value(), std::back_inserter(entries));
    }
    if (last == found.index.floor()) return;
    EXPECT_TRUE(entries == log_->read(found.index.floor() + 1, last, UINT64_MAX).value());
  }

  contract::SimFileSystem files_;
  std::unique_ptr<SegmentLog> log_ = open_sound(files_);
};

TEST_F(LogInspection, FollowsTruncationsResetsAndPurgesWithoutWriting) {
  LogScript script(1);
  for (int step = 0; step < 300; ++step) {
    ASSERT_TRUE(script.step(*log_));
    const std::uint64_t operations = files_.operations();
    const Inspection found = inspected();
    ASSERT_FALSE(found.damage || found.torn) << step;
    expect_entries(found, log_->last());
    ASSERT_EQ(files_.operations(), operations);
  }
}

TEST_F(LogInspection, ReportsATornTail) {
  write(30);
  const RecordPlace place = damage_entry(30);
  const Inspection found = inspected();
  EXPECT_FALSE(found.damage);
  EXPECT_EQ(found.torn.value().offset, place.offset);
  expect_entries(found, Index(29));
}

TEST_F(LogInspection, ReturnsTheEntriesBeforeDamage) {
  write(30);
  for (std::size_t index = 29; index > 0; --index) {
    const RecordPlace place = damage_entry(index);
    const Inspection found = inspected();
    EXPECT_FALSE(found.torn);
    EXPECT_EQ(found.damage.value().file, "log/" + segment_name(place.generation));
    EXPECT_EQ(found.damage.value().offset, place.offset);
    expect_entries(found, Index(index - 1));
  }
}

TEST_F(LogInspection, ReturnsTheSegmentsBeforeADamagedHeader) {
  write(30);
  for (const std::uint64_t generation : {2U, 1U}) {
    const Index last = inspected().index.last_in(generation - 1);
    files_.flip("log/" + segment_name(generation), 20, 1);
    const Inspection found = inspected();
    EXPECT_EQ(found.damage.value().file, "log/" + segment_name(generation));
    expect_entries(found, last);
  }
}

TEST_F(LogInspection, ReturnsTheIntactRecordsOfATruncatedSegment) {
  write(30);
  for (std::size_t index = 30; index > 0; --index) {
    const RecordPlace place = inspected().index.at(index - 1).place;
    const std::string path = "log/" + segment_name(place.generation);
    const std::size_t size = place.offset + 7 * index;
    files_.replace(path, files_.content(path).substr(0, size));
    const Inspection found = inspected();
    EXPECT_EQ(found.damage.value().file, path);
    EXPECT_EQ(found.damage.value().offset, size);
    expect_entries(found, Index(index - 1));
  }
}

TEST_F(LogInspection, ANewSegmentDuringEveryScanIsNoDamage) {
  RacingFiles racing(files_, [this] { write(20); });
  const Inspection found = inspect(racing, "log").value();
  EXPECT_FALSE(found.damage);
  EXPECT_GE(found.index.last(), log_->last() - 20);
  expect_entries(found, found.index.last());
}

TEST_F(LogInspection, APurgeDuringAScanIsNoDamage) {
  write(30);
  RacingFiles racing(files_, [this] { ASSERT_TRUE(log_->purge(Index(20))); });
  const Inspection found = inspect(racing, "log").value();
  EXPECT_FALSE(found.damage);
  EXPECT_GT(found.index.floor(), Index(0));
  expect_entries(found, Index(30));
}

TEST_F(LogInspection, NoticesThatASegmentWasRecycled) {
  write(30);
  const Inspection found = inspected();
  ASSERT_TRUE(log_->purge(Index(30)));
  write(100);
  const auto entries = found.read_record(0);
  ASSERT_FALSE(entries);
  EXPECT_EQ(entries.error().code, Code::not_found);
}

}  // namespace
}  // namespace aspen::storage::wal
