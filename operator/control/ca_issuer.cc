#include "operator/control/ca_issuer.h"

#include <memory>
#include <utility>

#include "node/base/assert.h"
#include "node/base/base64.h"
#include "node/base/checksum.h"
#include "node/base/ids.h"
#include "operator/control/observe.h"
#include "operator/plan/ownership.h"

namespace aspen::control {

namespace {

// Clients do not notice a renewal, so the CA need not live long.
constexpr const char* issued_life = "8760h";
constexpr std::int64_t look_seconds = 300;  // at a Certificate that was as asked for
constexpr const char* name_annotation = "cert-manager.io/certificate-name";
// On the issued Secret, beside the value of aspen.io/renew-ca that the name was chosen for.
constexpr const char* common_name_annotation = "aspen.io/common-name";

// A Secret or request that cert-manager made for that Certificate.
bool is_from_cert_manager(const Json& object, const std::string& certificate) {
  return annotation_of(object, name_annotation) == certificate;
}

// Why a request was not granted, as whoever decided on it says; empty: it was, or nobody did yet.
std::string refusal_in(const Json& request) {
  for (const char* const type : {"Denied", "InvalidRequest", "Ready"}) {
    const Json* const condition = condition_of(request, type);
    const bool ready = std::string_view(type) == "Ready";
    if (condition == nullptr) continue;
    if ((text_field(*condition, {"status"}) == "True") == ready) continue;
    if (std::string words = text_field(*condition, {"message"}); !words.empty()) return words;
  }
  return {};
}

}  // namespace

std::string CaIssuer::issuer() const {
  ASPEN_ASSERT(cluster_.spec.issuer.has_value());
  return cluster_.spec.issuer->kind + " " + cluster_.spec.issuer->name;
}

// CAs below one root need names that differ. With each new wish for another CA the name is another
// one, which is how cert-manager is asked for it. The Secret records the name, because a restored
// cluster has another uid.
Json CaIssuer::certificate() const {
  ASPEN_ASSERT(cluster_.spec.issuer.has_value());
  const api::IssuerRef& issuer = *cluster_.spec.issuer;
  const Object seen = ports_.api.seen(resources::secrets, name());
  const Json none;
  const Json& secret = seen == nullptr ? none : *seen;
  std::string common_name = annotation_of(secret, common_name_annotation);
  std::string wish = annotation_of(secret, api::renew_ca_annotation);
  if (common_name.empty() || (!cluster_.renew_ca.empty() && cluster_.renew_ca != wish)) {
    wish = cluster_.renew_ca;
    common_name = cluster_.name + "-ca-" + to_hex(checksum64(cluster_.uid + " " + wish));
  }
  const auto present =
      ports_.authority.inspect(decode_base64(text_field(secret, {"data", "tls.crt"})).value_or(""));
  const bool new_key = present && present->common_name != common_name;
  return {
      {"apiVersion", api_version(resources::certificates)},
      {"kind", resources::certificates.kind},
      {"metadata", plan::data_metadata(cluster_, name())},
      {"spec",
       {{"secretName", name()},
        {"secretTemplate",
         {{"labels", {{cluster_label, cluster_.name}}},
          {"annotations",
           {{common_name_annotation, common_name}, {api::renew_ca_annotation, wish}}}}},
        {"commonName", common_name},
        {"isCA", true},
        {"usages", {"cert sign", "crl sign"}},
        {"duration", issued_life},
        {"privateKey",
         {{"algorithm", "ECDSA"},
          {"size", 256},
          {"encoding", "PKCS8"},
          {"rotationPolicy", new_key ? "Always" : "Never"}}},
        {"issuerRef", {{"name", issuer.name}, {"kind", issuer.kind}, {"group", issuer.group}}}}}};
}

void CaIssuer::follow() {
  ASPEN_ASSERT(!ca_ && trouble_.empty());
  const Object secret = ports_.api.seen(resources::secrets, name());
  if (!cluster_.spec.issuer) {
    if (secret != nullptr) retire(*secret);
    return;
  }
  if (secret != nullptr) take(*secret);
  const bool asked = ports_.record.applied.intent == checksum64(to_text(certificate()));
  if (ca_ && asked && now_ - ports_.record.rested_at < look_seconds) return;
  const Object present = ask();
  if (present == nullptr) return;
  if (secret != nullptr) tie(*secret, *present);
  const std::string why = complaint(*present);
  if (why.empty() && ca_) {
    ports_.record.rested_at = now_;
  } else if (trouble_.empty()) {
    trouble_ = issuer() + " has not signed the CA of this cluster (Certificate " + name() +
               "): " + (why.empty() ? "its Secret does not exist yet" : why);
  }
}

// What was found good stays so until it ends: to try it takes a key and a signature.
void CaIssuer::take(const Json& secret) {
  const Json* const data = field(secret, {"data"});
  if (data == nullptr) return;
  IssuanceRecord& record = ports_.record;
  const std::uint64_t content = checksum64(to_text(*data));
  if (!record.ca || record.proven != content || record.proven_until <= now_) {
    record.ca.reset();
    auto found = SecretMaker(ports_.authority, now_).take_issued(cluster_, secret);
    const auto facts = found ? ports_.authority.inspect(found->pair.certificate)
                             : Result<CertificateFacts>(tl::unexpected<Error>(found.error()));
    if (!facts) {
      trouble_ = "The CA that " + issuer() + " signed (Secret " + name() +
                 ") cannot be used: " + facts.error().what;
      return;
    }
    record.ca = *std::move(found);
    record.proven = content;
    record.proven_until = facts->not_after;
  }
  ca_ = record.ca;
}

std::string CaIssuer::foreign_secret() const {
  const ApiResult<Json> there = ports_.api.get(resources::secrets, name());
  if (!there || is_from_cert_manager(*there, name())) return {};
  return "Secret " + name() + " already exists, and cert-manager would overwrite it: delete or " +
         "rename it";
}

std::string CaIssuer::obstacle(const ApiResult<Json>& found) const {
  const std::string what = "Certificate " + name();
  if (found) {
    if (is_controlled_by(*found, cluster_.uid)) return {};
    if (is_orphan_of(*found, cluster_)) {
      const bool adopts = plan::deletes_data(cluster_.spec) && !is_owned_by(*found, cluster_.uid);
      return !adopts || confirm_owner(ports_.api, cluster_) ? "" : what + " is not adopted yet";
    }
    return what + " already exists and belongs to " + controller_of(*found) +
           ": delete or rename it";
  }
  if (found.error().kind != ApiErrorKind::not_found) return what + ": " + to_string(found.error());
  // Of a kind that it knows the server says that there is no such object.
  if (found.error().reason == "NotFound") return foreign_secret();
  return "spec.tls.issuerRef needs cert-manager, which is not installed: install it, or remove "
         "issuerRef";
}

Object CaIssuer::ask() {
  ApiResult<Json> live = ports_.api.get(resources::certificates, name());
  const std::string why = obstacle(live);
  if (!why.empty()) {
    trouble_ = why;
    return nullptr;
  }
  const Json wanted = certificate();
  const std::uint64_t intent = checksum64(to_text(wanted));
  const bool asked = live &&
                     is_owned_by(*live, cluster_.uid) == plan::deletes_data(cluster_.spec) &&
                     ports_.record.applied == AppliedChild{intent, state_of(*live)};
  if (!asked) live = ports_.api.apply(resources::certificates, wanted);
  if (!live) {
    trouble_ = "Certificate " + name() + ": " + to_string(live.error());
    return nullptr;
  }
  ports_.record.applied = {intent, state_of(*live)};
  return std::make_shared<const Json>(*std::move(live));
}

std::string CaIssuer::complaint(const Json& certificate) const {
  const Json* const ready = condition_of(certificate, "Ready");
  const auto generation = number_field(certificate, {"metadata", "generation"});
  const bool seen = ready != nullptr && number_field(*ready, {"observedGeneration"}) >= generation;
  if (!seen) return "cert-manager has not processed it yet";
  if (text_field(*ready, {"status"}) == "True") return {};
  if (std::string words = newest_refusal(); !words.empty()) return words;
  const std::string words = text_field(*ready, {"message"});
  return words.empty() ? "it is not ready" : words;
}

std::string CaIssuer::newest_refusal() const {
  Selection selection;
  selection.label_selector = std::string(cluster_label) + "=" + cluster_.name;
  const ApiResult<ObjectList> list =
      ports_.api.list(resources::certificate_requests, std::move(selection));
  if (!list) return {};
  std::string words;
  std::string newest;
  for (const Json& each : list->items) {
    const std::string made = text_field(each, {"metadata", "creationTimestamp"});
    const bool ours = is_from_cert_manager(each, name());
    if (!ours || made < newest) continue;
    newest = made;
    words = refusal_in(each);
  }
  return words;
}

void CaIssuer::tie(const Json& secret, const Json& certificate) {
  const std::string uid = uid_of(certificate);
  if (uid.empty() || is_owned_by(secret, uid)) return;
  Json owners = Json::array();
  if (const Json* const others = field(secret, {"metadata", "ownerReferences"})) owners = *others;
  owners.push_back({{"apiVersion", api_version(resources::certificates)},
                    {"kind", resources::certificates.kind},
                    {"name", name()},
                    {"uid", uid}});
  Patch patch;
  patch.body = {
      {"metadata",
       {{"resourceVersion", version_of(secret)}, {"ownerReferences", std::move(owners)}}}};
  // If it changed meanwhile, the next pass sees it.
  static_cast<void>(ports_.api.patch(resources::secrets, name(), patch));
}

void CaIssuer::retire(const Json& secret) {
  if (!is_from_cert_manager(secret, name())) return;
  ports_.record = {};
  const ApiResult<Json> present = ports_.api.get(resources::certificates, name());
  // What does not succeed is left for the next pass.
  if (present && (is_controlled_by(*present, cluster_.uid) || is_orphan_of(*present, cluster_))) {
    tie(secret, *present);
    RemoveOptions options;
    options.uid = uid_of(*present);
    static_cast<void>(ports_.api.remove(resources::certificates, name(), options));
  } else if (!present && present.error().kind == ApiErrorKind::not_found) {
    // Where it could not be tied it stays, but not its key, and we look at it no more.
    Patch patch;
    patch.body = {{"metadata", {{"labels", {{cluster_label, nullptr}}}}},
                  {"data", {{"ca.crt", nullptr}, {"tls.crt", ""}, {"tls.key", ""}}}};
    static_cast<void>(ports_.api.patch(resources::secrets, name(), patch));
  }
}

}  // namespace aspen::control
