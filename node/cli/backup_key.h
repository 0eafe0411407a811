// The keys that backups are encrypted and read with: those of the file that ASPEN_BACKUP_KEY_FILE
// names. Without it backups are written as they are.
//
// Thread: one; blocks on files.
#pragma once

#include <optional>
#include <string>

#include "node/backup/age/keys.h"
#include "node/cli/report.h"
#include "node/client/client.h"

namespace aspen::cli {

inline constexpr const char* backup_key_variable = "ASPEN_BACKUP_KEY_FILE";

[[nodiscard]] client::Outcome<std::optional<backup::age::Keys>> backup_keys();

// `aspenctl backup key`: writes a new one, which nobody else has. The file must not exist.
[[nodiscard]] client::Outcome<Report> make_backup_key(const std::string& path);

}  // namespace aspen::cli
