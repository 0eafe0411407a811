#include "operator/control/ca_record.h"

#include <algorithm>
#include <string>

#include "operator/control/observe.h"
#include "operator/control/secrets.h"
#include "operator/plan/credentials.h"

namespace aspen::control {
namespace {

constexpr const char* limited_annotation = "aspen.io/signs-limited-certificates";

// True before Init is sent. The CA of a cluster that never got that far can be used again.
bool may_serve(const plan::Facts& facts) {
  const api::Status& status = facts.cluster.status;
  const auto scheduled = [](const auto& each) { return !each.second.host.empty(); };
  return status.is("Initialized") ||
         (!status.cluster_id.empty() && std::ranges::any_of(facts.pods, scheduled));
}

}  // namespace

StepResult<> record_limited_certificates(ClusterApi& api, plan::Facts& facts) {
  const std::string name = secret_name(facts.cluster, SecretKind::authority);
  const Object secret = api.seen(resources::secrets, name);
  if (secret == nullptr || is_owned_by_another(*secret, facts.cluster.uid)) return {};
  facts.ca_limited = field(*secret, {"metadata", "annotations", limited_annotation}) != nullptr;
  if (facts.ca_limited || !plan::limits_certificates(facts.cluster) || !may_serve(facts)) return {};
  Patch patch;
  patch.body["metadata"]["annotations"][limited_annotation] = "true";
  const ApiResult<Json> marked = api.patch(resources::secrets, name, patch);
  return marked ? StepResult<>() : Obstacle::of(resources::secrets, name, marked.error());
}

}  // namespace aspen::control
