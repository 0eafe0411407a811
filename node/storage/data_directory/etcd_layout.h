// Where aspen-etcd keeps a node's directory below its --data-dir: in the highest numbered folder of
// a root. node/server/etcd/generations.h explains the numbers.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/text.h"
#include "node/port/file_system.h"
#include "node/storage/data_directory/layout.h"

namespace aspen::data_directory {

inline constexpr const char* etcd_root = "/member/aspen";
inline constexpr const char* legacy_etcd_root = "/aspen";  // of release 0.3.0

// 0 if it is no number.
[[nodiscard]] inline std::uint64_t generation_of(std::string_view text) {
  return parse_number<std::uint64_t>(text).value_or(0);
}

// 0 if there is none.
[[nodiscard]] inline Result<std::uint64_t> newest_generation(FileSystem& files,
                                                             const std::string& root) {
  const Result<std::vector<std::string>> folders = files.list_directories(root);
  if (!folders && folders.error().code == Code::not_found) return 0;
  if (!folders) return tl::unexpected(folders.error());
  std::uint64_t newest = 0;
  for (const std::string& name : *folders) newest = std::max(newest, generation_of(name));
  return newest;
}

// The directory with the node's identity, for the --data-dir of either program.
[[nodiscard]] inline std::string node_directory(FileSystem& files, const std::string& data_dir) {
  for (const std::string& place : {data_dir, data_dir + etcd_root, data_dir + legacy_etcd_root}) {
    std::string directory = place;
    if (place != data_dir) {
      directory.append("/").append(std::to_string(newest_generation(files, place).value_or(0)));
    }
    for (const std::string& name : files.list(directory).value_or(std::vector<std::string>())) {
      if (name == identity_file || name == recovering_file) return directory;
    }
  }
  return data_dir;
}

}  // namespace aspen::data_directory
