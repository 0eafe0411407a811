#include "operator/plan/view.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/base/snapshot_progress.h"
#include "node/base/text.h"

namespace aspen::plan {

namespace {
const api::ReportedPeer* peer_of(const api::NodeReport& leader, std::uint64_t node_id) {
  const auto found = std::ranges::find(leader.peers, node_id, &api::ReportedPeer::node_id);
  return found == leader.peers.end() ? nullptr : &*found;
}

template <class Map>
const typename Map::mapped_type* at(const Map& map, int ordinal) {
  const auto found = map.find(ordinal);
  return found == map.end() ? nullptr : &found->second;
}

// A label that the volume asks of a Node that cannot use it; empty: it can, or no label is why.
std::string unmet_label(const Claim& claim, const std::string& node, const Labels& labels) {
  if (!claim.local || matches(claim.nodes, node, labels)) return {};
  for (const SelectorTerm& term : claim.nodes) {
    const auto unmet = std::ranges::find_if(term.labels, [&](const Requirement& requirement) {
      return !matches({SelectorTerm{{requirement}, {}}}, node, labels);
    });
    if (unmet != term.labels.end()) return unmet->key;
  }
  return {};
}

// Why the kubelet does not mount a member's volume; empty: no reason is known.
std::string refused_mount(const Facts& facts, const Pod& pod, const Claim& claim) {
  const auto host = facts.hosts.find(pod.host);
  if (host == facts.hosts.end() || host->second.state != HostState::ready) return {};
  const std::string label = unmet_label(claim, pod.host, host->second.labels);
  if (label.empty()) return {};
  return "the volume of the PVC " + claim.name + " cannot be mounted on the Node " + pod.host +
         ", which does not meet its node affinity: set the Node's label " + label +
         " to the value that the volume requires";
}
}  // namespace

View::View(const Facts& facts)
    : facts_(facts), voters_wanted_(api::voters_of(facts.cluster.spec.replicas)) {
  const std::uint64_t id = api::parse_id(facts.cluster.status.cluster_id);
  for (const auto& [ordinal, report] : facts.reports) {
    ASPEN_ASSERT(ordinal >= 0);
    if (!report.leads || report.cluster_id != id || id == 0) continue;
    if (leader_ != nullptr && leader_->term >= report.term) continue;
    if (follows_majority(report)) leader_ = &report;
  }
}

// Of both halves while the configuration is joint.
bool View::follows_majority(const api::NodeReport& report) const {
  std::size_t now = 0;
  std::size_t now_active = 0;
  std::size_t old = 0;
  std::size_t old_active = 0;
  for (const api::ReportedMember& member : report.members) {
    const api::ReportedPeer* const peer = peer_of(report, member.node_id);
    const bool hears = member.node_id == report.node_id || (peer != nullptr && peer->active);
    now += member.voter ? 1U : 0U;
    now_active += member.voter && hears ? 1U : 0U;
    old += member.outgoing ? 1U : 0U;
    old_active += member.outgoing && hears ? 1U : 0U;
  }
  return now_active * 2 > now && (old == 0 || old_active * 2 > old);
}

const std::vector<api::ReportedMember>& View::members() const noexcept {
  static const std::vector<api::ReportedMember> none;
  return leader_ == nullptr ? none : leader_->members;
}

bool View::joint() const noexcept {
  return std::ranges::any_of(members(), [](const auto& member) { return member.outgoing; });
}

bool View::at_rest() const noexcept {
  return leader_ != nullptr && !joint() && leader_->config_id.index <= leader_->commit_index;
}

std::vector<const api::ReportedMember*> View::members_of(int ordinal) const {
  const std::string name = pod_name(cluster(), ordinal);
  std::vector<const api::ReportedMember*> found;
  for (const api::ReportedMember& member : members()) {
    if (member.name == name) found.push_back(&member);
  }
  return found;
}

const api::ReportedMember* View::member_of(int ordinal) const {
  const auto found = members_of(ordinal);
  return found.size() == 1 ? found.front() : nullptr;
}

const api::ReportedMember* View::find(std::uint64_t node_id) const {
  const auto found = std::ranges::find(members(), node_id, &api::ReportedMember::node_id);
  return found == members().end() ? nullptr : &*found;
}

std::optional<int> View::ordinal(const api::ReportedMember& member) const {
  return ordinal_of(cluster(), member.name);
}

Ids View::voters() const {
  Ids ids;
  for (const api::ReportedMember& member : members()) {
    if (member.voter) ids.insert(member.node_id);
  }
  return ids;
}

bool View::active(std::uint64_t node_id) const {
  if (leader_ == nullptr) return false;
  if (leader_->node_id == node_id) return true;
  const api::ReportedPeer* const peer = peer_of(*leader_, node_id);
  return peer != nullptr && peer->active;
}

std::uint64_t View::match(std::uint64_t node_id) const {
  ASPEN_ASSERT(leader_ != nullptr);
  if (leader_->node_id == node_id) return ~std::uint64_t{0};
  const api::ReportedPeer* const peer = peer_of(*leader_, node_id);
  return peer == nullptr ? 0 : peer->match_index;
}

bool View::caught_up(std::uint64_t node_id) const {
  if (!active(node_id)) return false;
  // A few entries can hold a large state.
  const api::ReportedPeer* const peer = peer_of(*leader_, node_id);
  if (peer != nullptr && peer->needs_snapshot) return false;
  const std::uint64_t matched = match(node_id);
  return matched >= leader_->commit_index || leader_->commit_index - matched <= lag_max;
}

bool View::safe(const Ids& voters, std::uint64_t without) const {
  const auto good = std::ranges::count_if(
      voters, [&](std::uint64_t id) { return id != without && caught_up(id); });
  ASPEN_ASSERT(good >= 0);
  return static_cast<std::size_t>(good) * 2 > voters.size();
}

std::uint64_t View::best(const Ids& among, std::uint64_t except) const {
  std::uint64_t found = 0;
  for (const std::uint64_t id : among) {
    if (id == except || !caught_up(id)) continue;
    if (found == 0 || match(id) > match(found)) found = id;
  }
  ASPEN_ASSERT(found == 0 || among.contains(found));
  return found;
}

const Pod* View::pod(int ordinal) const noexcept {
  return at(facts_.pods, ordinal);
}
const Claim* View::claim(int ordinal) const noexcept {
  return at(facts_.claims, ordinal);
}
const api::NodeReport* View::report(int ordinal) const noexcept {
  return at(facts_.reports, ordinal);
}

bool View::answers(int ordinal) const noexcept {
  return report(ordinal) != nullptr &&
         report(ordinal)->condition != api::NodeCondition::unreachable;
}

SetReplicas View::scaled(int replicas) const {
  const auto& workload = facts_.workload;
  if (!workload) return {replicas, {}, {}};
  return {replicas, workload->uid, workload->version};
}
std::string View::host(int ordinal) const {
  const Pod* const pod = this->pod(ordinal);
  const Claim* const claim = this->claim(ordinal);
  if (pod != nullptr && !pod->host.empty()) return pod->host;
  return claim != nullptr && claim->local ? claim->host : std::string();
}
bool View::volume_leaves(int ordinal) const noexcept {
  const Claim* const claim = this->claim(ordinal);
  return claim != nullptr && claim->terminating;
}

int View::pods_needed() const {
  int needed = spec().replicas;
  const auto count = [&needed](int ordinal) {
    ASPEN_ASSERT(ordinal >= 0);
    needed = std::max(needed, ordinal + 1);
  };
  for (const int founder : founders()) count(founder);
  if (spec().recovery) {
    if (const auto survivor = ordinal_of(cluster(), spec().recovery->survivor)) count(*survivor);
  }
  // Nobody who answers, or ever will, knows the members.
  bool heard = std::ranges::any_of(facts_.claims, [this](const auto& claim) {
    return claim.first < spec().replicas && volume_lost(claim.second);
  });
  bool told = false;
  for (const auto& [at, report] : facts_.reports) {
    heard = heard || report.condition != api::NodeCondition::unreachable;
    // A learner that has just begun may know a configuration from long before its time.
    told = told ||
           std::ranges::contains(report.members, report.node_id, &api::ReportedMember::node_id);
    for (const api::ReportedMember& member : report.members) {
      const auto of_member = ordinal(member);
      if ((member.voter || member.outgoing) && of_member) count(*of_member);
    }
  }
  const bool unknown = cluster().status.cluster_id.empty() || !facts_.workload || (heard && !told);
  if (unknown) needed = std::max(needed, pods_of_volumes());
  ASPEN_ASSERT(needed >= 1 && needed <= api::replicas_max);
  return needed;
}

int View::pods_of_volumes() const {
  int pods = spec().replicas;
  for (const auto& [ordinal, claim] : facts_.claims) {
    if (!claim.terminating) pods = std::max(pods, ordinal + 1);
  }
  ASPEN_ASSERT(pods >= 1);
  return pods;
}

std::string View::obstruction(int ordinal) const {
  const Pod* const pod = this->pod(ordinal);
  const Claim* const claim = this->claim(ordinal);
  if (pod == nullptr) return facts_.workload ? facts_.workload->refused : std::string();
  if (claim != nullptr && !claim->refused.empty()) {
    ASPEN_ASSERT(!claim->bound);
    const std::string of = claim->storage_class.empty()
                               ? " without a storage class"
                               : " with the storage class " + claim->storage_class;
    return "the PVC " + claim->name + of + " has no volume: " + claim->refused;
  }
  if (!pod->waiting.empty()) {
    return pod->waiting + (pod->message.empty() ? "" : ": " + pod->message);
  }
  const bool runs = pod->ready || answers(ordinal);
  return runs || claim == nullptr ? std::string() : refused_mount(facts_, *pod, *claim);
}

std::string View::snapshot_transfer(int ordinal) const {
  const api::NodeReport* const report = this->report(ordinal);
  if (!answers(ordinal)) return {};
  if (report->snapshot) return progress_text(*report->snapshot);
  const api::ReportedPeer* const peer =
      leader_ == nullptr ? nullptr : peer_of(*leader_, report->node_id);
  const bool waits = peer != nullptr && peer->active && peer->needs_snapshot;
  return waits ? "waiting for a snapshot from the leader" : "";
}

bool View::ready(int ordinal) const noexcept {
  const Pod* const pod = this->pod(ordinal);
  const api::NodeReport* const report = this->report(ordinal);
  return pod != nullptr && pod->ready && !pod->terminating &&
         (!answers(ordinal) || report->reason.empty());
}

bool View::all_ready() const noexcept {
  for (int ordinal = 0; ordinal < spec().replicas; ++ordinal) {
    if (!ready(ordinal)) return false;
  }
  return true;
}

bool View::unreachable() const {
  if (leader_ != nullptr || spec().hibernated) return false;
  int voters = 0;
  int serving = 0;
  bool silent = false;
  for (const api::MemberStatus& member : cluster().status.members) {
    const auto at = ordinal_of(cluster(), member.name);
    if (!at || !member.votes()) continue;
    ++voters;
    serving += ready(*at) ? 1 : 0;
    silent = silent || (ready(*at) && !answers(*at));
  }
  return silent && serving * 2 > voters;
}

bool View::outdated(const Pod& pod) const noexcept {
  return facts_.workload && facts_.workload->observed &&
         !facts_.workload->update_revision.empty() &&
         (pod.revision != facts_.workload->update_revision || pod.needs_remount);
}

bool View::volume_lost(const Claim& claim) const {
  return claim.local && facts_.all_hosts && !is_reached(claim, facts_.hosts);
}

bool View::asleep() const noexcept {
  const auto& workload = facts_.workload;
  return spec().hibernated && facts_.pods.empty() && (!workload || workload->replicas == 0);
}

bool View::resumes() const {
  constexpr std::int64_t patience_seconds = 300;  // volumes may have to be attached
  const auto& operation = cluster().status.operation;
  if (spec().hibernated) return false;
  if (cluster().status.is("Hibernated") || (operation && operation->type == "Hibernate")) {
    return true;
  }
  const auto since = under_way("Resume", "");
  return since && facts_.now - *since < patience_seconds;
}

bool View::starts_on_data() const {
  constexpr std::int64_t patience_seconds = 60;
  const api::Condition* const available = cluster().status.condition("Available");
  const api::Condition* const formed = cluster().status.condition("Initialized");
  if (available == nullptr || formed == nullptr || formed->status != api::Truth::yes) return false;
  return (available->reason == "NotInitialized" || available->reason == "Bootstrap") &&
         facts_.now - formed->transition < patience_seconds;
}

std::vector<int> View::founders() const {
  std::vector<int> ordinals;
  const api::Condition* const condition = cluster().status.condition("Initialized");
  if (condition == nullptr || condition->reason != init_sent) return ordinals;
  for (const std::string_view name : split_at(condition->message, " ")) {
    if (const auto ordinal = ordinal_of(cluster(), std::string(name))) ordinals.push_back(*ordinal);
  }
  ASPEN_ASSERT(ordinals.size() <= condition->message.size());
  return ordinals;
}

bool View::recovers() const {
  constexpr std::int64_t patience_seconds = 600;  // with the Job and the volumes
  const auto& wish = spec().recovery;
  if (!wish || wish->cluster_id == cluster().status.cluster_id) return false;
  const auto since = under_way("Recover", wish->survivor);
  return since && facts_.now - *since < patience_seconds;
}

bool View::given_up(const api::NodeReport& report) const {
  const auto& wish = spec().recovery;
  const std::string& present = cluster().status.cluster_id;
  if (!wish || present.empty() || present == wish->cluster_id) return false;
  return report.cluster_id == api::parse_id(wish->cluster_id);
}

std::optional<std::int64_t> View::under_way(const std::string& type,
                                            const std::string& subject) const {
  const auto& operation = cluster().status.operation;
  if (!operation || operation->type != type || operation->subject != subject) return std::nullopt;
  return std::min(operation->started_at, facts_.now);
}

bool View::stranger(const api::NodeReport& report) const {
  ASPEN_ASSERT(leader_ != nullptr);
  if (report.condition != api::NodeCondition::running || report.leader != 0) return false;
  const bool ours = report.cluster_id == leader_->cluster_id && report.node_id != 0;
  const bool known = std::ranges::any_of(members(), [&report](const api::ReportedMember& member) {
    return member.node_id == report.node_id || member.incarnation == report.incarnation;
  });
  return ours && at_rest() && !known;
}

bool View::lasts(const std::string& type, const std::string& subject) const {
  const auto since = under_way(type, subject);
  return since.has_value() && facts_.now - *since >= noticed_seconds;
}

}  // namespace aspen::plan
