// A folder goes out of the way as a whole; one that is a volume of its own stays, and its files go.
#include "node/storage/data_directory/aside.h"

#include <gtest/gtest.h>

#include <cerrno>

#include "node/backup/file_system_decorator.h"
#include "tests/contract/sim_file_system.h"

namespace aspen::data_directory {
namespace {

// Files whose folder `d/log` is mounted, so that nobody can rename it.
class MountedLog final : public backup::FileSystemDecorator {
 public:
  using FileSystemDecorator::FileSystemDecorator;

  Result<void> rename(const std::string& from, const std::string& to) override {
    if (from == "d/log") return fail(Code::io_error, "cannot rename a file", EBUSY);
    return FileSystemDecorator::rename(from, to);
  }
};

class AsideTest : public testing::Test {
 protected:
  AsideTest() {
    EXPECT_TRUE(disk.create_directory("d/log").has_value());
    EXPECT_TRUE(disk.create_directory("d/removed-1").has_value());
    disk.replace("d/log/1.log", "entries");
    disk.replace("d/log/2.log", "more");
  }
  contract::SimFileSystem disk;
};

TEST_F(AsideTest, AFolderGoesAsAWhole) {
  ASSERT_TRUE(move_aside(disk, "d", "log", "removed-1/log").has_value());
  EXPECT_EQ(disk.content("d/removed-1/log/1.log"), "entries");
  EXPECT_TRUE(disk.list("d/log").value_or(std::vector<std::string>{}).empty());
}

TEST_F(AsideTest, AVolumeStaysAndItsFilesGo) {
  MountedLog mounted(disk);
  ASSERT_TRUE(move_aside(mounted, "d", "log", "removed-1/log").has_value());
  EXPECT_EQ(disk.list("d/log"), std::vector<std::string>{});
  EXPECT_EQ(disk.content("d/log/removed-1/2.log"), "more");
  // A start that was cut short does it again, with what is left.
  disk.replace("d/log/3.log", "late");
  ASSERT_TRUE(move_aside(mounted, "d", "log", "removed-1/log").has_value());
  EXPECT_EQ(disk.content("d/log/removed-1/3.log"), "late");
}

}  // namespace
}  // namespace aspen::data_directory
