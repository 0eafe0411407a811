#include "operator/plan/pods.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "node/base/assert.h"
#include "node/base/checksum.h"
#include "node/base/ids.h"
#include "node/base/quantity.h"
#include "operator/api/quantity.h"
#include "operator/plan/access.h"
#include "operator/plan/release.h"

namespace aspen::plan {

using api::Json;

namespace {

constexpr const char* config_dir = "/etc/aspen/config";
constexpr const char* tls_dir = "/etc/aspen/tls";
constexpr const char* crl_dir = "/etc/aspen/crl";

void line(std::string& text, const char* key, const std::string& value) {
  // The schema admits no character that TOML would have to escape.
  if (!value.empty()) text += std::string(key) + " = \"" + value + "\"\n";
}

// Files of the log that are at most a 32nd of the volume, and as much of it kept for a member that
// lags as an eighth: more is kept for a member that gets a snapshot. A node refuses writes when
// three files would not fit any more.
void log_files(std::string& text, const api::Spec& spec) {
  constexpr std::uint64_t mib = 1 << 20U;
  const std::string& size = spec.storage.log ? spec.storage.log->size : spec.storage.size;
  const std::uint64_t volume = api::parse_quantity(size).value_or(UINT64_MAX) / mib;
  std::uint64_t file = 64;
  while (file > 16 && file * 32 > volume) file /= 2;
  const std::string& asked = spec.settings.segment_bytes;
  if (!asked.empty()) {
    const auto bytes = parse_size(asked);
    file = std::max<std::uint64_t>((bytes.value_or(64 * mib) + mib - 1) / mib, 1);
  }
  ASPEN_ASSERT(file > 0);
  const std::uint64_t kept = std::clamp(volume / 8, 2 * file, 8 * file);
  line(text, "segment-bytes", asked.empty() ? std::to_string(file) + "MiB" : asked);
  line(text, "log-keep-bytes", std::to_string(kept) + "MiB");
}

bool takes_tokens(const api::Spec& spec) {
  return spec.auth && spec.auth->service_accounts;
}

// The same whether or not auth is enabled: a member without auth still requires a certificate.
void auth_settings(std::string& text, const api::Cluster& cluster) {
  if (cluster.spec.auth) line(text, "root-common-name", admin_common_name(cluster));
  if (!takes_tokens(cluster.spec)) return;
  line(text, "client-certificate", "optional");
  line(text, "oidc-issuer",
       cluster.spec.auth->issuer.empty() ? "kubernetes" : cluster.spec.auth->issuer);
  line(text, "oidc-jwks", cluster.spec.auth->jwks_url);
  line(text, "oidc-audience", token_audience(cluster));
}

const std::string& node_version(const api::Spec& spec, const Defaults& defaults) {
  return spec.version.empty() ? defaults.version : spec.version;
}

// Empty for the default, so that no pod restarts for it. Before 0.6, quic meant quic-or-tcp.
// The release of a `spec.image` is not known: an older one refuses quic-or-tcp and does not start,
// whereas a newer one would start on quic beside members on tcp.
const char* peer_transport(const api::Spec& spec, const Defaults& defaults) {
  if (spec.peer_transport == api::PeerTransport::tcp) return "";
  const bool older = spec.image.empty() && is_before(node_version(spec, defaults), "0.6.0");
  return spec.peer_transport == api::PeerTransport::quic || older ? "quic" : "quic-or-tcp";
}

bool checks_revocation(const api::Spec& spec, const Defaults& defaults) {
  return spec.tls == api::TlsMode::managed && defaults.mounts_crl;
}

// Empty: all of it.
std::string retained_history(const api::Cluster& cluster) {
  const std::string& asked = cluster.spec.settings.auto_compaction;
  if (asked == api::compaction_off) return {};
  return asked.empty() ? cluster.default_compaction : asked;
}

std::string config_file(const api::Cluster& cluster, const Defaults& defaults) {
  const api::Spec& spec = cluster.spec;
  std::string text;
  ASPEN_ASSERT(spec.settings.log_level.find('"') == std::string::npos);
  line(text, "data-dir", data_dir);
  line(text, "election-timeout", spec.settings.election_timeout);
  line(text, "heartbeat-interval", spec.settings.heartbeat_interval);
  line(text, "memory-limit", spec.settings.memory_limit);
  line(text, "quota-bytes", spec.settings.quota_bytes);
  line(text, "auto-compaction", retained_history(cluster));
  line(text, "watch-progress-interval", spec.settings.watch_progress_interval);
  line(text, "snapshot-rate", spec.settings.snapshot_rate);
  log_files(text, spec);
  line(text, "log-level", spec.settings.log_level);
  line(text, "log-keys", spec.settings.log_keys);
  line(text, "prefix-metrics", spec.settings.prefix_metrics);
  line(text, "tracing-endpoint", spec.settings.tracing_endpoint);
  if (!spec.settings.audit_level.empty()) line(text, "audit-log", "-");
  line(text, "audit-level", spec.settings.audit_level);
  line(text, "log-format", "json");
  line(text, "peer-transport", peer_transport(spec, defaults));
  if (spec.tls == api::TlsMode::disabled) return text;
  for (const char* port : {"client", "peer"}) {
    const std::string key = std::string(port) + "-tls-";
    line(text, (key + "cert").c_str(), std::string(tls_dir) + "/tls.crt");
    line(text, (key + "key").c_str(), std::string(tls_dir) + "/tls.key");
    line(text, (key + "ca").c_str(), std::string(tls_dir) + "/ca.crt");
  }
  if (checks_revocation(spec, defaults))
    line(text, "client-tls-crl", std::string(crl_dir) + "/" + crl_key);
  auth_settings(text, cluster);
  ASPEN_ASSERT(text.find("peer-tls-ca") != std::string::npos);
  return text;
}

Json probe(const char* path, int period, int threshold) {
  return {{"httpGet", {{"path", path}, {"port", "http"}}},
          {"periodSeconds", period},
          {"timeoutSeconds", 3},
          {"failureThreshold", threshold}};
}

// Members before 0.6.0 listen on all addresses unasked, and their pods must not restart for it.
// These are variables, which a `spec.image` of such a release ignores.
void open_ports(const api::Spec& spec, const Defaults& defaults, Json& variables) {
  if (is_before(node_version(spec, defaults), "0.6.0")) return;
  variables.push_back({{"name", "ASPEN_LISTEN_HOST"}, {"value", "*"}});
  if (spec.tls == api::TlsMode::disabled) {
    variables.push_back({{"name", "ASPEN_INSECURE_PEERS"}, {"value", "true"}});
  }
}

Json environment(const api::Cluster& cluster, const Defaults& defaults) {
  const std::string host = "$(ASPEN_NAME)." + cluster.name + "-peer." + cluster.space + ".svc";
  Json variables = Json::array({
      {{"name", "ASPEN_NAME"}, {"valueFrom", {{"fieldRef", {{"fieldPath", "metadata.name"}}}}}},
      {{"name", "ASPEN_ADVERTISE_PEER"}, {"value", host + ":" + std::to_string(peer_port)}},
      {{"name", "ASPEN_ADVERTISE_CLIENT"}, {"value", host + ":" + std::to_string(client_port)}},
  });
  open_ports(cluster.spec, defaults, variables);
  return variables;
}

Json ports(const api::Spec& spec) {
  Json list = {{{"name", "client"}, {"containerPort", client_port}, {"protocol", "TCP"}},
               {{"name", "peer"}, {"containerPort", peer_port}, {"protocol", "TCP"}},
               {{"name", "http"}, {"containerPort", http_port}, {"protocol", "TCP"}}};
  if (spec.peer_transport != api::PeerTransport::tcp) {
    list.push_back({{"name", "peer-quic"}, {"containerPort", peer_port}, {"protocol", "UDP"}});
  }
  ASPEN_ASSERT(list.is_array() && list.size() >= 3);
  return list;
}

Json container(const api::Cluster& cluster, const Defaults& defaults) {
  const api::Spec& spec = cluster.spec;
  const std::string& version = node_version(spec, defaults);
  ASPEN_ASSERT(!version.empty());
  ASPEN_ASSERT(!defaults.image_repository.empty());
  Json mounts = Json::array({{{"name", "data"}, {"mountPath", volume_dir(spec)}},
                             {{"name", "config"}, {"mountPath", config_dir}, {"readOnly", true}}});
  if (spec.storage.log) mounts.push_back({{"name", "log"}, {"mountPath", log_dir}});
  if (spec.tls == api::TlsMode::managed) {
    mounts.push_back({{"name", "tls"}, {"mountPath", tls_dir}, {"readOnly", true}});
  }
  if (checks_revocation(spec, defaults)) {
    mounts.push_back({{"name", crl_volume}, {"mountPath", crl_dir}, {"readOnly", true}});
  }
  const Json drain = {"aspenctl", "node", "drain", "--data-dir", data_dir};
  return {{"name", "aspen"},
          {"image", spec.image.empty() ? defaults.image_repository + ":" + version : spec.image},
          {"imagePullPolicy", "IfNotPresent"},
          {"args", {std::string("--config=") + config_dir + "/aspen.toml"}},
          {"env", environment(cluster, defaults)},
          {"ports", ports(spec)},
          {"resources", spec.resources},
          {"securityContext",
           {{"allowPrivilegeEscalation", false},
            {"readOnlyRootFilesystem", true},
            {"capabilities", {{"drop", {"ALL"}}}}}},
          {"startupProbe", probe("/livez", 2, 30)},
          {"livenessProbe", probe("/livez", 10, 6)},
          {"readinessProbe", probe("/readyz", 2, 3)},
          {"lifecycle", {{"preStop", {{"exec", {{"command", drain}}}}}}},
          {"volumeMounts", std::move(mounts)}};
}

// Members keep apart, whatever else is asked for.
Json affinity(const api::Cluster& cluster) {
  const api::Placement& placement = cluster.spec.placement;
  const Json apart = {{"topologyKey", "kubernetes.io/hostname"},
                      {"labelSelector", {{"matchLabels", selector_labels(cluster)}}}};
  ASPEN_ASSERT(placement.affinity.is_object());
  Json rules = placement.affinity;
  const bool required = placement.anti_affinity == api::AntiAffinity::required;
  const char* const list = required ? "requiredDuringSchedulingIgnoredDuringExecution"
                                    : "preferredDuringSchedulingIgnoredDuringExecution";
  Json& own = rules["podAntiAffinity"];
  if (!own.is_object()) own = Json::object();
  Json& terms = own[list];
  if (!terms.is_array()) terms = Json::array();
  terms.insert(terms.begin(),
               required ? apart : Json({{"weight", 100}, {"podAffinityTerm", apart}}));
  ASPEN_ASSERT(!terms.empty());
  return rules;
}

Json spread(const api::Cluster& cluster) {
  const Json own = {{"matchLabels", selector_labels(cluster)}};
  if (!cluster.spec.placement.spread) {
    return Json::array({{{"maxSkew", 1},
                         {"topologyKey", "topology.kubernetes.io/zone"},
                         {"whenUnsatisfiable", "ScheduleAnyway"},
                         {"labelSelector", own}}});
  }
  Json constraints = *cluster.spec.placement.spread;
  for (Json& constraint : constraints) {
    if (constraint.is_object() && !constraint.contains("labelSelector")) {
      constraint["labelSelector"] = own;
    }
  }
  return constraints;
}

Json volumes(const api::Cluster& cluster, const Defaults& defaults) {
  Json list =
      Json::array({{{"name", "config"}, {"configMap", {{"name", cluster.name + "-config"}}}}});
  if (cluster.spec.tls == api::TlsMode::managed) {
    list.push_back(
        {{"name", "tls"},
         {"secret", {{"secretName", cluster.name + "-peer-tls"}, {"defaultMode", 0440}}}});
  }
  if (checks_revocation(cluster.spec, defaults)) {
    list.push_back(
        {{"name", crl_volume},
         {"secret", {{"secretName", crl_secret_name(cluster.name)}, {"defaultMode", 0440}}}});
  }
  return list;
}

// The restricted Pod Security Standard.
Json security(std::optional<int> user) {
  Json context = {{"runAsNonRoot", true},
                  {"fsGroupChangePolicy", "OnRootMismatch"},
                  {"seccompProfile", {{"type", "RuntimeDefault"}}}};
  if (!user) return context;
  ASPEN_ASSERT(*user > 0);
  for (const char* const name : {"runAsUser", "runAsGroup", "fsGroup"}) context[name] = *user;
  return context;
}

Json pod_spec(const api::Cluster& cluster, const Defaults& defaults) {
  const api::Placement& placement = cluster.spec.placement;
  ASPEN_ASSERT(placement.tolerations.is_array());
  ASPEN_ASSERT(!cluster.name.empty());
  // With its own token a member fetches the keys that verify those of its clients.
  Json spec = {{"automountServiceAccountToken",
                takes_tokens(cluster.spec) && cluster.spec.auth->issuer.empty()},
               {"enableServiceLinks", false},
               {"terminationGracePeriodSeconds", 60},
               {"securityContext", security(defaults.pod_user)},
               {"affinity", affinity(cluster)},
               {"containers", Json::array({container(cluster, defaults)})},
               {"volumes", volumes(cluster, defaults)}};
  for (const std::string& secret : defaults.pull_secrets) {
    spec["imagePullSecrets"].push_back({{"name", secret}});
  }
  if (Json constraints = spread(cluster); !constraints.empty()) {
    spec["topologySpreadConstraints"] = std::move(constraints);
  }
  set_service_account(cluster.spec.service_account, spec);
  add_environment(cluster.spec.env, spec);
  if (!placement.node_selector.empty()) spec["nodeSelector"] = placement.node_selector;
  if (!placement.tolerations.empty()) spec["tolerations"] = placement.tolerations;
  if (!placement.priority_class.empty()) spec["priorityClassName"] = placement.priority_class;
  return spec;
}

// The user's where the operator has none of the name, or lets them choose.
Json pod_metadata(const api::Cluster& cluster, const std::string& config) {
  Json labels = cluster.spec.pod_labels;
  labels.update(labels_of(cluster));
  Json annotations = {{"prometheus.io/scrape", "true"},
                      {"prometheus.io/port", std::to_string(http_port)},
                      {"prometheus.io/path", "/metrics"}};
  annotations.update(Json(cluster.spec.pod_annotations));
  annotations["aspen.io/config"] = to_hex(checksum64(config));
  ASPEN_ASSERT(labels.size() >= selector_labels(cluster).size());
  return {{"labels", std::move(labels)}, {"annotations", std::move(annotations)}};
}

// The spec without the fields that have no effect on pods. An older operator restarts pods if it
// cannot decode this record, so a backup option that it does not know must stay out of it.
//
// A field may merely repeat what the operator's defaults or the volume size give, and both can
// change later. So each field is tried with placeholder defaults and with extreme sizes.
Json pod_inputs(api::Cluster cluster) {
  ASPEN_ASSERT(cluster.asked.is_object());
  Json inputs = cluster.asked;
  const auto suffices = [&cluster](const Json& asked, const char* volume_size) {
    cluster.spec.storage = {volume_size, {}};
    return renders_same_pods(asked, cluster, {"?", "?"});
  };
  for (const auto& field : cluster.asked.items()) {
    if (field.key() == "version") continue;  // read by the check for skipped releases
    Json fewer = inputs;
    fewer.erase(field.key());
    if (suffices(fewer, "1Mi") && suffices(fewer, "1Ti")) inputs = std::move(fewer);
  }
  ASPEN_ASSERT(inputs.size() <= cluster.asked.size());
  return inputs;
}

}  // namespace

// The API server copies the name to the deprecated field and back, so an apply can remove the name
// only if it owns both.
void set_service_account(const std::string& name, Json& pod) {
  if (name.empty()) return;
  pod["serviceAccountName"] = name;
  pod["serviceAccount"] = name;
}

void add_environment(const Json& variables, Json& pod) {
  Json& present = pod.at("containers").at(0).at("env");
  for (const Json& variable : variables) {
    const auto same = [&variable](const Json& each) {
      return each.at("name") == variable.at("name");
    };
    if (std::none_of(present.begin(), present.end(), same)) present.push_back(variable);
  }
}

const char* volume_dir(const api::Spec& spec) noexcept {
  return spec.storage.log ? data_dir : "/var/lib/aspen";
}

std::string crl_secret_name(const std::string& cluster_name) {
  return cluster_name + "-crl";
}

Json selector_labels(const api::Cluster& cluster) {
  return {{"app.kubernetes.io/name", "aspen"},
          {"app.kubernetes.io/instance", cluster.name},
          {"app.kubernetes.io/component", "node"}};
}

std::string member_selector(const api::Cluster& cluster) {
  const Json labels = selector_labels(cluster);
  std::string text;
  for (const auto& [label, value] : labels.items())
    text += (text.empty() ? "" : ",") + label + "=" + value.get<std::string>();
  ASPEN_ASSERT(!text.empty());
  return text;
}

Json labels_of(const api::Cluster& cluster) {
  Json labels = selector_labels(cluster);
  labels["app.kubernetes.io/part-of"] = "aspen";
  labels["app.kubernetes.io/managed-by"] = "aspen-operator";
  labels["aspen.io/cluster"] = cluster.name;
  return labels;
}

PodDesign render_pods(const api::Cluster& cluster, const Defaults& defaults) {
  PodDesign design{Json::object(), config_file(cluster, defaults), {}};
  design.pod = {{"metadata", pod_metadata(cluster, design.config)},
                {"spec", pod_spec(cluster, defaults)}};
  ASPEN_ASSERT(!design.config.empty());
  return design;
}

bool renders_same_pods(const Json& asked, const api::Cluster& cluster, const Defaults& defaults) {
  auto spec = api::decode_spec(asked);
  if (!spec) return false;
  api::Cluster other = cluster;
  other.spec = *std::move(spec);
  // The volume size sets the size of log files, but volumes must grow without a restart.
  other.spec.storage = cluster.spec.storage;
  return render_pods(other, defaults) == render_pods(cluster, defaults);
}

PodDesign draw_pods(const api::Cluster& cluster, const Defaults& defaults) {
  PodDesign design = render_pods(cluster, defaults);
  design.asked = pod_inputs(cluster);
  return design;
}

}  // namespace aspen::plan
