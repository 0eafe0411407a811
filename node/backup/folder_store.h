// The BackupStore of a local folder. A file is written under a random name, synced, and then given
// its real name, so that neither a crash nor a second writer can leave a partial file under it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "node/backup/store.h"

namespace aspen::backup {

[[nodiscard]] std::unique_ptr<BackupStore> open_folder_store(const std::string& path,
                                                             const std::optional<age::Keys>& keys);

// Writes and syncs a file that must not exist yet.
[[nodiscard]] Result<void> write_new_file(const std::string& path, std::string_view content);

}  // namespace aspen::backup
