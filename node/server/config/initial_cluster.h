// A static list of members, from which they form a cluster without `aspenctl cluster init`. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/error.h"
#include "node/base/ids.h"

namespace aspen::config {

struct InitialMember {
  std::string name;  // empty: an etcd member that was added and has never started
  std::string peer_address;
  bool learner = false;
};

struct InitialCluster {
  // Of a member that starts on etcd's data. Then `members` are those of the etcd cluster.
  struct EtcdLog {
    ClusterId cluster;
    LogId last;
  };
  std::vector<InitialMember> members{};  // empty: the node waits to be initialised or added
  std::string token{};                   // members with another token are another cluster
  bool existing = false;                 // the cluster runs, and this node has been added to it
  bool implied = false;                  // nobody gave the list: it has this node alone
  std::optional<EtcdLog> etcd{};
  std::string error{};  // why there is no list: it stops only a node that would form a cluster
};

// NAME=ADDRESS,... with host:port or URLs. A name that is repeated keeps its first address.
// Possible errors: invalid_argument, with words that go behind the value.
[[nodiscard]] Result<std::vector<InitialMember>> parse_initial_cluster(std::string_view text);

}  // namespace aspen::config
