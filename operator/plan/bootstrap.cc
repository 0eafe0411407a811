#include <algorithm>
#include <set>

#include "node/base/assert.h"
#include "node/base/ids.h"
#include "operator/plan/ownership.h"
#include "operator/plan/release.h"
#include "operator/plan/rules.h"
#include "operator/plan/takeover.h"

namespace aspen::plan {

namespace {

// Cluster ids that disks carry, of pods that are wanted or of all. Of a pod that is not wanted a
// disk may be left of another life of the name.
enum class Whose : std::uint8_t { wanted, all };

std::set<std::uint64_t> ids_on_disks(const View& view, Whose whose) {
  std::set<std::uint64_t> ids;
  for (const auto& [ordinal, report] : view.facts().reports) {
    const bool counts = whose == Whose::all || ordinal < view.spec().replicas;
    // What a removed member left belongs to nobody.
    const bool left = report.condition == api::NodeCondition::removed || view.given_up(report);
    if (counts && !left && report.cluster_id != 0) ids.insert(report.cluster_id);
  }
  return ids;
}

Decision stop(std::string trouble, std::string message) {
  return {.message = std::move(message), .trouble = std::move(trouble), .again_seconds = 30};
}

Decision conflict(const std::set<std::uint64_t>& ids) {
  ASPEN_ASSERT(ids.size() > 1);
  std::string list;
  for (const std::uint64_t id : ids) list += (list.empty() ? "" : ", ") + to_hex(id);
  return stop("ClusterIdConflict", "The volumes belong to different clusters: " + list +
                                       ". Delete the PVCs that do not belong to this cluster; the "
                                       "operator does not touch their data");
}

Decision waiting(std::string message) {
  return under_way("Bootstrap", "WaitingForPods", "", std::move(message));
}

// What a pod that does not answer is waiting for; empty: its node answers.
std::string silence(const View& view, int ordinal) {
  const std::string name = pod_name(view.cluster(), ordinal);
  const Pod* const pod = view.pod(ordinal);
  const std::string obstruction = view.obstruction(ordinal);
  if (!obstruction.empty()) return name + ": " + obstruction;
  if (pod == nullptr) return name + " does not exist yet";
  if (!view.answers(ordinal)) return name + " is not responding yet";
  const bool starting = view.report(ordinal)->condition == api::NodeCondition::starting;
  return starting ? name + " is starting" : std::string();
}

Ruling create_pods(const View& view) {
  const auto& workload = view.facts().workload;
  const int needed = view.pods_needed();
  ASPEN_ASSERT(needed >= view.voters_wanted());
  // Never fewer than there are: the status may be lost and the pods members. Shrinking follows.
  if (workload && workload->replicas >= needed) return std::nullopt;
  Decision decision = waiting("Creating pods");
  decision.stage = "Creating";
  decision.step = view.scaled(needed);
  return decision;
}

// How many pods the StatefulSet has or makes anew, wanted or not: each may be a member's.
int pods_kept(const View& view) {
  const auto& workload = view.facts().workload;
  return workload ? workload->replicas : 0;
}

// Claims that are there before a cluster id was chosen may carry one: the status was lost, or the
// resource was made anew over data that was kept. Their nodes are asked first.
Ruling ask_disks(const View& view) {
  ASPEN_ASSERT(view.cluster().status.cluster_id.empty());
  for (const auto& [ordinal, claim] : view.facts().claims) {
    ASPEN_ASSERT(ordinal >= 0);
    // A disk that is to go stays as long as its pod.
    const bool wanted = ordinal < view.spec().replicas;
    const bool has_pod = view.pod(ordinal) != nullptr || ordinal < pods_kept(view);
    if (!has_pod && claim.terminating) continue;
    if (Ruling create = create_pods(view)) return create;
    std::string why = silence(view, ordinal);
    if (why.empty()) continue;
    if (view.volume_lost(claim)) {
      // Nobody will ever answer from there.
      if (!wanted) continue;
      if (Ruling rebuild = rebuild_unformed(view)) return rebuild;
    }
    return waiting(std::move(why));
  }
  return std::nullopt;
}

// A StatefulSet is made after an id was chosen, or to ask disks. The pods of one that is there have
// disks, whether or not their claims are seen yet: the status may have been lost.
Ruling ask_pods(const View& view) {
  ASPEN_ASSERT(view.cluster().status.cluster_id.empty());
  const int kept = pods_kept(view);
  ASPEN_ASSERT(kept >= 0);
  for (int ordinal = 0; ordinal < kept; ++ordinal) {
    if (view.claim(ordinal) != nullptr) continue;
    if (std::string why = silence(view, ordinal); !why.empty()) return waiting(std::move(why));
  }
  return std::nullopt;
}

// Whether the volumes must hold data already, so that an empty cluster would hide its loss.
bool expects_data(const View& view) {
  const bool had_data = std::ranges::any_of(
      view.facts().claims, [](const auto& each) { return !each.second.origin.empty(); });
  return view.spec().restore || (view.spec().etcd && had_data);
}

Ruling choose_id(const View& view) {
  ASPEN_ASSERT(view.cluster().status.cluster_id.empty());
  auto on_disks = ids_on_disks(view, Whose::wanted);
  if (on_disks.empty()) on_disks = ids_on_disks(view, Whose::all);
  if (on_disks.size() > 1) return conflict(on_disks);
  if (on_disks.empty()) {
    if (Ruling ask = ask_disks(view)) return ask;
    if (Ruling ask = ask_pods(view)) return ask;
    if (expects_data(view)) {
      return stop("DataLost",
                  "The volumes do not have the data of spec.bootstrap, and the operator creates no "
                  "empty cluster in its place. Delete the AspenCluster and its PVCs, and apply it "
                  "again");
    }
    if (const std::string used = used_claims(view.facts()); !used.empty()) {
      return stop("DataLost",
                  "PersistentVolumeClaims of a former cluster no longer have its data: " + used +
                      ". To start an empty cluster, delete them");
    }
  }
  ASPEN_ASSERT(on_disks.size() <= 1);
  Decision decision{.operation = "Bootstrap", .stage = "ChoosingClusterId"};
  decision.step =
      ChooseClusterId{on_disks.empty() ? view.facts().fresh_cluster_id : *on_disks.begin()};
  decision.message =
      on_disks.empty() ? "Choosing a cluster ID" : "Adopting the cluster ID found on the volumes";
  return decision;
}

// An Init that was sent and can never end: the disk of one whom it listed is gone for good, and all
// others say that they are empty.
bool came_to_nothing(const View& view, const std::vector<int>& founders) {
  bool lost = false;
  bool others_empty = true;
  for (const int ordinal : founders) {
    ASPEN_ASSERT(ordinal >= 0);
    const Claim* const claim = view.claim(ordinal);
    const api::NodeReport* const report = view.report(ordinal);
    if (claim != nullptr && view.volume_lost(*claim)) {
      lost = true;
    } else if (report == nullptr || report->condition != api::NodeCondition::uninitialised) {
      others_empty = false;
    }
  }
  ASPEN_ASSERT(!founders.empty());
  return lost && others_empty;
}

// Whom Init lists: those of an Init that was begun before, whatever the specification says by now,
// since only the same Init goes on where it stopped.
std::vector<int> founders(const View& view) {
  if (auto sent = view.founders(); !sent.empty() && !came_to_nothing(view, sent)) return sent;
  std::set<int> ordinals;
  for (const auto& [ordinal, report] : view.facts().reports) {
    if (report.cluster_id == 0) continue;
    for (const api::ReportedMember& member : report.members) {
      if (const auto listed = view.ordinal(member)) ordinals.insert(*listed);
    }
    if (!ordinals.empty()) break;
  }
  const int others = ordinals.empty() ? view.voters_wanted() : 0;
  for (int ordinal = 0; ordinal < others; ++ordinal) ordinals.insert(ordinal);
  ASPEN_ASSERT(!ordinals.empty());
  return {ordinals.begin(), ordinals.end()};
}

// The volume of a claim that was deleted would take its part of a new cluster along.
Ruling exchange_unformed(const View& view) {
  if (!view.founders().empty()) return std::nullopt;  // one of them may have its place already
  for (const auto& [ordinal, pod] : view.facts().pods) {
    const api::NodeReport* const report = view.report(ordinal);
    const bool empty = report != nullptr && report->condition == api::NodeCondition::uninitialised;
    if (!view.volume_leaves(ordinal) || pod.terminating || !empty) continue;
    Decision decision =
        waiting(pod.name + " restarts with a new volume because its PVC was deleted");
    decision.step = end_of(pod, decision.message);
    return decision;
  }
  return std::nullopt;
}

// Safety: the release of spec.image is known only once the pods answer. Members that cannot be
// fenced get no Init, so no client can write what the migration would delete.
Ruling refuse_migration(const View& view) {
  const Facts& facts = view.facts();
  if (!view.spec().etcd || is_final(view.cluster().takeover.phase)) return std::nullopt;
  if (!ids_on_disks(view, Whose::wanted).empty()) return std::nullopt;  // an Init has begun
  for (const auto& [ordinal, report] : facts.reports) {
    const Pod* const pod = view.pod(ordinal);
    if (pod == nullptr || !lacks_import_fence(report.version)) continue;
    ASPEN_ASSERT(facts.workload.has_value());
    if (pod->terminating || !facts.workload->observed) return waiting(pod->name + " is restarting");
    if (!view.outdated(*pod)) {
      return stop("MigrationRefused", "spec.bootstrap.etcd needs members of 0.6.0 or newer, but " +
                                          pod->name + " runs " + report.version +
                                          ", which accepts writes that the migration " +
                                          "deletes. Change or remove spec.image and spec.version");
    }
    Decision decision = waiting(pod->name + " is recreated from the current pod template");
    ASPEN_ASSERT(!pod->uid.empty());
    decision.stage = "Recreating";
    decision.subject = pod->name;
    decision.step = end_of(*pod, decision.message);
    return decision;
  }
  return std::nullopt;
}

// Init asks each member itself, so all of them have to answer before.
Ruling init(const View& view) {
  InitCluster step{api::parse_id(view.cluster().status.cluster_id), {}};
  for (const int ordinal : founders(view)) {
    if (std::string why = silence(view, ordinal); !why.empty()) return waiting(std::move(why));
    step.ordinals.push_back(ordinal);
  }
  ASPEN_ASSERT(step.cluster_id != 0 && !step.ordinals.empty());
  if (Ruling refusal = refuse_migration(view)) return refusal;
  Decision decision = waiting("Initializing the cluster");
  decision.stage = "Initialising";
  decision.step = std::move(step);
  return decision;
}

}  // namespace

Ruling forbid(const View& view) {
  const Facts& facts = view.facts();
  if (facts.cluster.deleting) return Decision{.message = "The cluster is being deleted"};
  if (view.spec().paused)
    return Decision{.message = "Paused: the operator makes no changes", .again_seconds = 60};
  if (std::string why = unsupported_version(view.spec()); !why.empty())
    return stop("VersionUnsupported", std::move(why));
  if (std::string why = layout_conflict(facts); !why.empty())
    return stop("VolumesExist", std::move(why));
  if (std::string why = ca_conflict(facts); !why.empty())
    return stop("OwnershipConflict", std::move(why));
  if (!facts.foreign.empty()) return stop("OwnershipConflict", facts.foreign);
  if (!facts.trouble.empty()) return stop("ReconcileFailed", facts.trouble);
  auto ids = ids_on_disks(view, Whose::wanted);
  if (const auto id = api::parse_id(facts.cluster.status.cluster_id); id != 0) ids.insert(id);
  if (ids.size() <= 1) return std::nullopt;
  ASPEN_ASSERT(!ids.contains(0));
  ASPEN_ASSERT(!view.spec().paused);
  return conflict(ids);
}

Ruling bootstrap(const View& view) {
  const api::Status& status = view.cluster().status;
  if (status.cluster_id.empty()) return choose_id(view);
  const bool has_leader = view.leader() != nullptr;
  ASPEN_ASSERT(view.spec().replicas >= view.voters_wanted());
  ASPEN_ASSERT(api::parse_id(status.cluster_id) != 0);
  if (status.is("Initialized") || has_leader) {
    if (!has_leader) {
      if (Ruling again = finish_init(view)) return again;
    }
    // A cluster that had data and whose disks are all empty is not made anew.
    bool any_data = has_leader;
    for (const auto& [ordinal, report] : view.facts().reports) {
      const bool left = report.condition == api::NodeCondition::removed;
      any_data = any_data || (report.cluster_id != 0 && !left);
    }
    bool all_answer = true;
    for (int ordinal = 0; ordinal < view.spec().replicas; ++ordinal) {
      const api::NodeReport* const report = view.report(ordinal);
      all_answer =
          all_answer && report != nullptr && report->condition == api::NodeCondition::uninitialised;
    }
    const auto& workload = view.facts().workload;
    if (any_data || !all_answer || !workload) return std::nullopt;
    if (workload->replicas < view.pods_of_volumes()) {
      Decision decision = waiting("Creating pods for volumes that may hold the cluster's data");
      decision.step = view.scaled(view.pods_of_volumes());
      return decision;
    }
    for (const auto& [ordinal, claim] : view.facts().claims) {
      if (claim.terminating || view.volume_lost(claim)) continue;
      if (std::string why = silence(view, ordinal); !why.empty()) return waiting(std::move(why));
    }
    return stop("DataLost",
                "The cluster was initialized, but all its volumes are empty. Restore a backup or "
                "snapshot into a new cluster");
  }
  if (Ruling create = create_pods(view)) return create;
  if (Ruling mend = unblock(view)) return mend;
  if (Ruling rebuild = rebuild_unformed(view)) return rebuild;
  if (Ruling exchange = exchange_unformed(view)) return exchange;
  return init(view);
}

Ruling unblock(const View& view) {
  for (const auto& [ordinal, pod] : view.facts().pods) {
    ASPEN_ASSERT(ordinal >= 0);
    const bool silent = !view.answers(ordinal);
    if (!view.outdated(pod) || pod.ready || pod.terminating || pod.waiting.empty() || !silent) {
      continue;
    }
    // Its data would go with it.
    if (view.volume_leaves(ordinal) && view.cluster().status.is("Initialized")) continue;
    ASPEN_ASSERT(!pod.uid.empty());
    Decision decision;
    decision.operation = view.cluster().status.is("Initialized") ? "Roll" : "Bootstrap";
    decision.stage = "Recreating";
    decision.subject = pod.name;
    decision.message = pod.name + " cannot start (" + pod.waiting +
                       ") and is recreated from the current pod template";
    decision.step = end_of(pod, decision.message);
    return decision;
  }
  return std::nullopt;
}

}  // namespace aspen::plan
