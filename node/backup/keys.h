// The keys that encrypt and decrypt backups, from the file that ASPEN_BACKUP_KEY_FILE names.
//
// Thread: any; calls block on files.
#pragma once

#include <optional>
#include <string>

#include "node/backup/age/keys.h"
#include "node/backup/failure.h"

namespace aspen::backup {

inline constexpr const char* backup_key_variable = "ASPEN_BACKUP_KEY_FILE";

// Nothing: the variable is not set, and backups are not encrypted.
[[nodiscard]] Outcome<std::optional<age::Keys>> load_keys();

// Writes a new key file and returns its public key. Never overwrites: backups may need the old key.
[[nodiscard]] Outcome<std::string> generate_key(const std::string& path);

}  // namespace aspen::backup
