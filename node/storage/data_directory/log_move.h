// Moves the log from `log/` to a folder on any file system. Inner header of log_location.
//
// The file `log-moving` names the folder while the copy is made and compared. Then `log/` becomes
// `log-moved/`, `log-moving` becomes `log-location`, and `log-moved/` is deleted. So while
// `log-moving` exists, no member has run on the copy, and the move can be undone. At no point does
// release 0.5.0 find an outdated `log/`.
//
// Thread: any, with the data directory locked. Calls block.
#pragma once

#include <string>

#include "node/base/error.h"
#include "node/port/file_system.h"

namespace aspen::data_directory {

[[nodiscard]] bool has_segments(FileSystem& files, const std::string& folder);
// Safety: `mv` to another volume syncs nothing, and a member that starts on such a log acknowledges
// writes that depend on all of its segments. Skips a file that does not open: the log reports it.
[[nodiscard]] Result<void> sync_segments(FileSystem& files, const std::string& folder);
// Deletes the files of a log, and the folder or the link to it if nothing else is left.
[[nodiscard]] Result<void> remove_log(FileSystem& files, const std::string& folder);

// Precondition: `folder` has no segments, and no move is unsettled. Possible errors: those of the
// file system, corrupt (the copy differs).
[[nodiscard]] Result<void> move_log(FileSystem& files, const std::string& directory,
                                    const std::string& folder);
// Undoes a move that has not reached `log-location`, and finishes one that has.
[[nodiscard]] Result<void> settle_log_move(FileSystem& files, const std::string& directory);

}  // namespace aspen::data_directory
