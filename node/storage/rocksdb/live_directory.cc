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
constexpr const char* current_file = "CURRENT";  // RocksDB's pointer to its MANIFEST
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

tl::unexpected<Error> missing(const std::string& path, std::string& finding) {
  finding = path + " is missing";
  return fail(Code::corrupt, "state directory: a file is missing");
}

// RocksDB creates these after CURRENT, so an interrupted creation leaves none of them.
bool holds_data(const std::string& file) {
  return file.ends_with(".sst") || file.ends_with(".blob") || file.ends_with(".log");
}

Result<LiveDatabase> first_database(::rocksdb::Env& env, const std::string& directory,
                                    std::string& finding) {
  const std::string path = directory + "/" + std::string(first_name);
  std::vector<std::string> files;
  const auto listed = env.GetChildren(path, &files);
  if (!listed.ok() && !listed.IsNotFound()) return tl::unexpected(error_of(listed));
  if (std::ranges::count(files, current_file) > 0) {
    return LiveDatabase{path, LiveDatabase::Found::without_pointer};
  }
  if (std::ranges::any_of(files, holds_data)) return missing(path + "/" + current_file, finding);
  const auto names = databases(env, directory);
  if (!names) return tl::unexpected(names.error());
  if (!names->empty() && names->back() != first_name) return missing(directory + "/LIVE", finding);
  return LiveDatabase{path, LiveDatabase::Found::nothing};
}

}  // namespace

Result<LiveDatabase> live_database(::rocksdb::Env& env, const std::string& directory,
                                   std::string& finding) {
  std::string text;
  const auto read = ::rocksdb::ReadFileToString(&env, directory + "/LIVE", &text);
  if (read.IsNotFound() || read.IsPathNotFound()) return first_database(env, directory, finding);
  if (!read.ok()) return tl::unexpected(error_of(read));
  const bool whole = text.ends_with('\n');
  if (whole) text.pop_back();
  if (!whole || !number_of(text)) {
    return fail(Code::corrupt, "state directory: malformed LIVE file");
  }
  const std::string path = directory + "/" + text;
  for (const std::string& needed : {path, path + "/" + current_file}) {
    const auto exists = env.FileExists(needed);
    if (exists.IsNotFound()) return missing(needed, finding);
    if (!exists.ok()) return tl::unexpected(error_of(exists));
  }
  return LiveDatabase{path, LiveDatabase::Found::by_pointer};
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
  ASPEN_ASSERT(number_of(name_of(database)).has_value());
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
