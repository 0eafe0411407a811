// Changes of every field in the CRD, and whether the status tells the truth about them.
#include <algorithm>
#include <utility>

#include "node/base/checksum.h"
#include "node/base/ids.h"
#include "operator/plan/pods.h"
#include "operator/plan/standby.h"
#include "operator/plan/volume_change.h"
#include "tests/operator/crd/spec_samples.h"
#include "tests/operator/plan/world.h"

namespace aspen::plan::model {

bool World::apply_fields(const api::Json& fields) {
  auto spec = api::decode_spec(fields);
  if (!spec) return false;
  api::Cluster rendering = cluster_;
  rendering.spec = *spec;
  rendering.spec.storage = {};
  rendered_ = to_hex(checksum64(render_pods(rendering, {"node", "1"}).pod.dump()));
  // Other parts of the world draw these, with values that fit it.
  const api::Spec& old = cluster_.spec;
  spec->replicas = old.replicas;
  spec->version = old.version;
  spec->replace_after = old.replace_after;
  spec->hibernated = old.hibernated;
  spec->paused = old.paused;
  spec->recovery = old.recovery;
  spec->storage.size = old.storage.size;
  if (!spec->storage.grow_limit.empty()) spec->storage.grow_limit = "30Gi";
  spec->storage.retention = old.storage.retention;
  // The CRD lets nobody add or remove it.
  if (spec->storage.log.has_value() != old.storage.log.has_value())
    spec->storage.log = old.storage.log;
  cluster_.spec = *std::move(spec);
  former_fields_ = std::exchange(fields_, fields);
  ++cluster_.generation;
  return true;
}

void World::draw_field() {
  const auto& samples = api::field_samples();
  const api::FieldSample& sample = samples.at(volume_dice_.below(samples.size()));
  api::Json fields = fields_;
  const std::uint64_t kind = volume_dice_.below(20);
  if (kind == 0) {
    child_refused_ = !child_refused_;
  } else if (kind == 1) {
    fields["storage"]["className"] = "class-" + std::to_string(volume_dice_.below(3));
  } else if (kind == 2) {
    fields = former_fields_;
  } else if (kind == 3) {
    fields.erase(sample.after.begin().key());
  } else {
    fields.update(sample.after);
  }
  trace("spec: draw " + std::to_string(kind) + " " + sample.path);
  if (apply_fields(fields) && kind > 3) counts_.fields.insert(sample.path);
}

// No drawn value names the cluster's timeline, so nothing may change its role.
void World::reconcile_role() {
  if (!cluster_.status.may_serve()) return;
  const api::RoleReport report{role_, raft_.cluster_id(), raft_.cluster_id()};
  if (role_change(cluster_, report)) raft_.violated("the role changes unasked");
  cluster_.standby = standby_status(cluster_, report);
  if (cluster_.standby.role.value_or(ClusterRole::primary) != role_)
    raft_.violated("the status has another role than the data");
}

void World::check_status(const Facts& facts, const api::Status& status) {
  const api::Spec& spec = facts.cluster.spec;
  const auto leader = ordinal_of(cluster_, status.leader);
  if (status.is("Available") && !(leader && raft_.node(*leader).leads))
    raft_.violated("Available without a leader");
  if (!facts.refused.empty() && (status.is("Ready") || !status.is("Degraded")))
    raft_.violated("the status hides a refused child");
  if (!changes_class(facts.cluster) || status.storage_class == changing_class) return;
  ++counts_.class_changes;
  const auto is_old = [&spec](const auto& each) {
    return each.first < spec.replicas && each.second.storage_class != spec.storage.class_name;
  };
  if (!spec.storage.class_name.empty() && std::ranges::any_of(kube_.claims(), is_old))
    raft_.violated("the storage class counts as applied too early");
}

}  // namespace aspen::plan::model
