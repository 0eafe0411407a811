#include "operator/api/aspen_cluster.h"

#include <algorithm>
#include <chrono>

#include "node/base/assert.h"
#include "node/base/ids.h"
#include "node/base/limits.h"
#include "node/base/quantity.h"
#include "node/base/text.h"
#include "node/base/timestamp.h"
#include "operator/api/json_text.h"
#include "operator/api/node_settings.h"

namespace aspen::api {

static_assert(replicas_max == static_cast<int>(limits::members_max));
static_assert(voters_max == static_cast<int>(limits::voters_max));

namespace {

std::map<std::string, std::string> texts_of(const Json& object) {
  std::map<std::string, std::string> texts;
  for (const auto& [key, value] : object.items()) {
    if (value.is_string()) texts[key] = value.get<std::string>();
  }
  return texts;
}

// They stand between quotes in the node's configuration file, so none may end them.
std::optional<Complaint> check_settings(const Json& settings) {
  for (const auto& [key, value] : settings.items()) {
    if (!value.is_string()) continue;
    const auto& text = value.get_ref<const std::string&>();
    const bool plain = std::ranges::all_of(
        text, [](char c) { return c >= ' ' && c < '\x7f' && c != '"' && c != '\\'; });
    const std::size_t bytes_max = key == "tracingEndpoint" ? 270 : setting_bytes_max;
    if (!plain || text.size() > bytes_max) {
      return "spec.settings." + key + ": expected at most " + std::to_string(bytes_max) +
             " ASCII characters without quotes and backslashes";
    }
  }
  return std::nullopt;
}

std::optional<Complaint> read_service(const Json& service, ClientService& out) {
  const std::string type = text_of(service, "type");
  out.annotations = texts_of(child_of(service, "annotations"));
  out.source_ranges = list_of_texts(service, "loadBalancerSourceRanges");
  if (type.empty()) return std::nullopt;
  out.type = type;
  if (type == "ClusterIP" || type == "NodePort" || type == "LoadBalancer") return std::nullopt;
  return "spec.clientService.type: '" + type + "' is not one of ClusterIP, NodePort, LoadBalancer";
}

std::optional<Complaint> read_enums(const Json& spec, Spec& out) {
  const std::string retention = text_of(child_of(spec, "storage"), "retention");
  const std::string tls = text_of(child_of(spec, "tls"), "mode");
  const std::string affinity = text_of(child_of(spec, "placement"), "antiAffinity");
  const std::string transport = text_of(spec, "peerTransport");
  if (retention == "Retain") {
    out.storage.retention = Retention::retain;
  } else if (!retention.empty() && retention != "Delete") {
    return "spec.storage.retention: '" + retention + "' is not one of Delete, Retain";
  }
  const std::string when_deleted = text_of(child_of(spec, "storage"), "whenDeleted");
  if (when_deleted == "Delete") {
    out.storage.when_deleted = Retention::remove;
  } else if (!when_deleted.empty() && when_deleted != "Retain") {
    return "spec.storage.whenDeleted: '" + when_deleted + "' is not one of Delete, Retain";
  }
  if (tls == "Disabled") {
    out.tls = TlsMode::disabled;
  } else if (!tls.empty() && tls != "Managed") {
    return "spec.tls.mode: '" + tls + "' is not one of Managed, Disabled";
  }
  if (transport == "quic") {
    out.peer_transport = PeerTransport::quic;
  } else if (transport == "quic-or-tcp") {
    out.peer_transport = PeerTransport::quic_or_tcp;
  } else if (!transport.empty() && transport != "tcp") {
    return "spec.peerTransport: '" + transport + "' is not one of tcp, quic, quic-or-tcp";
  }
  if (affinity == "Required") {
    out.placement.anti_affinity = AntiAffinity::required;
  } else if (!affinity.empty() && affinity != "Preferred") {
    return "spec.placement.antiAffinity: '" + affinity + "' is not one of Preferred, Required";
  }
  return std::nullopt;
}

Settings read_settings(const Json& settings) {
  Settings out;
  out.election_timeout = text_of(settings, "electionTimeout");
  out.heartbeat_interval = text_of(settings, "heartbeatInterval");
  out.memory_limit = text_of(settings, "memoryLimit");
  out.quota_bytes = text_of(settings, "quotaBytes");
  out.auto_compaction = text_of(settings, "autoCompaction");
  out.watch_progress_interval = text_of(settings, "watchProgressInterval");
  out.snapshot_rate = text_of(settings, "snapshotRate");
  out.segment_bytes = text_of(settings, "segmentBytes");
  out.log_level = text_of(settings, "logLevel");
  out.audit_level = text_of(settings, "auditLog");
  out.log_keys = text_of(settings, "logKeys");
  out.tracing_endpoint = text_of(settings, "tracingEndpoint");
  if (settings.contains("prefixMetrics")) out.prefix_metrics = settings["prefixMetrics"].dump();
  return out;
}

Placement read_placement(const Json& placement) {
  Placement out;
  out.node_selector = texts_of(child_of(placement, "nodeSelector"));
  const auto tolerations = placement.find("tolerations");
  if (tolerations != placement.end() && tolerations->is_array()) out.tolerations = *tolerations;
  const auto spread = placement.find("topologySpreadConstraints");
  if (spread != placement.end() && spread->is_array()) out.spread = *spread;
  out.affinity = child_of(placement, "affinity");
  out.priority_class = text_of(placement, "priorityClassName");
  return out;
}

std::optional<Complaint> read_issuer(const Json& tls, Spec& out) {
  if (!tls.contains("issuerRef")) return std::nullopt;
  const Json& reference = child_of(tls, "issuerRef");
  IssuerRef issuer;
  issuer.name = text_of(reference, "name");
  if (issuer.name.empty()) return "spec.tls.issuerRef.name: expected the name of an issuer";
  if (text_of(tls, "mode") == "Disabled") {
    return "spec.tls.issuerRef: cannot be set when spec.tls.mode is Disabled";
  }
  if (std::string kind = text_of(reference, "kind"); !kind.empty()) issuer.kind = std::move(kind);
  if (std::string group = text_of(reference, "group"); !group.empty()) {
    issuer.group = std::move(group);
  }
  out.issuer = std::move(issuer);
  return std::nullopt;
}

NetworkAccess read_network_access(const Json& policy) {
  const auto peers = [&policy](const char* name) {
    const auto found = policy.find(name);
    return found != policy.end() && found->is_array() ? std::optional<Json>(std::in_place, *found)
                                                      : std::nullopt;
  };
  return {peers("clients"), peers("monitoring")};
}

Json read_env(const Json& parent) {
  Json variables = Json::array();
  for (const Json& each : parent.value("env", Json::array())) {
    if (!text_of(each, "name").empty()) variables.push_back(each);
  }
  return variables;
}

// What pods, Services and certificates have beside what the operator gives them.
std::optional<Complaint> read_extras(const Json& spec, Spec& out) {
  const Json& helpers = child_of(spec, "helperPods");
  out.helper_pods = {child_of(helpers, "resources"), read_env(helpers)};
  out.env = read_env(spec);
  out.pod_labels = texts_of(child_of(spec, "podLabels"));
  out.pod_annotations = texts_of(child_of(spec, "podAnnotations"));
  if (std::string domain = text_of(spec, "clusterDomain"); !domain.empty()) {
    out.cluster_domain = std::move(domain);
  }
  const Json& tls = child_of(spec, "tls");
  out.extra_names = list_of_texts(tls, "extraNames");
  out.client_namespaces = list_of_texts(spec, "clientNamespaces");
  out.service_account = text_of(spec, "serviceAccountName");
  if (spec.contains("networkPolicy"))
    out.network_policy = read_network_access(child_of(spec, "networkPolicy"));
  if (spec.contains("auth")) {
    auto auth = decode_auth(child_of(spec, "auth"));
    if (!auth) return auth.error();
    if (text_of(tls, "mode") == "Disabled") return "spec.auth: it needs spec.tls.mode Managed";
    out.auth = *std::move(auth);
  }
  if (auto wrong = read_issuer(tls, out)) return wrong;
  return read_service(child_of(spec, "clientService"), out.client_service);
}

std::optional<Complaint> read_backups(const Json& spec, Spec& out) {
  if (spec.contains("backup")) {
    auto wish = decode_backup_wish(child_of(spec, "backup"));
    if (!wish) return wish.error();
    out.backup = *std::move(wish);
  }
  if (spec.contains("standby")) {
    auto standby = decode_standby_spec(child_of(spec, "standby"));
    if (!standby) return standby.error();
    out.standby = *std::move(standby);
  }
  const Json& bootstrap = child_of(spec, "bootstrap");
  if (bootstrap.contains("backup")) {
    auto wish = decode_restore_wish(child_of(bootstrap, "backup"));
    if (!wish) return wish.error();
    out.restore = *std::move(wish);
  }
  if (bootstrap.contains("etcd")) {
    auto wish = decode_takeover_wish(child_of(bootstrap, "etcd"));
    if (!wish) return wish.error();
    out.etcd = *std::move(wish);
  }
  return std::nullopt;
}

std::optional<Complaint> read_replace_after(const Json& spec, Spec& out) {
  const std::string text = text_of(spec, "replaceAfter");
  if (!spec.contains("replaceAfter")) return std::nullopt;
  const Result<Duration> wait = parse_duration(text);
  const std::int64_t seconds =
      std::chrono::duration_cast<std::chrono::seconds>(wait.value_or(Duration{0})).count();
  if (seconds < replace_after_min || seconds > replace_after_max) {
    return "spec.replaceAfter: '" + text + "' is not a duration from 1m to 168h, such as 10m";
  }
  out.replace_after = seconds;
  return std::nullopt;
}

std::optional<Complaint> read_recovery(const Json& spec, Spec& out) {
  if (!spec.contains("recovery")) return std::nullopt;
  const Json& recovery = child_of(spec, "recovery");
  RecoveryWish wish{text_of(recovery, "survivor"), text_of(recovery, "clusterId")};
  if (wish.survivor.empty()) return "spec.recovery.survivor: expected the name of a member";
  if (parse_id(wish.cluster_id) == 0) {
    return "spec.recovery.clusterId: expected the ID of the lost cluster, from status.clusterId";
  }
  out.recovery = std::move(wish);
  return std::nullopt;
}

std::optional<Complaint> read_spec(const Json& spec, Spec& out) {
  const auto replicas = spec.find("replicas");
  if (replicas != spec.end()) {
    if (!replicas->is_number_integer()) return "spec.replicas: not a whole number";
    const auto count = replicas->get<std::int64_t>();
    if (count < 1 || count > replicas_max) {
      return "spec.replicas: " + std::to_string(count) + " is outside the range 1 to " +
             std::to_string(replicas_max);
    }
    out.replicas = static_cast<int>(count);
  }
  out.version = text_of(spec, "version");
  out.image = text_of(spec, "image");
  const Json& storage = child_of(spec, "storage");
  if (const std::string size = text_of(storage, "size"); !size.empty()) out.storage.size = size;
  out.storage.class_name = text_of(storage, "className");
  out.storage.grow_limit = text_of(child_of(storage, "autoGrow"), "limit");
  out.storage.labels = texts_of(child_of(storage, "labels"));
  out.storage.annotations = texts_of(child_of(storage, "annotations"));
  const Json& log = child_of(storage, "log");
  if (const std::string size = text_of(log, "size"); !size.empty()) {
    out.storage.log = LogVolume{size, text_of(log, "className")};
  }
  out.resources = child_of(spec, "resources");
  if (auto wrong = check_settings(child_of(spec, "settings"))) return wrong;
  out.settings = read_settings(child_of(spec, "settings"));
  if (auto wrong = normalize_settings(out.settings)) return wrong;
  out.placement = read_placement(child_of(spec, "placement"));
  out.paused = flag_of(spec, "paused");
  out.hibernated = flag_of(spec, "hibernated");
  out.deletion_protection = flag_of(spec, "deletionProtection");
  if (auto wrong = read_replace_after(spec, out)) return wrong;
  if (auto wrong = read_recovery(spec, out)) return wrong;
  if (auto wrong = read_extras(spec, out)) return wrong;
  if (auto wrong = read_backups(spec, out)) return wrong;
  return read_enums(spec, out);
}

Truth truth_of(std::string_view text) {
  if (text == "True") return Truth::yes;
  return text == "False" ? Truth::no : Truth::unknown;
}

const char* to_string(Truth truth) {
  if (truth == Truth::yes) return "True";
  return truth == Truth::no ? "False" : "Unknown";
}

Condition read_condition(const Json& object) {
  Condition condition;
  condition.type = text_of(object, "type");
  condition.status = truth_of(text_of(object, "status"));
  condition.reason = text_of(object, "reason");
  condition.message = text_of(object, "message");
  condition.observed_generation = number_of(object, "observedGeneration");
  condition.transition = parse_time(text_of(object, "lastTransitionTime")).value_or(0);
  return condition;
}

MemberStatus read_member(const Json& object) {
  MemberStatus member;
  member.name = text_of(object, "name");
  member.node_id = text_of(object, "nodeId");
  member.incarnation = text_of(object, "incarnation");
  member.role = text_of(object, "role");
  member.version = text_of(object, "version");
  member.ready = flag_of(object, "ready");
  member.message = text_of(object, "message");
  return member;
}

template <class Out, class Read>
void read_list(const Json& object, const char* name, std::vector<Out>& out, Read read) {
  const auto found = object.find(name);
  if (found == object.end() || !found->is_array()) return;
  for (const Json& each : *found) {
    if (each.is_object()) out.push_back(read(each));
  }
}

Status read_status(const Json& status) {
  Status out;
  out.observed_generation = number_of(status, "observedGeneration");
  read_list(status, "conditions", out.conditions, read_condition);
  // Without these it could not be written again.
  std::erase_if(out.conditions, [](const Condition& condition) {
    return condition.type.empty() || condition.reason.empty();
  });
  const std::string id = text_of(status, "clusterId");
  if (parse_id(id) != 0) out.cluster_id = id;
  out.leader = text_of(status, "leader");
  out.term = static_cast<std::uint64_t>(std::max<std::int64_t>(0, number_of(status, "term")));
  read_list(status, "members", out.members, read_member);
  std::erase_if(out.members, [](const MemberStatus& member) {
    return member.name.empty() || member.role.empty();
  });
  out.ready_members = text_of(status, "readyMembers");
  out.replicas =
      static_cast<int>(std::clamp<std::int64_t>(number_of(status, "replicas"), 0, replicas_max));
  out.selector = text_of(status, "selector");
  out.version = text_of(status, "version");
  if (status.contains("appliedStorageClass"))
    out.storage_class = text_of(status, "appliedStorageClass");
  out.volume_size = text_of(status, "volumeSize");
  out.default_compaction = text_of(status, "defaultAutoCompaction");
  const Json& operation = child_of(status, "operation");
  if (!text_of(operation, "type").empty()) {
    out.operation = Operation{text_of(operation, "type"), text_of(operation, "step"),
                              text_of(operation, "subject"),
                              parse_time(text_of(operation, "startedAt")).value_or(0)};
  }
  return out;
}

// What the schema takes at most. A status that it refuses would never be written again, and part of
// the text comes from nodes and from Kubernetes.
constexpr std::size_t condition_message_max = 32'768;
constexpr std::size_t member_message_max = 1'024;
constexpr std::size_t version_max = 64;
constexpr std::size_t text_max = 253;

// Omits what is empty, so that a status has no fields that say nothing.
void put(Json& object, const char* name, const std::string& text, std::size_t max = text_max) {
  if (!text.empty()) object[name] = truncated(text, max);
}

Json encode(const Condition& condition) {
  ASPEN_ASSERT(!condition.type.empty());
  ASPEN_ASSERT(!condition.reason.empty());
  return Json{{"type", condition.type},
              {"status", to_string(condition.status)},
              {"reason", condition.reason},
              {"message", truncated(condition.message, condition_message_max)},
              {"observedGeneration", condition.observed_generation},
              {"lastTransitionTime", time_text(condition.transition)}};
}

Json encode(const MemberStatus& member) {
  ASPEN_ASSERT(!member.name.empty() && !member.role.empty());
  Json object{{"name", member.name}, {"role", member.role}, {"ready", member.ready}};
  put(object, "nodeId", member.node_id);
  put(object, "incarnation", member.incarnation);
  put(object, "version", member.version, version_max);
  put(object, "message", member.message, member_message_max);
  return object;
}

}  // namespace

const Condition* Status::condition(std::string_view type) const noexcept {
  const auto found = std::ranges::find(conditions, type, &Condition::type);
  return found == conditions.end() ? nullptr : &*found;
}

bool Status::is(std::string_view type) const noexcept {
  const Condition* const found = condition(type);
  return found != nullptr && found->status == Truth::yes;
}

bool Status::may_serve() const noexcept {
  const Condition* const available = condition("Available");
  if (available == nullptr || available->status != Truth::unknown) return is("Available");
  return std::ranges::any_of(members, &MemberStatus::ready);
}

tl::expected<Spec, Complaint> decode_spec(const Json& spec) {
  if (!spec.is_object()) return tl::unexpected<Complaint>("spec: not an object");
  Spec out;
  if (auto wrong = read_spec(spec, out)) return tl::unexpected<Complaint>(*std::move(wrong));
  return out;
}

tl::expected<Cluster, Complaint> decode_cluster(const Json& object) {
  if (!object.is_object()) return tl::unexpected<Complaint>("not an object");
  const Json& metadata = child_of(object, "metadata");
  Cluster cluster;
  cluster.name = text_of(metadata, "name");
  cluster.space = text_of(metadata, "namespace");
  cluster.uid = text_of(metadata, "uid");
  cluster.resource_version = text_of(metadata, "resourceVersion");
  cluster.generation = number_of(metadata, "generation");
  cluster.deleting = !text_of(metadata, "deletionTimestamp").empty();
  cluster.labels = texts_of(child_of(metadata, "labels"));
  if (cluster.name.empty() || cluster.space.empty() || cluster.uid.empty()) {
    return tl::unexpected<Complaint>("metadata: name, namespace or uid is missing");
  }
  if (cluster.name.size() > name_max) {
    return tl::unexpected<Complaint>("metadata.name: more than " + std::to_string(name_max) +
                                     " characters");
  }
  cluster.status = read_status(child_of(object, "status"));
  cluster.backups = decode_backup_record(child_of(child_of(object, "status"), "backup"));
  cluster.takeover = decode_takeover_record(child_of(child_of(object, "status"), "etcd"));
  cluster.standby = decode_standby_status(child_of(child_of(object, "status"), "standby"));
  cluster.asked = child_of(object, "spec");
  auto spec = decode_spec(cluster.asked);
  if (!spec) return tl::unexpected<Complaint>(spec.error());
  cluster.spec = *std::move(spec);
  const Json& annotations = child_of(metadata, "annotations");
  if (text_of(annotations, paused_annotation) == "true") cluster.spec.paused = true;
  cluster.renew_ca = text_of(annotations, renew_ca_annotation);
  return cluster;
}

Json encode(const Status& status) {
  ASPEN_ASSERT(status.replicas >= 0);
  ASPEN_ASSERT(status.cluster_id.empty() || parse_id(status.cluster_id) != 0);
  Json object{{"observedGeneration", status.observed_generation},
              {"replicas", status.replicas},
              {"conditions", Json::array()},
              {"members", Json::array()}};
  for (const Condition& each : status.conditions) object["conditions"].push_back(encode(each));
  for (const MemberStatus& each : status.members) object["members"].push_back(encode(each));
  put(object, "clusterId", status.cluster_id);
  put(object, "leader", status.leader);
  if (status.term != 0) object["term"] = status.term;
  put(object, "readyMembers", status.ready_members);
  put(object, "selector", status.selector);
  put(object, "version", status.version, version_max);
  if (status.storage_class)
    object["appliedStorageClass"] = truncated(*status.storage_class, text_max);
  put(object, "volumeSize", status.volume_size);
  put(object, "defaultAutoCompaction", status.default_compaction);
  if (status.operation) {
    Json operation{{"type", status.operation->type},
                   {"startedAt", time_text(status.operation->started_at)}};
    put(operation, "step", status.operation->step);
    put(operation, "subject", status.operation->subject);
    object["operation"] = std::move(operation);
  }
  return object;
}

int voters_of(int replicas) noexcept {
  ASPEN_ASSERT(replicas >= 1);
  const int capped = std::min(replicas, voters_max);
  return capped % 2 == 1 ? capped : capped - 1;
}

std::uint64_t parse_id(std::string_view hex) noexcept {
  return hex.size() == 16 ? parse_number<std::uint64_t>(hex, 16).value_or(0) : 0;
}

}  // namespace aspen::api
