#include "node/backup/snapshot.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <utility>

#include "node/backup/failure.h"
#include "node/backup/file_system_decorator.h"
#include "node/backup/scratch.h"
#include "node/platform/posix/clock.h"
#include "node/platform/posix/entropy.h"
#include "node/port/files.h"
#include "node/storage/etcd_files/etcd_backup.h"
#include "node/storage/etcd_files/replay.h"
#include "node/storage/snapshot/container.h"

namespace aspen::backup {
namespace {

// A restore reads its file twice: first for the checksum, then for the content.
class MeteredFile final : public ReadOnlyFile {
 public:
  MeteredFile(std::unique_ptr<File> file, const Meter& meter,
              std::atomic<std::uint64_t>& read_bytes)
      : ReadOnlyFile(file->size_bytes().value_or(0), {Code::unsupported, "the file is read-only"}),
        file_(std::move(file)),
        meter_(meter),
        read_bytes_(read_bytes) {}

  Result<std::size_t> read(std::uint64_t offset, std::span<char> space) const override {
    Result<std::size_t> got = file_->read(offset, space);
    const std::uint64_t sum = read_bytes_ += got.value_or(0);
    meter_(sum < size_bytes_ ? Measure{"verifying", sum, size_bytes_}
                             : Measure{"restoring", sum - size_bytes_, size_bytes_});
    return got;
  }

 private:
  const std::unique_ptr<File> file_;
  const Meter& meter_;
  std::atomic<std::uint64_t>& read_bytes_;
};

// Measures the reads of one file.
class MeteredFiles final : public FileSystemDecorator {
 public:
  MeteredFiles(FileSystem& files, std::string path, const Meter& meter)
      : FileSystemDecorator(files), path_(std::move(path)), meter_(meter) {}

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override {
    auto file = FileSystemDecorator::open(path, mode);
    if (!file || !meter_ || path != path_) return file;
    return std::make_unique<MeteredFile>(std::move(*file), meter_, read_bytes_);
  }

