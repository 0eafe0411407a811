// Creates the backup that a log chain starts from, and retries until it succeeds. It runs in the
// background: if archiving waited for it, the history could be compacted meanwhile.
//
// Owner: continuous backup. Thread: one.
#pragma once

#include <chrono>
#include <future>

#include "node/backup/backups.h"
#include "node/backup/continuous_backup.h"

namespace aspen::backup {

class BaseBackup {
 public:
  BaseBackup(const client::Options& cluster, const ContinuousBackupOptions& options)
      : cluster_(cluster), options_(options) {}
  ~BaseBackup() { stop_.request_stop(); }
  BaseBackup(const BaseBackup&) = delete;
  BaseBackup& operator=(const BaseBackup&) = delete;

  // A backup that is already running does not count: it may be older than the chain.
  void want() noexcept { wanted_ = true; }

  void poll();

 private:
  const client::Options& cluster_;
  const ContinuousBackupOptions& options_;
  bool wanted_ = false;
  std::chrono::steady_clock::time_point next_{};
  std::stop_source stop_;
  std::future<Outcome<CreatedBackup>> running_;  // last: its destructor waits for the thread
};

}  // namespace aspen::backup
