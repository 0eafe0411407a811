#include "node/backup/folder_store.h"

#include <cerrno>
#include <filesystem>
#include <span>
#include <system_error>
#include <utility>
#include <vector>

#include "node/backup/age/sealed_files.h"
#include "node/backup/age/sealer.h"
#include "node/backup/failure.h"
#include "node/base/assert.h"
#include "node/base/ids.h"
#include "node/platform/posix/entropy.h"
#include "node/platform/posix/file_system.h"
#include "node/port/files.h"
#include "node/storage/snapshot/container.h"

namespace aspen::backup {
namespace {

constexpr Error file_exists{Code::already_exists, "the file already exists: choose another name"};

Result<void> must_be_free(const std::string& path) {
  std::error_code ignored;  // what is wrong with the path shows when the file is made
  const auto found = std::filesystem::symlink_status(path, ignored);
  if (std::filesystem::is_directory(found) || path.ends_with('/')) {
    return fail(Code::invalid_argument, "this is a folder: specify a file name");
  }
  if (std::filesystem::exists(found)) return tl::unexpected<Error>(file_exists);
  return {};
}

std::string temporary_path(const std::string& path) {
  return path + "." + to_hex(platform::posix::PosixEntropy().u64()) + ".part";
}

Result<void> sync_names(FileSystem& files, const std::string& folder) {
  Result<void> durable = files.sync_directory(folder);
  // Some network file systems sync no folders, and some folders may be written but not read: the
  // file is whole and has its name.
  const bool cannot = !durable && (durable.error().detail == EINVAL ||
                                   durable.error().code == Code::permission_denied);
  return cannot ? Result<void>() : durable;
}

class FileWriter final : public SnapshotWriter {
 public:
  FileWriter(std::string path, const std::optional<age::Keys>& keys)
      : path_(std::move(path)), part_(temporary_path(path_)) {
    platform::posix::PosixEntropy entropy;
    if (keys) sealer_.emplace(*keys, entropy);
  }
  ~FileWriter() override {
    if (file_) ASPEN_MAYBE(files_.remove(part_).has_value());
  }

  [[nodiscard]] Result<void> open() {
    if (Result<void> free = must_be_free(path_); !free) return free;
    auto opened = files_.open(part_, OpenMode::create_new);
    if (!opened) return tl::unexpected<Error>(opened.error());
    file_ = std::move(*opened);
    return {};
  }

  [[nodiscard]] Result<void> append(std::string_view piece) override {
    return sealer_ ? write(sealer_->add(piece)) : write(piece);
  }

  // Syncs the file and reads it back.
  [[nodiscard]] Result<snapshot::Manifest> verify() override {
    ASPEN_ASSERT(file_);
    Result<void> whole = sealer_ ? write(sealer_->finish()) : Result<void>();
    if (whole) whole = file_->sync();
    if (!whole) return tl::unexpected<Error>(whole.error());
    if (!sealer_) return snapshot::verify_container(files_, part_);
    age::SealedFiles files(files_, {}, sealer_->key());
    return snapshot::verify_container(files, part_);
  }

  [[nodiscard]] Result<void> publish() override {
    ASPEN_ASSERT(file_);
    if (Result<void> named = take_name(); !named) return named;
    file_.reset();
    return sync_names(files_, directory_of(path_));
  }

  [[nodiscard]] Failure failure(const Error& error) const override {
    return file_failure(path_, error);
  }

 private:
  [[nodiscard]] Result<void> write(std::string_view piece) {
    ASPEN_ASSERT(file_);
    if (piece.empty()) return {};
    Result<void> written = file_->write(size_bytes_, std::span(&piece, 1));
    size_bytes_ += piece.size();
    return written;
  }

  // A link never replaces another file; where there are no links, a rename comes close.
  [[nodiscard]] Result<void> take_name() {
    std::error_code failed;
    std::filesystem::create_hard_link(part_, path_, failed);
    if (!failed) {
      ASPEN_MAYBE(files_.remove(part_).has_value());
      return {};
    }
    if (failed == std::errc::file_exists) return tl::unexpected<Error>(file_exists);
    if (Result<void> free = must_be_free(path_); !free) return free;
    return files_.rename(part_, path_);
  }

  platform::posix::PosixFileSystem files_;
  const std::string path_;
  const std::string part_;
  std::unique_ptr<File> file_;
  std::optional<age::Sealer> sealer_;
  std::uint64_t size_bytes_ = 0;
};

class FolderStore final : public BackupStore {
 public:
  FolderStore(const std::string& path, const std::optional<age::Keys>& keys)
      : BackupStore(keys), path_(path), files_(local_, keys.value_or(age::Keys()).secret) {}

  [[nodiscard]] std::string path_of(const std::string& name) const override {
    return (path_ / name).string();
  }
  [[nodiscard]] bool is_local() const noexcept override { return true; }
  [[nodiscard]] FileSystem& files() noexcept override { return files_; }

  [[nodiscard]] Outcome<void> prepare() override {
    std::error_code error;
    std::filesystem::create_directories(path_, error);
    return outcome(error);
  }

  [[nodiscard]] Outcome<std::unique_ptr<SnapshotWriter>> create_snapshot(
      const std::string& path, const std::stop_token& /*stop*/) override {
    auto writer = std::make_unique<FileWriter>(path, keys());
    const Result<void> opened = writer->open();
    if (!opened) return tl::unexpected(writer->failure(opened.error()));
    return writer;
  }

 private:
  [[nodiscard]] Outcome<std::vector<StoredBackup>> list_files() override {
    std::vector<StoredBackup> found;
    std::error_code error;
    std::filesystem::directory_iterator entries(path_, error);
    if (error == std::errc::no_such_file_or_directory) return found;
    for (; !error && entries != std::filesystem::directory_iterator(); entries.increment(error)) {
      std::error_code gone;  // another process may have deleted it
      const std::uintmax_t size = entries->file_size(gone);
      if (!gone) found.push_back({entries->path().filename().string(), size});
    }
    if (error) return tl::unexpected(outcome(error).error());
    return found;
  }

  [[nodiscard]] Outcome<void> write_file(const std::string& name,
                                         std::string_view content) override {
    const std::string part = temporary_path(path_of(name));
    Result<void> stored = write_new_file(part, content);
    if (stored) stored = local_.rename(part, path_of(name));
    if (stored) stored = sync_names(local_, path_.string());
    if (stored) return {};
    ASPEN_MAYBE(local_.remove(part).has_value());
    return tl::unexpected(file_failure(path_of(name), stored.error()));
  }

  [[nodiscard]] Outcome<void> remove_file(const std::string& name) override {
    std::error_code error;
    std::filesystem::remove(path_ / name, error);
    return outcome(error);
  }

  [[nodiscard]] Outcome<void> outcome(const std::error_code& error) const {
    if (!error) return {};
    Failure failure = refusal(path_.string() + ": " + error.message());
    if (error == std::errc::permission_denied) failure.code = Code::permission_denied;
    return tl::unexpected(std::move(failure));
  }

  const std::filesystem::path path_;
  // Backups may be on read-only media, so existing files are opened for reading only.
  platform::posix::PosixFileSystem local_{platform::posix::Access::read_only};
  age::SealedFiles files_;
};

}  // namespace

std::unique_ptr<BackupStore> open_folder_store(const std::string& path,
                                               const std::optional<age::Keys>& keys) {
  return std::make_unique<FolderStore>(path, keys);
}

Result<void> write_new_file(const std::string& path, std::string_view content) {
  platform::posix::PosixFileSystem files;
  return create_file(files, path, content);
}

}  // namespace aspen::backup
