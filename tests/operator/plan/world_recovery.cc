// The worst day: more than half of the disks are gone for good. People ask for a recovery, name the
// wrong member at first, and the operator carries it out through all that can go wrong.
#include <algorithm>

#include "node/base/ids.h"
#include "operator/plan/backup_job.h"
#include "tests/operator/plan/world.h"

namespace aspen::plan::model {

namespace {

constexpr int rough_passes = 40;

bool is_newer_log(const Log& log, const Log& than) {
  return log.last_term() > than.last_term() ||
         (log.last_term() == than.last_term() && log.last() > than.last());
}

// The word before `text`; empty: it is not said.
std::string word_before(const std::string& said, const std::string& text) {
  const std::size_t at = said.find(" " + text);
  if (at == std::string::npos) return {};
  const std::size_t begin = said.rfind(' ', at - 1);
  return said.substr(begin + 1, at - begin - 1);
}

}  // namespace

bool World::is_left(const Member& member) const {
  const auto claim = kube_.claims().find(member.ordinal);
  if (claim == kube_.claims().end() || !claim->second.disk) return false;
  return claim->second.disk->incarnation == member.incarnation && !kube_.volume_lost(claim->second);
}

std::size_t World::voters_left() const {
  const Config& config = raft_.committed_config();
  return static_cast<std::size_t>(std::ranges::count_if(
      config.members, [this](const Member& each) { return each.voter && is_left(each); }));
}

void World::lose_majority() {
  const Config config = raft_.config();
  const std::size_t needed = config.voters() / 2 + 1;
  if (config.voters() < 3) return;
  std::vector<Member> voters;
  std::ranges::copy_if(config.members, std::back_inserter(voters), &Member::voter);
  const auto first = static_cast<std::ptrdiff_t>(dice_.below(voters.size()));
  std::rotate(voters.begin(), voters.begin() + first, voters.end());
  // One has to be left to go on with: an earlier fault may have taken some.
  const auto left =
      std::ranges::find_if(voters, [this](const Member& each) { return is_left(each); });
  if (left == voters.end()) return;
  std::iter_swap(voters.begin(), left);
  const int kept = kube_.claims().at(voters.front().ordinal).host;
  for (std::size_t i = 1; i < voters.size() && voters_left() >= needed; ++i) {
    const int ordinal = voters[i].ordinal;
    const int host = kube_.claims().at(ordinal).host;
    trace("fault: the disk of " + std::to_string(ordinal) + " is gone for good");
    if (host < 0 || host == kept) {
      kube_.wipe(ordinal);
      continue;
    }
    kube_.hosts().at(static_cast<std::size_t>(host)).exists = false;
    for (const auto& [each, pod] : kube_.pods()) {
      if (pod.host == host) raft_.stop(each);
    }
  }
  for (int i = 0; i < zones; ++i) kube_.hosts().emplace_back();
  last_loss_ = last_fault_ = now_;
  cluster_.spec.recovery = api::RecoveryWish{
      name_of_member(
          static_cast<int>(dice_.below(static_cast<std::uint64_t>(cluster_.spec.replicas)))),
      cluster_.status.cluster_id};
  ++cluster_.generation;
  for (int i = 0; i < rough_passes && raft_.violation().empty(); ++i) {
    pass(Weather::rough);
    choose_survivor();
    tick(static_cast<std::int64_t>(dice_.between(1, 6)));
  }
  arrive();
  if (raft_.violation().empty() && counts_.recoveries == 0) {
    raft_.violated("the cluster was not recovered");
  }
}

// As the condition asks for it.
void World::choose_survivor() {
  auto& wish = cluster_.spec.recovery;
  if (!wish || wish->cluster_id != cluster_.status.cluster_id || cluster_.status.operation) return;
  const api::Condition* const degraded = cluster_.status.condition("Degraded");
  const std::string said = degraded == nullptr ? std::string() : degraded->message;
  std::string other = word_before(said, "has a newer log than");
  if (other.empty() && !word_before(said, "is not responding or does not have").empty()) {
    const auto any = dice_.below(static_cast<std::uint64_t>(cluster_.spec.replicas));
    other = name_of_member(static_cast<int>(any));
  }
  if (other.empty() || other == wish->survivor) return;
  trace("by hand: " + other + " is to go on");
  wish->survivor = other;
  ++cluster_.generation;
}

// The Job, and who runs it.
void World::work_on_volume() {
  const auto& operation = cluster_.status.operation;
  const auto& wish = cluster_.spec.recovery;
  if (!wish || !operation || operation->step != recovery_job_stage || dice_.percent(50)) return;
  const int ordinal = ordinal_of(cluster_, wish->survivor).value();
  const auto found = kube_.claims().find(ordinal);
  if (found == kube_.claims().end() || !found->second.disk) return;
  ClaimModel& claim = found->second;
  if (is_recovered(cluster_, claim.recovery)) return;
  if (raft_.node(ordinal).disk != nullptr) {
    claim.recovery = "failed: a node uses it";
    return;
  }
  if (voters_left() * 2 > raft_.committed_config().voters()) {
    raft_.violated("a recovery although the majority is there");
  }
  for (const auto& [each, other] : kube_.claims()) {
    const bool there = each < cluster_.spec.replicas && other.disk && !kube_.volume_lost(other) &&
                       other.disk->cluster_id == claim.disk->cluster_id;
    if (there && is_newer_log(other.disk->log, claim.disk->log)) {
      raft_.violated("a recovery from older data than " + name_of_member(each) + " has");
    }
  }
  trace("the volume of " + wish->survivor + " is a new cluster");
  raft_.recover(ordinal, *claim.disk, recovered_id(cluster_));
  claim.recovery = std::string(restore_done) + ": " + to_hex(recovered_id(cluster_));
  ++counts_.recoveries;
}

}  // namespace aspen::plan::model
