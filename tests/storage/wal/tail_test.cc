// Goal: only a write in flight is taken for a torn one, and its bytes are kept.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "node/storage/wal/torn_files.h"
#include "tests/contract/log_store_samples.h"
#include "tests/contract/sim_file_system.h"
#include "tests/storage/wal/segment_log_subject.h"

namespace aspen::storage::wal {
namespace {

constexpr const char* only_segment = "log/0000000000000001.log";

// A log whose last record is written, and synced as often as the test says.
struct TailScene {
  explicit TailScene(int syncs) { write("first", syncs); }

  void write(const std::string& marker, int syncs) {
    log.reset();
    log = open_sound(files);
    const Entry entry{
        {Term(1), log->last() + 1}, EntryKind::command, Bytes(marker + std::string(600, 'x'))};
    begin = log->size_bytes();
    EXPECT_TRUE(log->append({{}, {}, {entry}}).has_value());
    end = log->size_bytes();
    for (int i = 0; i < syncs; ++i) log->sync([](const Result<void>& done) { EXPECT_TRUE(done); });
  }
  void crash(contract::Crash kind, std::uint64_t seed = 1) {
    Prng prng(seed);
    files.restart(kind, prng);
    log.reset();
  }
  void zero(std::uint64_t from, std::uint64_t size_bytes) {
    files.replace(only_segment,
                  files.content(only_segment).replace(from, size_bytes, size_bytes, '\0'));
  }
  [[nodiscard]] std::string record() const {
    return files.content(only_segment).substr(begin, end - begin);
  }
  [[nodiscard]] std::vector<std::string> copies() {
    std::vector<std::string> names = files.list("log").value();
    std::erase_if(names, [](const std::string& name) { return !name.starts_with(torn_prefix); });
    return names;
  }
  [[nodiscard]] Code opening() {
    const auto opened = SegmentLog::open(files, simulated_options());
    return opened ? Code::ok : opened.error().code;
  }

  contract::SimFileSystem files;
  std::unique_ptr<SegmentLog> log;
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
};

TEST(SegmentLogTail, TheEndOfAnIdleLogSurvivesAPowerLossAndABadSector) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    TailScene scene(3);
    scene.crash(contract::Crash::power, seed);
    scene.zero(scene.begin, 4096);
    EXPECT_EQ(scene.opening(), Code::corrupt) << seed;
  }
}

TEST(SegmentLogTail, AStartRecordsTheEndThatItFinds) {
  TailScene scene(1);
  scene.crash(contract::Crash::process);
  ASSERT_EQ(scene.opening(), Code::ok);
  scene.crash(contract::Crash::power);
  scene.zero(scene.begin, 4096);
  EXPECT_EQ(scene.opening(), Code::corrupt);
}

// An operation that fails does not crash, so crashed() does not tell that the steps have ended.
TEST(SegmentLogTail, NoCrashLosesTheBytesOfATornRecord) {
  for (std::uint64_t cut = 1;; ++cut) {
    TailScene scene(1);
    scene.crash(contract::Crash::process);
    scene.files.flip(only_segment, scene.end - 100, 1);
    const std::string torn = scene.record();
    const std::uint64_t last = scene.files.operations() + cut;
    scene.files.crash_at(last);
    ASPEN_MAYBE(scene.opening() == Code::ok);
    const bool reached = scene.files.operations() >= last;
    scene.crash(contract::Crash::power, cut);
    ASSERT_EQ(open_sound(scene.files)->last(), Index(0));
    ASSERT_FALSE(scene.copies().empty()) << cut;
    EXPECT_EQ(scene.files.content("log/" + scene.copies().front()), torn) << cut;
    if (!reached) break;
  }
}

TEST(SegmentLogTail, ARecordWithoutAnIntactHeaderIsKeptToo) {
  TailScene scene(1);
  scene.crash(contract::Crash::process);
  scene.zero(scene.begin, record_header_bytes);
  const TornTail torn = open_sound(scene.files)->torn_tail().value();
  EXPECT_TRUE(torn.doubtful);
  EXPECT_NE(scene.files.content(torn.copy).find("first" + std::string(600, 'x')),
            std::string::npos);
  EXPECT_FALSE(open_sound(scene.files)->torn_tail());
}

TEST(SegmentLogTail, OnlyTheNewestCopiesStay) {
  TailScene scene(3);
  for (std::size_t i = 0; i < torn_files_max + 3; ++i) {
    scene.write("torn" + std::to_string(i), 0);
    scene.files.flip(only_segment, scene.end - 100, 1);
  }
  scene.log.reset();
  const TornTail torn = open_sound(scene.files)->torn_tail().value();
  ASSERT_EQ(scene.copies().size(), torn_files_max);
  EXPECT_EQ(torn.copy, "log/" + scene.copies().back());
  EXPECT_NE(scene.files.content("log/" + scene.copies().front()).find("torn3"), std::string::npos);
}

