// A cluster that begins with one member and the data of a cluster that is lost.
//
// Threading: none; calls block on the disk.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "node/base/error.h"
#include "node/base/identity.h"
#include "node/kv/store.h"
#include "node/port/entropy.h"
#include "node/port/file_system.h"
#include "node/port/state_store.h"
#include "node/storage/snapshot/manifest.h"

namespace aspen::data_directory {

// Its only member is born with it, whatever id it had. `cluster`: the id that is wanted; 0: any.
[[nodiscard]] Identity found_cluster(Entropy& entropy, const Member& member,
                                     ClusterId cluster = {});

// Opens the state of a data directory; closed, it is written to the disk.
[[nodiscard]] Result<std::unique_ptr<StateStore>> open_state(const std::string& data_directory);

// Why that state does not open, with the name of the file; absent unless it is damaged.
[[nodiscard]] std::optional<std::string> state_damage(const std::string& data_directory);

// The revision of a state that was closed, once it is shown that all of it is on the disk, with
// `config` as its last entry: who closes a store is not told that there was no room. Possible
// errors: no_space.
[[nodiscard]] Result<kv::Revision> read_back(const std::string& data_directory,
                                             const kv::AppliedConfig& config);

// The first start finds the state ahead of an empty log. It takes a kept manifest for a snapshot
// that was installed and not followed by the log yet: that is what this is. Durable.
[[nodiscard]] Result<void> begin_log_behind(FileSystem& files, const std::string& data_directory,
                                            const snapshot::Manifest& manifest);

// Removes what is in a folder, all the way down. What cannot be removed stays.
void clear_folder(FileSystem& files, const std::string& folder);

}  // namespace aspen::data_directory
