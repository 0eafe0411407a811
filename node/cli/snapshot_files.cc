#include "node/cli/snapshot_files.h"

#include <cstdlib>
#include <utility>

#include "node/cli/backup_key.h"
#include "node/cli/file_words.h"

namespace aspen::cli {

client::Failure refusal(std::string message) {
  return {client::Conclusion::refused, std::move(message), "", Code::invalid_argument};
}

client::Outcome<backup::s3::Access> bucket_access() {
  auto access = backup::s3::access_of([](const char* name) {
    const char* const value = std::getenv(name);
    return std::string(value == nullptr ? "" : value);
  });
  if (!access) return tl::unexpected(refusal(access.error()));
  return *std::move(access);
}

client::Outcome<std::unique_ptr<SnapshotFiles>> SnapshotFiles::at(const std::string& path) {
  auto keys = backup_keys();
  if (!keys) return tl::unexpected(keys.error());
  std::vector<backup::age::Key> secret;
  if (*keys) secret = std::move((**keys).secret);
  if (!backup::s3::is_place(path)) {
    return std::make_unique<SnapshotFiles>(std::nullopt, std::move(secret));
  }
  if (const auto place = backup::s3::parse_place(path); !place) {
    return tl::unexpected(refusal(place.error()));
  }
  auto access = bucket_access();
  if (!access) return tl::unexpected(access.error());
  return std::make_unique<SnapshotFiles>(*std::move(access), std::move(secret));
}

SnapshotFiles::SnapshotFiles(std::optional<backup::s3::Access> access,
                             std::vector<backup::age::Key> secret)
    : objects_(access ? std::optional<backup::s3::ObjectFiles>(std::in_place, local_, *access)
                      : std::nullopt),
      sealed_(objects_ ? static_cast<FileSystem&>(*objects_) : local_, std::move(secret)) {}

client::Failure SnapshotFiles::failure(const std::string& file, const Error& error) const {
  client::Failure failure = file_failure(file, error);
  if (error.code == Code::corrupt && error.detail == 0) {
    failure.message += ": use another file, or save or copy this one again";
  } else if (error.code == Code::corrupt) {
    failure.message += " (near byte " + std::to_string(error.detail) +
                       "): the file is damaged; save or copy it again";
  } else if (error.code == Code::unauthenticated) {
    failure.message +=
        std::string(": set ") + backup_key_variable + " to the file with the matching secret key";
  } else if (error.code == Code::not_found) {
    failure.message = file + ": no such file";
  } else if (objects_ && !objects_->words().empty()) {
    failure.message = file + ": " + objects_->words();
  }
  return failure;
}

}  // namespace aspen::cli