TEST(SegmentLogTail, DoubtfulBytesNeverEvictATornRecord) {
  TailScene scene(3);
  for (std::size_t i = 0; i < 2 * torn_files_max + 3; ++i) {
    scene.write("torn" + std::to_string(i), 0);
    if (i < torn_files_max) {
      scene.files.flip(only_segment, scene.end - 100, 1);
    } else {
      scene.zero(scene.begin, record_header_bytes);
    }
  }
  scene.log.reset();
  const TornTail last = open_sound(scene.files)->torn_tail().value();
  ASSERT_EQ(scene.copies().size(), 2 * torn_files_max);
  EXPECT_EQ(last.copy, "log/" + scene.copies().back());
  EXPECT_NE(scene.files.content("log/" + scene.copies().front()).find("torn0"), std::string::npos);
}

TEST(SegmentLogTail, OnAFullDiskASpareGivesWayOrNothingIsDropped) {
  TailScene scene(1);
  scene.crash(contract::Crash::process);
  scene.files.flip(only_segment, scene.end - 100, 1);
  const std::string torn = scene.record();
  scene.files.set_capacity(limits::log_segment_bytes_min);
  EXPECT_EQ(scene.opening(), Code::no_space);
  EXPECT_EQ(scene.record(), torn);
  scene.files.set_capacity(2 * limits::log_segment_bytes_min);
  scene.files.replace("log/spare-0000000000000009", std::string(limits::log_segment_bytes_min, 0));
  EXPECT_EQ(scene.files.content(open_sound(scene.files)->torn_tail().value().copy), torn);
}

// The fourth operation of this start is the first write of the copy.
Result<std::unique_ptr<SegmentLog>> open_on_full_volume(contract::SimFileSystem& files) {
  SegmentLogOptions options = simulated_options();
  options.overflow_directory = "data";
  files.fail_at(files.operations() + 4, Code::no_space);
  return SegmentLog::open(files, options);
}

TEST(SegmentLogTail, OnAFullVolumeTheCopyGoesToTheOtherOneAndNoCrashLosesIt) {
  for (std::uint64_t cut = 1;; ++cut) {
    TailScene scene(1);
    scene.crash(contract::Crash::process);
    scene.files.flip(only_segment, scene.end - 100, 1);
    const std::string torn = scene.record();
    const std::uint64_t last = scene.files.operations() + cut;
    scene.files.crash_at(last);
    ASPEN_MAYBE(open_on_full_volume(scene.files).has_value());
    const bool reached = scene.files.operations() >= last;
    scene.crash(contract::Crash::power, cut);
    if (scene.record() == torn) {
      ASSERT_TRUE(reached);
      ASSERT_TRUE(open_on_full_volume(scene.files).value()->torn_tail()) << cut;
    }
    const std::vector<std::string> kept = scene.files.list("data").value();
    ASSERT_EQ(kept.size(), 1U) << cut;
    EXPECT_EQ(scene.files.content("data/" + kept.front()), torn) << cut;
    EXPECT_TRUE(scene.copies().empty()) << cut;
    if (!reached) break;
  }
}

TEST(SegmentLogTail, AnAcceptedLossKeepsTheBytesAndChangesNoSegment) {
  TailScene scene(3);
  scene.crash(contract::Crash::process);
  scene.files.flip(only_segment, scene.end - 100, 1);
  const std::string before = scene.files.content(only_segment);
  SegmentLogOptions options = simulated_options();
  options.live_copy = true;
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(SegmentLog::open(scene.files, options).value()->last(), Index(0));
  ASSERT_EQ(scene.copies().size(), 1U);
  EXPECT_TRUE(scene.files.content("log/" + scene.copies().front()).starts_with(scene.record()));
  EXPECT_EQ(scene.files.content(only_segment), before);
}

struct ListedSegments final : SegmentWatch {
  void add(const std::string& path) override { paths.insert(path); }
  void forget(const std::string& path) override { EXPECT_EQ(paths.erase(path), 1U); }
  bool confirm(const std::string& path) override { return paths.contains(path) && !gone; }
  std::set<std::string> paths;
  bool gone = false;
};

TEST(SegmentLogTail, AWriteToAVanishedSegmentIsNotAcknowledged) {
  contract::SimFileSystem files;
  ListedSegments watch;
  SegmentLogOptions options = simulated_options();
  options.watch = &watch;
  auto log = SegmentLog::open(files, options).value();
  const auto write = [&log] {
    const LogId id{Term(1), log->last() + 1};
    Result<void> done = log->append({{}, {}, contract::make_entries(id, id.index, 1'000)});
    if (done) log->sync([&done](const Result<void>& synced) { done = synced; });
    return done.has_value();
  };
  for (int i = 0; i < 30; ++i) ASSERT_TRUE(write());
  EXPECT_TRUE(watch.paths.contains(only_segment));
  ASSERT_TRUE(log->purge(log->last()).has_value());
  EXPECT_EQ(watch.paths.size(), 1U);
  watch.gone = true;
  EXPECT_FALSE(write());
  log.reset();
  EXPECT_TRUE(watch.paths.empty());
}

}  // namespace
}  // namespace aspen::storage::wal
