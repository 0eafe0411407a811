#include "node/backup/s3_store.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <functional>
#include <utility>
#include <vector>

#include "node/backup/age/sealed_files.h"
#include "node/backup/age/sealer.h"
#include "node/backup/failure.h"
#include "node/backup/s3/bucket.h"
#include "node/backup/s3/object_files.h"
#include "node/base/assert.h"
#include "node/platform/posix/entropy.h"
#include "node/platform/posix/file_system.h"
#include "node/storage/snapshot/container.h"

namespace aspen::backup {
namespace {

// 10,000 of them, as many as S3 takes, are 312 GiB.
constexpr std::size_t part_bytes = 32 * 1024 * 1024;
// A member's snapshot stream times out after a day, so an older upload can never complete.
constexpr std::chrono::hours stale_upload_age{24};

constexpr Error object_exists{Code::already_exists,
                              "the object already exists: choose another name"};

// Cleanup also runs after a stop, and must end within a pod's default grace period of 30 s.
s3::Access for_cleanup(s3::Access access) {
  access.stop = {};
  access.attempts_max = std::min(access.attempts_max, 3);
  access.attempt_limit_s = 5;
  return access;
}

void abort_upload(const s3::Access& access, const std::string& bucket,
                  const s3::Bucket::Upload& upload) {
  ASPEN_MAYBE(s3::Bucket(for_cleanup(access), bucket).abandon(upload).has_value());
}

class ObjectWriter final : public SnapshotWriter {
 public:
  ObjectWriter(s3::Access access, std::string path, s3::Place place,
               const std::optional<age::Keys>& keys)
      : access_(std::move(access)),
        path_(std::move(path)),
        place_(std::move(place)),
        bucket_(access_, place_.bucket) {
    ASPEN_ASSERT(!place_.key.empty());
    platform::posix::PosixEntropy entropy;
    if (keys) sealer_.emplace(*keys, entropy);
  }
  ~ObjectWriter() override {
    if (upload_) abort_upload(access_, place_.bucket, *upload_);
  }

  [[nodiscard]] Result<void> open();
  [[nodiscard]] Result<void> append(std::string_view piece) override;
  [[nodiscard]] Result<snapshot::Manifest> verify() override;
  [[nodiscard]] Result<void> publish() override;
  [[nodiscard]] Failure failure(const Error& error) const override;

 private:
  [[nodiscard]] Result<void> must_be_free();
  // Sends parts while at least `bytes_min` are buffered.
  [[nodiscard]] Result<void> send_parts(std::size_t bytes_min);
  [[nodiscard]] Result<void> read_back();
  void abort_stale_uploads() const;

