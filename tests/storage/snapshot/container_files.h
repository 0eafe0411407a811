// Whole snapshot files, for tests.
#pragma once

#include <string>

#include "node/port/files.h"
#include "node/storage/snapshot/container.h"

namespace aspen::snapshot {

inline Result<void> save_container(FileSystem& files, const std::string& directory,
                                   const Manifest& manifest, const std::string& path) {
  ContainerSource source(files, directory, manifest);
  for (std::string content;;) {
    const auto piece = source.next();
    if (!piece) return tl::unexpected(piece.error());
    content += *piece;
    if (!piece->empty()) continue;
    return create_file(files, path, content).and_then([&] {
      return files.sync_directory(directory_of(path));
    });
  }
}

inline Result<Manifest> restore_container(FileSystem& files, const std::string& path,
                                          const std::string& directory) {
  const Result<Manifest> sound = verify_container(files, path);
  return sound ? unpack_container(files, path, directory) : sound;
}

}  // namespace aspen::snapshot
