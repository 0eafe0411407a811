#include "node/backup/scratch.h"

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <mutex>
#include <vector>

#include "node/backup/failure.h"
#include "node/platform/posix/file_system.h"
#include "node/port/files.h"
#include "node/storage/snapshot/container.h"

namespace aspen::backup {
namespace {

constexpr std::string_view scratch_prefix = ".aspen-check-";
constexpr std::uint64_t scratch_spare_bytes = 4 * 1024 * 1024;
constexpr const char* scratch_advice = "set TMPDIR to a writable folder with enough free space";

// A folder gets its lock file under this name only once the lock is held.
std::string scratch_lock(const std::string& folder) {
  return folder + "/owner";
}

void remove_abandoned(FileSystem& files, const std::string& parent) {
  for (const auto& name : files.list_directories(parent).value_or(std::vector<std::string>())) {
    if (!name.starts_with(scratch_prefix)) continue;
    const std::string folder = (std::filesystem::path(parent) / name).string();
    std::error_code ignored;
    if (!std::filesystem::exists(scratch_lock(folder), ignored)) continue;
    if (files.lock(scratch_lock(folder))) std::filesystem::remove_all(folder, ignored);
  }
}

Result<std::unique_ptr<Scratch>> scratch_in(const std::string& parent, std::uint64_t size_bytes,
                                            const std::stop_token& stop) {
  platform::posix::PosixFileSystem files;
  remove_abandoned(files, parent);
  std::string path = parent + "/" + std::string(scratch_prefix) + "XXXXXX";
  // A signal ends the process after the stop callbacks, so it waits until the folder has its own.
  std::mutex creating;
  const std::stop_callback waits(stop, [&creating] { const std::scoped_lock done(creating); });
  const std::scoped_lock held(creating);
  if (::mkdtemp(path.data()) == nullptr) {
    const int number = errno;
    const bool full = number == ENOSPC || number == EDQUOT;
    return fail(full ? Code::no_space : Code::permission_denied, "",
                static_cast<std::uint64_t>(number));
  }
  auto lock = files.lock(path + "/new");
  Result<void> owned =
      lock ? files.rename(path + "/new", scratch_lock(path)) : tl::unexpected<Error>(lock.error());
  auto scratch = std::make_unique<Scratch>(path, lock ? std::move(*lock) : nullptr, stop);
  if (!owned) return tl::unexpected<Error>(owned.error());
  const auto free = files.free_bytes(path);
  if (free && *free < size_bytes + scratch_spare_bytes) {
    return fail(Code::no_space, "not enough free space");
  }
  return scratch;
}

}  // namespace

Outcome<std::unique_ptr<Scratch>> Scratch::make(const BackupStore& store, const std::string& backup,
                                                std::uint64_t size_bytes,
                                                const std::stop_token& stop) {
  // Plain text must not reach the storage that holds encrypted backups.
  if (store.is_local() && !store.keys()) {
    // The backup that is being saved needs the same space again.
    std::error_code ignored;
    const bool saved = std::filesystem::exists(backup, ignored);
    auto beside = scratch_in(directory_of(backup), saved ? size_bytes : 2 * size_bytes, stop);
    if (beside) return std::move(*beside);
  }
  const char* const variable = std::getenv("TMPDIR");
  const bool named = variable != nullptr && *variable != '\0';
  const std::string parent = named ? variable : "/tmp";
  auto scratch = scratch_in(parent, size_bytes, stop);
  if (scratch) return std::move(*scratch);
  Failure failure = file_failure(parent, scratch.error());
  failure.message += ": verifying the backup needs " + std::to_string((size_bytes >> 20U) + 5) +
                     " MiB in this folder; " + scratch_advice;
  if (failure.code == Code::no_space) return tl::unexpected(std::move(failure));
  failure.code = named ? Code::permission_denied : Code::unsupported;
  if (!named) scratch = scratch_in("/dev/shm", size_bytes, stop);
  if (scratch) return std::move(*scratch);
  return tl::unexpected(std::move(failure));
}

Failure Scratch::failure(const Error& error) const {
  Failure failure = file_failure(directory_of(path_), error);
  failure.message += std::string(": cannot verify the backup in this folder; ") + scratch_advice;
  return failure;
}

void Scratch::remove() const {
  // Another thread may still create files.
  constexpr int attempts = 3;
  std::error_code error;
  for (int attempt = 0; attempt < attempts; ++attempt) {
    std::filesystem::remove_all(path_, error);
    if (!error) return;
  }
}

}  // namespace aspen::backup
