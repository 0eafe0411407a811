#include "node/cli/backup_place.h"

#include <algorithm>
#include <filesystem>
#include <span>
#include <utility>

#include "node/backup/age/sealer.h"
#include "node/backup/s3/bucket.h"
#include "node/base/assert.h"
#include "node/base/ids.h"
#include "node/cli/backup_file.h"
#include "node/cli/backup_key.h"
#include "node/cli/catalog.h"
#include "node/cli/file_words.h"
#include "node/cli/snapshot_files.h"
#include "node/platform/posix/entropy.h"
#include "node/platform/posix/file_system.h"

namespace aspen::cli {
namespace {

constexpr std::string_view name_form = "aspen-00000000T000000Z.db";  // 0: any digit

void sort_in(std::string name, std::uint64_t size_bytes, Stored& stored) {
  if (auto changes = parse_changes_name(name)) {
    stored.changes.push_back(*std::move(changes));
  } else if (is_backup_name(name)) {
    stored.backups.push_back({std::move(name), size_bytes});
  }
}

Stored sorted(Stored stored) {
  std::ranges::sort(stored.backups, {}, &StoredBackup::name);
  std::ranges::sort(stored.changes, {}, &StoredChanges::name);
  return stored;
}

bool is_ours(const std::string& name) {
  return is_backup_name(name) || parse_changes_name(name).has_value() || name == catalog_name;
}

class Folder final : public BackupPlace {
 public:
  explicit Folder(std::string path) : path_(std::move(path)) {}

  [[nodiscard]] std::string path_of(const std::string& name) const override {
    return (path_ / name).string();
  }
  [[nodiscard]] client::Outcome<void> prepare() override {
    std::error_code error;
    std::filesystem::create_directories(path_, error);
    return outcome(error);
  }
  [[nodiscard]] client::Outcome<Stored> list() override {
    Stored found;
    std::error_code error;
    std::filesystem::directory_iterator entries(path_, error);
    if (error == std::errc::no_such_file_or_directory) return found;
    for (; !error && entries != std::filesystem::directory_iterator(); entries.increment(error)) {
      std::string name = entries->path().filename().string();
      std::error_code gone;  // meanwhile, by somebody else
      const std::uintmax_t size = entries->file_size(gone);
      if (!gone) sort_in(std::move(name), size, found);
    }
    if (error) return tl::unexpected(outcome(error).error());
    return sorted(std::move(found));
  }
  [[nodiscard]] client::Outcome<void> put(const std::string& name,
                                          std::string_view content) override {
    ASPEN_ASSERT(is_ours(name));
    platform::posix::PosixFileSystem files;
    platform::posix::PosixEntropy entropy;
    const std::string part = path_of(name) + "." + to_hex(entropy.u64()) + ".part";
    Result<void> stored = write(files, part, content);
    if (stored) stored = files.rename(part, path_of(name));
    if (stored) stored = sync_names(files, path_.string());
    if (stored) return {};
    ASPEN_MAYBE(files.remove(part).has_value());
    return tl::unexpected(file_failure(path_of(name), stored.error()));
  }
  [[nodiscard]] client::Outcome<void> remove(const std::string& name) override {
    ASPEN_ASSERT(is_ours(name));
    std::error_code error;
    std::filesystem::remove(path_ / name, error);
    return outcome(error);
  }

 private:
  [[nodiscard]] static Result<void> write(FileSystem& files, const std::string& path,
                                          std::string_view content) {
    const auto file = files.open(path, OpenMode::create_new);
    if (!file) return tl::unexpected<Error>(file.error());
    if (Result<void> written = (*file)->write(0, std::span(&content, 1)); !written) return written;
    return (*file)->sync();
  }
  [[nodiscard]] client::Outcome<void> outcome(const std::error_code& error) const {
    if (!error) return {};
    client::Failure failure = refusal(path_.string() + ": " + error.message());
    if (error == std::errc::permission_denied) failure.code = Code::permission_denied;
    return tl::unexpected(std::move(failure));
  }

