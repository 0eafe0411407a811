// Saves, verifies and restores single snapshots (node/storage/snapshot/container.h), in any store.
//
// Thread: one; calls block. A stop request removes temporary folders and aborts uploads at once.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <variant>

#include "node/backup/cluster_calls.h"
#include "node/backup/failure.h"
#include "node/backup/meter.h"
#include "node/backup/store.h"
#include "node/storage/data_directory/restore.h"
#include "node/storage/snapshot/manifest.h"

namespace aspen::backup {

class Scratch;
class UnpackedSnapshot;

// A cluster that is about to be backed up.
struct SourceCluster {
  const client::Options& options;
  ClusterId cluster;
  std::int64_t revision = 0;
  RoleHistory history{};
};

struct SaveOptions {
  std::string file;  // must not exist
  // If no member is current, as after quorum loss, use the one with the highest applied index.
  bool allow_stale = false;
  std::stop_token stop{};
  // If set, it is called before a current member's data is written; its failure ends the save.
  std::function<Outcome<void>(const SourceCluster&)> admit{};
  Meter meter{};
};
struct SavedSnapshot {
  std::string file;
  snapshot::Manifest manifest;
  std::string member;
  NodeId node;
  bool current = false;  // it has every write that was acknowledged before the save began
};
// Uses the first endpoint whose member proves that its data is current and sends a sound state.
[[nodiscard]] Outcome<SavedSnapshot> save_snapshot(const client::Options& options,
                                                   const SaveOptions& save);

// A checked snapshot of the cluster at `revision_min` or later, in a temporary folder that the
// store chooses.
[[nodiscard]] Outcome<std::unique_ptr<UnpackedSnapshot>> download_snapshot(
    const SourceCluster& cluster, std::int64_t revision_min, const BackupStore& store,
    const std::stop_token& stop);
// The same at any revision, for comparison with a store's backups.
[[nodiscard]] Outcome<std::unique_ptr<UnpackedSnapshot>> fetch_snapshot(
    const SourceCluster& cluster, const BackupStore& store, const std::stop_token& stop);

struct EtcdSnapshot {
  std::int64_t revision = 0;
  std::int64_t compacted_revision = 0;
  std::uint64_t changes = 0;
  std::uint64_t leases = 0;
  std::optional<std::string> warning{};  // the file may lack acknowledged writes
};
using VerifiedSnapshot = std::variant<snapshot::Manifest, EtcdSnapshot>;
// Restores the file to a temporary folder, so a file that passes can be restored. Code::corrupt:
// the file is damaged.
[[nodiscard]] Outcome<VerifiedSnapshot> verify_snapshot(const std::string& file,
                                                        const std::stop_token& stop);

struct RestoredSnapshot {
  data_directory::Restored state;
  std::optional<std::string> warning{};  // as in EtcdSnapshot
  std::uint64_t replayed = 0;            // requests of etcd's WAL
  std::shared_ptr<const Scratch>
      folder{};  // of restore_temporarily(): the data directory is its `data`
};
// Creates the data directory of a new single-member cluster.
[[nodiscard]] Outcome<RestoredSnapshot> restore_snapshot(
    const data_directory::RestoreRequest& request, const Meter& meter = {});
// Restores to a temporary folder, whatever the request's directory and member.
[[nodiscard]] Outcome<RestoredSnapshot> restore_temporarily(data_directory::RestoreRequest request,
                                                            const Meter& meter,
                                                            const std::stop_token& stop);

}  // namespace aspen::backup
