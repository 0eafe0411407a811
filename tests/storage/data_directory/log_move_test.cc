// Goal: no power loss during a move of the log, to or from a --wal-dir, loses a synced entry.
#include "node/storage/data_directory/log_move.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <span>
#include <utility>

#include "node/backup/file_system_decorator.h"
#include "node/port/files.h"
#include "node/storage/data_directory/file_identity_store.h"
#include "node/storage/data_directory/log_location.h"
#include "node/storage/wal/segment_log.h"
#include "tests/contract/log_store_samples.h"
#include "tests/contract/sim_file_system.h"
#include "tests/support/temporary_folder.h"

namespace aspen::data_directory {
namespace {

// Adds directories to the simulated disk: a power loss deletes each one whose parent was not synced
// since its creation. The survey of a start also looks at the machine, so they are created there
// too, and stay empty.
class VolatileFolders final : public backup::FileSystemDecorator {
 public:
  VolatileFolders(contract::SimFileSystem& disk, const std::string& root)
      : FileSystemDecorator(disk), disk_(disk), existing_{root} {}

  Result<void> create_directory(const std::string& path) override {
    return disk_.create_directory(path).map([&] {
      for (std::string at = path; existing_.insert(at).second; at = directory_of(at)) {
        unsynced_.insert(at);
      }
      std::filesystem::create_directories(path);
    });
  }
  Result<void> remove_directory(const std::string& path) override {
    return disk_.remove_directory(path).map([&] {
      existing_.erase(path);
      unsynced_.erase(path);
    });
  }
  Result<void> rename(const std::string& from, const std::string& to) override {
    if (existing_.contains(from)) existing_.insert(to);  // the disk decides if the rename survives
    return disk_.rename(from, to);
  }
  Result<void> sync_directory(const std::string& path) override {
    return disk_.sync_directory(path).map([&] {
      std::erase_if(unsynced_, [&](const std::string& each) { return directory_of(each) == path; });
    });
  }

  void restart(contract::Crash crash, Prng& prng) {
    disk_.restart(crash, prng);
    if (crash == contract::Crash::process) return;
    for (const std::string& folder : std::exchange(unsynced_, {})) lose(folder);
  }

 private:
  void lose(const std::filesystem::path& folder) {
    const std::string inside = folder / "";
    const std::set<std::string> before = existing_;
    for (const std::string& each : before) {
      if (each.starts_with(inside)) lose(each);
    }
    const std::vector<std::string> names = disk_.list(folder).value();
    for (const std::string& name : names) disk_.replace(folder / name, std::nullopt);
    existing_.erase(folder);
  }

  contract::SimFileSystem& disk_;
  std::set<std::string> existing_;
  std::set<std::string> unsynced_;
};

// A member whose log of three segments is in log/.
struct MoveScene {
  MoveScene(const support::TemporaryFolder& folder, std::uint64_t seed)
      : root(std::filesystem::canonical(folder.path())), prng(seed) {
    identity.cluster = ClusterId(5);
    identity.self = {NodeId(7), {0xabc, 0xdef}};
    identity.name = "n1";
    EXPECT_TRUE(files.create_directory(data) && files.sync_directory(root));
    EXPECT_TRUE(FileIdentityStore(files, data).save(identity));
    EXPECT_TRUE(serves("", 7));
    identity.started = true;
    disk.replace(data + "/log/torn.new", "left by a crash");
  }

  // Starts the member, and writes. False if it refuses or crashes; the test fails if it starts
  // without an entry that was synced.
  bool serves(const std::string& wal_dir, int writes = 1) {
    // As aspen-etcd, which makes no link: the simulated disk has none.
    if (place_log(files, sink, {data, identity, wal_dir, true})) return false;
    storage::wal::SegmentLogOptions options;
    options.directory = current_log();
    options.cluster = identity.cluster;
    options.self = identity.self;
    options.segment_bytes = limits::log_segment_bytes_min;
    options.preparation = storage::wal::Preparation::in_line;
    if (identity.started) options.creation = storage::wal::Creation::never;
    const auto log = storage::wal::SegmentLog::open(files, options);
    if (!log || disk.crashed()) return false;
    expect_synced_entries(**log);
    bool done = true;
    for (int i = 0; done && i < writes; ++i) done = write(**log);
    return done;
  }

