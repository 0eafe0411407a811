// The one-way migration of a directory of release 0.3.0, which kept Aspen's data in aspen/ beside
// member/ and left etcd's files in place. It runs before the survey at every start, because kubeadm
// may put a copy of such a directory back later.
//
// Safety: it changes nothing unless a survey accepts the result. Then it fences etcd's files, moves
// a superseded root aside, and moves aspen/ into member/. Each move is one rename, and the start
// after a crash at any step takes the same decision again.
//
// Thread: main. Calls block on the disk.
#pragma once

#include <memory>
#include <string>
#include <tl/expected.hpp>

#include "node/base/start_failure.h"
#include "node/port/file_system.h"
#include "node/port/log.h"
#include "node/server/etcd/survey.h"

namespace aspen::etcd {

struct LayoutPlan {
  RootChoice root;           // for a survey before the migration
  bool moves = false;        // that root into member/
  std::string superseded{};  // a root to move aside; empty: none
};
// Only reads.
[[nodiscard]] tl::expected<LayoutPlan, StartFailure> plan_layout(
    FileSystem& files, const etcd_files::EtcdPaths& paths);

struct MigratedLayout {
  std::string root;                  // member/aspen; or aspen/, if member/ is another volume
  std::unique_ptr<FileLock> lock{};  // of what was in aspen/
};
// Precondition: the caller holds the locks of the other roots, and of etcd's database.
[[nodiscard]] tl::expected<MigratedLayout, StartFailure> migrate_layout(
    FileSystem& files, LogSink& log, const etcd_files::EtcdPaths& paths,
    const EtcdSettings& settings);

}  // namespace aspen::etcd
