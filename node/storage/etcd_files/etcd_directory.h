// What the data directory of a stopped etcd (3.4 to 3.7) says about its member and its cluster.
//
// Thread: any; calls block on the disk and change nothing on it.
#pragma once

#include <cstdint>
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
};

struct EtcdPaths {
  std::string data_directory;
  std::string wal_directory{};  // empty: member/wal
};

// Whether etcd has left a backend or a WAL there, sound or not. A folder that cannot be read counts
// as having data.
[[nodiscard]] bool has_etcd_data(FileSystem& files, const EtcdPaths& paths);

// Reads the whole WAL. Possible errors, each with a text that says what to do: unavailable (etcd is
// running), corrupt (damaged, incomplete or foreign files), failed_precondition (a member outside
// of its cluster, keys in the v2 store), unsupported (a newer etcd); and the file system's.
[[nodiscard]] Result<EtcdDirectory> inspect(FileSystem& files, const EtcdPaths& paths);

}  // namespace aspen::etcd_files
