// Tells whether the restored member/ beside the data of release 0.3.0 is the one that it converted.
// Its note is the same for every restore, and so is the database if one snapshot is restored twice.
// Only the files' times differ.
//
// Thread: any. It blocks on the disk and changes nothing.
#pragma once

#include <cstdint>
#include <string>

#include "node/port/file_system.h"
#include "node/storage/etcd_files/etcd_directory.h"

namespace aspen::etcd {

// What etcd's files are to Aspen's data.
enum class Succession : std::uint8_t {
  converted,  // its past
  restored,   // its replacement
  unknown,
};

[[nodiscard]] Succession succession_by_time(FileSystem& files, const etcd_files::EtcdPaths& paths,
                                            const std::string& root);

}  // namespace aspen::etcd
