// Members of Nodes that are there and do not answer.
//
// Nothing shows that such a member is lost: it may run on, cut off from all others. So it is taken
// out of the configuration first. From then on whatever it does counts for nobody, and pod and
// claim can be made anew elsewhere. Its own node begins anew if it ever hears of the cluster again.
#include <algorithm>
#include <cstdlib>

#include "node/base/assert.h"
#include "node/base/timestamp.h"
#include "operator/plan/rules.h"

namespace aspen::plan {

namespace {

// Nodes that fell silent within this time of each other may have done so together.
constexpr std::int64_t together_seconds = 300;

// The silent Node of an ordinal; null: it answers, or nothing is known of it.
const Host* silent_host(const View& view, int ordinal) {
  const auto host = view.facts().hosts.find(view.host(ordinal));
  const bool silent = host != view.facts().hosts.end() && host->second.state == HostState::silent;
  return silent ? &host->second : nullptr;
}

// Silent for as long as the specification gives it.
bool given_up(const View& view, int ordinal) {
  const Host* const host = silent_host(view, ordinal);
  const std::int64_t patience = view.spec().replace_after;
  ASPEN_ASSERT(patience >= 0);
  if (host == nullptr || patience == 0 || host->silent_since == 0) return false;
  return view.facts().now - host->silent_since >= patience;
}

bool has_pod(const View& view, const std::string& host) {
  for (int ordinal = 0; ordinal < view.spec().replicas; ++ordinal) {
    if (view.host(ordinal) == host) return true;
  }
  return false;
}

// Whether it may be the network that is silent, or the operator's own side of it; empty: it is this
// Node alone.
std::string cut(const View& view, const std::string& name) {
  const auto& hosts = view.facts().hosts;
  if (!view.facts().all_hosts) return "the operator cannot list all Nodes";
  const std::int64_t since = hosts.at(name).silent_since;
  std::string others;
  std::size_t silent = 0;
  for (const auto& [other, host] : hosts) {
    if (host.state != HostState::silent) continue;
    ++silent;
    if (other == name) continue;
    const bool together = std::abs(host.silent_since - since) < together_seconds;
    if (others.empty() && (together || has_pod(view, other))) others = other;
  }
  ASPEN_ASSERT(silent >= 1);
  const std::string perhaps = ", which suggests a network partition";
  if (!others.empty()) return "the Node " + others + " is also unreachable" + perhaps;
  return silent * 2 >= hosts.size() ? "half of all Nodes are unreachable" + perhaps : std::string();
}

// Another one that is no member, or is about to be replaced: one at a time.
std::string unsettled(const View& view, int except) {
  ASPEN_ASSERT(except >= 0);
  for (int ordinal = 0; ordinal < view.spec().replicas; ++ordinal) {
    if (ordinal == except || view.member_of(ordinal) != nullptr) continue;
    return pod_name(view.cluster(), ordinal) + " must join the cluster first";
  }
  return {};
}

// Most of them have the data, on volumes that are not about to go.
bool most_keep_data(const View& view, const Ids& voters) {
  const auto keeps = [&view](std::uint64_t id) {
    const auto ordinal = view.ordinal(*view.find(id));
    return view.caught_up(id) && !(ordinal && view.volume_leaves(*ordinal));
  };
  return static_cast<std::size_t>(std::ranges::count_if(voters, keeps)) * 2 > voters.size();
}

// What speaks against taking the member out of the configuration; empty: nothing.
std::string objection(const View& view, int ordinal) {
  if (view.leader() == nullptr) return "the cluster has no leader";
  if (std::string why = cut(view, view.host(ordinal)); !why.empty()) return why;
  if (std::string why = unsettled(view, ordinal); !why.empty()) return why;
  Ids rest = view.voters();
  for (const api::ReportedMember* const member : view.members_of(ordinal)) {
    if (view.active(member->node_id)) return "the other members can still reach it";
    rest.erase(member->node_id);
  }
  const bool healthy = !rest.empty() && view.safe(view.voters(), 0) && most_keep_data(view, rest);
  return healthy ? std::string() : "too few of the other voters are caught up";
}

std::string replacement_of(const View& view, int ordinal) {
  constexpr std::size_t host_bytes_max = 200;  // a status takes 253 characters
  return pod_name(view.cluster(), ordinal) + "@" + view.host(ordinal).substr(0, host_bytes_max);
}

std::string account_of(const View& view, int ordinal) {
  const Host* const host = silent_host(view, ordinal);
  ASPEN_ASSERT(host != nullptr);
  return "The Node " + view.host(ordinal) + " of " + pod_name(view.cluster(), ordinal) +
         " has been unreachable since " + time_text(host->silent_since);
}

// Out of the configuration. One without a vote goes first, where the member was being replaced.
Ruling fence(const View& view, int ordinal) {
  const auto members = view.members_of(ordinal);
  if (members.empty() || !given_up(view, ordinal) || !objection(view, ordinal).empty()) {
    return std::nullopt;
  }
  const std::string subject = replacement_of(view, ordinal);
  const std::string what = account_of(view, ordinal);
  if (Ruling wait = confirm(view, subject, what)) return wait;
  Decision decision = replacing(subject, "Removing", what + ": removing the member");
  ASPEN_ASSERT(view.at_rest());
  const api::LogPosition expect = view.leader()->config_id;
  const auto learner = std::ranges::find(members, false, &api::ReportedMember::voter);
  if (learner != members.end()) {
    decision.step = RemoveMember{expect, (*learner)->node_id, (*learner)->name};
    return decision;
  }
  Ids voters = view.voters();
  voters.erase(members.front()->node_id);
  ASPEN_ASSERT(!voters.empty() && !voters.contains(members.front()->node_id));
  decision.step = ChangeVoters{expect, {voters.begin(), voters.end()}, Leavers::removed};
  return decision;
}

// Claim and pod of one that is out of the configuration. The pod never ends by itself, and holds
// the claim and its name for as long as it is there.
Ruling let_go(const View& view, int ordinal) {
  const Claim* const claim = view.claim(ordinal);
  const Pod* const pod = view.pod(ordinal);
  if (!view.members_of(ordinal).empty() || !given_up(view, ordinal)) return std::nullopt;
  const std::string what = account_of(view, ordinal);
  Decision decision =
      replacing(replacement_of(view, ordinal), "Rebuilding", what + ": recreating its pod and PVC");
  if (claim != nullptr && !claim->terminating) {
    decision.step = DeleteClaim{claim->name, claim->uid, claim->version, what};
  } else if (pod != nullptr) {
    decision.step = DeletePod{pod->name, pod->uid, pod->version, what, PodEnd::force};
  } else {
    return std::nullopt;
  }
  ASPEN_ASSERT(view.at_rest());
  return decision;
}

std::string outlook(const View& view, int ordinal) {
  const Host* const host = silent_host(view, ordinal);
  ASPEN_ASSERT(host != nullptr);
  const std::int64_t patience = view.spec().replace_after;
  if (patience == 0 || host->silent_since == 0) {
    return "The member is replaced once the Node is deleted or has the taint "
           "node.kubernetes.io/out-of-service, or after spec.replaceAfter if that is set";
  }
  if (!given_up(view, ordinal)) {
    return "The member will be replaced at " + time_text(host->silent_since + patience) +
           " unless the Node returns";
  }
  const std::string why = objection(view, ordinal);
  if (view.members_of(ordinal).empty() || why.empty()) return "The member is being replaced";
  return "The member is not replaced automatically: " + why +
         ". Delete the Node if it does not come back";
}

}  // namespace

std::string silent_message(const View& view) {
  std::string list;
  std::string then;
  for (int ordinal = 0; ordinal < view.spec().replicas; ++ordinal) {
    if (silent_host(view, ordinal) == nullptr) continue;
    if (list.empty()) then = outlook(view, ordinal);
    list += (list.empty() ? "" : ", ") + pod_name(view.cluster(), ordinal) + " on " +
            view.host(ordinal);
  }
  return list.empty() ? list : list + ": the Node is unreachable. " + then;
}

Ruling replace_silent(const View& view) {
  ASPEN_ASSERT(view.leader() != nullptr);
  // What was begun first.
  for (const auto rule : {let_go, fence}) {
    for (int ordinal = 0; ordinal < view.spec().replicas; ++ordinal) {
      if (Ruling ruling = rule(view, ordinal)) return ruling;
    }
  }
  return std::nullopt;
}

}  // namespace aspen::plan
