// Makes an Aspen data directory of the one of a stopped etcd, with etcd's members, cluster id,
// term and revisions. The whole WAL counts, committed or not, so the caller
// picks the member with the newest log, and holds lock_backend().
//
// Thread: any; it blocks. etcd's files are only read. An error leaves the target empty, and the
// next attempt clears what a killed one left.
#pragma once

#include <string>
#include <vector>

#include "node/base/error.h"
#include "node/base/membership.h"
#include "node/port/entropy.h"
#include "node/port/file_system.h"
#include "node/storage/etcd_files/etcd_directory.h"

namespace aspen::data_directory {

struct ConvertRequest {
  etcd_files::EtcdPaths from;
  std::string data_directory;  // must not exist, or be empty
  Member member;               // its name and addresses
  // The rest of etcd's cluster: etcd's ids, no incarnation, role and peer address.
  std::vector<Member> others{};
};

// Possible errors: those of inspect() and of data_directory::restore(); failed_precondition (an
// entry whose outcome in etcd is not certain, detail: its index; a CORRUPT alarm).
[[nodiscard]] Result<void> convert(FileSystem& files, Entropy& entropy,
                                   const ConvertRequest& request);

}  // namespace aspen::data_directory
