// Makes a data directory Aspen's, as survey.h has decided.
//
// A member with etcd's data runs as a blank node, so it answers probes, and converts into a staging
// folder if it has the newest log. Until it installs that folder or joins another member's
// conversion, etcd's files are unchanged and etcd can run again. The identity is written before the
// fence, so the start after a crash between the two finishes the fence.
//
// Thread: main, while no node runs, except for the hooks. Calls block on the disk.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "node/base/start_failure.h"
#include "node/port/entropy.h"
#include "node/port/file_system.h"
#include "node/port/log.h"
#include "node/server/etcd/generations.h"
#include "node/server/etcd/settings.h"
#include "node/server/etcd/survey.h"
#include "node/server/switch_hooks.h"

namespace aspen::etcd {

class Adoption final : public SwitchHooks {
 public:
  struct Ports {
    FileSystem& files;
    Entropy& entropy;
    LogSink& log;
  };
  // All outlive this.
  Adoption(const Ports& ports, const EtcdSettings& settings);

  // Afterwards config() is what to run.
  [[nodiscard]] std::unique_ptr<StartFailure> open();
  // Replaces the blank node's data by the result of convert(), or gives its failure.
  [[nodiscard]] std::unique_ptr<StartFailure> install();
  void close();
  [[nodiscard]] const config::NodeConfig& config() const noexcept { return config_; }

  [[nodiscard]] bool convert() override;
  void probed(LogId announced) override;
  [[nodiscard]] LogId origin() const override;
  [[nodiscard]] bool admits(const wire::Assign& assign) override;
  [[nodiscard]] Result<void> fence() override;
  void exit_if_replaced() const override;

 private:
  [[nodiscard]] std::unique_ptr<StartFailure> arrange();
  [[nodiscard]] std::unique_ptr<StartFailure> adopt_copy();
  [[nodiscard]] std::unique_ptr<StartFailure> create_self_signed();
  [[nodiscard]] std::unique_ptr<StartFailure> stage();
  [[nodiscard]] std::unique_ptr<StartFailure> force_new_cluster();
  [[nodiscard]] Result<void> renew_token_key();
  [[nodiscard]] Result<void> record_force();
  [[nodiscard]] std::unique_ptr<StartFailure> recover(const std::string& directory, ClusterId of);
  [[nodiscard]] std::unique_ptr<StartFailure> failure_of(const Result<void>& result) const;
  [[nodiscard]] std::string staging() const { return found_.root + "/converting"; }
  void discard_staging();

  const Ports ports_;
  const EtcdSettings& settings_;
  const etcd_files::EtcdPaths paths_;
  config::NodeConfig config_;
  Survey found_;
  std::optional<Generations> generations_;  // absent in a data directory of aspen-node
  std::unique_ptr<FileLock> etcd_lock_;     // held up to the fence
  std::unique_ptr<StartFailure> conversion_failure_;
  bool fenced_ = false;

  mutable std::mutex mutex_;     // for the rest
  std::optional<LogId> origin_;  // absent before the first round of probes
  bool converting_ = false;
  bool admitted_ = false;
  std::string refusal_;  // the last one that was logged
};

}  // namespace aspen::etcd
