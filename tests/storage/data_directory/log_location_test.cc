// Goal: a start finds this member's log or refuses, wherever a move was cut short.
#include "node/storage/data_directory/log_location.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "node/platform/posix/file_system.h"
#include "node/port/files.h"
#include "node/storage/data_directory/file_identity_store.h"
#include "tests/storage/data_directory/dying_files.h"
#include "tests/support/temporary_folder.h"

namespace aspen::data_directory {
namespace {

// A started member with a log of two segments in log/.
struct LogScene {
  LogScene() {
    identity.cluster = ClusterId(5);
    identity.self = {NodeId(7), {0xabc, 0xdef}};
    identity.name = "n1";
    identity.started = true;
    EXPECT_TRUE(files.create_directory(data + "/log"));
    EXPECT_TRUE(FileIdentityStore(files, data).save(identity));
    for (const char* name : segments) EXPECT_TRUE(create_file(files, data + "/log" + name, name));
  }
  // The refusal, if there is one.
  [[nodiscard]] std::string start(const std::string& wal_dir) {
    const auto failed = place_log(files, log, {data, identity, wal_dir});
    return failed ? failed->text : "";
  }
  [[nodiscard]] bool has_log_in(const std::string& path) {
    for (const char* name : segments) {
      if (read_content(files, path + name) != std::string(name)) return false;
    }
    return true;
  }

