#include "node/server/etcd/legacy_restore.h"

#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <vector>

#include "node/server/etcd/fence.h"
#include "node/server/etcd/generations.h"
#include "node/storage/data_directory/etcd_layout.h"

namespace aspen::etcd {

namespace {

using FileTime = std::chrono::nanoseconds;

struct FileTimes {
  FileTime modified{};
  FileTime changed{};  // also by a rename
};

FileTimes times_of(const std::string& path) {
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0) return {};
  return {std::chrono::seconds(file.st_mtim.tv_sec) + FileTime(file.st_mtim.tv_nsec),
          std::chrono::seconds(file.st_ctim.tv_sec) + FileTime(file.st_ctim.tv_nsec)};
}

// A copy that drops the times leaves no folder newer than all of its entries. A clean stop does so
// to the root, and a kill leaves the marker, which shows a copy by itself.
bool has_own_times(FileSystem& files, const std::string& root) {
  if (path_exists(root + marker_file)) {
    return !is_live_copy(files, root, data_directory::newest_generation(files, root).value_or(0));
  }
  const std::string folder = root + "/";
  FileTime newest{};
  for (const auto& names : {files.list(root), files.list_directories(root)}) {
    for (const std::string& name : names.value_or(std::vector<std::string>())) {
      newest = std::max(newest, times_of(folder + name).modified);
    }
  }
  return times_of(root).modified > newest;
}

// A restore writes one .snap file, which no tool changes afterwards.
FileTime restore_time(FileSystem& files, const etcd_files::EtcdPaths& paths) {
  const std::string folder = paths.snap() + "/";
  for (const std::string& name : files.list(folder).value_or(std::vector<std::string>())) {
    if (name.ends_with(".snap")) return times_of(folder + name).modified;
  }
  return times_of(paths.backend()).modified;
}

}  // namespace

Succession succession_by_time(FileSystem& files, const etcd_files::EtcdPaths& paths,
                              const std::string& root) {
  if (!has_own_times(files, root)) return Succession::converted;
  const FileTimes last_run = times_of(root);
  const FileTime restored = restore_time(files, paths);
  if (restored > last_run.modified) return Succession::restored;
  // A restore may be prepared elsewhere while the member runs, and moved in afterwards.
  const FileTime moved = std::min(times_of(paths.data_directory).modified,
                                  times_of(paths.data_directory + "/member").changed);
  if (moved < last_run.modified) return Succession::converted;
  const bool after_conversion = restored > times_of(root + note_file).modified;
  const bool moved_alone = last_run.changed == last_run.modified;
  if (after_conversion != moved_alone) return Succession::unknown;
  return after_conversion ? Succession::restored : Succession::converted;
}

}  // namespace aspen::etcd
