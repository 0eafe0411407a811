// The files of a stopped etcd member. The caller keeps etcd away with lock_backend().
//
// Owner: the caller. Thread: one; calls block.
#pragma once

#include <string>

#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/port/file_system.h"
#include "node/storage/etcd_files/etcd_backup.h"
#include "node/storage/etcd_files/etcd_directory.h"
#include "node/storage/etcd_files/wal_reader.h"

namespace aspen::etcd_files {

struct Backend {
  std::string path;
  EtcdBackup content;
};

struct StoppedMember {
  std::string snap_directory;
  WalReader wal;
  Backend backend;  // the WAL has every entry that it lacks
  EtcdDirectory summary{};
};

// Possible errors: as inspect().
[[nodiscard]] Result<StoppedMember> open_member(FileSystem& files, const EtcdPaths& paths);

// Whether the WAL has every entry after the last one of the database, and agrees on that one.
[[nodiscard]] bool continues(const WalReader& wal, const EtcdBackup& database);

// Gives damage that the backend's reader found the text that says what to do.
[[nodiscard]] Error backend_error(const Error& error) noexcept;

}  // namespace aspen::etcd_files
