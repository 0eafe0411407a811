// What is said through files: a mark that lies would have people switch too early.
#include "node/cli/replication/file_word.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace aspen::cli {
namespace {

class FileMarkTest : public testing::Test {
 protected:
  ~FileMarkTest() override { std::filesystem::remove(path_); }
  [[nodiscard]] bool there() const { return std::filesystem::exists(path_); }

  const std::string path_ = testing::TempDir() + "aspen-mark-" + std::to_string(::getpid());
};

TEST_F(FileMarkTest, IsThereWhileItHolds) {
  FileMark mark(path_);
  EXPECT_FALSE(there());
  mark.set(true);
  EXPECT_TRUE(there());
  mark.set(false);
  EXPECT_FALSE(there());
}

TEST_F(FileMarkTest, OfACommandThatWasKilledHoldsNoMore) {
  std::ofstream(path_) << "yes\n";
  const FileMark mark(path_);
  EXPECT_FALSE(there());
}

TEST_F(FileMarkTest, ANumberIsKnownToTheNextRun) {
  EXPECT_EQ(FileNumber(path_).read(), 0);
  FileNumber(path_).write(42);
  EXPECT_EQ(FileNumber(path_).read(), 42);
  FileNumber("").write(1);
  EXPECT_EQ(FileNumber("").read(), 0);
}

}  // namespace
}  // namespace aspen::cli
