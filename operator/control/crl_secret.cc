#include "operator/control/crl_secret.h"

#include <utility>

#include "node/base/base64.h"
#include "node/base/checksum.h"
#include "node/base/ids.h"
#include "operator/control/fields.h"
#include "operator/control/observe.h"
#include "operator/plan/ownership.h"
#include "operator/plan/pods.h"

namespace aspen::control {
namespace {

constexpr const char* index_key = "index.json";
// A signature differs each time, so a checksum shows whether the list is that of the index.
constexpr const char* crl_checksum_annotation = "aspen.io/crl-checksum";

std::string crl_checksum(const std::string& index, const std::string& list) {
  return to_hex(checksum64(index + list));
}

}  // namespace

CrlSecret::CrlSecret(const Ports& ports, const std::string& cluster_name,
                     const api::Cluster* cluster)
    : ports_(ports),
      cluster_name_(cluster_name),
      name_(plan::crl_secret_name(cluster_name)),
      cluster_(cluster) {}

std::string CrlSecret::stored(const char* key) const {
  if (!secret_) return {};
  return decode_base64(text_field(*secret_, {"data", key})).value_or(std::string());
}

// One that has lost its label is in no cache.
std::string CrlSecret::load() {
  const Object seen = ports_.api.seen(resources::secrets, name_);
  ApiResult<Json> found = seen ? ApiResult<Json>(*seen) : ports_.api.get(resources::secrets, name_);
  if (!found && found.error().kind == ApiErrorKind::not_found) return {};
  if (!found) return "Secret " + name_ + ": " + to_string(found.error());
  const bool ours = text_field(*found, {"metadata", "labels", cluster_label}) == cluster_name_ ||
                    field(*found, {"metadata", "annotations", crl_checksum_annotation}) != nullptr;
  if (!ours)
    return "Secret " + name_ + " is not the cluster's revocation list: rename or delete it";
  secret_ = *std::move(found);
  ports_.index.merge(stored(index_key));
  return {};
}

std::string CrlSecret::save(const KeyPair& ca, std::int64_t now) {
  if (!secret_ && cluster_ == nullptr) return {};
  const std::string index = ports_.index.to_text();
  const bool current =
      secret_ && stored(index_key) == index &&
      text_field(*secret_, {"metadata", "labels", cluster_label}) == cluster_name_ &&
      text_field(*secret_, {"metadata", "annotations", crl_checksum_annotation}) ==
          crl_checksum(index, stored(plan::crl_key));
  if (current) return {};
  const Result<std::string> list = ports_.authority.revoke(ca, ports_.index.revoked(), now);
  if (!list) return "Secret " + name_ + ": " + list.error().what;
  Patch patch;
  Json& secret = patch.body;
  if (secret_) {
    only_as_seen(secret, text_field(*secret_, {"metadata", "uid"}), version_of(*secret_));
  } else {
    secret = {{"apiVersion", "v1"},
              {"kind", "Secret"},
              {"metadata", plan::data_metadata(*cluster_, name_)},
              {"type", "Opaque"}};
  }
  secret["metadata"]["labels"][cluster_label] = cluster_name_;
  secret["metadata"]["annotations"][crl_checksum_annotation] = crl_checksum(index, *list);
  secret["data"] = {{index_key, encode_base64(index)}, {plan::crl_key, encode_base64(*list)}};
  ApiResult<Json> written = secret_ ? ports_.api.patch(resources::secrets, name_, patch)
                                    : ports_.api.create(resources::secrets, secret);
  if (!written) return "Secret " + name_ + ": " + to_string(written.error());
  secret_ = *std::move(written);
  return {};
}

}  // namespace aspen::control