 private:
  const std::string path_;
  const Meter& meter_;
  std::atomic<std::uint64_t> read_bytes_ = 0;
};

// Of the directory that a snapshot is restored to.
Failure directory_failure(const std::string& directory, const Error& error) {
  Failure failure = file_failure("--data-dir " + directory, error);
  if (error.code == Code::already_exists) {
    failure.message += ": use a new or empty directory";
  }
  return failure;
}

// Of a file of changes behind the snapshot, which is sound: no other one would do better.
Failure changes_failure(const BackupStore& store, const data_directory::RestoreFailure& failure) {
  Failure out = store.read_failure(failure.path, failure.error);
  out.message += ". Without this change log, a restore is possible up to --revision " +
                 std::to_string(failure.reached);
  out.code = Code::failed_precondition;
  return out;
}

// The state is checked once it is in the directory, but its damage is the file's.
bool is_of_content(const Error& error) {
  return error.code == Code::corrupt || error.code == Code::unsupported;
}

// bbolt holds an flock on its database for as long as etcd runs.
bool is_in_use(const std::string& file) {
  const int fd = ::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return false;
  const bool locked = ::flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  ::close(fd);
  return locked;
}

// Also replays the WAL, if the file is the database of an etcd member.
tl::expected<RestoredSnapshot, data_directory::RestoreFailure> restore_file(
    const BackupStore& store, FileSystem& files, data_directory::RestoreRequest request) {
  platform::posix::PosixEntropy entropy;
  etcd_files::Replayed replayed;
  const bool was_in_use = is_in_use(request.file);
  request.catch_up = [&](const etcd_files::EtcdBackup& database, StateStore& state) {
    if (database.is_snapshot()) return Result<void>();
    // Its pages may be of several commits, so that no position in the WAL matches them.
    if (was_in_use || is_in_use(request.file)) {
      replayed.gap = "etcd is running on it, so the copy may be inconsistent";
      return Result<void>();
    }
    // etcd keeps member/wal beside member/snap/db.
    const auto wal = store.is_local() ? etcd_files::WalReader::open(
                                            files, directory_of(request.file) + "/../wal")
                                      : Result<etcd_files::WalReader>(fail(Code::not_found, ""));
    return etcd_files::replay_available(database, wal, state, entropy)
        .map([&replayed](const etcd_files::Replayed& result) { replayed = result; });
  };
  request.now = platform::posix::PosixClock().wall();
  const auto restored = data_directory::restore(files, entropy, request);
  if (!restored) return tl::unexpected(restored.error());
  RestoredSnapshot out{*restored, std::nullopt, replayed.requests};
  if (replayed.gap == nullptr) return out;
  out.warning = std::string("this file is a member's database, and ") + replayed.gap +
                ": if etcd was killed or still running, acknowledged writes may be missing. Start "
                "etcd on its data directory and use `etcdctl snapshot save`";
  return out;
}

// Every entry is read.
Outcome<VerifiedSnapshot> verify_etcd(BackupStore& store, const std::string& file,
                                      const RestoredSnapshot& trial) {
  const auto backup = etcd_files::EtcdBackup::open(store.files(), file);
  if (!backup) return tl::unexpected(store.read_failure(file, backup.error()));
  std::int64_t revision = backup->compacted();
  std::uint64_t changes = 0;
  const auto walked = backup->walk([&](const etcd_files::EtcdBackup::Change& change) {
    revision = std::max(revision, change.revision);
    ++changes;
    return Result<void>();
  });
  if (!walked) return tl::unexpected(store.read_failure(file, walked.error()));
  EtcdSnapshot found{revision, backup->compacted(), changes, backup->leases().size(),
                     trial.warning};
  if (found.warning || trial.replayed == 0) return found;
  found.warning =
      "this database lacks the last entries of etcd's WAL: a restore replays them, up to "
      "revision " +
      std::to_string(trial.state.source_revision) +
      ", only while member/wal lies beside member/snap";
  return found;
}

}  // namespace

Outcome<VerifiedSnapshot> verify_snapshot(const std::string& file, const std::stop_token& stop) {
  const auto opened = open_store(file);
  if (!opened) return tl::unexpected(opened.error());
  BackupStore& store = **opened;
  // It reads every row: what passes here can be restored.
  const auto trial = restore_temporarily({file, {}, {}}, {}, stop);
  if (!trial) return tl::unexpected(trial.error());
  const bool of_etcd = etcd_files::EtcdBackup::is_one(store.files(), file).value_or(false);
  if (of_etcd) return verify_etcd(store, file, *trial);
  const Result<snapshot::Manifest> manifest =
      snapshot::read_container_manifest(store.files(), file);
  if (!manifest) return tl::unexpected(store.read_failure(file, manifest.error()));
  return *manifest;
}

Outcome<RestoredSnapshot> restore_snapshot(const data_directory::RestoreRequest& request,
                                           const Meter& meter) {
  const auto opened = open_store(request.file);
  if (!opened) return tl::unexpected(opened.error());
  BackupStore& store = **opened;
  MeteredFiles files(store.files(), request.file, meter);
  const auto restored = restore_file(store, files, request);
  if (!restored) {
    const auto& [path, error, reached] = restored.error();
    if (reached > 0) return tl::unexpected(changes_failure(store, restored.error()));
    if (is_of_content(error)) return tl::unexpected(store.read_failure(request.file, error));
    return tl::unexpected(path == request.data_directory ? directory_failure(path, error)
                                                         : store.read_failure(path, error));
  }
  return *restored;
}

Outcome<RestoredSnapshot> restore_temporarily(data_directory::RestoreRequest request,
                                              const Meter& meter, const std::stop_token& stop) {
  const auto opened = open_store(request.file);
  if (!opened) return tl::unexpected(opened.error());
  BackupStore& store = **opened;
  const std::string& file = request.file;
  const auto size_bytes =
      store.files().open(file, OpenMode::existing).and_then([](const std::unique_ptr<File>& each) {
        return each->size_bytes();
      });
  if (!size_bytes) return tl::unexpected(store.read_failure(file, size_bytes.error()));
  auto scratch = Scratch::make(store, file, *size_bytes, stop);
  if (!scratch) return tl::unexpected(scratch.error());
  request.data_directory = (*scratch)->path() + "/data";
  request.member.name = "temporary";
  request.member.peer_address = "localhost:2380";
  request.member.client_addresses = {"localhost:2379"};
  MeteredFiles files(store.files(), file, meter);
  auto restored = restore_file(store, files, request);
  if (restored) {
    restored->folder = std::move(*scratch);
    return *restored;
  }
  const data_directory::RestoreFailure& failure = restored.error();
  if (failure.reached > 0) return tl::unexpected(changes_failure(store, failure));
  return tl::unexpected(failure.path == file || is_of_content(failure.error)
                            ? store.read_failure(file, failure.error)
                            : (*scratch)->failure(failure.error));
}

}  // namespace aspen::backup
