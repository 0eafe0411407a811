#include "node/server/etcd/fence.h"

#include <unistd.h>

#include <string_view>
#include <vector>

#include "node/storage/data_directory/small_file.h"

namespace aspen::etcd {

namespace {

// Part of the format: a fence is recognised by this text.
constexpr std::string_view fence_text =
    "This is not a file of etcd and holds no data. Aspen uses this data directory, and this file\n"
    "keeps etcd from starting on it. To back up the data or to switch back to etcd, start\n"
    "aspen-etcd and run `etcdctl snapshot save`.\n";

bool has_text(FileSystem& files, const std::string& path, std::string_view text) {
  return data_directory::read_small_file(files, path).value_or("") == text;
}

Result<void> keep_aside(FileSystem& files, const std::string& folder, const std::string& name) {
  const std::string aside = folder + "/before-aspen";
  return files.create_directory(aside)
      .and_then([&] { return files.rename(folder + "/" + name, unused_path(aside + "/" + name)); })
      .and_then([&] { return files.sync_directory(aside); });
}

Result<void> fence_folder(FileSystem& files, const std::string& folder, const std::string& fence) {
  if (const std::string path = folder + "/" + fence; !has_text(files, path, fence_text)) {
    const Result<void> placed =
        (path_exists(path) ? keep_aside(files, folder, fence) : files.create_directory(folder))
            .and_then([&] { return data_directory::write_small_file(files, path, fence_text); });
    if (!placed) return placed;
  }
  const Result<std::vector<std::string>> names = files.list(folder);
  if (!names) return tl::unexpected(names.error());
  for (const std::string& name : *names) {
    const bool of_etcd = name.ends_with(".wal") || name.ends_with(".snap") ||
                         name.ends_with(".snap.db") || name == "0.tmp" || name == "1.tmp";
    if (!of_etcd || name == fence) continue;
    if (Result<void> moved = keep_aside(files, folder, name); !moved) return moved;
  }
  return files.sync_directory(folder);
}

}  // namespace

std::string note_of(const etcd_files::EtcdDirectory& etcd) {
  return "cluster " + to_hex(etcd.cluster_id) + " term " + std::to_string(etcd.last.term.value) +
         " index " + std::to_string(etcd.last.index.value) + "\n";
}

bool is_fenced(FileSystem& files, const etcd_files::EtcdPaths& paths) {
  return has_text(files, paths.backend(), fence_text);
}

Result<void> fence_directory(FileSystem& files, const etcd_files::EtcdPaths& paths,
                             const std::string& root) {
  const std::string member = paths.data_directory + "/member";
  Result<void> done = fence_folder(files, paths.snap(), "db");
  if (done) done = fence_folder(files, member + "/wal", etcd_files::wal_fence_file);
  // etcd would rebuild its old database from a --wal-dir that outlives member/.
  if (done && ::access(paths.wal_directory.c_str(), W_OK) == 0) {
    done = fence_folder(files, paths.wal_directory, etcd_files::wal_fence_file);
  }
  if (done) done = files.sync_directory(member);
  if (done) done = files.sync_directory(paths.data_directory);
  if (!done || has_text(files, root + note_file, fenced_note)) return done;
  return data_directory::write_small_file(files, root + note_file, fenced_note);
}

bool path_exists(const std::string& path) {
  return ::access(path.c_str(), F_OK) == 0;
}

std::string unused_path(const std::string& path) {
  std::string unused = path;
  for (int number = 2; path_exists(unused); ++number) {
    unused.assign(path).append(".").append(std::to_string(number));
  }
  return unused;
}

}  // namespace aspen::etcd
