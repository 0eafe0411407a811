#include "operator/control/revocation.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "operator/plan/pod_design.h"
#include "operator/plan/pods.h"

namespace aspen::control {
namespace {

constexpr std::string_view finalizer_domain = ".revocation.aspen.io/";

// Of a pod or a StatefulSet. Other pods than members carry the cluster's label too.
bool is_member(const Object& object) {
  return text_field(*object, {"metadata", "labels", "app.kubernetes.io/component"}) == "node";
}

bool lacks_crl_volume(const Object& object) {
  if (!is_member(object)) return false;
  const Json* const in_template = field(*object, {"spec", "template", "spec"});
  const Json* const pod = in_template != nullptr ? in_template : field(*object, {"spec"});
  return pod != nullptr && pod->contains("volumes") && !plan::has_volume(*pod, plan::crl_volume);
}

std::vector<std::string> finalizers_of(const Json& object) {
  const Json* const names = field(object, {"metadata", "finalizers"});
  return names == nullptr ? std::vector<std::string>() : names->get<std::vector<std::string>>();
}

}  // namespace

bool accepts_revoked(const ClusterApi& api, const api::Cluster* cluster) {
  if (cluster != nullptr && cluster->spec.tls == api::TlsMode::disabled) return false;
  return std::ranges::any_of(api.all_seen(resources::stateful_sets), lacks_crl_volume) ||
         std::ranges::any_of(api.all_seen(resources::pods), lacks_crl_volume);
}

bool members_started_with(const ClusterApi& api, const std::string& mark) {
  auto members = api.all_seen(resources::pods) | std::views::filter(is_member);
  return !members.empty() && std::ranges::all_of(members, [&mark](const Object& pod) {
    return annotation_of(*pod, plan::revocations_annotation) == mark;
  });
}

std::set<NamespacedName> revocation_finalizers(const Json& client) {
  std::set<NamespacedName> clusters;
  for (const std::string& name : finalizers_of(client)) {
    if (const auto at = name.find(finalizer_domain); at != std::string::npos)
      clusters.insert({name.substr(0, at), name.substr(at + finalizer_domain.size())});
  }
  return clusters;
}

ApiResult<void> set_revocation_finalizers(ClusterApi& api, const Json& client,
                                          const std::set<NamespacedName>& clusters) {
  if (clusters == revocation_finalizers(client)) return {};
  std::vector<std::string> names = finalizers_of(client);
  std::erase_if(names, [](const std::string& name) {
    return name.find(finalizer_domain) != std::string::npos;
  });
  for (const auto& [space, name] : clusters)
    names.emplace_back(space).append(finalizer_domain).append(name);
  Patch patch;
  patch.body["metadata"]["finalizers"] = std::move(names);
  only_as_seen(patch.body, uid_of(client), version_of(client));
  const ApiResult<Json> patched =
      api.patch(resources::aspen_clients, text_field(client, {"metadata", "name"}), patch);
  if (patched || patched.error().kind == ApiErrorKind::not_found) return {};
  return tl::unexpected(patched.error());
}

}  // namespace aspen::control
