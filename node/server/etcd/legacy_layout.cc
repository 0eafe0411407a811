#include "node/server/etcd/legacy_layout.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "node/port/files.h"
#include "node/server/etcd/fence.h"
#include "node/server/etcd/generations.h"
#include "node/storage/data_directory/etcd_layout.h"
#include "node/storage/data_directory/log_location.h"

namespace aspen::etcd {

namespace {

// What etcd's files are to Aspen's data.
enum class Succession : std::uint8_t {
  converted,  // its past
  restored,   // its replacement
  unknown,
};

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

// The note is the same for every restore, and so is the database if one snapshot is restored twice.
// Only the files' times differ.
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

// For the root of 0.3.0, which is used. The survey judges etcd's files unless they are a restore.
LayoutPlan plan_beside_etcd(FileSystem& files, const etcd_files::EtcdPaths& paths,
                            const Root& legacy, const Root& inner) {
  LayoutPlan keep{{legacy.path}, true};
  if (path_exists(inner.path + "/" + data_directory::lock_file)) keep.superseded = inner.path;
  if (is_fenced(files, paths) || !etcd_files::has_etcd_data(files, paths)) return keep;
  const Result<etcd_files::EtcdDirectory> found = etcd_files::inspect(files, paths);
  if (!found || !found->restored) return keep;
  // 0.3.0 does not start beside files that differ from its note, so those came later.
  const Succession succession = legacy.note == note_of(*found)
                                    ? succession_by_time(files, paths, legacy.path)
                                    : Succession::restored;
  if (succession == Succession::restored) return {{inner.path}, false, legacy.path};
  if (succession == Succession::unknown) keep.root.note = "";  // the survey refuses
  return keep;
}

bool crosses_volumes(const Result<void>& renamed) {
  return !renamed && (renamed.error().detail == EXDEV || renamed.error().detail == EBUSY);
}

// Returns the root.
Result<std::string> move_roots(FileSystem& files, LogSink& log, const std::string& data_dir,
                               const LayoutPlan& plan) {
  std::string inner = data_dir + data_directory::etcd_root;
  const auto move = [&](const std::string& from, const std::string& to) {
    return files.create_directory(data_dir + "/member")
        .and_then([&] { return files.rename(from, to); })
        .and_then([&] { return files.sync_directory(data_dir + "/member"); })
        .and_then([&] { return files.sync_directory(data_dir); });
  };
  if (!plan.superseded.empty()) {
    std::string aside = unused_path(inner + "-superseded");
    Result<void> moved = move(plan.superseded, aside);
    if (crosses_volumes(moved)) {
      aside = unused_path(plan.superseded + "-superseded");
      moved = move(plan.superseded, aside);
    }
    if (!moved) return tl::unexpected(moved.error());
    log.warn("node", "ignoring an older copy of this member's data; it can be deleted",
             {{"directory", aside}});
  }
  if (!plan.moves) return inner;
  const Result<void> moved = move(plan.root.path, inner);
  if (crosses_volumes(moved)) {
    log.warn("node", "Aspen's data stays outside member/, which is on another volume",
             {{"directory", plan.root.path}});
    return plan.root.path;
  }
  if (!moved) return tl::unexpected(moved.error());
  log.warn("node", "moved Aspen's data into member/; deleting member/ wipes this member",
           {{"directory", inner}});
  return inner;
}

// Clients may trust the certificate that 0.3.0 made for --auto-tls.
void move_certificate(FileSystem& files, const std::string& root, const EtcdSettings& settings) {
  if (!path_exists(root + "/self-signed")) return;
  for (const SelfSigned& pair : settings.self_signed) {
    const std::string folder = directory_of(pair.cert_file);
    if (!folder.ends_with("/client") || !files.create_directory(folder)) continue;
    ASPEN_MAYBE(files.rename(root + "/self-signed/client.crt", pair.cert_file).has_value());
    ASPEN_MAYBE(files.rename(root + "/self-signed/client.key", pair.key_file).has_value());
  }
}

}  // namespace

tl::expected<LayoutPlan, StartFailure> plan_layout(FileSystem& files,
                                                   const etcd_files::EtcdPaths& paths) {
  const std::string& data_dir = paths.data_directory;
  const std::string old = data_dir + data_directory::legacy_etcd_root;
  LayoutPlan plan{{data_dir + data_directory::etcd_root}};
  if (!path_exists(old) || read_node_root(files, data_dir).used) return plan;
  const Result<Root> inner = read_generations(files, plan.root.path);
  const Result<Root> legacy = read_generations(files, old);
  // The survey reports the error.
  if (!inner || !legacy) return LayoutPlan{{inner ? old : plan.root.path}};
  if (legacy->used && !inner->used) return plan_beside_etcd(files, paths, *legacy, *inner);
  if (legacy->used) {
    if (!legacy->live_copy) return tl::unexpected(two_sets(data_dir, *inner, *legacy));
    // kubeadm has put its copy of a 0.3.0 member back, and etcd's old files with it.
    plan.root.note = legacy->note;
  }
  if (path_exists(old + "/" + data_directory::lock_file)) plan.superseded = old;
  return plan;
}

tl::expected<MigratedLayout, StartFailure> migrate_layout(FileSystem& files, LogSink& log,
                                                          const etcd_files::EtcdPaths& paths,
                                                          const EtcdSettings& settings) {
  const std::string& data_dir = paths.data_directory;
  auto lock = lock_root(files, data_dir + data_directory::legacy_etcd_root);
  if (!lock) return tl::unexpected(*lock_failure(data_dir, lock.error()));
  const auto plan = plan_layout(files, paths);
  if (!plan) return tl::unexpected(plan.error());
  Result<std::string> root = plan->root.path;
  if (plan->moves || plan->root.note || !plan->superseded.empty()) {
    const auto found = survey(files, paths, settings, plan->root);
    if (!found) return tl::unexpected(found.error());
    if (found->used && !found->live_copy) {
      const std::string node = data_directory::node_directory(files, data_dir);
      if (auto full = data_directory::make_room_to_start(files, log, node)) {
        return tl::unexpected(*full);
      }
    }
    // Safety: the fence comes first. After the moves, only it shows that etcd's files are outdated,
    // and that a copy of a running member is complete.
    root =
        (found->used ? fence_directory(files, paths, found->root) : Result<void>()).and_then([&] {
          return move_roots(files, log, data_dir, *plan);
        });
  }
  if (!root) return tl::unexpected(*failure("--data-dir " + data_dir, root.error()));
  move_certificate(files, *root, settings);
  return MigratedLayout{std::move(*root), std::move(*lock)};
}

}  // namespace aspen::etcd
