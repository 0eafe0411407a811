#include "node/storage/data_directory/log_move.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <span>
#include <string_view>
#include <system_error>
#include <vector>

#include "node/base/limits.h"
#include "node/port/files.h"
#include "node/storage/data_directory/layout.h"
#include "node/storage/data_directory/small_file.h"
#include "node/storage/wal/recovery.h"
#include "node/storage/wal/torn_files.h"

namespace aspen::data_directory {

namespace {

bool is_segment_name(const std::string& name) {
  return name.size() == storage::wal::segment_name(1).size() && name.ends_with(".log");
}

bool holds_log_data(const std::string& name) {
  return is_segment_name(name) || name.starts_with(storage::wal::torn_prefix);
}

// Also the unfinished files that a crash leaves: they would keep the folder from being deleted.
bool is_file_of_log(const std::string& name) {
  return holds_log_data(name) || storage::wal::SegmentPool::owns(name) || name == lock_file ||
         name == storage::wal::unfinished_torn_file || name == log_owner_file ||
         name == std::string(log_owner_file) + ".new";
}

// Calls `take` with each part of the file and its offset.
template <typename Take>
Result<void> for_each_part(const File& file, const Take& take) {
  for (std::uint64_t at = 0;; at += limits::log_read_bytes) {
    const Result<Bytes> part = storage::wal::read_bytes(file, at, limits::log_read_bytes);
    if (!part) return tl::unexpected(part.error());
    if (Result<void> taken = take(at, part->view()); !taken) return taken;
    if (part->size() < limits::log_read_bytes) return {};
  }
}

Result<void> copy_and_compare(FileSystem& files, const std::string& from, const std::string& to) {
  const auto source = files.open(from, OpenMode::existing);
  if (!source) return tl::unexpected(source.error());
  const auto copy = files.open(to, OpenMode::create_new);
  if (!copy) return tl::unexpected(copy.error());
  const auto write = [&copy](std::uint64_t at, std::string_view part) {
    return (*copy)->write(at, std::span(&part, 1));
  };
  const auto compare = [&copy](std::uint64_t at, std::string_view part) -> Result<void> {
    const Result<Bytes> found = storage::wal::read_bytes(**copy, at, limits::log_read_bytes);
    if (!found) return tl::unexpected(found.error());
    if (found->view() == part) return {};
    return fail(Code::corrupt, "the copy of a segment differs from the original");
  };
  Result<void> done = for_each_part(**source, write);
  if (done) done = (*copy)->sync();
  return done ? for_each_part(**source, compare) : done;
}

Result<void> rename_in(FileSystem& files, const std::string& directory, const char* from,
                       const char* to) {
  const Result<void> renamed = files.rename(directory + "/" + from, directory + "/" + to);
  return renamed ? files.sync_directory(directory) : renamed;
}

}  // namespace

bool has_segments(FileSystem& files, const std::string& folder) {
  return std::ranges::any_of(files.list(folder).value_or(std::vector<std::string>()),
                             is_segment_name);
}

Result<void> sync_segments(FileSystem& files, const std::string& folder) {
  const std::string prefix = folder + "/";
  for (const std::string& name : files.list(folder).value_or(std::vector<std::string>())) {
    if (!is_segment_name(name)) continue;
    const auto file = files.open(prefix + name, OpenMode::existing);
    if (Result<void> durable = file ? (*file)->sync() : Result<void>(); !durable) return durable;
  }
  return {};
}

Result<void> remove_log(FileSystem& files, const std::string& folder) {
  const auto names = files.list(folder);
  if (!names && names.error().code == Code::not_found) return {};
  if (!names) return tl::unexpected(names.error());
  const std::string prefix = folder + "/";
  for (const std::string& name : *names) {
    if (!is_file_of_log(name)) continue;
    if (Result<void> removed = files.remove(prefix + name); !removed) return removed;
  }
  if (Result<void> durable = files.sync_directory(folder); !durable) return durable;
  std::error_code ignored;
  if (std::filesystem::is_symlink(folder, ignored)) return files.remove(folder);
  static_cast<void>(files.remove_directory(folder));
  return {};
}

Result<void> move_log(FileSystem& files, const std::string& directory, const std::string& folder) {
  const std::string from = directory + "/" + log_folder + "/";
  const std::string to = folder + "/";
  const auto names = files.list(directory + "/" + log_folder);
  if (!names) return tl::unexpected(names.error());
  Result<void> done = write_small_file(files, directory + "/" + log_moving_file, folder);
  for (const std::string& name : *names) {
    if (done && holds_log_data(name)) done = copy_and_compare(files, from + name, to + name);
  }
  if (done) done = files.sync_directory(folder);
  if (done) done = rename_in(files, directory, log_folder, moved_log_folder);
  if (done) done = rename_in(files, directory, log_moving_file, log_location_file);
  const Result<void> settled = settle_log_move(files, directory);
  return done ? settled : done;
}

Result<void> settle_log_move(FileSystem& files, const std::string& directory) {
  const std::string local = directory + "/" + log_folder;
  const std::string moved = directory + "/" + moved_log_folder;
  const std::string intent = directory + "/" + log_moving_file;
  const Result<std::string> copy = read_small_file(files, intent);
  if (!copy && copy.error().code != Code::not_found) return tl::unexpected(copy.error());
  // Safety: a process may have died before its last rename was durable.
  Result<void> done = files.sync_directory(directory);
  if (!copy) return done ? remove_log(files, moved) : done;
  if (done && has_segments(files, moved) && !has_segments(files, local)) {
    // Release 0.5.0 leaves an empty folder where it misses the log.
    done = remove_log(files, local);
    if (done) done = rename_in(files, directory, moved_log_folder, log_folder);
  }
  if (done && has_segments(files, local)) done = remove_log(files, *copy);
  if (done) done = files.remove(intent);
  return done ? files.sync_directory(directory) : done;
}

}  // namespace aspen::data_directory
