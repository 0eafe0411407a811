// Continuous backup: archives a cluster's changes as change logs beside its backups, so that a
// restore can end at any revision or time between them.
//
// Thread: one; blocks. Base backups and lease lookups run on threads of their own. Bound: one
// change log of about 16 MiB is in memory.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>

#include "node/backup/failure.h"
#include "node/backup/names.h"
#include "node/base/time.h"

namespace aspen::backup {

struct ArchivedLog {
  ChangeLog log;
  std::uint64_t changes = 0;
  std::uint64_t size_bytes = 0;
};

struct ContinuousBackupOptions {
  std::string location;
  Duration interval = std::chrono::minutes(1);  // between change logs; a full one is written sooner
  std::stop_token stop{};
  Progress progress = [](const std::string&) {};
  std::function<void(const ArchivedLog&)> on_archived = [](const ArchivedLog&) {};
  std::function<void(const Failure&)> on_retry = [](const Failure&) {};
};

// Runs until a stop request, and then writes the last change log. Resumes after the newest change
// log in the location. If that history was compacted, starts a new log chain with a base backup.
// Fails once a standby of the cluster was promoted and has taken over the location.
[[nodiscard]] Outcome<void> run_continuous_backup(const client::Options& cluster,
                                                  const ContinuousBackupOptions& options);

}  // namespace aspen::backup
