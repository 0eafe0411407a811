// Writes a snapshot in etcd's format, of a running cluster or of one of Aspen's snapshots.
//
// Thread: one; calls block. A stop request removes the temporary files at once.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>

#include "node/backup/failure.h"
#include "node/backup/meter.h"

namespace aspen::backup {

struct ExportOptions {
  std::string file;    // a local path; must not exist
  std::string from{};  // a snapshot or backup in any store; empty: the cluster
  std::stop_token stop{};
  Meter meter{};
};
struct ExportedSnapshot {
  std::string file;
  std::int64_t revision = 0;
  std::uint64_t size_bytes = 0;
  std::string warning{};
};
// Of a cluster, it uses the first endpoint whose member proves that its data is current. The file
// is not encrypted, and gets its name only once it is complete.
[[nodiscard]] Outcome<ExportedSnapshot> export_for_etcd(const client::Options& options,
                                                        const ExportOptions& request);

}  // namespace aspen::backup