  const std::filesystem::path path_;
};

class BucketPart final : public BackupPlace {
 public:
  BucketPart(const backup::s3::Access& access, backup::s3::Place place)
      : place_(std::move(place)), bucket_(access, place_.bucket) {
    ASPEN_ASSERT(place_.key.empty() || place_.key.ends_with('/'));
  }

  [[nodiscard]] std::string path_of(const std::string& name) const override {
    return "s3://" + place_.bucket + "/" + place_.key + name;
  }
  [[nodiscard]] client::Outcome<void> prepare() override { return {}; }
  [[nodiscard]] client::Outcome<Stored> list() override {
    const auto objects = bucket_.list(place_.key);
    if (!objects) {
      client::Failure why = failure();
      if (objects.error().code == Code::permission_denied) why.code = Code::permission_denied;
      return tl::unexpected(std::move(why));
    }
    Stored found;
    for (const backup::s3::Object& object : *objects) {
      sort_in(object.key.substr(place_.key.size()), object.size_bytes, found);
    }
    return sorted(std::move(found));
  }
  [[nodiscard]] client::Outcome<void> put(const std::string& name,
                                          std::string_view content) override {
    ASPEN_ASSERT(is_ours(name));
    if (!bucket_.put(place_.key + name, content)) return tl::unexpected(failure());
    return {};
  }
  [[nodiscard]] client::Outcome<void> remove(const std::string& name) override {
    ASPEN_ASSERT(is_ours(name));
    if (!bucket_.remove(place_.key + name)) return tl::unexpected(failure());
    return {};
  }

 private:
  [[nodiscard]] client::Failure failure() const {
    client::Failure failure = refusal(path_of("") + ": " + bucket_.words());
    if (bucket_.needs_restart()) failure.code = Code::unauthenticated;
    return failure;
  }

  const backup::s3::Place place_;
  backup::s3::Bucket bucket_;
};

client::Outcome<std::unique_ptr<BackupPlace>> place_at(const std::string& where) {
  if (!backup::s3::is_place(where)) return std::make_unique<Folder>(where);
  auto place = backup::s3::parse_place(where);
  if (!place) return tl::unexpected(refusal(place.error()));
  if (!place->key.empty() && !place->key.ends_with('/')) place->key += '/';
  const auto access = bucket_access();
  if (!access) return tl::unexpected(access.error());
  return std::make_unique<BucketPart>(*access, *std::move(place));
}

}  // namespace

std::string backup_name(WallTime time) {
  return "aspen-" + time_in_name(time.ns / 1'000'000'000) + ".db";
}

bool is_backup_name(std::string_view name) noexcept {
  return std::ranges::equal(name, name_form, [](char c, char form) {
    return form == '0' ? c >= '0' && c <= '9' : c == form;
  });
}

UnixSeconds backup_time(std::string_view name) {
  ASPEN_ASSERT(is_backup_name(name));
  constexpr std::string_view begin = "aspen-";
  constexpr std::string_view end = ".db";
  const std::string_view time = name.substr(begin.size(), name.size() - begin.size() - end.size());
  return parse_time(std::string(time)).value_or(0);  // somebody has made up the name
}

client::Outcome<std::unique_ptr<BackupPlace>> BackupPlace::at(const std::string& where) {
  auto keys = backup_keys();
  if (!keys) return tl::unexpected(keys.error());
  auto place = place_at(where);
  if (place) (*place)->keys_ = *std::move(keys);
  return place;
}

client::Outcome<void> BackupPlace::store(const std::string& name, std::string_view content) {
  if (!keys_) return put(name, content);
  platform::posix::PosixEntropy entropy;
  return put(name, backup::age::seal_whole(*keys_, entropy, content));
}

}  // namespace aspen::cli
