#include "operator/plan/client_pod.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/checksum.h"
#include "node/base/ids.h"
#include "operator/api/quantity.h"
#include "operator/plan/children.h"
#include "operator/plan/facts.h"

namespace aspen::plan {

using api::Json;

namespace {

constexpr const char* client_tls_dir = "/etc/aspen/tls";
constexpr int attempts_max = 4;

Json& container_of(Json& pod) {
  return pod.at("containers").at(0);
}

// The member `name` of an object; null if it is absent or `object` is no object.
Json entry_of(const Json& object, const std::string& name) {
  return object.is_object() ? object.value(name, Json()) : Json();
}

bool matches_expression(const Json& expression, const Json& labels) {
  const Json key = entry_of(expression, "key");
  const Json value = key.is_string() ? entry_of(labels, key.get<std::string>()) : Json();
  const Json values = entry_of(expression, "values");
  const Json is = entry_of(expression, "operator");
  ASPEN_ASSERT(labels.is_object());
  if (is == "Exists" || is == "DoesNotExist") return value.is_null() == (is == "DoesNotExist");
  return (std::find(values.begin(), values.end(), value) != values.end()) == (is == "In");
}

// Whether a pod affinity term selects pods with these labels.
bool term_selects(const Json& term, const Json& labels) {
  const Json selector = entry_of(term, "labelSelector");
  const Json wanted = entry_of(selector, "matchLabels");
  const Json expressions = entry_of(selector, "matchExpressions");
  ASPEN_ASSERT(labels.is_object());
  for (const auto& [name, value] : wanted.items()) {
    if (entry_of(labels, name) != value) return false;
  }
  return selector.is_object() &&
         std::all_of(expressions.begin(), expressions.end(),
                     [&labels](const Json& each) { return matches_expression(each, labels); });
}

// The user's affinity without the required terms that place members relative to each other: with a
// member on every Node, or none yet, they would leave no Node for this pod.
Json client_affinity(const api::Cluster& cluster, const Json& member_labels) {
  constexpr const char* required = "requiredDuringSchedulingIgnoredDuringExecution";
  Json affinity = cluster.spec.placement.affinity;
  ASPEN_ASSERT(affinity.is_object());
  for (const char* const kind : {"podAffinity", "podAntiAffinity"}) {
    if (!entry_of(entry_of(affinity, kind), required).is_array()) continue;
    std::erase_if(affinity.at(kind).at(required).get_ref<Json::array_t&>(),
                  [&](const Json& term) { return term_selects(term, member_labels); });
  }
  return affinity;
}

// A ResourceQuota on limits.cpu rejects a pod without one, so the members must have one there.
Json helper_resources(const api::Spec& spec, const Work& work) {
  if (!spec.helper_pods.resources.empty()) return spec.helper_pods.resources;
  if (work.on_member_volume) return spec.resources;
  Json resources = {{"requests", {{"cpu", "50m"}, {"memory", "192Mi"}}},
                    {"limits", {{"memory", "512Mi"}}}};
  const Json limit = entry_of(entry_of(spec.resources, "limits"), "cpu");
  if (limit.is_null()) return resources;
  const std::string text = limit.is_string() ? limit.get<std::string>() : limit.dump();
  const std::uint64_t millicores = api::parse_quantity(text, 1000).value_or(1000);
  resources["limits"]["cpu"] =
      std::to_string(std::clamp<std::uint64_t>(millicores, 50, 1000)) + "m";
  return resources;
}

}  // namespace

Json client_labels(const api::Cluster& cluster, const char* component) {
  Json labels = labels_of(cluster);
  labels["app.kubernetes.io/component"] = component;
  labels.erase("aspen.io/cluster");
  return labels;
}

Json client_pod(const api::Cluster& cluster, const Work& work, const Defaults& defaults) {
  const Json member_template = render_pods(cluster, defaults).pod;
  const Json& members = member_template.at("spec");
  Json pod = {{"restartPolicy", "Never"}, {"automountServiceAccountToken", false}};
  for (const char* const name :
       {"enableServiceLinks", "securityContext", "imagePullSecrets", "nodeSelector", "tolerations",
        "priorityClassName", "terminationGracePeriodSeconds"}) {
    if (members.contains(name)) pod[name] = members.at(name);
  }
  Json affinity = client_affinity(cluster, member_template.at("metadata").at("labels"));
  if (!affinity.empty()) pod["affinity"] = std::move(affinity);
  if (cluster.spec.placement.spread && members.contains("topologySpreadConstraints")) {
    pod["topologySpreadConstraints"] = members.at("topologySpreadConstraints");
  }
  const Json& member = members.at("containers").at(0);
  ASPEN_ASSERT(!work.arguments.empty() && !work.name.empty());
  ASPEN_ASSERT(!defaults.version.empty());
  // Its nodes may be of a version whose aspenctl knows less.
  const std::string own = defaults.image_repository + ":" + defaults.version;
  const Json container = {{"name", client_container},
                          {"image", cluster.spec.image.empty() ? own : cluster.spec.image},
                          {"imagePullPolicy", member.at("imagePullPolicy")},
                          {"command", {"aspenctl"}},
                          {"args", work.arguments},
                          {"env", Json::array()},
                          {"resources", helper_resources(cluster.spec, work)},
                          {"securityContext", member.at("securityContext")},
                          {"terminationMessagePolicy", "FallbackToLogsOnError"},
                          {"volumeMounts", Json::array()}};
  pod["volumes"] = Json::array();
  pod["containers"] = Json::array({container});
  return pod;
}

Json client_template(const api::Cluster& cluster, const Json& labels, Json pod) {
  ASPEN_ASSERT(labels.is_object());
  add_environment(cluster.spec.helper_pods.env, pod);
  Json metadata = {{"labels", cluster.spec.pod_labels}};
  metadata.at("labels").update(labels);
  if (!cluster.spec.pod_annotations.empty()) metadata["annotations"] = cluster.spec.pod_annotations;
  return {{"metadata", std::move(metadata)}, {"spec", std::move(pod)}};
}

std::string template_hash(const Json& pod_template) {
  return to_hex(checksum64(pod_template.dump()));
}

Json client_job(const api::Cluster& cluster, const std::string& name, const Json& labels,
                Json pod) {
  Json metadata = metadata_of(cluster, name);
  Json pod_template = client_template(cluster, labels, std::move(pod));
  metadata["labels"] = labels;
  metadata["annotations"] = {{wish_annotation, template_hash(pod_template)}};
  return {{"apiVersion", "batch/v1"},
          {"kind", "Job"},
          {"metadata", std::move(metadata)},
          {"spec", {{"backoffLimit", attempts_max - 1}, {"template", std::move(pod_template)}}}};
}

void mount_claim(const std::string& claim, const Mount& at, Json& pod) {
  ASPEN_ASSERT(!claim.empty());
  container_of(pod)["volumeMounts"].push_back({{"name", at.name}, {"mountPath", at.path}});
  pod["volumes"].push_back({{"name", at.name}, {"persistentVolumeClaim", {{"claimName", claim}}}});
}

void mount_secret(const std::string& secret, const Mount& at, Json& pod) {
  ASPEN_ASSERT(!secret.empty());
  pod.at("volumes").push_back(
      {{"name", at.name}, {"secret", {{"secretName", secret}, {"defaultMode", 0440}}}});
  container_of(pod)["volumeMounts"].push_back(
      {{"name", at.name}, {"mountPath", at.path}, {"readOnly", true}});
}

void set_variable(const char* name, const std::string& value, Json& pod) {
  if (!value.empty()) container_of(pod)["env"].push_back({{"name", name}, {"value", value}});
}

std::vector<std::string> connection_to(const api::Cluster& cluster, const std::string& endpoints) {
  std::vector<std::string> arguments{"--endpoints", endpoints};
  if (cluster.spec.tls != api::TlsMode::managed) return arguments;
  for (const auto& [flag, file] :
       {std::pair("--cacert", "/ca.crt"), std::pair("--cert", "/tls.crt"),
        std::pair("--key", "/tls.key")}) {
    arguments.insert(arguments.end(), {flag, std::string(client_tls_dir) + file});
  }
  return arguments;
}

void let_in(const api::Cluster& cluster, Json& pod) {
  if (cluster.spec.tls != api::TlsMode::managed) return;
  mount_secret(cluster.name + "-client-tls", {"tls", client_tls_dir}, pod);
}

void add_source_tls_flags(const Mount& at, std::vector<std::string>& arguments) {
  for (const auto& [flag, file] :
       {std::pair("--from-cacert", "/ca.crt"), std::pair("--from-cert", "/tls.crt"),
        std::pair("--from-key", "/tls.key")}) {
    arguments.insert(arguments.end(), {flag, std::string(at.path) + file});
  }
}

void add_source_login(const std::string& secret, Json& pod) {
  if (secret.empty()) return;
  for (const auto& [variable, key] :
       {std::pair("ASPEN_FROM_USER", "username"), std::pair("ASPEN_FROM_PASSWORD", "password")}) {
    const Json from = {{"secretKeyRef", {{"name", secret}, {"key", key}}}};
    container_of(pod).at("env").push_back({{"name", variable}, {"valueFrom", from}});
  }
}

void mount_scratch(Json& pod) {
  pod.at("volumes").push_back({{"name", "tmp"}, {"emptyDir", Json::object()}});
  container_of(pod).at("volumeMounts").push_back({{"name", "tmp"}, {"mountPath", "/tmp"}});
}

Json client_deployment(const api::Cluster& cluster, const std::string& name, const char* component,
                       Json pod) {
  ASPEN_ASSERT(!name.empty());
  pod.erase("restartPolicy");
  const Json labels = client_labels(cluster, component);
  Json selector = selector_labels(cluster);
  selector["app.kubernetes.io/component"] = labels.at("app.kubernetes.io/component");
  Json metadata = metadata_of(cluster, name);
  ASPEN_ASSERT(selector != selector_labels(cluster));  // that is the members'
  metadata["labels"] = labels;
  const Json pod_template = client_template(cluster, labels, std::move(pod));
  metadata["annotations"] = {{wish_annotation, template_hash(pod_template)}};
  return {{"apiVersion", "apps/v1"},
          {"kind", "Deployment"},
          {"metadata", metadata},
          {"spec",
           {{"replicas", 1},
            // Never two: each would do the same work.
            {"strategy", {{"type", "Recreate"}}},
            {"selector", {{"matchLabels", selector}}},
            {"template", pod_template}}}};
}

std::string all_endpoints(const api::Cluster& cluster) {
  std::string endpoints;
  for (int ordinal = 0; ordinal < cluster.spec.replicas; ++ordinal) {
    endpoints += (endpoints.empty() ? "" : ",") + client_address(cluster, ordinal);
  }
  return endpoints;
}

}  // namespace aspen::plan
