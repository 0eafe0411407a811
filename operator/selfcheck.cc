#include "operator/selfcheck.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "node/base/assert.h"
#include "node/platform/json/json_text.h"

namespace aspen {

namespace {

using Json = nlohmann::json;

constexpr const char* review_path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";
constexpr const char* resource_path = "/apis/aspen.io/v1beta1";
constexpr const char* lease_name = "aspen-operator";  // the chart allows no other to be read

struct Question {
  const Right& right;
  const char* verb;
  std::string space;  // empty: all namespaces
};

// "apps/statefulsets".
std::string name_of(const Right& right) {
  const std::string group = right.group;
  return group.empty() ? right.resource : group + "/" + right.resource;
}

Json review_of(const Question& question) {
  const std::string resource = question.right.resource;
  const std::size_t slash = resource.find('/');
  Json attributes{{"group", question.right.group},
                  {"resource", resource.substr(0, slash)},
                  {"verb", question.verb}};
  if (!question.space.empty()) attributes["namespace"] = question.space;
  if (resource == "leases") attributes["name"] = lease_name;
  if (slash != std::string::npos) attributes["subresource"] = resource.substr(slash + 1);
  return {{"apiVersion", "authorization.k8s.io/v1"},
          {"kind", "SelfSubjectAccessReview"},
          {"spec", {{"resourceAttributes", std::move(attributes)}}}};
}

class Check {
 public:
  Check(KubeTransport& transport, const std::stop_token& stop)
      : transport_(transport), stop_(stop) {}

  // False: nothing else is worth asking.
  bool server() {
    KubeRequest request;
    request.path = "/version";
    const Result<KubeReply> reply = transport_.send(request, stop_);
    if (!reply) {
      return wrong(std::string("the API server is unreachable: ") + reply.error().what);
    }
    if (reply->status != 200) {
      return wrong("the API server returned HTTP " + std::to_string(reply->status) +
                   " for /version");
    }
    const Json version = platform::parse_json(reply->body);
    const std::string text =
        version.is_object() ? version.value("gitVersion", std::string("?")) : "?";
    right("the API server is reachable: Kubernetes " + text);
    return true;
  }

  void resource() {
    KubeRequest request;
    request.path = resource_path;
    const Result<KubeReply> reply = transport_.send(request, stop_);
    if (!reply || reply->status != 200) {
      wrong("the resource aspenclusters.aspen.io/v1beta1 is not installed: apply the chart's CRD");
      return;
    }
    right("the resource aspenclusters.aspen.io/v1beta1 is installed");
  }

  // The verbs of one right that are not allowed, in one line.
  void ask(const Right& right_asked, const std::string& space) {
    std::string denied;
    std::string why;
    for (const char* verb : right_asked.verbs) {
      const std::optional<std::string> refusal = refusal_of({right_asked, verb, space});
      if (!refusal) continue;
      denied += (denied.empty() ? "" : ", ") + std::string(verb);
      if (!refusal->empty()) why = " (" + *refusal + ")";
    }
    const std::string where = space.empty() ? "" : " in namespace " + space;
    if (denied.empty()) return right(name_of(right_asked) + where);
    const std::string text = "not allowed: " + denied + " " + name_of(right_asked) + where + why;
    if (right_asked.left_out != nullptr) {
      line("[?] ", text + "; without it, " + right_asked.left_out);
      return;
    }
    wrong(text);
  }

  [[nodiscard]] Selfcheck result() && { return {passed_, std::move(text_)}; }

 private:
  // Nothing if it is allowed; otherwise why not, which may be empty.
  std::optional<std::string> refusal_of(const Question& question) {
    KubeRequest request;
    request.method = KubeMethod::post;
    request.path = review_path;
    request.content_type = "application/json";
    request.body = review_of(question).dump();
    const Result<KubeReply> reply = transport_.send(request, stop_);
    if (!reply) return std::string("no response: ") + reply.error().what;
    const Json review = platform::parse_json(reply->body);
    const bool answered = reply->status == 201 && review.is_object() && review.contains("status") &&
                          review["status"].is_object();
    if (!answered) return "the API server returned HTTP " + std::to_string(reply->status);
    const Json& status = review["status"];
    const auto allowed = status.find("allowed");
    if (allowed != status.end() && allowed->is_boolean() && allowed->get<bool>()) {
      return std::nullopt;
    }
    const auto reason = status.find("reason");
    const bool given = reason != status.end() && reason->is_string();
    return given ? reason->get<std::string>() : std::string();
  }

  void line(const char* mark, const std::string& text) { text_ += mark + text + "\n"; }
  void right(const std::string& text) { line("[+] ", text); }
  bool wrong(const std::string& text) {
    line("[-] ", text);
    passed_ = false;
    return false;
  }

