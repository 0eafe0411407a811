// The values of replication between a primary cluster and its standby clusters. Pure.
//
// A timeline is a stretch of revisions that one cluster has written. Each promotion starts a new
// one. Two clusters with the same timelines have the same data at the same revision.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/ids.h"

namespace aspen {

// The numbers are part of the formats, and those of aspen.v1.ClusterRole.
enum class ClusterRole : std::uint8_t {
  primary,
  demoted,  // it wrote the last timeline, and has stopped
  standby,
  copying,  // a standby whose data is incomplete until its base copy ends
};
[[nodiscard]] const char* name_of(ClusterRole role) noexcept;
[[nodiscard]] constexpr bool is_standby(ClusterRole role) noexcept {
  return role == ClusterRole::standby || role == ClusterRole::copying;
}

struct Timeline {
  ClusterId cluster;
  std::int64_t after = 0;   // the last revision of the timeline before it
  std::uint64_t nonce = 0;  // of the demotion token that started it; 0: a failover, or the first
  friend bool operator==(const Timeline&, const Timeline&) noexcept = default;
};
// Oldest first, and numbered from 1. A cluster that never used a standby has one, its own.
using Timelines = std::vector<Timeline>;
[[nodiscard]] bool starts_with(std::span<const Timeline> all, std::span<const Timeline> first);

// What a cluster records once it was demoted or has followed another.
struct Replication {
  Timelines timelines{};
  // Of the demotion token, if this cluster has the final state of the last timeline; else 0.
  std::uint64_t nonce = 0;
  std::uint64_t session = 0;  // the fencing token of the follower process; 0: there is none
  std::string source{};       // its endpoints or backup location
  friend bool operator==(const Replication&, const Replication&) = default;
};

// Names the final state of a timeline. It is no secret: a promotion needs an administrator.
struct DemotionToken {
  ClusterId cluster;
  std::uint64_t timeline = 0;
  std::int64_t revision = 0;
  std::uint64_t nonce = 0;
  friend bool operator==(const DemotionToken&, const DemotionToken&) noexcept = default;
};
// demoted-CLUSTER-TIMELINE-REVISION-NONCE-CHECKSUM
[[nodiscard]] std::string to_string(const DemotionToken& token);
// Ignores white space around it. Nothing: it is malformed, or its checksum is wrong.
[[nodiscard]] std::optional<DemotionToken> parse_demotion_token(std::string_view text);

}  // namespace aspen
