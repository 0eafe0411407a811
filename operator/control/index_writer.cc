#include "operator/control/index_writer.h"

#include "node/base/base64.h"
#include "operator/control/fields.h"
#include "operator/control/observe.h"
#include "operator/control/secrets.h"
#include "operator/plan/pods.h"

namespace aspen::control {
namespace {

constexpr const char* revoke_action = "RevokeCertificates";

// The operator of 0.5.0 made pods without the list, and an upgrade restarts none.
bool has_pods_without_crl(const ClusterApi& api, const std::string& cluster_name) {
  const Object workload = api.seen(resources::stateful_sets, cluster_name);
  const Json* const volumes =
      workload ? field(*workload, {"spec", "template", "spec", "volumes"}) : nullptr;
  return volumes != nullptr &&
         to_text(*volumes).find(plan::crl_secret_name(cluster_name)) == std::string::npos;
}

}  // namespace

void IndexWriter::save(ClusterApi& api, const Json& ca_secret) {
  const std::string text = index.empty() ? "" : encode_base64(index.to_text());
  const std::string name = text_field(ca_secret, {"metadata", "name"});
  ApiResult<Json> written;
  if (text != text_field(ca_secret, {"data", certificate_index_key})) {
    Patch patch;
    patch.body["data"][certificate_index_key] = text.empty() ? Json() : Json(text);
    only_as_seen(patch.body, text_field(ca_secret, {"metadata", "uid"}), version_of(ca_secret));
    written = api.patch(resources::secrets, name, patch);
  }
  failures_ = written ? 0 : failures_ + 1;
  if (!written) error_ = "Secret " + name + " cannot be updated: " + to_string(written.error());
}

std::vector<Event> IndexWriter::write(ClusterApi& api, const Json& ca_secret,
                                      const KnownClients& allowed, std::int64_t now) {
  std::vector<Event> events;
  if (index.update(allowed.all, allowed.complete_for, now) > 0) {
    const std::string note = "More than " + std::to_string(plan::revoked_max) +
                             " revoked certificates have not expired, and the oldest have left "
                             "the revocation list: rotate the CA";
    events.push_back({EventType::warning, "RevocationListFull", revoke_action, note});
  }
  save(api, ca_secret);
  if (reported_.is_new("save", lasting_error()))
    events.push_back({EventType::warning, "RevocationFailed", revoke_action, lasting_error()});
  const std::string cluster_name = text_field(ca_secret, {"metadata", "labels", cluster_label});
  const bool ignored = !index.revoked().empty() && has_pods_without_crl(api, cluster_name);
  const std::string note =
      "The pods predate the revocation list, and accept revoked certificates until spec.version "
      "or another setting of the pods changes";
  if (reported_.is_new("pods", ignored ? note : ""))
    events.push_back({EventType::warning, "RevocationNotEnforced", revoke_action, note});
  return events;
}

}  // namespace aspen::control
