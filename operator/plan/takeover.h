// A new cluster that takes over a running etcd: `aspenctl import etcd` copies and follows it in a
// Job until somebody says that the cluster is to be the only one. Pure.
//
// Safety: the import deletes what the etcd does not have, so it must never run again once others
// write here. So its Job is made suspended, and let run over the version that was seen: a request
// that comes late, from an operator that is gone, starts nothing. The status may be lost or
// restored from an old copy, so it is not the only evidence: a migration begins only while the
// cluster has no claims, and its end is also recorded on the claims.
//
// Safety: for the same reason no client writes before the cutover. Init leaves the cluster in a
// role that takes no write, and the operator exchanges that for a fence of every key. The Job
// writes under that fence but never sets or lifts it, so it can change nothing in an open cluster.
// The cluster itself decides, not the status or the Job: once it is open, no migration continues,
// and it is never fenced again. Once the migration is over, the fence is lifted.
//
// Liveness: a new standby has the same role, and a restored cluster may have the same fence, and
// neither may be opened. So the claims get their origin before Init: whatever else is lost, they
// show that the cluster was closed for this migration.
//
// Safety: an import of 0.5.0 needs no fence, and overwrites what clients write. Its Job and its
// pods are ended before any other step, whatever the spec and the status say.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "operator/api/node_report.h"
#include "operator/plan/client_pod.h"
#include "operator/plan/facts.h"

namespace aspen::plan {

inline constexpr const char* takeover_selector = "app.kubernetes.io/component=takeover";
// On the Job's pod: the word that ends it. The pod finds it in a file.
inline constexpr const char* switch_annotation = "aspen.io/switch";

// On the Job: it never runs again. A late request to let it run is over an older version.
inline constexpr const char* over_annotation = "aspen.io/over";

// The argument of a Job that writes only under the operator's fence.
inline constexpr const char* fenced_argument = "--managed";

// On the members' claims: status.etcd of a migration that is over, as JSON.
inline constexpr const char* takeover_annotation = "aspen.io/migration";

[[nodiscard]] std::string takeover_name(const api::Cluster& cluster);
// Precondition: spec.bootstrap.etcd.
[[nodiscard]] api::Json takeover_job(const api::Cluster& cluster, const Defaults& defaults);

// The Job as it was seen.
struct TakeoverJob {
  enum class State : std::uint8_t {
    copies,
    in_step,  // its pod says that both sides are equal but for moments
    succeeded,
    failed,
  };
  State state = State::copies;
  bool outdated = false;   // it was asked for something else
  bool suspended = false;  // it has no pods
  bool over = false;       // and never gets any: over_annotation
  // One that is to end and has not, of this Job or of a former one of its name, for people.
  std::string lingers{};
  std::string report;     // of the attempt that ended last
  bool orphaned = false;  // it has no owner: it may be of a former cluster, or a restored copy
  bool unfenced = false;  // it lacks fenced_argument
};

// What exists of the import.
struct TakeoverImport {
  std::optional<TakeoverJob> job{};
  // A pod that lacks fenced_argument and has not ended, for people. It may belong to no Job.
  std::string unfenced_pod{};
};

// The members' claims, as the API server has them.
struct TakeoverClaims {
  bool exist = false;
  std::optional<api::TakeoverRecord> ended{};  // from takeover_annotation
  bool from_etcd = false;                      // by origin_annotation

  // Only the members know then whether the cluster is still fenced.
  [[nodiscard]] bool lack_end() const { return from_etcd && !ended; }
};

enum class TakeoverStep : std::uint8_t {
  nothing,
  make_job,
  run_job,
  remove_job,
  end_job,
  end_unfenced_pods,
  say_switch,
  close_target,
  open_target
};

struct TakeoverPlan {
  TakeoverStep step = TakeoverStep::nothing;
  api::TakeoverRecord record;
};
[[nodiscard]] TakeoverPlan plan_takeover(const api::Cluster& cluster, const TakeoverImport& import,
                                         const TakeoverClaims& claims = {},
                                         api::MigrationTarget target = api::MigrationTarget::open);
// Whether Init must leave the cluster api::MigrationTarget::awaiting.
[[nodiscard]] bool begins_read_only(const Facts& facts);
// Whether the migration has ended for good.
[[nodiscard]] bool is_final(api::TakeoverPhase phase);

}  // namespace aspen::plan
