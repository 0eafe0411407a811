#include "operator/control/adoption.h"

#include <string>

#include "node/base/assert.h"
#include "operator/plan/claims.h"
#include "operator/plan/pod_design.h"
#include "operator/plan/workload.h"

namespace aspen::control {

namespace {

// The image's repository and the pull secrets may have been other ones than the operator's of now.
plan::Defaults defaults_in(const Json& pod, const api::Spec& spec, plan::Defaults defaults) {
  const std::string image = plan::container_text(pod, "image");
  const std::size_t colon = image.rfind(':');
  const std::string version = spec.version.empty() ? defaults.version : spec.version;
  if (colon != std::string::npos && colon > 0 && image.substr(colon + 1) == version) {
    defaults.image_repository = image.substr(0, colon);
  }
  defaults.mounts_crl = plan::has_volume(pod, plan::crl_volume);
  defaults.pull_secrets.clear();
  for (const Json& secret : pod.value("imagePullSecrets", Json::array())) {
    const std::string name = text_field(secret, {"name"});
    if (!name.empty()) defaults.pull_secrets.push_back(name);
  }
  return defaults;
}

// The first release gave its nodes a directory /tmp, which they do not use.
void add_scratch(Json& pod) {
  Json& volumes = pod.at("volumes");
  Json& mounts = pod.at("containers").at(0).at("volumeMounts");
  ASPEN_ASSERT(volumes.size() >= 1 && mounts.size() >= 2);
  const Json volume = {{"name", "tmp"}, {"emptyDir", {{"sizeLimit", "64Mi"}}}};
  const Json mount = {{"name", "tmp"}, {"mountPath", "/tmp"}};
  volumes.insert(volumes.begin() + 1, volume);
  mounts.insert(mounts.begin() + 2, mount);
}

// The next pass repeats a write that fails.
void adopt_requests(ClusterApi& api, const plan::Facts& facts) {
  const std::string& wanted = facts.cluster.spec.storage.size;
  for (const auto& [ordinal, claim] : facts.claims) {
    const bool same =
        !plan::is_larger(claim.request, wanted) && !plan::is_larger(wanted, claim.request);
    const bool pending =
        plan::is_in_use(facts, ordinal) && plan::is_larger(claim.request, claim.capacity);
    if (claim.own_request || !same || !pending || !plan::writes_volumes(facts)) continue;
    Patch patch;
    patch.body["metadata"]["annotations"][plan::size_annotation] = claim.request;
    only_as_seen(patch.body, claim.uid, claim.version);
    static_cast<void>(api.patch(resources::claims, claim.name, patch));
  }
}

// The end of the self-signed certificate that clients trust.
std::int64_t trusted_until(CertificateAuthority& authority, const SecretContent& ca) {
  std::string own = ca.pair.certificate;
  const std::string shown = authority.shown_with(own);
  if (own.ends_with(shown)) own.resize(own.size() - shown.size());
  const auto facts = authority.inspect(own);
  return facts ? facts->not_after : 0;
}

}  // namespace

std::optional<plan::PodDesign> adopted_design(const api::Cluster& cluster,
                                              const plan::Defaults& defaults,
                                              const Json& stateful_set) {
  const Json* const pod = field(stateful_set, {"spec", "template", "spec"});
  // One that was made a moment ago is bare still.
  if (pod == nullptr || field(*pod, {"volumes"}) == nullptr ||
      plan::parse_design(annotation_of(stateful_set, plan::design_annotation)))
    return std::nullopt;
  plan::Defaults then = defaults_in(*pod, cluster.spec, defaults);
  const bool first = plan::has_volume(*pod, "tmp");
  if (first) then.pod_user = plan::Defaults().pod_user;
  plan::PodDesign design = plan::draw_pods(cluster, then);
  // Another image was asked for while no operator looked.
  const std::string image = plan::container_text(*pod, "image");
  if (plan::container_text(design.pod.at("spec"), "image") != image) return std::nullopt;
  if (first) add_scratch(design.pod.at("spec"));
  return design;
}

Adoption adopt_old_objects(const AdoptionPorts& ports, const plan::Facts& facts) {
  adopt_requests(ports.api, facts);
  Adoption adoption;
  if (const Object live = ports.api.seen(resources::stateful_sets, facts.cluster.name))
    adoption.design = adopted_design(facts.cluster, ports.defaults, *live);
  if (const SecretContent* const issued = ports.certificates.issued()) {
    const auto ca = ports.certificates.known(SecretKind::authority);
    adoption.renews_ca =
        ca && trusted_until(ports.authority, *issued) > trusted_until(ports.authority, *ca);
  }
  return adoption;
}

}  // namespace aspen::control
