// Turns etcd's flags into a node's configuration. Opens no file.
//
// What starts etcd 3.7 starts Aspen, with a note where Aspen differs. Aspen then admits no client
// or peer that etcd would reject.
#pragma once

#include <string>
#include <tl/expected.hpp>
#include <vector>

#include "node/server/config/config.h"
#include "node/server/etcd/flags.h"

namespace aspen::etcd {

struct SelfSigned {
  std::string cert_file;
  std::string key_file;
  std::vector<std::string> hosts;
};

struct EtcdSettings {
  config::NodeConfig node;  // its data_dir is etcd's; see generations.h for Aspen's
  bool force_new_cluster = false;
  std::string log_output;               // "stdout" or a file; empty: stderr
  std::vector<SelfSigned> self_signed;  // to create before the node starts
  int self_signed_years = 1;
  std::vector<std::string> notes;  // for the log
};

// ASPEN_* variables in `environment` set what etcd has no flag for. The error says what is wrong.
[[nodiscard]] tl::expected<EtcdSettings, std::string> settings_of(
    const Flags& flags, const std::vector<std::string>& environment);

}  // namespace aspen::etcd
