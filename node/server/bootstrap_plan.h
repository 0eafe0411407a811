// What a node without a cluster does next, given its initial cluster and the others' probe replies.
//
// Safety: a cluster is formed only when every listed member answers and none belongs to a cluster.
// So a member that lost its disk cannot found a second cluster: the others either answer with their
// cluster or do not answer. One member founds: the first by name, or the one with the newest etcd
// log. That log has every committed entry if a majority of etcd's voters was compared.
//
// Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/actors/wire/cluster_codec.h"
#include "node/server/config/initial_cluster.h"

namespace aspen {

[[nodiscard]] wire::Candidacy candidacy_of(const config::InitialCluster& initial);

struct BootstrapStep {
  enum class Kind : std::uint8_t { wait, found, convert };
  Kind kind = Kind::wait;
  std::string reason{};  // for waiting, for the log
};

// `replies` are in the order of the members, with the node's own at `self`; absent: no answer.
// `found` is also returned while others have a cluster: Init resumes its own plan, or refuses.
[[nodiscard]] BootstrapStep next_bootstrap_step(
    const config::InitialCluster& initial, std::size_t self,
    const std::vector<std::optional<wire::ProbeReply>>& replies);

// A converted cluster's origin is the end of the etcd log that it began with. Its members announce
// it in their probe replies, in place of a candidacy. Zero: unknown.
[[nodiscard]] wire::Candidacy origin_announcement(LogId origin);
// Precondition of these two: `initial` has an etcd log.
[[nodiscard]] LogId announced_origin(const config::InitialCluster& initial,
                                     const std::vector<std::optional<wire::ProbeReply>>& replies);
// Why the member must not join, and the way out. Empty if the cluster has all that it acknowledged.
[[nodiscard]] std::string join_refusal(const config::InitialCluster& initial,
                                       const wire::Assign& assign, LogId origin);

}  // namespace aspen
