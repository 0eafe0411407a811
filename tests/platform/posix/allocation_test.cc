// Errors that no local file system produces on demand. This program replaces two libc functions.
#include <dlfcn.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "node/platform/posix/file_system.h"
#include "tests/support/temporary_folder.h"

namespace {

// The errno of the next call; 0 if it succeeds.
thread_local int next_allocation_error = 0;
thread_local int next_sync_error = 0;

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name)
extern "C" int posix_fallocate(int fd, off_t offset, off_t size_bytes) {
  if (next_allocation_error != 0) return std::exchange(next_allocation_error, 0);
  const auto real = reinterpret_cast<decltype(&posix_fallocate)>(::dlsym(RTLD_NEXT, __func__));
  return real(fd, offset, size_bytes);
}

extern "C" int fdatasync(int fd) {
  if (next_sync_error == 0) return ::fsync(fd);
  errno = std::exchange(next_sync_error, 0);
  return -1;
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)

namespace aspen::platform::posix {
namespace {

class PosixAllocation : public testing::Test {
 protected:
  std::unique_ptr<File> create() {
    return files_.open(folder_.path() + "/" + std::to_string(++count_), OpenMode::create_new)
        .value();
  }
  // As the log prepares a spare segment.
  Code allocate(std::uint64_t size_bytes) {
    const auto file = create();
    const auto made = file->allocate_zeroed(size_bytes).and_then([&] { return file->sync(); });
    return made ? Code::ok : made.error().code;
  }

  support::TemporaryFolder folder_;
  PosixFileSystem files_;
  int count_ = 0;
};

TEST_F(PosixAllocation, AnInterruptedAllocationIsRepeated) {
  next_allocation_error = EINTR;
  EXPECT_EQ(allocate(4096), Code::ok);
  EXPECT_EQ(next_allocation_error, 0);
}

TEST_F(PosixAllocation, ASyncOfZerosWithoutSpaceIsAFullDisk) {
  for (const std::uint64_t size_bytes : {4096U, 5U * 1024 * 1024}) {
    for (const int error : {ENOSPC, EDQUOT, EIO}) {
      next_sync_error = error;
      EXPECT_EQ(allocate(size_bytes), error == EIO ? Code::io_error : Code::no_space);
    }
  }
}

TEST_F(PosixAllocation, ASyncOfDataWithoutSpaceIsAnIoError) {
  next_sync_error = ENOSPC;
  EXPECT_EQ(create()->sync().error().code, Code::io_error);
}

}  // namespace
}  // namespace aspen::platform::posix
