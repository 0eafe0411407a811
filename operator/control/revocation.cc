#include "operator/control/revocation.h"

#include <algorithm>
#include <utility>

#include "operator/plan/enforcement.h"
#include "operator/plan/pods.h"

namespace aspen::control {
namespace {

bool lacks_crl_volume(const Object& pod) {
  const Json* const volumes = field(*pod, {"spec", "volumes"});
  return volumes != nullptr && std::ranges::none_of(*volumes, [](const Json& volume) {
           return text_field(volume, {"name"}) == plan::crl_volume;
         });
}

}  // namespace

bool accepts_revoked(const ClusterApi& api, const api::Cluster* cluster) {
  // With authentication, a certificate loses its permissions with its user.
  const bool needs_no_list =
      cluster != nullptr && (cluster->spec.tls == api::TlsMode::disabled ||
                             plan::last_enforced(cluster->status).value_or(false));
  return !needs_no_list && std::ranges::any_of(api.all_seen(resources::pods), lacks_crl_volume);
}

ApiResult<void> set_revocation_finalizer(ClusterApi& api, const Json& client, bool wanted) {
  const Json* const present = field(client, {"metadata", "finalizers"});
  Json::array_t finalizers = present == nullptr ? Json::array_t() : present->get<Json::array_t>();
  const bool had = std::erase(finalizers, Json(revocation_finalizer)) > 0;
  const bool deleting = field(client, {"metadata", "deletionTimestamp"}) != nullptr;
  if (had == wanted || (wanted && deleting)) return {};
  if (wanted) finalizers.emplace_back(revocation_finalizer);
  Patch patch;
  patch.body["metadata"]["finalizers"] = std::move(finalizers);
  only_as_seen(patch.body, text_field(client, {"metadata", "uid"}), version_of(client));
  const ApiResult<Json> patched =
      api.patch(resources::aspen_clients, text_field(client, {"metadata", "name"}), patch);
  if (patched || patched.error().kind == ApiErrorKind::not_found) return {};
  return tl::unexpected(patched.error());
}

}  // namespace aspen::control
