// All that is known about a cluster at one time. Values; pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "aspen/v1/actors.pb.h"
#include "aspen/v1/diagnostics.pb.h"
#include "node/base/replication.h"
#include "node/base/timestamp.h"
#include "node/diagnosis/metrics_page.h"

namespace aspen::diagnosis {

struct MemberSurvey {
  std::string name;
  std::string endpoint;
  std::uint64_t node_id = 0;
  bool answered = false;
  bool seen_alive = false;   // without an answer: it refused the caller, or a peer hears from it
  std::string peer_label{};  // in the other members' metrics; never shown
  std::string problem{};     // why it did not answer, or is not ready; empty: it is ready
  std::string warning{};
  std::string failed_probe{};  // what a read or a write through it got; empty: both succeeded
  std::string role{};
  std::string version{};
  bool learner = false;
  bool has_leader = false;
  bool awaits_init = false;
  bool full = false;  // its disk or its quota
  bool corrupt = false;
  std::optional<std::uint64_t> lag_entries{};  // behind the leader
  std::uint64_t db_bytes = 0;
  // The rest needs the role root.
  std::optional<v1::DescribeResponse> description{};  // without its metrics
  MetricsPage metrics{};
  MetricsPage sampled{};  // the increase during the sampling interval
  v1::TreeResponse actors{};

  // Empty if it is unknown or not set.
  [[nodiscard]] std::string setting(std::string_view flag) const;
  // Of the certificate that expires first.
  [[nodiscard]] std::optional<UnixSeconds> certificate_expiry() const;
};

struct BackupSurvey {
  std::string location{};
  std::optional<UnixSeconds> newest{};  // the latest time that can be restored
  bool overdue = false;
  std::string failure{};
  bool foreign = false;  // the newest backup is of another cluster
};

struct Survey {
  UnixSeconds time = 0;
  std::uint64_t cluster_id = 0;
  std::int64_t revision = 0;
  std::optional<bool> auth_enabled{};
  double sampled_seconds = 0;
  double window_seconds = 0;  // of the members' incidents
  std::vector<MemberSurvey> members{};
  // Of all members together.
  v1::ActivityResponse last_minute{};
  v1::ActivityResponse last_hour{};
  std::optional<v1::KeyUsageResponse> usage{};
  std::optional<BackupSurvey> backups{};
  struct Gap {
    std::string what;  // without names
    std::string why;
  };
  std::vector<Gap> gaps{};  // what could not be checked

  struct Standby {
    ClusterRole role = ClusterRole::primary;
    double lag_seconds = 0;
    std::uint64_t restoring_prefixes = 0;
  };
  std::optional<Standby> reported_standby{};  // for a user who may not read the metrics
  [[nodiscard]] std::optional<Standby> standby() const;
  // Whether any member gave its settings and metrics.
  [[nodiscard]] bool inspected() const;
};

// Traffic is ordered by its cost, over all kinds of access.
[[nodiscard]] v1::ActivityResponse sum_activity(std::span<const v1::ActivityResponse> members);
[[nodiscard]] v1::AccessTotal total_of(const v1::ActivityResponse& activity, v1::AccessKind access);

}  // namespace aspen::diagnosis
