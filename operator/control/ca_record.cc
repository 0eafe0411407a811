#include "operator/control/ca_record.h"

#include <string>

#include "operator/control/fields.h"
#include "operator/control/observe.h"
#include "operator/control/secrets.h"
#include "operator/plan/credentials.h"

namespace aspen::control {
namespace {
constexpr const char* limited_annotation = "aspen.io/signs-limited-certificates";
}  // namespace

StepResult<> guard_limited_certificates(ClusterApi& api, const plan::Facts& facts) {
  const std::string name = secret_name(facts.cluster, SecretKind::authority);
  const Object secret = api.seen(resources::secrets, name);
  if (secret == nullptr || is_owned_by_another(*secret, facts.cluster.uid)) return {};
  if (field(*secret, {"metadata", "annotations", limited_annotation}) != nullptr) {
    if (!plan::frees_limited_certificates(facts)) return {};
    // The issuer's copy would bring the same CA back.
    const std::string first =
        facts.cluster.spec.issuer ? "Secret " + facts.cluster.name + "-issued-ca and then " : "";
    return tl::unexpected<Obstacle>(Obstacle{
        Obstacle::Kind::foreign,
        "Secret " + name +
            " has the CA of a former cluster with authentication, whose clients would have all "
            "permissions in this one: delete " +
            first + "the Secret, or set spec.auth"});
  }
  if (!plan::limits_certificates(facts.cluster)) return {};
  Patch patch;
  patch.body["metadata"]["annotations"][limited_annotation] = "true";
  const ApiResult<Json> marked = api.patch(resources::secrets, name, patch);
  return marked ? StepResult<>() : Obstacle::of(resources::secrets, name, marked.error());
}

}  // namespace aspen::control
