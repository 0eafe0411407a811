// Warns that the database of an etcd member may lack acknowledged writes.
//
// Thread: one; blocks.
#pragma once

#include <string>

#include "node/cli/report.h"
#include "node/port/file_system.h"

namespace aspen::cli {

// Adds the fact `warning` if `file` is such a database and the WAL beside it does not show that it
// is complete. Adds nothing for any other file.
void add_etcd_warning(FileSystem& files, const std::string& file, Report& report);

}  // namespace aspen::cli
