// The backup that changes are to follow, made while they are already being kept: if those were read
// only after it, much history could be compacted meanwhile. Tried again until there is one.
//
// Owner: the caller, who calls it from one thread. A thread of its own makes the backup.
#pragma once

#include <chrono>
#include <future>
#include <stop_token>
#include <string>

#include "node/cli/progress.h"
#include "node/cli/report.h"
#include "node/client/client.h"

namespace aspen::cli {

class BaseBackup {
 public:
  // All outlive it.
  BaseBackup(const client::Options& options, const std::string& place, const Progress& progress)
      : options_(options), place_(place), progress_(progress) {}
  // Ends one that is being made.
  ~BaseBackup() { stop_.request_stop(); }
  BaseBackup(const BaseBackup&) = delete;
  BaseBackup& operator=(const BaseBackup&) = delete;

  // One is made from now on, also if one is under way.
  void want() noexcept { wanted_ = true; }
  // Begins what is wanted, and tells what has come of it.
  void look();

 private:
  const client::Options& options_;
  const std::string& place_;
  const Progress& progress_;
  bool wanted_ = false;
  std::chrono::steady_clock::time_point next_{};
  std::stop_source stop_;
  std::future<client::Outcome<Report>> under_way_;  // last: it ends first
};

}  // namespace aspen::cli
