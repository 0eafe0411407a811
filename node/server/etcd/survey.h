// Decides which data in a data directory counts: Aspen's, etcd's or none. Where two histories lie
// side by side and only a person knows the right one, it refuses and names both ways out.
//
// Thread: main. It blocks on the disk, takes no lock and changes nothing.
#pragma once

#include <optional>
#include <string>
#include <tl/expected.hpp>

#include "node/base/start_failure.h"
#include "node/port/file_system.h"
#include "node/server/etcd/settings.h"
#include "node/storage/etcd_files/etcd_directory.h"

namespace aspen::etcd {

// A folder with Aspen's files, as it is found.
struct Root {
  std::string path;
  std::string directory{};  // of the node
  bool used = false;
  bool removed = false;
  bool live_copy = false;
  std::optional<Error> damage{};  // of the identity; such a root counts as used
  std::string note{};
};

// A root whose node is in its highest numbered folder. It need not exist.
[[nodiscard]] Result<Root> read_generations(FileSystem& files, const std::string& path);
// The data directory itself, which is used if it is aspen-node's.
[[nodiscard]] Root read_node_root(FileSystem& files, const std::string& data_dir);
// The refusal of a directory in which two roots are used.
[[nodiscard]] StartFailure two_sets(const std::string& data_dir, const Root& one,
                                    const Root& other);

// Where the generations are: member/aspen, unless legacy_layout.h says otherwise.
struct RootChoice {
  std::string path;
  std::optional<std::string> note{};  // counts in place of the root's note_file
};

struct Survey {
  // Of Aspen's files: the chosen one, or the data directory itself if it is aspen-node's.
  std::string root;
  bool used = false;       // the root holds a member, or held one that was removed
  bool removed = false;    // and has not been added again
  bool live_copy = false;  // of a running member, to recover from
  std::optional<etcd_files::EtcdDirectory> etcd{};  // to convert; only if the root is not used
  config::InitialCluster initial{};                 // to start the node with
};

[[nodiscard]] tl::expected<Survey, StartFailure> survey(FileSystem& files,
                                                        const etcd_files::EtcdPaths& paths,
                                                        const EtcdSettings& settings,
                                                        const RootChoice& choice);

// Empty if the member has none that Aspen can dial.
[[nodiscard]] std::string peer_address_of(const etcd_files::EtcdMember& member);

}  // namespace aspen::etcd
