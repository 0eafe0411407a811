#include "node/storage/data_directory/directory_watch.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <cerrno>

#include "node/base/error.h"
#include "node/storage/data_directory/layout.h"

namespace aspen::data_directory {

namespace {

// Asks for no times or sizes: NFS would flush the file for them, and a local file system would
// update its inode at the next write. Possible errors: not_found, io_error (it does not tell).
Result<std::pair<std::uint64_t, std::uint64_t>> inode_at(const std::string& path) {
  struct statx found {};
  if (::statx(AT_FDCWD, path.c_str(), AT_STATX_DONT_SYNC, STATX_INO, &found) == 0) {
    return std::pair<std::uint64_t, std::uint64_t>(
        makedev(found.stx_dev_major, found.stx_dev_minor), found.stx_ino);
  }
  const bool gone = errno == ENOENT || errno == ENOTDIR || errno == ESTALE;
  return fail(gone ? Code::not_found : Code::io_error, "cannot stat a file");
}

}  // namespace

void DirectoryWatch::start() {
  add(directory_ + "/" + lock_file);
  const std::lock_guard lock(mutex_);
  files_[directory_ + "/" + identity_file] = std::nullopt;
  // A damaged state may lack it until its repair.
  const std::string format = directory_ + "/" + state_folder + "/FORMAT";
  if (inode_at(format)) files_[format] = std::nullopt;
}

void DirectoryWatch::add(const std::string& path) {
  const Result<Inode> inode = inode_at(path);
  const std::lock_guard lock(mutex_);
  files_[path] = inode ? std::optional(*inode) : std::nullopt;
}

void DirectoryWatch::forget(const std::string& path) {
  const std::lock_guard lock(mutex_);
  files_.erase(path);
}

bool DirectoryWatch::is_in_place(const std::string& path) const {
  const auto known = files_.find(path);
  if (known == files_.end()) return true;
  const Result<Inode> found = inode_at(path);
  if (found ? known->second.value_or(*found) == *found : found.error().code != Code::not_found) {
    return true;
  }
  on_loss_(path);
  return false;
}

// The log may be on another volume than the rest.
bool DirectoryWatch::confirm(const std::string& path) {
  const std::lock_guard lock(mutex_);
  return is_in_place(path) && is_in_place(directory_ + "/" + lock_file);
}

// One file at a time, so that a long log does not hold up a sync.
void DirectoryWatch::check_all() {
  for (std::string last;;) {
    const std::lock_guard lock(mutex_);
    const auto next = files_.upper_bound(last);
    if (next == files_.end() || !is_in_place(next->first)) return;
    last = next->first;
  }
}

}  // namespace aspen::data_directory
