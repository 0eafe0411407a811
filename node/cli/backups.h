// Backups in a row, in a place of their own: node/cli/backup_place.h.
//
// Thread: one; calls block.
#pragma once

#include <stop_token>
#include <string>

#include "node/cli/report.h"
#include "node/cli/restore_point.h"
#include "node/cli/retention.h"
#include "node/cli/snapshot.h"
#include "node/client/client.h"

namespace aspen::cli {

struct BackupArguments {
  std::string place;
  Retention retention{};
  std::stop_token stop{};  // as in SaveArguments
};
// Refuses a location that belongs to another cluster. Retention runs once the new backup is checked
// by content.
[[nodiscard]] client::Outcome<Report> backup_create(const client::Options& options,
                                                    const BackupArguments& arguments);

[[nodiscard]] client::Outcome<Report> backup_list(const std::string& place);

// Of the one that `request.file` names there; or, if it is empty, of the newest one that is whole
// and not behind the point, and the changes from there to the point.
[[nodiscard]] client::Outcome<Report> backup_restore(const std::string& place,
                                                     data_directory::RestoreRequest request,
                                                     const RestorePoint& point);

}  // namespace aspen::cli
