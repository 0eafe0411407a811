#include "operator/plan/backup_job.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "node/base/checksum.h"
#include "node/base/ids.h"
#include "node/base/text.h"
#include "operator/plan/children.h"
#include "operator/plan/facts.h"
#include "operator/plan/ownership.h"

namespace aspen::plan {

using api::Json;

namespace {

constexpr const char* backup_component = "backup";
constexpr const char* backups_dir = "/backups";
constexpr const char* key_dir = "/etc/aspen/backup-key";
constexpr const char* store_ca_dir = "/etc/aspen/store-ca";
// Ends a Job that hangs after its pod has started.
constexpr int backup_seconds_max = 12 * 3600;

void give_bucket_access(const api::BackupPlace::Bucket& bucket, Json& pod) {
  ASPEN_ASSERT(!bucket.name.empty());
  if (!bucket.secret.empty()) {
    pod.at("containers").at(0)["envFrom"] =
        Json::array({{{"secretRef", {{"name", bucket.secret}}}}});
  }
  set_variable("AWS_ENDPOINT_URL", bucket.endpoint, pod);
  set_variable("AWS_REGION", bucket.region, pod);
  set_variable("AWS_S3_ADDRESSING_STYLE", bucket.addressing, pod);
  if (bucket.ca_secret.empty()) return;
  mount_secret(bucket.ca_secret, {"store-ca", store_ca_dir}, pod);
  // The Secret may be the store's own, with its private key.
  pod.at("volumes").back().at("secret")["items"] =
      Json::array({{{"key", "ca.crt"}, {"path", "ca.crt"}}});
  set_variable("AWS_CA_BUNDLE", std::string(store_ca_dir) + "/ca.crt", pod);
}

// One that works on the volume of a member whose pod is not there.
Json job_on_volume(const api::Cluster& cluster, const std::string& member, const std::string& name,
                   Json pod) {
  mount_claim("data-" + member, {"data", volume_dir(cluster.spec)}, pod);
  return client_job(cluster, name, client_labels(cluster, backup_component), std::move(pod));
}

// Whom a backup costs least comes first: learners, followers, the leader.
std::string endpoints_of(const api::Cluster& cluster) {
  std::vector<api::MemberStatus> members = cluster.status.members;
  std::erase_if(members, [](const api::MemberStatus& member) { return !member.ready; });
  const auto cost = [](const api::MemberStatus& member) {
    return member.role == "Leader" ? 2 : (member.role == "Voter" ? 1 : 0);
  };
  std::ranges::stable_sort(members, {}, cost);
  std::string endpoints;
  for (const api::MemberStatus& member : members) {
    const auto ordinal = ordinal_of(cluster, member.name);
    if (!ordinal) continue;
    endpoints += (endpoints.empty() ? "" : ",") + client_address(cluster, *ordinal);
  }
  return endpoints;
}

}  // namespace

void give_access(const api::BackupPlace& place, Json& pod) {
  ASPEN_ASSERT(place.bucket.has_value() == place.claim.empty());
  mount_scratch(pod);
  set_service_account(place.service_account, pod);
  if (place.bucket) {
    give_bucket_access(*place.bucket, pod);
  } else {
    mount_claim(place.claim, {"backups", backups_dir}, pod);
  }
  if (place.encryption_secret.empty()) return;
  mount_secret(place.encryption_secret, {"backup-key", key_dir}, pod);
  set_variable("ASPEN_BACKUP_KEY_FILE", std::string(key_dir) + "/key", pod);
}

std::string place_of(const api::Cluster& cluster, const api::BackupPlace& place) {
  const std::string path = place.path.empty() ? cluster.space + "/" + cluster.name : place.path;
  if (!place.bucket) return std::string(backups_dir) + "/" + path;
  return "s3://" + place.bucket->name + "/" + path;
}

bool takes_over_backups(const api::Cluster& cluster) {
  ASPEN_ASSERT(cluster.spec.backup.has_value());
  const std::string& id = cluster.spec.backup->take_over;
  return !id.empty() && id == cluster.status.cluster_id;
}

std::string in_field_names(std::string message, Reason reason, const std::string& location) {
  ASPEN_ASSERT(location.starts_with("spec."));
  if (reason == Reason::foreign_location) {
    return "the location in " + location +
           " belongs to another cluster, so nothing was written or deleted there. To restore from "
           "it, create the AspenCluster again with that location as spec.bootstrap.backup.from. To "
           "back up this cluster, set another " +
           location + ".path";
  }
  const std::array<std::pair<std::string_view, std::string>, 12> names{{
      {"Set --cluster-id", "Set spec.bootstrap.backup.clusterId"},
      {"--until", "spec.bootstrap.backup.until"},
      {"--revision", "spec.bootstrap.backup.revision"},
      {"--name", "spec.bootstrap.backup.name"},
      {"--keep-for", "spec.backup.keepFor"},
      {"--keep", "spec.backup.keep"},
      {"ASPEN_BACKUP_KEY_FILE", location + ".encryptionSecret"},
      {"AWS_ENDPOINT_URL", location + ".s3.endpoint"},
      {"AWS_REGION", location + ".s3.region"},
      {"AWS_CA_BUNDLE", location + ".s3.caSecret"},
      {"AWS_S3_ADDRESSING_STYLE", location + ".s3.addressingStyle"},
      {"AWS_SECRET_ACCESS_KEY", "AWS_SECRET_ACCESS_KEY (in " + location + ".s3.secret)"},
  }};
  for (const auto& [name, field] : names) {
    ASPEN_ASSERT(!name.empty());
    replace_all(message, name, field);
  }
  return message;
}

Json backup_job(const api::Cluster& cluster, const api::Backup& backup, const Defaults& defaults) {
  ASPEN_ASSERT(backup.to || cluster.spec.backup);
  ASPEN_ASSERT(backup.cluster == cluster.name && !backup.uid.empty());
  const bool elsewhere = backup.to.has_value();
  const api::BackupPlace& place = elsewhere ? *backup.to : cluster.spec.backup->to;
  Work work;
  work.name = backup.name;
  work.arguments = connection_to(cluster, endpoints_of(cluster));
  work.arguments.insert(work.arguments.end(),
                        {"backup", "create", place_of(cluster, place), "--report", report_file});
  if (!elsewhere && takes_over_backups(cluster)) {
    work.arguments.insert(work.arguments.end(), {"--take-over", cluster.status.cluster_id});
  }
  if (!elsewhere) {
    const api::BackupWish& wish = *cluster.spec.backup;
    work.arguments.insert(work.arguments.end(), {"--keep", std::to_string(wish.keep)});
    if (const std::int64_t age = wish.keep_for_seconds; age != 0)
      work.arguments.insert(work.arguments.end(), {"--keep-for", std::to_string(age) + "s"});
  }
  Json pod = client_pod(cluster, work, defaults);
  give_access(place, pod);
  let_in(cluster, pod);
  Json object =
      client_job(cluster, work.name, client_labels(cluster, backup_component), std::move(pod));
  object.at("spec")["activeDeadlineSeconds"] = backup_seconds_max;
  // The endpoints change with the leader, and no argument keeps a pod from starting.
  Json hashed = object.at("spec").at("template");
  hashed.at("spec").at("containers").at(0).erase("args");
  object.at("metadata").at("annotations")[wish_annotation] = template_hash(hashed);
  object.at("metadata")["ownerReferences"] = Json::array({{{"apiVersion", api::group_version},
                                                           {"kind", api::backup_kind},
                                                           {"name", backup.name},
                                                           {"uid", backup.uid},
                                                           {"controller", true}}});
  return object;
}

std::string changes_name(const api::Cluster& cluster) {
  return cluster.name + "-changes";
}

Json changes_deployment(const api::Cluster& cluster, const Defaults& defaults) {
  ASPEN_ASSERT(cluster.spec.backup.has_value());
  const api::BackupPlace& place = cluster.spec.backup->to;
  Work work;
  work.name = changes_name(cluster);
  work.arguments = connection_to(cluster, all_endpoints(cluster));
  work.arguments.insert(work.arguments.end(),
                        {"-o", "json", "backup", "follow", place_of(cluster, place)});
  Json pod = client_pod(cluster, work, defaults);
  give_access(place, pod);
  let_in(cluster, pod);
  return client_deployment(cluster, work.name, "changes", std::move(pod));
}

std::string restore_job_name(const api::Cluster& cluster) {
  return cluster.name + "-restore";
}

Json restored_claim(const api::Cluster& cluster, const Defaults& defaults) {
  const Json workload =
      workload_of(cluster, render_pods(cluster, defaults), {0, cluster.spec.storage.size}).object;
  Json claim = workload.at("spec").at("volumeClaimTemplates").at(0);
  Json& metadata = claim.at("metadata");
  metadata["name"] = "data-" + pod_name(cluster, 0);
  metadata["namespace"] = cluster.space;
  metadata["annotations"] = {{restore_annotation, "wanted"}};
  metadata["ownerReferences"] = data_owners(cluster);
  return claim;
}

Json restore_job(const api::Cluster& cluster, const Defaults& defaults) {
  ASPEN_ASSERT(cluster.spec.restore.has_value());
  ASPEN_ASSERT(cluster.status.cluster_id.empty());
  const api::RestoreWish& wish = *cluster.spec.restore;
  const std::string name = pod_name(cluster, 0);
  Work work;
  work.name = restore_job_name(cluster);
  work.arguments = {"backup",
                    "restore",
                    place_of(cluster, wish.from),
                    "--data-dir",
                    data_dir,
                    "--member",
                    "name=" + name + ",peer=" + peer_address(cluster, 0) +
                        ",client=" + client_address(cluster, 0),
                    "--report",
                    report_file};
  if (!wish.name.empty()) work.arguments.insert(work.arguments.end(), {"--name", wish.name});
  if (!wish.until.empty()) work.arguments.insert(work.arguments.end(), {"--until", wish.until});
  if (!wish.cluster_id.empty()) {
    work.arguments.insert(work.arguments.end(), {"--cluster-id", wish.cluster_id});
  }
  if (wish.revision != 0) {
    work.arguments.insert(work.arguments.end(), {"--revision", std::to_string(wish.revision)});
  }
  work.on_member_volume = true;
  Json pod = client_pod(cluster, work, defaults);
  give_access(wish.from, pod);
  Json job = job_on_volume(cluster, name, work.name, std::move(pod));
  job.at("metadata").at("annotations")[origin_annotation] = bootstrap_request(cluster);
  return job;
}

std::string recovery_job_name(const api::Cluster& cluster) {
  return cluster.name + "-recover";
}

std::string recovery_claim_name(const api::Cluster& cluster) {
  ASPEN_ASSERT(cluster.spec.recovery.has_value());
  return "data-" + cluster.spec.recovery->survivor;
}

std::uint64_t recovered_id(const api::Cluster& cluster) {
  ASPEN_ASSERT(cluster.spec.recovery.has_value());
  const api::RecoveryWish& wish = *cluster.spec.recovery;
  const std::uint64_t id = checksum64(cluster.uid + " " + wish.cluster_id + " " + wish.survivor);
  return id == 0 || id == api::parse_id(wish.cluster_id) ? 1 : id;
}

bool is_recovered(const api::Cluster& cluster, const std::string& annotation) {
  return annotation.starts_with(restore_done) &&
         annotation.find(to_hex(recovered_id(cluster))) != std::string::npos;
}

Json recovery_job(const api::Cluster& cluster, const Defaults& defaults) {
  ASPEN_ASSERT(cluster.spec.recovery.has_value());
  const api::RecoveryWish& wish = *cluster.spec.recovery;
  ASPEN_ASSERT(!wish.survivor.empty());
  Work work;
  work.name = recovery_job_name(cluster);
  work.arguments = {"recover",
                    "--data-dir",
                    data_dir,
                    "--give-up",
                    wish.cluster_id,
                    "--cluster-id",
                    to_hex(recovered_id(cluster)),
                    "--report",
                    report_file};
  work.on_member_volume = true;
  Json pod = client_pod(cluster, work, defaults);
  if (cluster.spec.storage.log) mount_claim("log-" + wish.survivor, {"log", log_dir}, pod);
  return job_on_volume(cluster, wish.survivor, work.name, std::move(pod));
}

}  // namespace aspen::plan
