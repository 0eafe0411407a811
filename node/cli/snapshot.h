// The verbs of aspenctl for snapshot files: node/storage/snapshot/container.h.
//
// Thread: one; calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>

#include "node/cli/report.h"
#include "node/client/client.h"
#include "node/storage/data_directory/restore.h"
#include "node/storage/snapshot/manifest.h"

namespace aspen::cli {

class UnpackedSnapshot;

// Whose data is good enough for a backup: current is what has all that the cluster had accepted
// when the command began.
enum class Backup { current, newest_left };

// A cluster that is about to write a backup.
struct Applicant {
  const client::Options& options;
  ClusterId cluster;
  std::int64_t revision = 0;
};

struct SaveArguments {
  std::string file;  // must not exist; it is there when it is whole
  Backup backup = Backup::current;
  std::stop_token stop{};  // ends it before the file is there
  // If set, it is asked before a current member's data is written; its failure ends the command.
  std::function<client::Outcome<void>(const Applicant&)> admit{};
};
struct Saved {
  Report report;
  ClusterId cluster;
  std::int64_t revision = 0;
  bool checked = false;  // by content; false if this machine cannot, and the report says why
};
// Of the first endpoint whose member proves that its data is current and sends a sound state. If
// none is current, newest_left takes the member with the highest applied index.
[[nodiscard]] client::Outcome<Saved> save_snapshot(const client::Options& options,
                                                   const SaveArguments& arguments);
[[nodiscard]] client::Outcome<Report> snapshot_save(const client::Options& options,
                                                    const SaveArguments& arguments);

// A checked snapshot of the cluster, in a temporary folder. UnpackedSnapshot takes the other two.
[[nodiscard]] client::Outcome<std::unique_ptr<UnpackedSnapshot>> fetch_snapshot(
    const Applicant& applicant, const std::string& backup, const std::stop_token& stop);

// Restores the file to a temporary folder. Code::corrupt: it is damaged.
[[nodiscard]] client::Outcome<Report> snapshot_verify(const std::string& file,
                                                      const std::stop_token& stop);

// Adds what the manifest of a snapshot says.
void add_manifest(const snapshot::Manifest& manifest, Report& report);

// A new cluster of one member.
[[nodiscard]] client::Outcome<Report> snapshot_restore(
    const data_directory::RestoreRequest& request);

}  // namespace aspen::cli
