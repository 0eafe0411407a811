// Folders that nobody is to read any more, out of the way but not deleted.
//
// Threading: none; calls block on the disk.
#pragma once

#include <string>

#include "node/base/error.h"
#include "node/port/file_system.h"

namespace aspen::data_directory {

// Whether something is mounted at the folder, be it of the same file system.
[[nodiscard]] bool is_volume(const std::string& folder);

// `folder` and `name` are in `directory`. A folder that is a volume of its own cannot be renamed:
// it stays, and its files go into `folder`/`name`. What was cut short is finished when it is
// repeated. Durable once both directories are synced, and that folder if there is one, which is
// done here.
[[nodiscard]] Result<void> move_aside(FileSystem& files, const std::string& directory,
                                      const std::string& folder, const std::string& name);

}  // namespace aspen::data_directory
