// Decides what a start makes of the data that it finds: etcd's, Aspen's, both or none.
//
// Thread: main, while no node runs. Every call blocks on the disk.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "node/base/start_failure.h"
#include "node/port/entropy.h"
#include "node/port/file_system.h"
#include "node/port/log.h"
#include "node/server/etcd/settings.h"
#include "node/storage/etcd_files/etcd_directory.h"

namespace aspen::etcd {

class Adoption {
 public:
  struct Ports {
    FileSystem& files;
    Entropy& entropy;
    LogSink& log;
  };
  // `directory`: the node's. All outlive this.
  Adoption(const Ports& ports, const EtcdSettings& settings, const std::string& directory);

  // Afterwards config() is what to run. A member that is alone has converted etcd's data by then;
  // others first compare their logs (node/server/bootstrap_plan.h).
  [[nodiscard]] std::unique_ptr<StartFailure> prepare();
  // For the member with the newest log.
  [[nodiscard]] std::unique_ptr<StartFailure> convert();

  [[nodiscard]] const config::NodeConfig& config() const noexcept { return config_; }

 private:
  [[nodiscard]] std::unique_ptr<StartFailure> prepare_conversion();
  [[nodiscard]] std::unique_ptr<StartFailure> check_etcd_unchanged();
  [[nodiscard]] std::unique_ptr<StartFailure> force_new_cluster();
  [[nodiscard]] std::string origin_file() const;
  [[nodiscard]] std::unique_ptr<StartFailure> refuse(const std::string& why) const;

  const Ports ports_;
  const EtcdSettings& settings_;
  const etcd_files::EtcdPaths paths_;
  config::NodeConfig config_;
  etcd_files::EtcdDirectory etcd_{};
};

}  // namespace aspen::etcd
