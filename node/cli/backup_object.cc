#include "node/cli/backup_object.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/backup/age/sealed_files.h"
#include "node/backup/s3/object_files.h"
#include "node/base/assert.h"
#include "node/cli/backup_place.h"
#include "node/cli/file_words.h"

namespace aspen::cli {
namespace {

// 10,000 of them, as many as S3 takes, are 312 GiB.
constexpr std::size_t part_bytes = 32 * 1024 * 1024;
// A member's snapshot stream times out after a day, so an older upload can never complete.
constexpr std::chrono::hours stale_upload_age{24};

constexpr Error object_exists{Code::already_exists,
                              "the object already exists: choose another name"};

// Cleanup also runs after a stop, and must end within a pod's default grace period of 30 s.
backup::s3::Access for_cleanup(backup::s3::Access access) {
  access.stop = {};
  access.attempts_max = std::min(access.attempts_max, 3);
  access.attempt_limit_s = 5;
  return access;
}

void abort_upload(const backup::s3::Access& access, const std::string& bucket,
                  const backup::s3::Bucket::Upload& upload) {
  ASPEN_MAYBE(backup::s3::Bucket(for_cleanup(access), bucket).abandon(upload).has_value());
}

}  // namespace

BackupObject::BackupObject(Machine& machine, backup::s3::Access access, std::string path,
                           const std::optional<backup::age::Keys>& keys)
    : local_(machine.files),
      access_(std::move(access)),
      path_(std::move(path)),
      place_(backup::s3::parse_place(path_).value()),
      bucket_(access_, place_.bucket) {
  ASPEN_ASSERT(!place_.key.empty());
  if (keys) sealer_.emplace(*keys, machine.entropy);
}

BackupObject::~BackupObject() {
  if (upload_) abort_upload(access_, place_.bucket, *upload_);
}

Result<void> BackupObject::must_be_free() {
  const auto size = bucket_.size_bytes(place_.key);
  if (size) return tl::unexpected<Error>(object_exists);
  // S3 answers 403 for a missing object if the key may not list the bucket.
  may_exist_ = size.error().code == Code::permission_denied;
  if (may_exist_ || size.error().code == Code::not_found) return {};
  return tl::unexpected<Error>(size.error());
}

Result<void> BackupObject::open() {
  ASPEN_ASSERT(!upload_);
  if (Result<void> free = must_be_free(); !free) return free;
  auto begun = bucket_.begin(place_.key);
  if (!begun) return tl::unexpected<Error>(begun.error());
  upload_ = *std::move(begun);
  // This thread may be blocked on the member or the store when the stop comes.
  abort_on_stop_.emplace(
      access_.stop, [this, upload = *upload_] { abort_upload(access_, place_.bucket, upload); });
  return {};
}

// A killed process leaves its parts in the bucket. Aborts only uploads of this folder that have the
// name of this object, of a backup or of a change log. Failure does not affect the backup.
void BackupObject::abort_stale_uploads() const {
  const std::string folder = place_.key.substr(0, place_.key.rfind('/') + 1);
  backup::s3::Access access = for_cleanup(access_);
  access.stop = access_.stop;
  backup::s3::Bucket bucket(access, place_.bucket);
  const auto stale = bucket.uploads_older_than(folder, stale_upload_age);
  if (!stale) return;
  for (const backup::s3::Bucket::Upload& upload : *stale) {
    const std::string name = upload.key.substr(folder.size());
    const bool ours = upload.key == place_.key || is_backup_name(name) || parse_changes_name(name);
    if (!ours) continue;
    const Result<void> aborted = bucket.abandon(upload);
    if (!aborted && aborted.error().code != Code::not_found) return;
  }
}

Result<void> BackupObject::append(std::string_view piece) {
  ASPEN_ASSERT(upload_);
  if (sound_) sound_ = sink_.accept(piece);
  if (sealer_) {
    part_ += sealer_->add(piece);
  } else {
    part_.append(piece);
  }
  return send_parts(part_bytes);
}

// Cloudflare R2 requires that all parts have the same length, and that the last is no longer.
Result<void> BackupObject::send_parts(std::size_t bytes_min) {
  while (part_.size() >= bytes_min) {
    if (upload_->parts.empty()) abort_stale_uploads();
    const std::string_view part = std::string_view(part_).substr(0, part_bytes);
    if (Result<void> sent = bucket_.add_part(*upload_, part); !sent) return sent;
    part_.erase(0, part.size());
  }
  return {};
}

Result<snapshot::Manifest> BackupObject::verify() {
  ASPEN_ASSERT(upload_);
  if (!sound_) return tl::unexpected<Error>(sound_.error());
  return sink_.finish();
}

Result<void> BackupObject::publish() {
  ASPEN_ASSERT(upload_);
  if (sealer_) part_ += sealer_->finish();
  if (Result<void> sent = send_parts(1); !sent) return sent;
  if (Result<void> free = must_be_free(); !free) return free;
  upload_->exclusive = may_exist_;
  if (Result<void> completed = bucket_.complete(*upload_); !completed) {
    const bool exists = completed.error().code == Code::already_exists;
    return tl::unexpected<Error>(exists ? object_exists : completed.error());
  }
  abort_on_stop_.reset();
  upload_.reset();
  return read_back();
}

Result<void> BackupObject::read_back() {
  backup::s3::ObjectFiles objects(local_, access_);
  const auto key = sealer_ ? std::optional(sealer_->key()) : std::nullopt;
  backup::age::SealedFiles files(objects, {}, key);
  const auto read = snapshot::verify_container(files, path_);
  if (read) return {};
  // A failed request says nothing against the object, which was verified on its way: keep it.
  read_failure_ = objects.words();
  if (read_failure_.empty()) {
    read_failure_ = reason_of(read.error());
    ASPEN_MAYBE(bucket_.remove(place_.key).has_value());
  }
  return tl::unexpected<Error>(read.error());
}

client::Failure BackupObject::failure(const Error& error) const {
  client::Failure failure = file_failure(path_, error);
  const bool of_store = error.code == Code::permission_denied || error.code == Code::unavailable ||
                        error.code == Code::io_error || error.code == Code::not_found;
  if (of_store && !bucket_.words().empty()) failure.message = path_ + ": " + bucket_.words();
  if (!read_failure_.empty()) {
    failure.message =
        path_ + ": the object was stored, but reading it back failed: " + read_failure_;
  }
  return failure;
}

}  // namespace aspen::cli