  static Entry entry_at(Index index) {
    return contract::make_entries({Term(1), index}, index, index <= Index(7) ? 4'000 : 50).front();
  }
  void expect_synced_entries(const LogStore& log) const {
    ASSERT_GE(log.last(), synced);
    for (Index at(1); at <= synced; at = at + 1) {
      ASSERT_TRUE(log.read(at, at, UINT64_MAX).value().front().payload.view() ==
                  entry_at(at).payload.view());
    }
  }
  bool write(LogStore& log) {
    bool done = log.append({{}, {}, {entry_at(log.last() + 1)}}).has_value();
    if (done) log.sync([&done](const Result<void>& result) { done = result.has_value(); });
    if (done) synced = log.last();
    return done;
  }

  // Ends `steps` in their operation number `cut`, or after their last one. True in the first case.
  template <typename Steps>
  bool crash_in(std::uint64_t cut, contract::Crash kind, const Steps& steps) {
    const std::uint64_t last = disk.operations() + cut;
    disk.crash_at(last);
    steps();
    files.restart(kind, prng);
    return disk.operations() >= last;  // not crashed(): an operation that fails does not crash
  }

  [[nodiscard]] std::string current_log() { return log_directory_of(files, data); }
  [[nodiscard]] std::string folder_for(const std::string& wal_dir) const {
    return wal_dir.empty() ? data + "/log"
                           : wal_dir + "/aspen-log-" + to_hex(identity.self.incarnation);
  }

  // As `cp -a`, which syncs nothing.
  bool copy_log(const std::string& from, const std::filesystem::path& to) {
    const auto names = files.list(from);
    return names && files.create_directory(to) &&
           std::ranges::all_of(*names, [&](const std::string& name) {
             const std::string content = read_content(files, from + "/" + name).value_or("");
             const std::string_view part = content;
             const auto file = files.open(to / name, OpenMode::create_new);
             return file && (*file)->write(0, std::span(&part, 1));
           });
  }
  // As `sync`, for that copy.
  bool sync_copy(const std::string& folder) {
    bool done = sync_segments(files, folder).has_value();
    for (std::string at = folder; done && at.starts_with(root); at = directory_of(at)) {
      done = files.sync_directory(at).has_value();
    }
    return done;
  }
  // The steps of the manual, from `wal` to another --wal-dir or, without one, back to log/.
  bool move_by_hand(const std::string& wal_dir) {
    const std::string from = folder_for(wal);
    return copy_log(from, folder_for(wal_dir)) && sync_copy(folder_for(wal_dir)) &&
           files.remove(data + "/log-location") && serves(wal_dir) && remove_log(files, from);
  }

  const std::string root;
  const std::string data = root + "/data";
  const std::string wal = root + "/fast/wal";
  contract::SimFileSystem disk;
  VolatileFolders files{disk, root};
  Prng prng;
  NullLog sink;
  Identity identity;
  Index synced;
};

class LogMove : public testing::Test {
 protected:
  // The power loss in the second start finds what the end of a process left only in memory.
  // True if the first crash came before the last step.
  bool start_twice(std::uint64_t first, std::uint64_t second, std::uint64_t seed) {
    SCOPED_TRACE(testing::Message() << "cuts " << first << " and " << second << ", seed " << seed);
    MoveScene scene(folder_, (first * 100 + second) * 100 + seed);
    const auto kind = seed == 0 ? contract::Crash::power : contract::Crash::process;
    const bool crashed = scene.crash_in(first, kind, [&] { scene.serves(scene.wal); });
    // Without the flag, a start undoes the move or refuses.
    scene.crash_in(second, contract::Crash::power,
                   [&] { scene.serves(seed == 1 ? "" : scene.wal); });
    EXPECT_TRUE(scene.serves(scene.wal));
    EXPECT_EQ(scene.current_log(), scene.folder_for(scene.wal));
    EXPECT_TRUE(scene.files.list_directories(scene.data)->empty());
    return crashed;
  }

  // True if the power loss came before the last step.
  bool move_by_hand(bool back, std::uint64_t cut, std::uint64_t seed) {
    SCOPED_TRACE(testing::Message() << "back " << back << ", cut " << cut << ", seed " << seed);
    MoveScene scene(folder_, cut * 100 + seed);
    const std::string wal_dir = back ? "" : scene.root + "/other/wal";
    EXPECT_TRUE(scene.serves(scene.wal));
    const bool crashed =
        scene.crash_in(cut, contract::Crash::power, [&] { scene.move_by_hand(wal_dir); });
    // A service that starts at boot has either flag. It has all entries or refuses.
    scene.serves(seed % 2 == 0 ? scene.wal : wal_dir);
    if (scene.current_log() == scene.folder_for(scene.wal)) {
      EXPECT_TRUE(remove_with_files(scene.files, scene.folder_for(wal_dir)));
      EXPECT_TRUE(scene.move_by_hand(wal_dir));
    }
    EXPECT_TRUE(scene.serves(wal_dir));
    return crashed;
  }

  support::TemporaryFolder folder_;
};

TEST_F(LogMove, APowerLossAtAnyStepOfTheMoveToAWalDirLosesNoSyncedEntry) {
  bool crashed = true;
  for (std::uint64_t first = 1; crashed && !HasFailure(); ++first) {
    // Within so many operations a start has undone or finished the move before it.
    for (std::uint64_t second = 1; second <= 16; ++second) {
      for (std::uint64_t seed = 0; seed < 4; ++seed) crashed = start_twice(first, second, seed);
    }
  }
}

TEST_F(LogMove, APowerLossAtAnyStepOfTheMoveFromAWalDirLosesNoSyncedEntry) {
  for (const bool back : {true, false}) {
    bool crashed = true;
    for (std::uint64_t cut = 1; crashed && !HasFailure(); ++cut) {
      for (std::uint64_t seed = 0; seed < 8; ++seed) crashed = move_by_hand(back, cut, seed);
    }
  }
}

TEST_F(LogMove, AStartMakesALogDurableThatWasMovedWithoutASync) {
  for (std::uint64_t seed = 0; seed < 16; ++seed) {
    SCOPED_TRACE(seed);
    MoveScene scene(folder_, seed);
    const std::string wal_dir = seed % 2 == 0 ? "" : scene.root + "/other/wal";
    ASSERT_TRUE(scene.serves(scene.wal));
    ASSERT_TRUE(scene.copy_log(scene.folder_for(scene.wal), scene.folder_for(wal_dir)));
    ASSERT_TRUE(remove_log(scene.files, scene.folder_for(scene.wal)));
    ASSERT_TRUE(scene.files.remove(scene.data + "/log-location"));
    ASSERT_TRUE(scene.serves(wal_dir));
    scene.files.restart(contract::Crash::power, scene.prng);
    EXPECT_TRUE(scene.serves(wal_dir));
  }
}

}  // namespace
}  // namespace aspen::data_directory