  static constexpr const char* segments[] = {"/0000000000000001.log", "/0000000000000002.log"};
  support::TemporaryFolder folder;
  const std::string root = std::filesystem::canonical(folder.path());
  const std::string data = root + "/data";
  const std::string wal = root + "/fast/wal";
  platform::posix::PosixFileSystem files;
  NullLog log;
  Identity identity;
};

bool mentions(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

TEST(LogLocation, AMoveThatIsCutShortAtAnyStepLosesNothing) {
  for (int operations = 0;; ++operations) {
    SCOPED_TRACE(operations);
    LogScene scene;
    DyingFiles dying(scene.files, operations);
    const auto failed = place_log(dying, scene.log, {scene.data, scene.identity, scene.wal});
    // As release 0.5.0, which finds all of the log or none of it.
    ASSERT_TRUE(scene.files.create_directory(scene.data + "/log"));
    const bool whole = scene.has_log_in(scene.data + "/log");
    EXPECT_TRUE(whole || scene.files.list(scene.data + "/log")->empty());
    if (operations % 2 == 0 && scene.start("").empty()) {
      EXPECT_TRUE(scene.has_log_in(scene.data + "/log"));
    }
    ASSERT_EQ(scene.start(scene.wal), "");
    const std::string found = log_directory_of(scene.files, scene.data);
    EXPECT_TRUE(found.starts_with(scene.wal + "/") && scene.has_log_in(found));
    EXPECT_TRUE(scene.has_log_in(scene.data + "/log"));
    EXPECT_TRUE(scene.files.list_directories(scene.data)->empty());
    if (dying.died()) continue;
    EXPECT_EQ(failed, nullptr);
    break;
  }
}

TEST(LogLocation, AForgottenChangedOrUnmountedDirectoryIsRefusedByName) {
  LogScene scene;
  ASSERT_EQ(scene.start(scene.wal), "");
  const std::string other = scene.root + "/other";
  EXPECT_TRUE(mentions(scene.start(""), "start it with --wal-dir " + scene.wal));
  EXPECT_TRUE(mentions(scene.start(other), "start it with --wal-dir " + scene.wal));
  EXPECT_FALSE(std::filesystem::exists(other));
  std::filesystem::rename(scene.wal, other);
  EXPECT_TRUE(mentions(scene.start(scene.wal), "is missing: it was in " + scene.wal));
  EXPECT_FALSE(std::filesystem::exists(scene.wal));
  EXPECT_EQ(scene.start(other + "/"), "");
  EXPECT_TRUE(scene.has_log_in(scene.data + "/log"));
}

TEST(LogLocation, AnotherMembersLogIsNeverUsedOrReplaced) {
  LogScene first;
  ASSERT_EQ(first.start(first.wal), "");
  LogScene second;
  second.identity.self.incarnation.low += 1;
  EXPECT_TRUE(mentions(second.start(first.wal), "the member with --data-dir " + first.data));
  EXPECT_TRUE(mentions(first.start(second.data + "/log"), "start it with"));
  EXPECT_TRUE(mentions(second.start(first.data + "/log"), "the log folder of a member"));
  EXPECT_TRUE(mentions(second.start(second.data + "/log/wal"), "outside"));
  EXPECT_TRUE(second.has_log_in(second.data + "/log"));
}

TEST(LogLocation, ALogWithoutItsDataDirectoryStopsANewNodeButNotARestoredOne) {
  LogScene scene;
  ASSERT_EQ(scene.start(scene.wal), "");
  const std::string former = log_directory_of(scene.files, scene.data);
  std::filesystem::remove_all(scene.data);
  ASSERT_TRUE(scene.files.create_directory(scene.data));
  scene.identity = {};
  scene.identity.self.incarnation = {1, 2};
  EXPECT_TRUE(mentions(scene.start(scene.wal), "delete " + former));
  scene.identity.cluster = ClusterId(6);
  EXPECT_EQ(scene.start(scene.wal), "");
  EXPECT_TRUE(scene.has_log_in(former));
}

TEST(LogLocation, ACopyThatFollowedTheLinkDoesNotOverwriteTheLog) {
  LogScene scene;
  ASSERT_EQ(scene.start(scene.wal), "");
  std::filesystem::remove(scene.data + "/log");
  std::filesystem::copy(log_directory_of(scene.files, scene.data), scene.data + "/log");
  EXPECT_TRUE(mentions(scene.start(scene.wal), "two logs"));
  std::filesystem::remove(scene.data + "/log-location");
  EXPECT_TRUE(mentions(scene.start(scene.wal), "two logs"));
  EXPECT_EQ(scene.start(""), "");
}

TEST(LogLocation, ACopyWithItsOwnLogIsToldToDropTheFlagOfItsOriginal) {
  LogScene scene;
  ASSERT_EQ(scene.start(scene.wal), "");
  const std::string copy = scene.root + "/copy";
  // It follows the link to the log.
  std::filesystem::copy(scene.data, copy, std::filesystem::copy_options::recursive);
  const auto start_copy = [&](const std::string& wal_dir) {
    const auto failed = place_log(scene.files, scene.log, {copy, scene.identity, wal_dir});
    return failed ? failed->text : "";
  };
  const std::string finding = "--wal-dir " + scene.wal + ": the data directory is a copy of " +
                              scene.data + ", and has a log of its own: ";
  EXPECT_EQ(start_copy(scene.wal),
            finding + "delete " + copy + "/log-location, and start it without --wal-dir");
  std::filesystem::remove(copy + "/log-location");
  EXPECT_EQ(start_copy(scene.wal), finding + "start it without --wal-dir");
  EXPECT_EQ(start_copy(""), "");
  EXPECT_TRUE(scene.has_log_in(copy + "/log"));
  EXPECT_EQ(scene.start(scene.wal), "");
  EXPECT_TRUE(scene.has_log_in(scene.data + "/log"));
}

TEST(LogLocation, ALinkThatTheUserMadeKeepsWorking) {
  LogScene scene;
  const std::string wal = scene.root + "/wal";
  std::filesystem::rename(scene.data + "/log", wal);
  std::filesystem::create_directory_symlink(wal, scene.data + "/log");
  ASSERT_TRUE(create_file(scene.files, wal + "/aspen.wal", "a fence"));
  ASSERT_EQ(scene.start(""), "");
  EXPECT_TRUE(scene.has_log_in(scene.data + "/log"));
  ASSERT_EQ(scene.start(wal), "");
  EXPECT_TRUE(scene.has_log_in(scene.data + "/log"));
  EXPECT_EQ(scene.files.list(wal).value(), std::vector<std::string>{"aspen.wal"});
}

}  // namespace
}  // namespace aspen::data_directory
