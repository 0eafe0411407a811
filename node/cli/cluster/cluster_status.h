// Asks all members of a cluster at the same time, so that a dead one costs its own deadline only.
#pragma once

#include <optional>
#include <vector>

#include "node/cli/cluster/cluster_view.h"

namespace aspen::cli {

struct ClusterAccess {
  client::Options options;
  // For the members that the endpoints name, where the endpoint is a control socket.
  std::optional<client::Credentials> of_members{};
};

// The endpoints, and the members that they name. Fails if no endpoint gives its state.
[[nodiscard]] client::Outcome<std::vector<Answer>> ask_cluster(const ClusterAccess& access);
// Every member of every cluster that the endpoints belong to.
[[nodiscard]] client::Outcome<Report> cluster_status(const ClusterAccess& access);

}  // namespace aspen::cli