  std::optional<age::Sealer> sealer_;
  const s3::Access access_;
  const std::string path_;
  const s3::Place place_;
  s3::Bucket bucket_;
  std::optional<s3::Bucket::Upload> upload_;
  std::optional<std::stop_callback<std::function<void()>>> abort_on_stop_;
  bool may_exist_ = false;    // the store refused to say whether the name is free
  std::string read_failure_;  // why the stored object could not be read back
  std::string part_;
  snapshot::ContainerSink sink_;
  Result<void> sound_;  // what was sent so far
};

Result<void> ObjectWriter::must_be_free() {
  const auto size = bucket_.size_bytes(place_.key);
  if (size) return tl::unexpected<Error>(object_exists);
  // S3 answers 403 for a missing object if the key may not list the bucket.
  may_exist_ = size.error().code == Code::permission_denied;
  if (may_exist_ || size.error().code == Code::not_found) return {};
  return tl::unexpected<Error>(size.error());
}

Result<void> ObjectWriter::open() {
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
void ObjectWriter::abort_stale_uploads() const {
  const std::string folder = place_.key.substr(0, place_.key.rfind('/') + 1);
  s3::Access access = for_cleanup(access_);
  access.stop = access_.stop;
  s3::Bucket bucket(access, place_.bucket);
  const auto stale = bucket.uploads_older_than(folder, stale_upload_age);
  if (!stale) return;
  for (const s3::Bucket::Upload& upload : *stale) {
    const std::string name = upload.key.substr(folder.size());
    const bool ours =
        upload.key == place_.key || is_backup_name(name) || parse_change_log_name(name);
    if (!ours) continue;
    const Result<void> aborted = bucket.abandon(upload);
    if (!aborted && aborted.error().code != Code::not_found) return;
  }
}

Result<void> ObjectWriter::append(std::string_view piece) {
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
Result<void> ObjectWriter::send_parts(std::size_t bytes_min) {
  while (part_.size() >= bytes_min) {
    if (upload_->parts.empty()) abort_stale_uploads();
    const std::string_view part = std::string_view(part_).substr(0, part_bytes);
    if (Result<void> sent = bucket_.add_part(*upload_, part); !sent) return sent;
    part_.erase(0, part.size());
  }
  return {};
}

Result<snapshot::Manifest> ObjectWriter::verify() {
  ASPEN_ASSERT(upload_);
  if (!sound_) return tl::unexpected<Error>(sound_.error());
  return sink_.finish();
}

Result<void> ObjectWriter::publish() {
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

Result<void> ObjectWriter::read_back() {
  platform::posix::PosixFileSystem local;
  s3::ObjectFiles objects(local, access_);
  const auto key = sealer_ ? std::optional(sealer_->key()) : std::nullopt;
  age::SealedFiles files(objects, {}, key);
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

Failure ObjectWriter::failure(const Error& error) const {
  Failure failure = file_failure(path_, error);
  const bool of_store = error.code == Code::permission_denied || error.code == Code::unavailable ||
                        error.code == Code::io_error || error.code == Code::not_found;
  if (of_store && !bucket_.words().empty()) failure.message = path_ + ": " + bucket_.words();
  if (!read_failure_.empty()) {
    failure.message =
        path_ + ": the object was stored, but reading it back failed: " + read_failure_;
  }
  return failure;
}

class S3Store final : public BackupStore {
 public:
  S3Store(s3::Access access, s3::Place place, const std::optional<age::Keys>& keys)
      : BackupStore(keys),
        access_(std::move(access)),
        place_(std::move(place)),
        bucket_(access_, place_.bucket),
        objects_(local_, access_),
        files_(objects_, keys.value_or(age::Keys()).secret) {
    ASPEN_ASSERT(place_.key.empty() || place_.key.ends_with('/'));
  }

  [[nodiscard]] std::string path_of(const std::string& name) const override {
    return "s3://" + place_.bucket + "/" + place_.key + name;
  }
  [[nodiscard]] bool is_local() const noexcept override { return false; }
  [[nodiscard]] FileSystem& files() noexcept override { return files_; }
  [[nodiscard]] Outcome<void> prepare() override { return {}; }

  [[nodiscard]] Outcome<std::unique_ptr<SnapshotWriter>> create_snapshot(
      const std::string& path, const std::stop_token& stop) override {
    const auto place = s3::parse_place(path);
    if (!place) return tl::unexpected(refusal(place.error()));
    s3::Access access = access_;
    access.stop = stop;
    auto writer = std::make_unique<ObjectWriter>(std::move(access), path, *place, keys());
    const Result<void> opened = writer->open();
    if (!opened) return tl::unexpected(writer->failure(opened.error()));
    return writer;
  }

 private:
  [[nodiscard]] Outcome<std::vector<StoredBackup>> list_files() override {
    const auto objects = bucket_.list(place_.key);
    if (!objects) {
      Failure why = failure();
      const Code code = objects.error().code;
      if (code == Code::permission_denied || code == Code::unavailable) why.code = code;
      return tl::unexpected(std::move(why));
    }
    std::vector<StoredBackup> found;
    for (const s3::Object& object : *objects) {
      found.push_back({object.key.substr(place_.key.size()), object.size_bytes});
    }
    return found;
  }

  [[nodiscard]] Outcome<void> write_file(const std::string& name,
                                         std::string_view content) override {
    if (!bucket_.put(place_.key + name, content)) return tl::unexpected(failure());
    return {};
  }

  [[nodiscard]] Outcome<void> remove_file(const std::string& name) override {
    if (!bucket_.remove(place_.key + name)) return tl::unexpected(failure());
    return {};
  }

  [[nodiscard]] std::string server_message() const override { return objects_.words(); }

  [[nodiscard]] Failure failure() const {
    return refusal(path_of("") + ": " + bucket_.words(),
                   bucket_.needs_restart() ? Code::unauthenticated : Code::invalid_argument);
  }

  const s3::Access access_;
  const s3::Place place_;
  s3::Bucket bucket_;
  platform::posix::PosixFileSystem local_{platform::posix::Access::read_only};
  s3::ObjectFiles objects_;
  age::SealedFiles files_;
};

}  // namespace

Outcome<std::unique_ptr<BackupStore>> open_s3_store(const std::string& url,
                                                    const std::optional<age::Keys>& keys,
                                                    StoreUse use) {
  auto place = s3::parse_place(url);
  if (!place) return tl::unexpected(refusal(place.error()));
  if (!place->key.empty() && !place->key.ends_with('/')) {
    place->key += '/';
  } else if (use == StoreUse::new_snapshot) {
    return tl::unexpected(refusal(url + ": specify an object name, such as s3://BUCKET/backup.db"));
  }
  auto access = s3::access_of([](const char* name) {
    const char* const value = std::getenv(name);
    return std::string(value == nullptr ? "" : value);
  });
  if (!access) return tl::unexpected(refusal(access.error()));
  return std::make_unique<S3Store>(*std::move(access), *std::move(place), keys);
}

}  // namespace aspen::backup
