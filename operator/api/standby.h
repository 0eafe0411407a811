// Replication between two AspenClusters: spec.standby and status.standby. Unknown fields are
// ignored; a malformed status counts as none.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <tl/expected.hpp>
#include <vector>

#include "node/base/replication.h"
#include "operator/api/backup.h"

namespace aspen::api {

struct StandbySource {
  std::vector<std::string> endpoints;  // or
  std::optional<BackupPlace> backup{};
  std::string secret{};        // with ca.crt, tls.crt and tls.key; empty: plaintext
  std::string login_secret{};  // with username and password; empty: no login
};

// Each request names this cluster, and its place in the history, so that it takes effect at most
// once: not after a later promotion, nor on a cluster that was created again from the same
// manifest.
struct StandbySpec {
  std::optional<StandbySource> source{};
  std::string demote{};    // a StandbyStatus::timeline_id
  std::string failover{};  // the same
  std::uint64_t promoted_cluster = 0;
  std::string promotion_token{};
  std::int64_t replace_revision = 0;
};

struct StandbyStatus {
  std::optional<ClusterRole> role{};  // nothing: there is no status
  std::int64_t timeline = 0;
  std::string timeline_id{};
  std::string primary_id{};
  std::string demotion_token{};
  std::optional<std::int64_t> lag_revisions{};  // nothing: unknown
  std::int64_t lag_seconds = 0;
  std::string message{};
  std::string refused_failover{};  // as in the specification; it must not take effect later
  friend bool operator==(const StandbyStatus&, const StandbyStatus&) = default;
};

// Fails with the field's path and what is accepted.
[[nodiscard]] tl::expected<StandbySpec, std::string> decode_standby_spec(
    const nlohmann::json& spec);
[[nodiscard]] StandbyStatus decode_standby_status(const nlohmann::json& status);
// For a merge patch: null is what there is not.
[[nodiscard]] nlohmann::json encode(const StandbyStatus& status);

}  // namespace aspen::api
