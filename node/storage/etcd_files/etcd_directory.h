// What the data directory of a stopped etcd (3.4 to 3.7) says about its member and its cluster.
//
// Thread: any; calls block on the disk and change nothing on it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/port/file_system.h"

namespace aspen::etcd_files {

struct EtcdMember {
  std::uint64_t id = 0;
  std::string name;  // empty if the member was added and never started
  std::vector<std::string> peer_urls;
  std::vector<std::string> client_urls;
  bool learner = false;
};

struct EtcdDirectory {
  std::uint64_t cluster_id = 0;
  std::uint64_t member_id = 0;
  LogId last;                       // of the last entry of its WAL
  std::vector<EtcdMember> members;  // as of `last`, ascending by id; this member is among them
  bool restored = false;            // from a snapshot, and etcd has logged nothing since
};

struct EtcdPaths {
  std::string data_directory;
  std::string wal_directory{};  // empty: member/wal
  bool running = false;  // etcd writes meanwhile; a read may fail, and succeed when it is repeated

  [[nodiscard]] std::string snap() const { return data_directory + "/member/snap"; }
  [[nodiscard]] std::string backend() const { return snap() + "/db"; }
  [[nodiscard]] std::string wal() const {
    return wal_directory.empty() ? data_directory + "/member/wal" : wal_directory;
  }
};

// Beside WAL files, etcd ignores a file of this name. Without any, it refuses to start.
inline constexpr const char* wal_fence_file = "aspen.wal";

// An etcd that starts waits for this lock. Precondition: the backend exists. Possible errors:
// unavailable (etcd is running), and the file system's.
[[nodiscard]] Result<std::unique_ptr<FileLock>> lock_backend(FileSystem& files,
                                                             const EtcdPaths& paths);

// Whether etcd has left a backend or a WAL there, sound or not. A folder that cannot be read counts
// as having data.
[[nodiscard]] bool has_etcd_data(FileSystem& files, const EtcdPaths& paths);

// Reads the whole WAL. Possible errors, each with a text that says what to do: corrupt
// (damaged, incomplete or foreign files), failed_precondition (a member outside
// of its cluster, keys in the v2 store), unsupported (a newer etcd); and the file system's.
[[nodiscard]] Result<EtcdDirectory> inspect(FileSystem& files, const EtcdPaths& paths);

// Reads the backend's alarms, users and keys. Possible errors: corrupt, failed_precondition (a
// CORRUPT alarm), and the file system's.
[[nodiscard]] Result<void> verify_backend(FileSystem& files, const EtcdPaths& paths);

}  // namespace aspen::etcd_files
