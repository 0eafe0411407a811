// The resource is deleted and applied again. The invariant: unless storage.whenDeleted asks for it,
// that loses no acknowledged write and no CA, and the same cluster comes back.
#include "node/base/ids.h"
#include "tests/operator/plan/world.h"

namespace aspen::plan::model {

void World::write_owners(const Facts& facts) {
  const bool owned = !owners(facts.cluster).empty();
  saw_deletion_ = facts.cluster.spec.storage.when_deleted == api::Retention::remove;
  ca_owned_ = owned;
  for (auto& [ordinal, claim] : kube_.claims()) {
    if (facts.claims.contains(ordinal)) claim.owned = owned;
  }
}

void World::delete_and_apply() {
  // What is on its way to the former resource is told by its uid, which this world does not have.
  if (!late_.empty() || !raft_.formed() || raft_.committed() == 0) return;
  if (saw_deletion_ || cluster_.spec.storage.when_deleted == api::Retention::remove) return;
  ++counts_.deletions;
  const bool had_data = intact(raft_.committed_config(), {});
  kube_.end_workload();
  for (const auto& [ordinal, claim] : kube_.claims()) {
    if (claim.owned) kube_.delete_claim(ordinal, claim.uid);
  }
  if (had_data && !intact(raft_.committed_config(), {}))
    raft_.violated("deleting the resource loses acknowledged writes");
  if (ca_owned_) raft_.violated("deleting the resource deletes the CA");
  cluster_.status = {};
  cluster_.standby = {};
  cluster_.spec.replicas = static_cast<int>(dice_.between(1, 5));
  ++cluster_.generation;
  required_.fill(newest_ + 1);
  trace("by hand: the resource is deleted, and applied with replicas " +
        std::to_string(cluster_.spec.replicas));
}

void World::delete_repeatedly() {
  const std::uint64_t id = raft_.cluster_id();
  const std::uint64_t acknowledged = raft_.committed();
  do {
    delete_and_apply();
    last_fault_ = now_;
    if (dice_.percent(50)) tick(static_cast<std::int64_t>(dice_.between(1, 10)));
    for (auto passes = dice_.below(12); passes > 0; --passes) {
      pass(Weather::rough);
      tick(static_cast<std::int64_t>(dice_.between(1, 4)));
    }
  } while (raft_.violation().empty() && dice_.percent(50));
  arrive();
  if (!raft_.violation().empty()) return;
  if (cluster_.status.cluster_id != to_hex(id)) raft_.violated("another cluster came back");
  if (raft_.node(raft_.leader()).disk->log.last() < acknowledged)
    raft_.violated("the cluster came back without acknowledged writes");
}

}  // namespace aspen::plan::model
