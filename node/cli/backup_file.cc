#include "node/cli/backup_file.h"

#include <cerrno>
#include <filesystem>
#include <span>
#include <system_error>
#include <utility>

#include "node/backup/age/sealed_files.h"
#include "node/base/assert.h"
#include "node/base/ids.h"
#include "node/cli/file_words.h"
#include "node/storage/snapshot/container.h"

namespace aspen::cli {
namespace {

constexpr Error there_is_one{Code::already_exists, "the file already exists: choose another name"};

// Whether the path is free.
Result<void> must_be_free(const std::string& path) {
  std::error_code ignored;  // what is wrong with the path shows when the file is made
  const auto found = std::filesystem::symlink_status(path, ignored);
  if (std::filesystem::is_directory(found) || path.ends_with('/')) {
    return fail(Code::invalid_argument, "this is a folder: specify a file name");
  }
  if (std::filesystem::exists(found)) return tl::unexpected<Error>(there_is_one);
  return {};
}

}  // namespace

BackupFile::BackupFile(FileSystem& files, Entropy& entropy, std::string path,
                       const std::optional<backup::age::Keys>& keys)
    : files_(files), path_(std::move(path)), part_(path_ + "." + to_hex(entropy.u64()) + ".part") {
  if (keys) sealer_.emplace(*keys, entropy);
}

BackupFile::~BackupFile() {
  if (file_) ASPEN_MAYBE(files_.remove(part_).has_value());
}

Result<void> BackupFile::open() {
  ASPEN_ASSERT(!file_);
  if (Result<void> free = must_be_free(path_); !free) return free;
  auto opened = files_.open(part_, OpenMode::create_new);
  if (!opened) return tl::unexpected<Error>(opened.error());
  file_ = std::move(*opened);
  return {};
}

Result<void> BackupFile::append(std::string_view piece) {
  return sealer_ ? write(sealer_->add(piece)) : write(piece);
}

Result<void> BackupFile::write(std::string_view piece) {
  ASPEN_ASSERT(file_);
  if (piece.empty()) return {};
  Result<void> written = file_->write(size_bytes_, std::span(&piece, 1));
  size_bytes_ += piece.size();
  return written;
}

Result<snapshot::Manifest> BackupFile::verify() {
  ASPEN_ASSERT(file_);
  Result<void> whole = sealer_ ? write(sealer_->finish()) : Result<void>();
  if (whole) whole = file_->sync();
  if (!whole) return tl::unexpected<Error>(whole.error());
  if (!sealer_) return snapshot::verify_container(files_, part_);
  backup::age::SealedFiles files(files_, {}, sealer_->key());
  return snapshot::verify_container(files, part_);
}

Result<void> BackupFile::publish() {
  ASPEN_ASSERT(file_);
  if (Result<void> named = take_name(); !named) return named;
  file_.reset();
  return sync_names(files_, snapshot::directory_of(path_));
}

client::Failure BackupFile::failure(const Error& error) const {
  return file_failure(path_, error);
}

// A link never replaces another file; where there are no links, a rename comes close.
Result<void> BackupFile::take_name() {
  std::error_code failed;
  std::filesystem::create_hard_link(part_, path_, failed);
  if (!failed) {
    ASPEN_MAYBE(files_.remove(part_).has_value());
    return {};
  }
  if (failed == std::errc::file_exists) return tl::unexpected<Error>(there_is_one);
  if (Result<void> free = must_be_free(path_); !free) return free;
  return files_.rename(part_, path_);
}

Result<void> sync_names(FileSystem& files, const std::string& folder) {
  Result<void> durable = files.sync_directory(folder);
  // Some network file systems sync no folders, and some folders may be written but not read: the
  // file is whole and has its name.
  const bool cannot = !durable && (durable.error().detail == EINVAL ||
                                   durable.error().code == Code::permission_denied);
  return cannot ? Result<void>() : durable;
}

}  // namespace aspen::cli
