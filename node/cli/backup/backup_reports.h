// The results of node/backup as aspenctl prints them. The operator and scripts parse these keys, so
// they are a stable interface. Pure.
#pragma once

#include <string>

#include "node/backup/backups.h"
#include "node/backup/continuous_backup.h"
#include "node/backup/etcd_export.h"
#include "node/cli/core/report.h"
#include "node/replication/migration/importer.h"

namespace aspen::cli {

// For the revision after a bump. Empty unless a later default bump could stay below it.
[[nodiscard]] std::string ahead_of_clock_note(std::int64_t revision);

[[nodiscard]] Report save_report(const backup::SavedSnapshot& saved);
[[nodiscard]] Report export_report(const backup::ExportedSnapshot& exported);
[[nodiscard]] Report verify_report(const std::string& file, const backup::VerifiedSnapshot& found);
[[nodiscard]] Report restore_report(const std::string& member,
                                    const backup::RestoredSnapshot& restored);
[[nodiscard]] Report create_report(const backup::CreatedBackup& created);
[[nodiscard]] Report list_report(const backup::BackupList& list);
[[nodiscard]] Report backup_restore_report(const std::string& member,
                                           const backup::RestoredBackup& restored);
[[nodiscard]] Report key_report(const std::string& file, const std::string& public_key);
[[nodiscard]] Report import_report(const replication::ImportResult& result);
[[nodiscard]] Facts row_of(const backup::ArchivedLog& archived);

}  // namespace aspen::cli
