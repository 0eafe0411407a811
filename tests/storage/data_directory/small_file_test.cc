#include "node/storage/data_directory/small_file.h"

#include <gtest/gtest.h>

#include "node/base/limits.h"
#include "tests/contract/sim_file_system.h"

namespace aspen::data_directory {
namespace {

TEST(SmallFile, ASmallFileIsReplacedAsAWhole) {
  contract::SimFileSystem files;
  EXPECT_EQ(read_small_file(files, "data/identity").error().code, Code::not_found);
  ASSERT_TRUE(write_small_file(files, "data/identity", "one").has_value());
  ASSERT_TRUE(write_small_file(files, "data/identity", "two").has_value());
  EXPECT_EQ(read_small_file(files, "data/identity").value(), "two");
  EXPECT_EQ(files.list("data").value(), std::vector<std::string>{"identity"});
}

// Its size may come from somebody else.
TEST(SmallFile, ATooLargeSmallFileIsRefusedAndTheOldOneStays) {
  contract::SimFileSystem files;
  ASSERT_TRUE(write_small_file(files, "data/identity", "one").has_value());
  const std::string large(limits::small_file_bytes_max + 1, 'x');
  EXPECT_EQ(write_small_file(files, "data/identity", large).error().code, Code::invalid_argument);
  EXPECT_EQ(read_small_file(files, "data/identity").value(), "one");
  EXPECT_TRUE(write_small_file(files, "data/identity", large.substr(1)).has_value());
}

// Goal: a power loss at any operation leaves the old or the new content, and the new one once the
// write returned.
TEST(SmallFile, APowerLossLeavesTheOldOrTheNewContent) {
  for (std::uint64_t cut = 1; cut <= 6; ++cut) {
    for (std::uint64_t seed = 0; seed < 50; ++seed) {
      SCOPED_TRACE("cut at " + std::to_string(cut) + ", seed " + std::to_string(seed));
      Prng prng(seed);
      contract::SimFileSystem files;
      ASSERT_TRUE(write_small_file(files, "dir/f", "the old content").has_value());
      files.crash_at(files.operations() + cut);
      const bool written = write_small_file(files, "dir/f", "new").has_value();
      files.restart(contract::Crash::power, prng);
      const auto found = read_small_file(files, "dir/f");
      ASSERT_TRUE(found.has_value());
      EXPECT_TRUE(*found == "new" || (!written && *found == "the old content")) << *found;
      EXPECT_TRUE(write_small_file(files, "dir/f", "again").has_value());
    }
  }
}

}  // namespace
}  // namespace aspen::data_directory
