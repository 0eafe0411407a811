#include "node/backup/unpacked_snapshot.h"

#include <span>

#include "node/backup/failure.h"
#include "node/base/assert.h"
#include "node/storage/etcd_files/etcd_backup.h"

namespace aspen::backup {

const Outcome<void>& UnpackedSnapshot::accept(std::string_view piece) {
  if (status_) status_ = scratch_ ? accept_content(piece) : accept_head(piece);
  return status_;
}

Outcome<void> UnpackedSnapshot::accept_head(std::string_view piece) {
  head_.append(piece);
  if (const auto taken = head_sink_.accept(piece); !taken) {
    return tl::unexpected(file_failure("", taken.error()));
  }
  if (head_sink_.manifest() == nullptr) return {};
  auto scratch = Scratch::make(store_, backup_, manifest().size_bytes(), stop_);
  if (!scratch) return tl::unexpected(scratch.error());
  scratch_ = std::move(*scratch);
  if (const auto made = files_.create_directory(checkpoint()); !made) {
    return tl::unexpected(scratch_->failure(made.error()));
  }
  const std::size_t content_at =
      snapshot::container_head_bytes + encode(manifest()).size() + sizeof(snapshot::Digest);
  const std::string head = std::exchange(head_, {});
  ASPEN_ASSERT(content_at <= head.size());
  return accept_content(std::string_view(head).substr(content_at));
}

Outcome<void> UnpackedSnapshot::accept_content(std::string_view piece) {
  while (files_done_ < manifest().files.size()) {
    const snapshot::ManifestFile& wanted = manifest().files[files_done_];
    if (!file_) {
      auto opened = files_.open(checkpoint() + "/" + wanted.name, OpenMode::create_new);
      if (!opened) return tl::unexpected(scratch_->failure(opened.error()));
      file_ = std::move(*opened);
      file_bytes_ = 0;
    }
    const std::string_view part = piece.substr(0, wanted.size_bytes - file_bytes_);
    const Result<void> written =
        part.empty() ? Result<void>() : file_->write(file_bytes_, std::span(&part, 1));
    if (!written) return tl::unexpected(scratch_->failure(written.error()));
    piece.remove_prefix(part.size());
    file_bytes_ += part.size();
    if (file_bytes_ < wanted.size_bytes) break;
    file_.reset();
    ++files_done_;
  }
  return {};
}

Outcome<void> UnpackedSnapshot::check() {
  ASPEN_ASSERT(!state_);
  if (!status_) return status_;
  if (!scratch_ || files_done_ < manifest().files.size()) {
    return tl::unexpected(file_failure("", {Code::corrupt, "the snapshot is truncated"}));
  }
  auto state = data_directory::CheckedState::open(checkpoint(), scratch_->path(), manifest());
  if (!state) {
    const Error& error = state.error();
    const bool of_state = error.code == Code::corrupt || error.code == Code::unsupported;
    return tl::unexpected(of_state ? file_failure("", error) : scratch_->failure(error));
  }
  state_ = std::make_unique<data_directory::CheckedState>(std::move(*state));
  return {};
}

Outcome<void> UnpackedSnapshot::read(BackupStore& from, const std::string& path,
                                     const Meter& meter) {
  const auto unreadable = [&](const Error& error) {
    return tl::unexpected(from.read_failure(path, error));
  };
  if (const auto sound = snapshot::verify_container(from.files(), path); !sound) {
    if (etcd_files::EtcdBackup::is_one(from.files(), path).value_or(false)) {
      return client::refused(
          path +
              ": this is a snapshot of etcd, and the command reads only Aspen's: restore it with "
              "`aspenctl snapshot restore`, and use that cluster",
          sound.error().code);
    }
    return unreadable(sound.error());
  }
  const auto file = from.files().open(path, OpenMode::existing);
  if (!file) return unreadable(file.error());
  const std::uint64_t size_bytes = (*file)->size_bytes().value_or(0);
  std::string piece(std::size_t{1024} * 1024, '\0');
  for (std::uint64_t offset = 0;;) {
    const auto got = (*file)->read(offset, piece);
    if (!got) return unreadable(got.error());
    if (*got == 0 || !accept(std::string_view(piece).substr(0, *got))) break;
    offset += *got;
    if (meter) meter({"unpacking", offset, size_bytes});
  }
  return check();
}

}  // namespace aspen::backup
