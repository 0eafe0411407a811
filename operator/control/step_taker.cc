#include "operator/control/step_taker.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "node/base/assert.h"
#include "node/base/ids.h"
#include "operator/control/claims.h"
#include "operator/control/cluster_jobs.h"
#include "operator/plan/standby.h"
#include "operator/plan/takeover.h"

namespace aspen::control {

namespace {

StepResult<> answer_of(const ChangeResult& result) {
  if (result) return {};
  const std::string& message = result.error().message;
  return Obstacle::failed(message.empty() ? "no member responded" : message);
}

}  // namespace

StepResult<> StepTaker::take(const plan::Step& step) {
  if (StepResult<> there = check_volumes(step); !there) return there;
  return std::visit([this](const auto& one) { return take_one(one); }, step);
}

StepResult<> StepTaker::check_volumes(const plan::Step& step) {
  bool outdated = false;
  for (const int ordinal : plan::volumes_relied_on(facts_, step)) {
    const std::string name = "data-" + plan::pod_name(facts_.cluster, ordinal);
    const ApiResult<Json> claim = ports_.api.get(resources::claims, name);
    const bool gone = !claim && claim.error().kind == ApiErrorKind::not_found;
    if (!claim && !gone) {
      if (outdated) break;
      return Obstacle::failed("PersistentVolumeClaim " + name + ": " + to_string(claim.error()));
    }
    // One that was seen as gone is no news.
    const bool leaves = gone ? facts_.claims.contains(ordinal) : is_deleting(*claim);
    outdated = outdated || leaves;
  }
  return outdated ? StepResult<>(Obstacle::outdated()) : StepResult<>();
}

NodeTargets StepTaker::members() const {
  NodeTargets targets;
  targets.credentials = ports_.certificates.credentials();
  for (const auto& [ordinal, report] : facts_.reports) {
    if (report.condition == api::NodeCondition::unreachable) continue;
    std::string endpoint = plan::client_address(facts_.cluster, ordinal);
    if (report.leads) {
      targets.endpoints.insert(targets.endpoints.begin(), std::move(endpoint));
    } else if (report.condition == api::NodeCondition::running) {
      targets.endpoints.push_back(std::move(endpoint));
    }
  }
  return targets;
}

MemberAddresses StepTaker::addresses(int ordinal) const {
  return {plan::pod_name(facts_.cluster, ordinal),
          plan::peer_address(facts_.cluster, ordinal),
          {plan::client_address(facts_.cluster, ordinal)}};
}

StepResult<> StepTaker::take_one(const plan::Nothing&) {
  return {};
}

// It stands in the status, which was written before.
StepResult<> StepTaker::take_one(const plan::ChooseClusterId& step) {
  if (!step.survivor.empty()) {
    ports_.events.tell("ClusterRecovered", "Recover",
                       "The lost cluster " + facts_.cluster.status.cluster_id +
                           " was recovered as " + to_hex(step.cluster_id) + " from the data of " +
                           step.survivor);
    return {};
  }
  ports_.events.tell("ClusterIdChosen", "ChooseClusterId",
                     "The cluster ID is " + to_hex(step.cluster_id));
  return {};
}

StepResult<> StepTaker::take_one(const plan::SetReplicas& step) {
  StepResult<> done = ports_.workload.scale(step);
  if (done) {
    ports_.events.tell("PodsScaled", "Scale",
                       "The StatefulSet has " + std::to_string(step.replicas) + " replicas");
  }
  return done;
}

StepResult<> StepTaker::take_one(const plan::InitCluster& step) {
  ASPEN_ASSERT(!step.ordinals.empty());
  NodeTargets first;
  first.credentials = ports_.certificates.credentials();
  first.endpoints = {plan::client_address(facts_.cluster, step.ordinals.front())};
  std::vector<MemberAddresses> listed;
  for (const int ordinal : step.ordinals) listed.push_back(addresses(ordinal));
  ClusterRole role = plan::initial_role(facts_.cluster);
  const bool begun = std::ranges::any_of(facts_.reports, [&step](const auto& each) {
    return each.second.cluster_id == step.cluster_id;
  });
  if (!begun && is_standby(role) != (facts_.cluster.standby.role == ClusterRole::copying)) {
    // Members before 0.5.0 ignore the role. This status has them demoted.
    const api::StandbyStatus status =
        is_standby(role) ? api::StandbyStatus{role, 1} : api::StandbyStatus();
    const auto marked = patch_status(ports_.api, resources::aspen_clusters, facts_.cluster.name,
                                     {{"standby", api::encode(status)}});
    if (!marked) return Obstacle::failed(to_string(marked.error()));
  }
  // A migration's target and a standby begin in the same role: the claims' origin tells them apart.
  StepResult<> recorded;
  if (plan::begins_read_only(facts_)) {
    recorded = mark_origin(ports_.api, facts_, step.ordinals);
    role = ClusterRole::copying;
  } else if (!begun && is_standby(role)) {
    recorded = clear_etcd_origin(ports_.api, facts_);
  }
  if (!recorded) return recorded;
  ChangeResult result = ports_.nodes.init(first, step.cluster_id, listed, role);
  // An interrupted Init resumes only in its own role, and the spec may have changed since.
  if (begun && !result && result.error().conclusion == ChangeConclusion::refused) {
    const ClusterRole opposite = is_standby(role) ? ClusterRole::primary : ClusterRole::copying;
    if (ports_.nodes.init(first, step.cluster_id, listed, opposite)) result = {};
  }
  StepResult<> done = answer_of(result);
  if (done) {
    ports_.events.tell("ClusterInitialized", "InitCluster",
                       "The cluster " + to_hex(step.cluster_id) + " has " +
                           std::to_string(listed.size()) + " voters");
  }
  return done;
}

StepResult<> StepTaker::take_one(const plan::AddLearner& step) {
  const MemberAddresses member = addresses(step.ordinal);
  StepResult<> done =
      answer_of(ports_.nodes.add_learner(members(), step.expect, member, step.replaces));
  if (done) {
    ports_.events.tell(
        "MemberAdded", "AddLearner",
        member.name + (step.replaces == 0 ? " joined as a learner"
                                          : " rejoined as a learner with an empty volume"));
  }
  return done;
}

StepResult<> StepTaker::take_one(const plan::ChangeVoters& step) {
  const Leaving leaving =
      step.leavers == plan::Leavers::removed ? Leaving::removed : Leaving::learner;
  StepResult<> done = answer_of(
      ports_.nodes.change_voters(members(), VoterChange{step.expect, step.voters, leaving}));
  if (done) {
    ports_.events.tell("VotersChanged", "ChangeVoters",
                       std::to_string(step.voters.size()) + " members are voters");
  }
  return done;
}

StepResult<> StepTaker::take_one(const plan::RemoveMember& step) {
  StepResult<> done = answer_of(ports_.nodes.remove(members(), step.expect, step.node_id));
  if (done) {
    ports_.events.tell("MemberRemoved", "RemoveMember",
                       step.name + " (" + to_hex(step.node_id) + ") was removed from the cluster");
  }
  return done;
}

StepResult<> StepTaker::take_one(const plan::TransferLeadership& step) {
  StepResult<> done = answer_of(ports_.nodes.transfer(members(), step.to));
  if (done) {
    ports_.events.tell("LeadershipTransferred", "TransferLeadership", step.name + " is the leader");
  }
  return done;
}

StepResult<> StepTaker::take_one(const plan::DeletePod& step) {
  const auto ordinal = plan::ordinal_of(facts_.cluster, step.name);
  const auto claim = ordinal ? facts_.claims.find(*ordinal) : facts_.claims.end();
  // Somebody has deleted its claim, so the next pod begins with a new disk.
  if (claim != facts_.claims.end() && claim->second.terminating) {
    if (StepResult<> log = remove_log_claim(ports_.api, facts_, *ordinal); !log) return log;
  }
  const bool evicted = step.how == plan::PodEnd::eviction;
  const RemoveOptions only{step.uid, step.version, {}, step.how == plan::PodEnd::force};
  StepResult<> done = end_of_removal(evicted ? ports_.api.evict(step.name, step.uid)
                                             : ports_.api.remove(resources::pods, step.name, only));
  if (done) ports_.events.tell("PodRestarted", "DeletePod", step.name + ": " + step.why);
  return done;
}

// Safety: not where the data's claim is another one than was decided on, and stays.
StepResult<> StepTaker::remove_log_of(const plan::DeleteClaim& step) {
  const auto ordinal = plan::ordinal_of(facts_.cluster, step.name.substr(step.name.find('-') + 1));
  const std::string log = ordinal ? log_claim_name(facts_.cluster, *ordinal) : std::string();
  if (ports_.api.seen(resources::claims, log) == nullptr) return {};
  const ApiResult<Json> data = ports_.api.get(resources::claims, step.name);
  if (!data && data.error().kind != ApiErrorKind::not_found) {
    return Obstacle::of(resources::claims, step.name, data.error());
  }
  const bool same = data && uid_of(*data) == step.uid && version_of(*data) == step.version;
  return same ? remove_log_claim(ports_.api, facts_, *ordinal) : Obstacle::outdated();
}

StepResult<> StepTaker::take_one(const plan::DeleteClaim& step) {
  // The log first: without its data it would be found, and nobody could read it.
  if (StepResult<> log = remove_log_of(step); !log) return log;
  const RemoveOptions only{step.uid, step.version, {}};
  StepResult<> done = end_of_removal(ports_.api.remove(resources::claims, step.name, only));
  if (done) ports_.events.tell("ClaimDeleted", "DeleteClaim", step.name + ": " + step.why);
  return done;
}

StepResult<> StepTaker::take_one(const plan::ExchangeAuthority& step) {
  if (StepResult<> done = ports_.certificates.exchange(step); !done) return done;
  switch (step.to) {
    case plan::AuthorityStage::announced:
      ports_.events.tell("CAAnnounced", "ExchangeAuthority",
                         "The new CA was added to the trust bundle; it signs certificates once all "
                         "members trust it");
      break;
    case plan::AuthorityStage::signing:
      ports_.events.tell("CAExchanged", "ExchangeAuthority",
                         "The new CA signs certificates; the old CA stays trusted until all "
                         "certificates are rotated");
      break;
    case plan::AuthorityStage::single:
      ports_.events.tell("CARenewed", "ExchangeAuthority",
                         "The old CA was removed from the trust bundle");
      break;
  }
  return {};
}

}  // namespace aspen::control
