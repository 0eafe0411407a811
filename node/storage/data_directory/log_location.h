// Where a member's log is: in `log/`, or with --wal-dir in `aspen-log-<incarnation>` below that
// directory. The file `log-location` names such a folder, and the folder's file `owner` names the
// data directory. Each incarnation has a folder of its own, so a start never replaces another
// member's log, nor etcd's files in the same --wal-dir.
//
// Release 0.5.0 knows only `log/`. A symbolic link of that name leads it to the folder; without
// the link it refuses to start, because the log is missing.
//
// Thread: any, with the data directory locked unless a function only reads. Calls block.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "node/base/identity.h"
#include "node/base/start_failure.h"
#include "node/port/file_system.h"
#include "node/port/log.h"

namespace aspen::data_directory {

// The folder in a --wal-dir that the directory records for this member. Only reads.
[[nodiscard]] std::optional<std::string> separate_log(FileSystem& files,
                                                      const std::string& directory,
                                                      const Incarnation& of);
// That folder or `log/`, for the member whose identity is in the directory. Only reads.
[[nodiscard]] std::string log_directory_of(FileSystem& files, const std::string& directory);
// If that folder is another data directory's: whose it is, and how this one gets a log of its own.
// A copy names the log of its original, which may have newer writes. Only reads.
[[nodiscard]] std::optional<std::string> explain_foreign_log(FileSystem& files,
                                                             const std::string& directory);

struct LogRequest {
  std::string directory;  // the data directory; it need not exist for check_log_location()
  Identity identity;      // of its member; empty if that has none yet
  std::string wal_dir;    // empty: the flag is not given
  // kubeadm cannot copy a running member's directory that has a link to a folder.
  bool of_etcd = false;
  // An empty identity does not mean an empty directory: a conversion or a recovery brings data.
  bool awaits_data = false;
};

// Refuses a --wal-dir that is forgotten, changed, unmounted or another member's. Only reads.
[[nodiscard]] std::unique_ptr<StartFailure> check_log_location(FileSystem& files,
                                                               const LogRequest& request);
// After the same check, records the location and moves a log in `log/` there. A move that was cut
// short is begun again. The log's segments are durable when it returns.
[[nodiscard]] std::unique_ptr<StartFailure> place_log(FileSystem& files, LogSink& log,
                                                      const LogRequest& request);

// Deletes spare segments until the directory's volume has room for a start, or refuses.
[[nodiscard]] std::unique_ptr<StartFailure> make_room_to_start(FileSystem& files, LogSink& log,
                                                               const std::string& directory);

// Make and remove the link for release 0.5.0. A link that a user has made stays.
[[nodiscard]] Result<void> link_log(FileSystem& files, const std::string& directory);
[[nodiscard]] Result<void> unlink_log(FileSystem& files, const std::string& directory);

// For a log that the directory's new identity does not need. It is deleted only if it is the
// directory's own: a copy of a data directory names the log of its original.
void drop_separate_log(FileSystem& files, const std::string& directory, const std::string& folder);

// What the user passes as --data-dir for this directory, as an absolute path.
[[nodiscard]] std::string data_dir_flag_of(const std::string& directory);

}  // namespace aspen::data_directory
