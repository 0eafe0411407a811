#include "node/storage/data_directory/aside.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <vector>

#include "node/base/assert.h"

namespace aspen::data_directory {

bool is_volume(const std::string& folder) {
  struct statx found {};
  const bool there = ::statx(AT_FDCWD, folder.c_str(), 0, 0, &found) == 0;
  return there && (found.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

Result<void> move_aside(FileSystem& files, const std::string& directory, const std::string& folder,
                        const std::string& name) {
  ASPEN_ASSERT(!folder.empty() && !name.empty() && folder != name);
  const std::string from = directory + "/" + folder;
  const Result<void> renamed = files.rename(from, directory + "/" + name);
  const bool mounted =
      !renamed && (renamed.error().detail == EBUSY || renamed.error().detail == EXDEV);
  if (!mounted) return renamed;
  const std::size_t last = name.rfind('/');
  const std::string to = from + "/" + (last == std::string::npos ? name : name.substr(0, last));
  if (Result<void> made = files.create_directory(to); !made) return made;
  if (Result<void> durable = files.sync_directory(from); !durable) return durable;
  const Result<std::vector<std::string>> names = files.list(from);
  if (!names) return tl::unexpected<Error>(names.error());
  for (const std::string& each : *names) {
    const std::string end = "/" + each;
    if (Result<void> moved = files.rename(from + end, to + end); !moved) return moved;
  }
  const Result<void> durable = files.sync_directory(to);
  return durable ? files.sync_directory(from) : durable;
}

}  // namespace aspen::data_directory
