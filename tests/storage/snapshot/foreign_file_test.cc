#include "node/storage/snapshot/foreign_file.h"

#include <gtest/gtest.h>

#include <string>

#include "node/storage/snapshot/container.h"
#include "tests/contract/sim_file_system.h"

namespace aspen::snapshot {
namespace {

using namespace std::string_literals;

std::string verdict(const std::string& content) {
  contract::SimFileSystem files;
  files.replace("backup", content);
  const auto verified = verify_container(files, "backup");
  EXPECT_FALSE(verified);
  return verified ? "" : verified.error().what;
}

TEST(ForeignFile, IsNamedForWhatItIs) {
  const std::string rest(4096, 'x');
  EXPECT_NE(verdict("\x1f\x8b\x08"s + rest).find("gunzip"), std::string::npos);
  EXPECT_NE(verdict("\x28\xb5\x2f\xfd"s + rest).find("unzstd"), std::string::npos);
  EXPECT_NE(verdict(std::string(257, 'x') + "ustar" + rest).find("tar -xf"), std::string::npos);
  EXPECT_EQ(verdict(""), "the file is empty");
  EXPECT_EQ(verdict(rest), "the file is not an Aspen snapshot");
}

TEST(ForeignFile, ASnapshotIsNoneWhateverItHolds) {
  std::string file(container_magic);
  file.resize(257, 'x');
  EXPECT_EQ(foreign_file(file + "ustar"), nullptr);
}

TEST(ForeignFile, AShortHeadIsNone) {
  for (std::size_t size = 0; size < 20; ++size) {
    EXPECT_EQ(foreign_file(std::string(size, 'A')), nullptr) << size;
  }
}

}  // namespace
}  // namespace aspen::snapshot
