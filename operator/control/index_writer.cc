#include "operator/control/index_writer.h"

#include <utility>

#include "node/base/base64.h"
#include "operator/control/observe.h"

namespace aspen::control {
namespace {

constexpr const char* revoke_action = "RevokeCertificates";

// Returns why the Secret cannot be changed; empty: it has the changes.
std::string update_secret(ClusterApi& api, const Json& secret, Json changes) {
  Json changed = secret;
  changed.merge_patch(changes);
  if (changed == secret) return {};
  const std::string name = text_field(secret, {"metadata", "name"});
  Patch patch;
  patch.body = std::move(changes);
  only_as_seen(patch.body, uid_of(secret), version_of(secret));
  const ApiResult<Json> written = api.patch(resources::secrets, name, patch);
  return written ? "" : "Secret " + name + " cannot be updated: " + to_string(written.error());
}

// The data of an immutable Secret cannot change, so its copy of the index is an annotation.
Json changes_of_ca(const Json& ca, const plan::CertificateIndex& index, const Json& with_index) {
  const bool immutable = is_true(ca, {"immutable"});
  Json changes = immutable ? Json::object() : with_index;
  const bool annotated =
      field(ca, {"metadata", "annotations", certificate_index_annotation}) != nullptr;
  const bool annotates = immutable && !index.empty();
  if (annotated || annotates) {
    changes["metadata"]["annotations"][certificate_index_annotation] =
        annotates ? Json(index.to_text()) : Json();
  }
  return changes;
}

}  // namespace

void IndexWriter::save(ClusterApi& api, SecretMaker& maker, const Secrets& secrets) {
  const Json text = index.empty() ? Json() : Json(encode_base64(index.to_text()));
  const Json with_index = {{"data", {{certificate_index_key, text}}}};
  error_.clear();
  if (secrets.crl != nullptr) {
    Json crl = *secrets.crl;
    crl.merge_patch(with_index);
    const auto ca = secrets.ca != nullptr ? read_secret(*secrets.ca) : std::nullopt;
    Json changes = maker.make_crl(ca, &crl).value_or(Json::object());
    changes["data"][certificate_index_key] = text;
    error_ = update_secret(api, *secrets.crl, std::move(changes));
  }
  if (secrets.ca != nullptr) {
    std::string error =
        update_secret(api, *secrets.ca, changes_of_ca(*secrets.ca, index, with_index));
    if (error_.empty()) error_ = std::move(error);
  }
  failures_ = error_.empty() ? 0 : failures_ + 1;
}

std::vector<Event> IndexWriter::write(ClusterApi& api, SecretMaker maker, const Secrets& secrets,
                                      const KnownClients& allowed) {
  std::vector<Event> events;
  if (index.update(allowed.all, allowed.complete_for, maker.now()) > 0) {
    const std::string note = "More than " + std::to_string(plan::revoked_max) +
                             " revoked certificates have not expired, and the oldest have left "
                             "the revocation list: rotate the CA";
    events.push_back({EventType::warning, "RevocationListFull", revoke_action, note});
  }
  save(api, maker, secrets);
  if (reported_.is_new("save", lasting_error()))
    events.push_back({EventType::warning, "RevocationFailed", revoke_action, lasting_error()});
  return events;
}

}  // namespace aspen::control
