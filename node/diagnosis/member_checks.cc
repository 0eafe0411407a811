// The checks of members, their machines and their settings.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <optional>

#include "node/base/quantity.h"
#include "node/base/text.h"
#include "node/diagnosis/checks.h"
#include "node/diagnosis/wording.h"
#include "node/observability/keys.h"

namespace aspen::diagnosis {
namespace {

constexpr double slow_fsync_seconds = 0.025;
constexpr double samples_min = 3;
constexpr double round_trips_per_election_min = 20;
constexpr double throttled_share = 0.25;
constexpr std::uint64_t lag_entries_max = 5000;
constexpr UnixSeconds day = 86400;

// The names of the members for which it holds, as a list.
template <class Predicate>
std::string names_where(const Survey& survey, const Predicate& holds) {
  std::vector<std::string> names;
  for (const MemberSurvey& member : survey.members) {
    if (holds(member)) names.push_back(member.name);
  }
  return join_list(names, ", ");
}

// Whether entries waited for the disk at the start of the sample, and none was synced since.
bool disk_hangs(const MemberSurvey& member) {
  const auto at_start = [&member](const char* metric) {
    return value_of(member.metrics, metric) - value_of(member.sampled, metric);
  };
  const bool committed_elsewhere = at_start("aspen_commit_index") > at_start("aspen_stable_index");
  const bool alone_with_proposals = value_of(member.metrics, "aspen_raft_is_leader") > 0 &&
                                    at_start("aspen_proposals_pending") > 0 &&
                                    value_of(member.metrics, "aspen_proposals_pending") > 0 &&
                                    value_of(member.metrics, "aspen_stable_index") ==
                                        value_of(member.metrics, "aspen_commit_index");
  const bool appended = at_start("aspen_last_index") > at_start("aspen_stable_index");
  return (appended || committed_elsewhere || alone_with_proposals) && !member.full &&
         !member.corrupt && value_of(member.sampled, "aspen_wal_fsync_seconds_count") == 0 &&
         value_of(member.sampled, "aspen_stable_index") == 0;
}

// Empty if the disk is not slow. A member that writes little is judged by its latest fsyncs.
std::string slow_disk_evidence(const MemberSurvey& member, double sampled_seconds) {
  if (sampled_seconds >= 1 && disk_hangs(member)) {
    return fmt::format("On {}, log entries wait for the disk, and no fsync finished in {}.",
                       member.name, seconds_text(sampled_seconds));
  }
  const auto sampled = latency_of(member.sampled, "aspen_wal_fsync_seconds");
  if (sampled && (sampled->samples >= samples_min || sampled->mean_seconds > 0.5)) {
    if (sampled->median_above_seconds < slow_fsync_seconds) return "";
    return fmt::format("On {}, an fsync of the Raft log took {} on average during this check.",
                       member.name, seconds_text(sampled->mean_seconds));
  }
  const double recent = value_of(member.metrics, "aspen_wal_fsync_recent_seconds");
  if (recent < slow_fsync_seconds) return "";
  return fmt::format("On {}, most of the latest fsyncs of the Raft log took {} or more.",
                     member.name, seconds_text(recent));
}

// A sentence for each port whose certificate or CA expires at that time.
std::string certificates_ending(const Survey& survey, UnixSeconds time) {
  std::string text;
  for (const MemberSurvey& member : survey.members) {
    for (const auto& [series, value] : member.metrics) {
      if (!series.starts_with("aspen_certificate_expiry_seconds") ||
          value != static_cast<double>(time))
        continue;
      const std::string port = series.find("\"peer") != std::string::npos ? "peer" : "client";
      text += fmt::format(" On {}, the {} port uses '{}' with the CA file '{}'.", member.name, port,
                          observability::readable(member.setting(port + "-tls-cert")),
                          observability::readable(member.setting(port + "-tls-ca")));
    }
  }
  return text;
}

void check_certificate_reloads(const Survey& survey, Findings& out) {
  const std::string names = names_where(survey, [](const MemberSurvey& member) {
    return std::ranges::any_of(member.metrics, [](const auto& series) {
      return series.first.starts_with("aspen_certificate_reload_failing") && series.second > 0;
    });
  });
  if (names.empty()) return;
  out.push_back({"certificate_reload", Severity::warning,
                 fmt::format("The new TLS files of {} were refused.", names),
                 "The old certificate, CAs and revocation lists stay in use.",
                 "Correct the files; the log line `certificate reload failed` gives the reason."});
}

bool is_outdated(const MemberSurvey& member) {
  const std::string minor = member.version.substr(0, 4);
  return minor == "0.1." || minor == "0.2." || minor == "0.3." || minor == "0.4.";
}

bool refuses_outdated(const MemberSurvey& member) {
  return !member.version.empty() && !is_outdated(member) && !member.version.starts_with("0.5.");
}

}  // namespace

void check_leader(const Survey& survey, Findings& out) {
  if (std::ranges::any_of(survey.members, &MemberSurvey::has_leader)) return;
  if (survey.members.empty()) {
    return out.push_back({"requests_fail", Severity::critical, "Requests fail now.",
                          "No endpoint can check a login, because none has a quorum.",
                          "Start the members that are down. For the cause, run this command on "
                          "each member's machine with --data-dir, which needs no login."});
  }
  const auto first = std::ranges::find(survey.members, true, &MemberSurvey::answered);
  const std::string evidence = first == survey.members.end() || first->problem.empty()
                                   ? "No member that answers knows one."
                                   : first->name + " reports: " + first->problem + ".";
  if (survey.cluster_id == 0) {
    const auto waiting = std::ranges::find(survey.members, false, &MemberSurvey::awaits_init);
    if (waiting != survey.members.end()) {
      return out.push_back({"not_initialized", Severity::critical,
                            "The nodes are waiting to form or join their cluster.",
                            waiting->name + " reports: " + waiting->problem + ".",
                            "Do what the node reports, and keep its data directory."});
    }
    return out.push_back(
        {"not_initialized", Severity::critical, "The nodes have no cluster yet.", evidence,
         "If they are new, run `aspenctl cluster init`. If they had data, check --data-dir and "
         "the volume's mount instead."});
  }
  out.push_back({"no_leader", Severity::critical,
                 "The cluster has no leader, so writes and linearizable reads fail.", evidence,
                 "Start the members that are down, and check the network between them. If half of "
                 "the voters have "
                 "lost their data, recover from quorum loss with `aspenctl recover`."});
}

void check_members_answer(const Survey& survey, Findings& out) {
  for (const MemberSurvey& member : survey.members) {
    if (member.answered || member.seen_alive) continue;
    if (member.learner) {
      out.push_back({"member_down", Severity::warning,
                     fmt::format("The learner {} does not answer.", member.name),
                     fmt::format("At {}: {}.", member.endpoint, member.problem),
                     "A learner does not count for the quorum. Start it, or remove it with "
                     "`aspenctl member remove`."});
      continue;
    }
    out.push_back(
        {"member_down", Severity::critical,
         fmt::format("The member {} does not answer.", member.name),
         fmt::format("At {}: {}.", member.endpoint, member.problem),
         "Start it with its data directory, and read its log. If its data is lost, replace it with "
         "`aspenctl member add --replaces`."});
  }
}

void check_corruption(const Survey& survey, Findings& out) {
  const std::string names = names_where(survey, std::mem_fn(&MemberSurvey::corrupt));
  if (names.empty()) return;
  out.push_back(
      {"corrupt_member", Severity::critical,
       fmt::format("The data of {} is damaged, or differs from the other members' data.", names),
       "A CORRUPT alarm is active.",
       "A member repairs itself from the others: watch `aspenctl alarm list`, then check its "
       "disk."});
}

void check_disks(const Survey& survey, Findings& out) {
  std::vector<std::string> evidence;
  const std::string names = names_where(survey, [&](const MemberSurvey& member) {
    const std::string found = slow_disk_evidence(member, survey.sampled_seconds);
    if (!found.empty()) evidence.push_back(found);
    return !found.empty();
  });
  if (names.empty()) return;
  const auto syncs = [](const MemberSurvey& each) {
    return !each.learner && (each.answered || each.seen_alive) && !disk_hangs(each);
  };
  const bool commits = 2 * std::ranges::count_if(survey.members, syncs) >
                       std::ranges::count(survey.members, false, &MemberSurvey::learner);
  out.push_back(
      {"slow_disk", commits ? Severity::warning : Severity::critical,
       fmt::format("The disk of {} is slow. Every write waits for the disks of a majority.", names),
       join_list(evidence, " ") + " A healthy disk takes less than 10 ms.",
       "Move the data directory to a faster or dedicated disk, or stop what else writes to this "
       "one."});
}

void check_links(const Survey& survey, Findings& out) {
  std::vector<std::string> evidence;
  for (const MemberSurvey& from : survey.members) {
    const std::chrono::duration<double> election =
        parse_duration(from.setting("election-timeout")).value_or(std::chrono::seconds(1));
    for (const MemberSurvey& to : survey.members) {
      const auto trip = latency_of(from.sampled, "aspen_peer_round_trip_seconds", to.peer_label);
      if (!trip || trip->samples < 2 ||
          trip->median_above_seconds * round_trips_per_election_min < election.count())
        continue;
      evidence.push_back(fmt::format("A round trip from {} to {} took {}.", from.name, to.name,
                                     seconds_text(trip->mean_seconds)));
    }
  }
  if (evidence.empty()) return;
  out.push_back(
      {"slow_link", Severity::warning,
       "The network between members is slow. Writes and linearizable reads need a round trip to a "
       "majority.",
       join_list(evidence, " "),
       "Check the network for congestion and packet loss. If the members are far apart, raise "
       "--election-timeout to at least 20 round trips."});
}

void check_throttling(const Survey& survey, Findings& out) {
  for (const MemberSurvey& member : survey.members) {
    const double periods = value_of(member.sampled, "aspen_cpu_periods_total");
    const double throttled = value_of(member.sampled, "aspen_cpu_throttled_periods_total");
    if (throttled < samples_min || throttled < throttled_share * periods) continue;
    out.push_back({"cpu_throttling", Severity::warning,
                   fmt::format("The member {} is throttled by its CPU limit.", member.name),
                   fmt::format("Its cgroup used up its quota in {} of the scheduler's periods.",
                               percent_text(throttled, periods)),
                   "Raise or remove the CPU limit (on Kubernetes, spec.resources.limits.cpu)."});
  }
}

void check_readiness(const Survey& survey, Findings& out) {
  if (std::ranges::none_of(survey.members, &MemberSurvey::has_leader)) return;
  for (const MemberSurvey& member : survey.members) {
    const bool lags =
        (member.answered || member.seen_alive) && member.lag_entries > lag_entries_max;
    // storage_full explains why a full member is behind.
    if (member.corrupt || member.full || (!lags && (!member.answered || member.problem.empty())))
      continue;
    const std::string reports =
        member.answered && !member.problem.empty() ? " It reports: " + member.problem + "." : "";
    if (lags) {
      out.push_back({"lagging_member", Severity::warning,
                     fmt::format("The member {} lags behind the leader.", member.name),
                     fmt::format("It is {} log entries behind.{}", *member.lag_entries, reports),
                     "A new or restarted member catches up by itself. If the lag grows, give the "
                     "member the same disk, "
                     "CPU and network as the others."});
    } else {
      out.push_back({"member_not_ready", Severity::warning,
                     fmt::format("The member {} is not ready.", member.name),
                     std::string(trimmed(reports)),
                     "Read its log, and check its network to the other members."});
    }
  }
}

void check_certificates(const Survey& survey, Findings& out) {
  check_certificate_reloads(survey, out);
  UnixSeconds first = INT64_MAX;
  const std::string names = names_where(survey, [&](const MemberSurvey& member) {
    const UnixSeconds expiry = member.certificate_expiry().value_or(INT64_MAX);
    first = std::min(first, expiry);
    return expiry < survey.time + 14 * day;
  });
  if (names.empty()) return;
  const UnixSeconds left = first - survey.time;
  const std::string when =
      left <= 0 ? "has expired" : "expires in " + seconds_text(static_cast<double>(left));
  out.push_back({"certificate_expiry", left < 3 * day ? Severity::critical : Severity::warning,
                 fmt::format("A certificate of {}, or its CA, {}. Connections fail from then on.",
                             names, when),
                 fmt::format("The earliest expiry is at {}.{}", time_text(first),
                             certificates_ending(survey, first)),
                 "Replace the certificate files; members reload them without a restart."});
}

void check_backups(const Survey& survey, Findings& out) {
  if (!survey.backups || (!survey.backups->overdue && survey.backups->failure.empty())) return;
  const BackupSurvey& backups = *survey.backups;
  std::string evidence =
      backups.newest
          ? fmt::format("The latest restorable time is {}, {} ago.", time_text(*backups.newest),
                        seconds_text(static_cast<double>(survey.time - *backups.newest)))
          : "No backup was found.";
  if (!backups.failure.empty()) evidence += " The last error: " + backups.failure + ".";
  out.push_back({"stale_backup", Severity::warning,
                 fmt::format("The backups in {} are stale or failing.", backups.location), evidence,
                 backups.foreign ? "Check the location: each cluster needs one of its own."
                                 : "Take a backup with `aspenctl backup create`, and check the job "
                                   "that should have run."});
}

void check_standby(const Survey& survey, Findings& out) {
  constexpr double lag_seconds_max = 300;
  const Survey::Standby standby = survey.standby().value_or(Survey::Standby());
  if (standby.restoring_prefixes > 0) {
    out.push_back({"incomplete_prefix", Severity::warning,
                   "A migration, or the restore or move of a key prefix, has not finished.",
                   fmt::format("Prefixes in the state `importing` or `restoring`: {}.",
                               standby.restoring_prefixes),
                   "Run `aspenctl prefix list`. If the command has stopped, run it again."});
  }
  if (standby.role == ClusterRole::copying) {
    out.push_back({"base_copy", Severity::warning, "The standby's base copy is incomplete.",
                   "It serves no keys, and cannot be promoted.",
                   "Check that `aspenctl standby follow` is running, and read its log."});
  } else if (standby.role == ClusterRole::demoted) {
    out.push_back({"demoted", Severity::warning, "The cluster was demoted, and is read-only.",
                   "It has received no changes from a new primary.",
                   "Promote its standby, and run `aspenctl standby follow` on this cluster."});
  } else if (standby.lag_seconds > lag_seconds_max) {
    out.push_back({"standby_lag", Severity::warning, "The standby lags behind its primary.",
                   fmt::format("A failover would lose the writes of the last {}.",
                               seconds_text(standby.lag_seconds)),
                   "Check that `aspenctl standby follow` is running, and read its log."});
  }
}

void check_versions(const Survey& survey, Findings& out) {
  std::map<std::string, std::vector<std::string>> by_version;
  for (const MemberSurvey& member : survey.members) {
    if (member.answered) by_version[member.version].push_back(member.name);
  }
  if (by_version.size() < 2) return;
  const std::string outdated = names_where(survey, is_outdated);
  if (!outdated.empty() && std::ranges::any_of(survey.members, refuses_outdated)) {
    return out.push_back({"mixed_versions", Severity::critical,
                          "Members older than 0.5.0 cannot connect to those of 0.6.0 or newer.",
                          "A release older than 0.5.0 runs on " + outdated + ".",
                          "Roll to 0.5.0 first, or stop all members and upgrade them together."});
  }
  std::vector<std::string> parts;
  parts.reserve(by_version.size());
  for (const auto& [version, names] : by_version)
    parts.push_back(version + " on " + join_list(names, ", "));
  out.push_back({"mixed_versions", Severity::warning, "The members run different versions.",
                 join_list(parts, "; ") + ".",
                 "Finish the rolling upgrade. Features of the newer version wait until all members "
                 "have it."});
}

void check_ports(const Survey& survey, Findings& out) {
  const std::string clients = names_where(survey, [](const MemberSurvey& member) {
    return member.description && member.description->client_port_open() &&
           !member.description->auth_enabled();
  });
  if (!clients.empty()) {
    out.push_back(
        {"open_port", Severity::warning,
         fmt::format("Anyone who can reach the client port of {} can read and change all data.",
                     clients),
         "The port listens beyond loopback, requires no client certificate, and authentication is "
         "disabled.",
         "Require client certificates with --client-tls-ca, or run `aspenctl auth enable`."});
  }
  const std::string peers = names_where(survey, [](const MemberSurvey& member) {
    return member.description && member.description->peer_port_open();
  });
  if (peers.empty()) return;
  out.push_back(
      {"open_port", Severity::warning,
       fmt::format("Anyone who can reach the peer port of {} can pose as a member.", peers),
       "The port listens beyond loopback, and has neither mutual TLS nor a peer secret.",
       "Set --peer-tls-cert, --peer-tls-key and --peer-tls-ca, or --peer-secret-file, on all "
       "members."});
}

}  // namespace aspen::diagnosis