  KubeTransport& transport_;
  const std::stop_token& stop_;
  bool passed_ = true;
  std::string text_;
};

const std::vector<Right>& rights_in_watched_namespaces() {
  // An apply that makes its object needs `create` beside `patch`.
  constexpr const char* backups = "backup and restore do not work";
  constexpr const char* clients = "AspenClients get no credentials";
  constexpr const char* issuers = "spec.tls.issuerRef does not work";
  // The admission plugin OwnerReferencesPermissionEnforcement asks for `delete`.
  constexpr const char* adoption = "on OpenShift, objects without an owner are not adopted";
  static const std::vector<Right> watched{
      {"aspen.io", "aspenclusters", {"list", "watch"}},
      {"aspen.io", "aspenclusters/status", {"patch"}},
      {"aspen.io", "aspenclusters/finalizers", {"update"}},
      {"apps", "statefulsets", {"get", "list", "watch", "create", "patch", "delete"}},
      {"", "services", {"get", "list", "watch", "create", "patch"}},
      {"", "configmaps", {"get", "list", "watch", "create", "patch"}},
      {"policy", "poddisruptionbudgets", {"get", "list", "watch", "create", "patch", "delete"}},
      {"", "secrets", {"get", "list", "watch", "create", "patch"}},
      {"", "pods", {"list", "watch", "delete"}},
      {"", "pods/eviction", {"create"}},
      {"", "persistentvolumeclaims", {"get", "list", "watch", "patch", "delete"}},
      {"", "secrets", {"delete"}, "an AspenClient that loses its permission keeps its Secret"},
      {"", "services", {"delete"}, adoption},
      {"", "configmaps", {"delete"}, adoption},
      {"aspen.io", "aspenclients", {"list", "watch", "patch"}, clients},
      {"aspen.io", "aspenclients/status", {"patch"}, clients},
      {"aspen.io", "aspenbackups", {"list", "watch", "create", "delete"}, backups},
      {"aspen.io", "aspenbackups/status", {"patch"}, backups},
      {"aspen.io", "aspenbackups", {"patch"}, "copies of finished AspenBackups run again"},
      {"",
       "pods/log",
       {"get"},
       "the status does not show the progress of continuous backup, and a member that lost its log "
       "is not replaced"},
      {"batch", "jobs", {"list", "watch", "create", "delete"}, backups},
      {"apps",
       "deployments",
       {"list", "watch", "create", "patch", "delete"},
       "continuous backup does not work"},
      {"", "persistentvolumeclaims", {"create"}, "clusters cannot bootstrap from a backup"},
      {"events.k8s.io", "events", {"create", "patch"}},
      {"events.k8s.io",
       "events",
       {"list"},
       "conditions do not say why Kubernetes refuses a pod or a volume"},
      {"", "pods", {"patch"}, "migration from etcd does not work"},
      {"batch", "jobs", {"patch"}, "migration from etcd does not work"},
      {"networking.k8s.io",
       "networkpolicies",
       {"get", "list", "watch", "create", "patch", "delete"},
       "spec.networkPolicy does not work"},
      {"cert-manager.io", "certificates", {"get", "create", "patch", "delete"}, issuers},
      {"cert-manager.io",
       "certificaterequests",
       {"list"},
       "conditions do not say why an issuer has not signed the CA"},
  };
  return watched;
}

}  // namespace

const std::vector<Right>& rights_at(Where where) {
  static const std::vector<Right> own{
      {"coordination.k8s.io", "leases", {"get", "create", "update"}},
  };
  constexpr const char* healing = "members on deleted Nodes are not replaced";
  static const std::vector<Right> everywhere{
      {"", "nodes", {"get", "list"}, healing},
      {"", "persistentvolumes", {"get"}, healing},
      {"storage.k8s.io",
       "storageclasses",
       {"get"},
       "volumes that cannot grow are not replaced with larger ones"},
  };
  switch (where) {
    case Where::watched_namespaces:
      return rights_in_watched_namespaces();
    case Where::own_namespace:
      return own;
    case Where::everywhere:
      return everywhere;
  }
  ASPEN_UNREACHABLE();
}

Selfcheck selfcheck(KubeTransport& transport, const SelfcheckPlaces& places,
                    const std::stop_token& stop) {
  Check check(transport, stop);
  if (!check.server()) return std::move(check).result();
  check.resource();
  std::vector<std::string> watched = places.watched;
  if (watched.empty()) watched.emplace_back();
  for (const std::string& space : watched) {
    for (const Right& right : rights_at(Where::watched_namespaces)) check.ask(right, space);
  }
  for (const Right& right : rights_at(Where::own_namespace)) check.ask(right, places.own);
  for (const Right& right : rights_at(Where::everywhere)) check.ask(right, "");
  return std::move(check).result();
}

}  // namespace aspen
