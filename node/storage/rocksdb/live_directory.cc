#include "node/storage/rocksdb/live_directory.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include <rocksdb/env.h>
#include <rocksdb/status.h>

#include "node/base/assert.h"
#include "node/base/text.h"
#include "node/port/files.h"
#include "node/storage/rocksdb/format_file.h"

namespace aspen::storage::rocksdb {
namespace {

constexpr std::string_view first_name = "db";
constexpr std::string_view later_prefix = "db-";
constexpr const char* verified_file = "/VERIFIED";

// The number of a database's name, 0 for the first.
std::optional<std::uint64_t> number_of(std::string_view name) noexcept {
  if (name == first_name) return 0;
  if (!name.starts_with(later_prefix)) return std::nullopt;
  const auto number = parse_number<std::uint64_t>(name.substr(later_prefix.size()));
  return number == 0U ? std::nullopt : number;
}

std::string name_of(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

Result<std::vector<std::string>> databases(::rocksdb::Env& env, const std::string& directory) {
  std::vector<std::string> names;
  const auto listed = env.GetChildren(directory, &names);
  if (!listed.ok()) return tl::unexpected(error_of(listed));
  std::erase_if(names, [](const std::string& name) { return !number_of(name); });
  std::ranges::sort(names);
  return names;
}

::rocksdb::Status sync_files(::rocksdb::Env& env, const std::string& directory) {
  std::vector<std::string> names;
  auto status = env.GetChildren(directory, &names);
  for (const std::string& name : names) {
    if (!status.ok()) return status;
    if (name == "." || name == "..") continue;
    std::unique_ptr<::rocksdb::WritableFile> file;
    status = env.ReopenWritableFile(directory + "/" + name, &file, {});
    if (status.ok()) status = file->Fsync();
    if (status.ok()) status = file->Close();
  }
  return status.ok() ? sync_directory(env, directory) : status;
}

}  // namespace

Result<std::string> live_database(::rocksdb::Env& env, const std::string& directory) {
  std::string text;
  const auto read = ::rocksdb::ReadFileToString(&env, directory + "/LIVE", &text);
  if (read.IsNotFound() || read.IsPathNotFound()) return directory + "/" + std::string(first_name);
  if (!read.ok()) return tl::unexpected(error_of(read));
  const bool whole = text.ends_with('\n');
  if (whole) text.pop_back();
  if (!whole || !number_of(text)) {
    return fail(Code::corrupt, "state directory: malformed LIVE file");
  }
  const std::string path = directory + "/" + text;
  if (!env.FileExists(path).ok()) {
    return fail(Code::corrupt, "state directory: the database named in LIVE is missing");
  }
  return path;
}

Result<void> remove_others(::rocksdb::Env& env, const std::string& directory,
                           const std::string& live) {
  const auto names = databases(env, directory);
  if (!names) return tl::unexpected(names.error());
  for (const std::string& name : *names) {
    if (name != name_of(live)) remove_database(env, directory + "/" + name);
  }
  return {};
}

Result<std::string> take_over(::rocksdb::Env& env, const std::string& directory,
                              const std::string& source) {
  const auto names = databases(env, directory);
  if (!names) return tl::unexpected(names.error());
  std::uint64_t number = 0;
  for (const std::string& name : *names) number = std::max(number, number_of(name).value_or(0));
  const std::string path = directory + "/" + std::string(later_prefix) + std::to_string(number + 1);
  auto status = sync_files(env, source);
  if (status.ok()) status = env.RenameFile(source, path);
  if (status.ok()) status = sync_directory(env, directory);
  if (status.ok()) status = sync_directory(env, directory_of(source));
  if (!status.ok()) return tl::unexpected(error_of(status));
  return path;
}

Result<void> point_to(::rocksdb::Env& env, const std::string& directory,
                      const std::string& database) {
  ASPEN_ASSERT(number_of(name_of(database)).value_or(0) > 0);
  return replace_file(env, directory, "LIVE", name_of(database) + "\n");
}

bool is_unverified_copy(::rocksdb::Env& env, const std::string& database) {
  return name_of(database) != first_name && !env.FileExists(database + verified_file).ok();
}

bool mark_verified(::rocksdb::Env& env, const std::string& database) {
  return ::rocksdb::WriteStringToFile(&env, "", database + verified_file).ok();
}

void remove_database(::rocksdb::Env& env, const std::string& path) noexcept {
  std::vector<std::string> names;
  if (!env.GetChildren(path, &names).ok()) return;
  for (const std::string& name : names) {
    if (name != "." && name != "..") env.DeleteFile(path + "/" + name).PermitUncheckedError();
  }
  env.DeleteDir(path).PermitUncheckedError();
}

}  // namespace aspen::storage::rocksdb
