#include "node/server/etcd/generations.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <string_view>
#include <vector>

#include "node/base/assert.h"
#include "node/server/etcd/fence.h"
#include "node/storage/data_directory/etcd_layout.h"
#include "node/storage/data_directory/file_identity_store.h"
#include "node/storage/data_directory/founding.h"
#include "node/storage/data_directory/small_file.h"

namespace aspen::etcd {

namespace {

// The marker's modification time: any write changes it. An even second suits every file system.
constexpr timespec marker_time{1'000'000'000, 0};

using data_directory::generation_of;

std::string marker_line(std::uint64_t generation, const struct stat& file) {
  return std::to_string(generation) + " " + std::to_string(file.st_ino) + "\n";
}

const char* describe_older(FileSystem& files, const std::string& older, const std::string& newest) {
  const Result<Identity> theirs = data_directory::FileIdentityStore(files, older).load();
  // An error may have named a missing file by a path that the next start has renamed.
  if (!theirs) {
    return "ignoring an older folder; if you put missing files back there, stop this member and "
           "move them to the folder with the highest number";
  }
  const Result<Identity> ours = data_directory::FileIdentityStore(files, newest).load();
  if (ours && ours->self == theirs->self)
    return "ignoring an older copy of this member's data; it can be deleted";
  return "ignoring an older folder with another member ID; check that this member serves your data "
         "before you delete it";
}

}  // namespace

Result<std::unique_ptr<FileLock>> lock_root(FileSystem& files, const std::string& root) {
  const std::string path = root + "/" + data_directory::lock_file;
  if (!path_exists(path)) return nullptr;
  return files.lock(path);
}

std::unique_ptr<StartFailure> lock_failure(const std::string& data_dir, const Error& error) {
  const std::string why =
      error.code == Code::unavailable
          ? " is in use by another process: stop that process"
          : ": expected a directory that this user can write: " + text_of(error);
  return std::make_unique<StartFailure>(StartFailure{exit_usage, "--data-dir " + data_dir + why});
}

std::unique_ptr<StartFailure> Generations::open(const std::string& data_dir) {
  const std::string flag = "--data-dir " + data_dir;
  Result<std::unique_ptr<FileLock>> locked = files_.create_directory(root_).and_then(
      [this] { return files_.lock(root_ + "/" + data_directory::lock_file); });
  if (!locked) return lock_failure(data_dir, locked.error());
  lock_ = std::move(*locked);
  const Result<std::vector<std::string>> folders = files_.list_directories(root_);
  if (!folders) return failure(flag, folders.error());
  for (const std::string& name : *folders) generation_ = std::max(generation_, generation_of(name));
  for (const std::string& name : *folders) {
    if (generation_of(name) == 0 || generation_of(name) == generation_) continue;
    log_.warn("node", describe_older(files_, root_ + "/" + name, directory()),
              {{"directory", root_ + "/" + name}});
  }
  const Result<void> begun = advance(directory()).and_then([this] { return write_marker(); });
  if (begun) return nullptr;
  auto failed = failure(flag, begun.error());
  if (begun.error().code == Code::no_space) failed->text += ": the disk is full; free some space";
  return failed;
}

bool is_live_copy(FileSystem& files, const std::string& root, std::uint64_t generation) {
  const std::string marker = root + marker_file;
  struct stat file {};
  if (::stat(marker.c_str(), &file) != 0) return false;
  const std::string text = data_directory::read_small_file(files, marker).value_or("");
  const std::uint64_t marked = generation_of(std::string_view(text).substr(0, text.find(' ')));
  if (marked != 0 && marked < generation) return false;
  return text != marker_line(generation, file) || file.st_mtim.tv_sec != marker_time.tv_sec;
}

Result<void> Generations::replace_by(const std::string& folder) {
  const std::string former = directory();
  if (Result<void> done = advance(folder); !done) return done;
  data_directory::clear_folder(files_, former);
  ASPEN_MAYBE(files_.remove_directory(former).has_value());
  return write_marker();
}

Result<void> Generations::advance(const std::string& from) {
  const std::string to = root_ + "/" + std::to_string(generation_ + 1);
  if (Result<void> done = generation_ == 0 ? files_.create_directory(to) : files_.rename(from, to);
      !done) {
    return done;
  }
  ++generation_;
  return files_.sync_directory(root_);
}

// A crash leaves the old marker or the whole new one. A rename keeps inode and time.
Result<void> Generations::write_marker() {
  const std::string fresh = marker() + ".new";
  ASPEN_MAYBE(files_.remove(fresh).has_value());
  const Result<std::unique_ptr<File>> file = files_.open(fresh, OpenMode::create_new);
  if (!file) return tl::unexpected(file.error());
  const auto failed = [] {
    return fail(Code::io_error, "cannot write the marker file", static_cast<std::uint64_t>(errno));
  };
  struct stat made {};
  if (::stat(fresh.c_str(), &made) != 0) return failed();
  const std::string line = marker_line(generation_, made);
  if (Result<void> written = (*file)->write(0, std::array{std::string_view(line)}); !written) {
    return written;
  }
  const std::array times{marker_time, marker_time};
  if (::utimensat(AT_FDCWD, fresh.c_str(), times.data(), 0) != 0) return failed();
  // File::sync() would leave the time out.
  marker_ = net::tcp::File(::open(fresh.c_str(), O_RDONLY | O_CLOEXEC));
  if (::fsync(marker_.get()) != 0) return failed();
  return files_.rename(fresh, marker()).and_then([this] { return files_.sync_directory(root_); });
}

bool Generations::replaced() const {
  struct stat own {};
  struct stat found {};
  if (::fstat(marker_.get(), &own) != 0 || ::stat(marker().c_str(), &found) != 0) return false;
  return found.st_ino != own.st_ino || found.st_mtim.tv_sec != marker_time.tv_sec;
}

void Generations::close() {
  const Result<void> closed =
      advance(directory()).and_then([this] { return files_.remove(marker()); });
  if (!closed) log_.warn("node", "cannot mark the data as closed", {{"error", closed.error()}});
}

}  // namespace aspen::etcd
