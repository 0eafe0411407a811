// Keeps etcd from starting on a data directory that Aspen uses.
//
// A text file takes the place of member/snap/db, which etcd opens first, and another that of the
// WAL. Tools that test for these files see a member that has joined, and nothing can be restored
// from a copy of them. etcd's files move to before-aspen/ in their own folders, which may be
// volumes.
//
// Thread: any; calls block on the disk.
#pragma once

#include <string>

#include "node/base/error.h"
#include "node/port/file_system.h"
#include "node/storage/etcd_files/etcd_directory.h"

namespace aspen::etcd {

// A file in Aspen's root. It has note_of() the etcd data beside it, and `fenced_note` once that is
// set aside.
inline constexpr const char* note_file = "/converted-from";
inline constexpr const char* fenced_note = "fenced\n";
[[nodiscard]] std::string note_of(const etcd_files::EtcdDirectory& etcd);

[[nodiscard]] bool is_fenced(FileSystem& files, const etcd_files::EtcdPaths& paths);
// Durable. Finishes an interrupted call, and writes nothing to a directory that is fenced.
[[nodiscard]] Result<void> fence_directory(FileSystem& files, const etcd_files::EtcdPaths& paths,
                                           const std::string& root);

[[nodiscard]] bool path_exists(const std::string& path);
// `path`, with a number appended if it exists.
[[nodiscard]] std::string unused_path(const std::string& path);

}  // namespace aspen::etcd
