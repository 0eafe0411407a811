#include "operator/plan/standby.h"

#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "node/base/ids.h"
#include "node/base/text.h"
#include "operator/plan/backup_job.h"
#include "operator/plan/takeover.h"

namespace aspen::plan {
namespace {

constexpr Mount source_mount{"source", "/etc/aspen/source"};
constexpr std::int64_t lag_seconds_max = 300;

bool has_source(const api::Cluster& cluster) {
  return cluster.spec.standby && cluster.spec.standby->source;
}

// It was created to be a standby, and has none of its source's data yet.
bool is_new_standby(const api::Cluster& cluster, const api::RoleReport& report) {
  return has_source(cluster) && cluster.standby.role == ClusterRole::copying &&
         report.timeline == 1 && report.primary_id == report.cluster_id;
}

// From etcd. The spec and the members count too, because the status may have been lost.
bool is_migrating(const api::Cluster& cluster, const api::RoleReport& report) {
  const bool begun = cluster.spec.etcd || cluster.takeover.phase != api::TakeoverPhase::none;
  return report.fenced || (begun && !is_final(cluster.takeover.phase));
}

ClusterRole shown_role(const api::Cluster& cluster, const api::RoleReport& report) {
  return is_new_standby(cluster, report) ? ClusterRole::copying : report.role;
}

// A base copy ends only once the primary is back, which is the worst time for a failover.
std::string refused_failover(const api::Cluster& cluster, const api::RoleReport& report) {
  const std::string asked = cluster.spec.standby ? cluster.spec.standby->failover : "";
  const bool refused = asked == cluster.standby.refused_failover ||
                       shown_role(cluster, report) == ClusterRole::copying;
  return refused && asked == to_hex(report.timeline_id) ? asked : "";
}

std::string standby_advice(const api::Cluster& cluster, const api::RoleReport& report) {
  const api::StandbySpec spec = cluster.spec.standby.value_or(api::StandbySpec());
  const ClusterRole role = shown_role(cluster, report);
  ASPEN_ASSERT(role == report.role || role == ClusterRole::copying);
  if (!refused_failover(cluster, report).empty())
    return "spec.standby.failover was refused during a base copy: to try again, remove it and add "
           "it again";
  if (!spec.promotion_token.empty() && !parse_demotion_token(spec.promotion_token))
    return "spec.standby.promote.token is malformed: copy status.standby.demotionToken of the old "
           "primary";
  if (role == ClusterRole::primary) {
    if (is_migrating(cluster, report) && is_demotion_due(cluster, report))
      return "spec.standby.demote waits until the migration from etcd is finished or abandoned";
    const bool bootstrapped = (cluster.spec.restore || cluster.spec.etcd) && report.timeline == 1;
    return bootstrapped && spec.source ? "spec.bootstrap has made this cluster a primary: it "
                                         "follows spec.standby.source only after a demotion"
                                       : "";
  }
  if (!spec.source) return "the cluster is read-only, and follows nothing: set spec.standby.source";
  ASPEN_ASSERT(has_source(cluster));
  const std::string log = "see `kubectl logs deploy/" + follower_name(cluster) + "`";
  if (role == ClusterRole::demoted) return "waiting for the source to be promoted: " + log;
  return report.lag_seconds > lag_seconds_max ? "the standby does not keep up: " + log : "";
}

// A standby that hears nothing of its source knows of no revision that it lacks.
std::optional<std::int64_t> known_lag(const api::RoleReport& report) {
  constexpr std::int64_t silent_seconds = 60;
  const bool silent = report.role == ClusterRole::standby && report.lag_revisions == 0 &&
                      report.lag_seconds > silent_seconds;
  return silent ? std::nullopt : std::optional(report.lag_revisions);
}

}  // namespace

bool is_stalled_standby(const api::Cluster& cluster) {
  const api::StandbyStatus& status = cluster.standby;
  const bool follows = status.role == ClusterRole::standby;
  if ((!follows && status.role != ClusterRole::copying) || status.message.empty()) return false;
  return !status.lag_revisions || (follows && status.lag_seconds > lag_seconds_max);
}

bool may_be_standby(const api::Cluster& cluster) {
  return cluster.standby.role ? is_standby(*cluster.standby.role) : has_source(cluster);
}

ClusterRole initial_role(const api::Cluster& cluster) {
  return has_source(cluster) && !cluster.spec.etcd ? ClusterRole::copying : ClusterRole::primary;
}

std::string demotion_advice(const api::Cluster& cluster) {
  const std::string& id = cluster.standby.timeline_id;
  return "Another cluster was promoted, as the backup location shows, but this one still accepts "
         "writes. Move its clients, and demote it: set spec.standby.source, and "
         "spec.standby.demote.timelineId to " +
         (id.empty() ? "status.standby.timelineId" : id);
}

bool is_superseded(const api::Cluster& cluster) {
  return cluster.standby.role.value_or(ClusterRole::primary) == ClusterRole::primary &&
         cluster.backups.message.ends_with(demotion_advice(cluster));
}

bool is_demotion_due(const api::Cluster& cluster, const api::RoleReport& report) {
  return report.role == ClusterRole::primary && cluster.spec.standby &&
         cluster.spec.standby->demote == to_hex(report.timeline_id);
}

std::optional<api::RoleChange> role_change(const api::Cluster& cluster,
                                           const api::RoleReport& report) {
  using enum api::RoleChange::Kind;
  if (!cluster.spec.standby || cluster.spec.paused) return std::nullopt;
  ASPEN_ASSERT(report.timeline > 0);
  const api::StandbySpec& spec = *cluster.spec.standby;
  const std::string present = to_hex(report.timeline_id);
  if (report.role == ClusterRole::primary) {
    // The promoted standby would inherit the migration's fence, and nobody would lift it.
    if (is_migrating(cluster, report)) return std::nullopt;
    // Members before 0.5.0 cannot be initialized as a standby.
    if (!is_demotion_due(cluster, report) && !is_new_standby(cluster, report)) return std::nullopt;
    return api::RoleChange{demote, report.timeline};
  }
  // A token of an earlier timeline is left over from an earlier switchover.
  const auto token = parse_demotion_token(spec.promotion_token);
  const bool pending = token && spec.promoted_cluster == report.cluster_id &&
                       token->cluster.value != report.cluster_id &&
                       std::cmp_greater_equal(token->timeline, report.timeline);
  ASPEN_ASSERT(!pending || !spec.promotion_token.empty());
  const bool reached = pending && report.demotion_token == to_string(*token);
  if (spec.failover == present && !reached && refused_failover(cluster, report).empty())
    return api::RoleChange{fail_over, report.timeline};
  if (pending) return api::RoleChange{promote, report.timeline, spec.promotion_token};
  return std::nullopt;
}

api::StandbyStatus standby_status(const api::Cluster& cluster, const api::RoleReport& report) {
  if (!cluster.spec.standby && report.role == ClusterRole::primary) return {};
  const ClusterRole role = shown_role(cluster, report);
  // A standby's copy of the token would invite its promotion by mistake.
  return {role,
          report.timeline,
          to_hex(report.timeline_id),
          is_new_standby(cluster, report) ? "" : to_hex(report.primary_id),
          role == ClusterRole::demoted ? report.demotion_token : "",
          known_lag(report),
          report.lag_seconds,
          standby_advice(cluster, report),
          refused_failover(cluster, report)};
}

std::string follower_name(const api::Cluster& cluster) {
  return cluster.name + "-standby";
}

api::Json follower_deployment(const api::Cluster& cluster, const Defaults& defaults) {
  ASPEN_ASSERT(has_source(cluster));
  const api::StandbySpec& spec = *cluster.spec.standby;
  const api::StandbySource& source = *spec.source;
  ASPEN_ASSERT(source.endpoints.empty() == source.backup.has_value());
  Work work{follower_name(cluster), connection_to(cluster, all_endpoints(cluster))};
  std::vector<std::string>& arguments = work.arguments;
  arguments.insert(arguments.end(), {"standby", "follow", "--from",
                                     source.backup ? place_of(cluster, *source.backup)
                                                   : join_list(source.endpoints, ",")});
  if (!source.secret.empty()) add_source_tls_flags(source_mount, arguments);
  if (spec.replace_revision != 0)
    arguments.insert(arguments.end(),
                     {"--replace-revision", std::to_string(spec.replace_revision)});
  api::Json pod = client_pod(cluster, work, defaults);
  source.backup ? give_access(*source.backup, pod) : mount_scratch(pod);
  if (!source.secret.empty()) mount_secret(source.secret, source_mount, pod);
  add_source_login(source.login_secret, pod);
  let_in(cluster, pod);
  return client_deployment(cluster, work.name, "standby", std::move(pod));
}

std::string follower_error(std::string message) {
  // The lines before it are progress.
  const std::size_t error = message.rfind("aspenctl: ");
  if (error == std::string::npos) return "";
  message.erase(0, error);
  replace_all(message, "add --replace-revision", "set spec.standby.replaceRevision to");
  return in_field_names(std::move(message), Reason::none, "spec.standby.source.backup");
}

}  // namespace aspen::plan
