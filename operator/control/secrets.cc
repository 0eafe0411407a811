#include "operator/control/secrets.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/base/base64.h"
#include "node/base/checksum.h"
#include "node/base/ids.h"
#include "node/base/text.h"
#include "node/base/written_text.h"
#include "operator/control/kube.h"
#include "operator/plan/access.h"
#include "operator/plan/children.h"
#include "operator/plan/ownership.h"

namespace aspen::control {

namespace {

constexpr std::int64_t day = 86'400;
constexpr std::int64_t authority_life = 3650 * day;
constexpr std::int64_t leaf_life = 90 * day;
// Clocks of nodes may be behind.
constexpr std::int64_t backdated = 3600;

std::string data_of(const Json& secret, const char* name) {
  return decode_base64(text_field(secret, {"data", name})).value_or(std::string());
}

bool is_filled(const Json& secret) {
  const Json* const data = field(secret, {"data"});
  return data != nullptr && data->is_object() && !data->empty();
}

Json secret_of(const api::Cluster& cluster, SecretKind kind, const KeyPair& pair,
               const std::string& authorities) {
  const bool leaf = kind != SecretKind::authority;
  const std::string name = secret_name(cluster, kind);
  return {
      {"apiVersion", "v1"},
      {"kind", "Secret"},
      {"metadata", leaf ? plan::metadata_of(cluster, name) : plan::data_metadata(cluster, name)},
      {"type", leaf ? "kubernetes.io/tls" : "Opaque"},
      {"data",
       {{"ca.crt", encode_base64(authorities)},
        {"tls.crt", encode_base64(pair.certificate)},
        {"tls.key", encode_base64(pair.key)}}}};
}

CertificateRequest request_for(const api::Cluster& cluster, SecretKind kind, std::int64_t now) {
  ASPEN_ASSERT(kind != SecretKind::authority);
  CertificateRequest request;
  request.not_before = now - backdated;
  request.not_after = now + leaf_life;
  if (kind == SecretKind::clients) {
    request.common_name = plan::admin_common_name(cluster);
    return request;
  }
  request.common_name = cluster.name;
  request.dns_names = plan::node_dns_names(cluster);
  request.ip_addresses = plan::node_addresses(cluster);
  request.usage = CertificateUsage::server_and_client;
  return request;
}

// PEM, one after the other.
std::string bundle_of(std::string first, const std::string& second) {
  if (!first.ends_with('\n')) first += '\n';
  return first + second;
}

// As every client reads it, however it was pasted: some skip a block behind a byte order mark or
// on the line of another one's end.
std::string for_clients(const std::string& bundle) {
  std::string text = decode_written_text(bundle).value_or(bundle);
  replace_all(text, "----------BEGIN", "-----\n-----BEGIN");
  return text;
}

// If somebody else wrote the bundle anew, it is his to shorten.
std::string without(std::string bundle, const std::string& certificate) {
  const std::size_t at = bundle.find(certificate);
  if (at != std::string::npos) bundle.erase(at, certificate.size());
  return bundle;
}

// That wish for another authority is answered by this one.
void grant(const std::string& wish, Json& secret) {
  if (!wish.empty()) secret["metadata"]["annotations"][api::renew_ca_annotation] = wish;
}

}  // namespace

std::string secret_name(const api::Cluster& cluster, SecretKind kind) {
  ASPEN_ASSERT(!cluster.name.empty());
  if (kind == SecretKind::authority) return cluster.name + "-ca";
  return cluster.name + (kind == SecretKind::nodes ? "-peer-tls" : "-client-tls");
}

std::optional<SecretContent> read_secret(const Json& secret) {
  SecretContent content;
  content.authorities = data_of(secret, "ca.crt");
  content.pair.certificate = data_of(secret, "tls.crt");
  content.pair.key = data_of(secret, "tls.key");
  content.index = annotation_of(secret, certificate_index_annotation);
  if (content.index.empty()) content.index = data_of(secret, certificate_index_key);
  if (content.authorities.empty() || content.pair.certificate.empty()) return std::nullopt;
  if (content.pair.key.empty()) return std::nullopt;
  return content;
}

plan::CertificateIndex read_index(const SecretContent& ca, const Json* crl) {
  plan::CertificateIndex index;
  index.merge(ca.index);
  if (crl != nullptr) index.merge(data_of(*crl, certificate_index_key));
  return index;
}

AuthorityExchange read_exchange(const Json& secret) {
  AuthorityExchange exchange;
  exchange.granted = annotation_of(secret, api::renew_ca_annotation);
  const std::string previous = data_of(secret, "previous.crt");
  if (previous.empty()) return exchange;
  const bool replaced = data_of(secret, "tls.crt") != previous;
  const bool waits = !data_of(secret, "next.key").empty() && !data_of(secret, "next.crt").empty();
  // One that was put in place beside one that waits is somebody else's: nothing is taken of it.
  if (replaced != waits) {
    exchange.stage = waits ? plan::AuthorityStage::announced : plan::AuthorityStage::signing;
  }
  return exchange;
}

std::int64_t issued_at(const CertificateFacts& leaf) {
  return leaf.not_before + backdated;
}

bool SecretMaker::fresh(const CertificateFacts& facts) const {
  const std::int64_t left = facts.not_after - now_;
  return left > (facts.not_after - facts.not_before) / 3 && facts.not_before <= now_;
}

bool SecretMaker::good(const SecretContent& content, const CertificateRequest& wanted,
                       const SecretContent& ca) {
  const auto facts = authority_.inspect(content.pair.certificate);
  const auto issuer = authority_.inspect(ca.pair.certificate);
  if (!facts || !issuer) return false;
  // What ends with its authority cannot be renewed beyond it.
  const bool last = facts->not_after >= issuer->not_after && facts->not_after > now_;
  if (!fresh(*facts) && !last) return false;
  const bool named = std::ranges::is_permutation(facts->dns_names, wanted.dns_names) &&
                     std::ranges::is_permutation(facts->ip_addresses, wanted.ip_addresses) &&
                     facts->common_name == wanted.common_name && facts->usage == wanted.usage;
  return named && content.authorities == for_clients(ca.authorities) &&
         authority_.fits(content.pair.certificate, content.pair.key, ca.pair.certificate);
}

Result<std::optional<Json>> SecretMaker::make_authority(const api::Cluster& cluster,
                                                        const Json* present,
                                                        const SecretContent* issued) {
  if (present != nullptr && is_filled(*present)) {
    const auto content = read_secret(*present);
    if (!content) {
      return fail(Code::invalid_argument,
                  "it must contain ca.crt, tls.crt and tls.key; delete it to have it recreated");
    }
    const char* const unfit = authority_.unfit(content->pair, content->authorities, now_);
    if (unfit == nullptr) return std::optional<Json>();
    // Whoever put one of his own there mends it. One of ours can only have run out.
    const auto facts = authority_.inspect(content->pair.certificate);
    const bool ours = facts && (facts->common_name == secret_name(cluster, SecretKind::authority) ||
                                !authority_.shown_with(content->pair.certificate).empty());
    if (!ours || facts->not_after > now_) return fail(Code::invalid_argument, unfit);
  }
  if (cluster.spec.issuer) {
    if (issued == nullptr) return fail(Code::unavailable, "its issuer has not signed it yet");
    Json secret = secret_of(cluster, SecretKind::authority, issued->pair, issued->authorities);
    grant(cluster.renew_ca, secret);
    return secret;
  }
  const auto pair =
      authority_.make_authority(cluster.name + "-ca", now_ - backdated, now_ + authority_life);
  if (!pair) return tl::unexpected<Error>(pair.error());
  ASPEN_ASSERT(!pair->key.empty());
  Json secret = secret_of(cluster, SecretKind::authority, *pair, pair->certificate);
  grant(cluster.renew_ca, secret);
  return secret;
}

Result<Json> SecretMaker::exchange(const api::Cluster& cluster, const Json& present,
                                   plan::AuthorityStage to, const SecretContent* issued) {
  SecretContent content = read_secret(present).value();
  std::string previous = data_of(present, "previous.crt");
  std::string granted = read_exchange(present).granted;
  KeyPair next;
  if (to == plan::AuthorityStage::announced) {
    const auto made = issued != nullptr
                          ? Result<KeyPair>(issued->pair)
                          : authority_.make_authority(cluster.name + "-ca", now_ - backdated,
                                                      now_ + authority_life);
    if (!made) return tl::unexpected<Error>(made.error());
    next = *made;
    previous = content.pair.certificate;
    granted = cluster.renew_ca;
    content.authorities =
        bundle_of(content.authorities, issued != nullptr ? issued->authorities : next.certificate);
  } else if (to == plan::AuthorityStage::signing) {
    content.pair = {data_of(present, "next.crt"), data_of(present, "next.key")};
    ASPEN_ASSERT(!content.pair.key.empty());
  } else {
    const std::string shown = authority_.shown_with(previous);
    if (previous.ends_with(shown)) previous.resize(previous.size() - shown.size());
    content.authorities = without(content.authorities, previous);
  }
  Json secret = secret_of(cluster, SecretKind::authority, content.pair, content.authorities);
  grant(granted, secret);
  if (to == plan::AuthorityStage::single) return secret;
  secret["data"]["previous.crt"] = encode_base64(previous);
  if (next.key.empty()) return secret;
  secret["data"]["next.crt"] = encode_base64(next.certificate);
  secret["data"]["next.key"] = encode_base64(next.key);
  return secret;
}

Result<SecretContent> SecretMaker::take_issued(const api::Cluster& cluster, const Json& secret) {
  const KeyPair issued{data_of(secret, "tls.crt"), data_of(secret, "tls.key")};
  const auto adopted = authority_.adopt(issued, data_of(secret, "ca.crt"),
                                        request_for(cluster, SecretKind::nodes, now_), now_);
  if (!adopted) return tl::unexpected<Error>(adopted.error());
  const std::string& own = adopted->pair.certificate;
  ASPEN_ASSERT(own.ends_with('\n') && !adopted->shown.empty());
  return SecretContent{{own + adopted->shown, adopted->pair.key}, own};
}

Result<std::optional<KeyPair>> SecretMaker::renew(const CertificateRequest& wanted,
                                                  const SecretContent& ca, const Json* present) {
  const auto content = present == nullptr ? std::nullopt : read_secret(*present);
  const std::string shown = authority_.shown_with(ca.pair.certificate);
  const bool whole = content && content->pair.certificate.ends_with(shown);
  if (whole && good(*content, wanted, ca)) return std::optional<KeyPair>();
  Result<KeyPair> pair = authority_.issue(ca.pair, wanted);
  if (!pair) return tl::unexpected<Error>(pair.error());
  ASPEN_ASSERT(!pair->certificate.empty());
  pair->certificate += shown;
  return std::optional(*std::move(pair));
}

Result<std::optional<Json>> SecretMaker::make_leaf(const api::Cluster& cluster, SecretKind kind,
                                                   const SecretContent& ca, const Json* present) {
  const auto pair = renew(request_for(cluster, kind, now_), ca, present);
  if (!pair) return tl::unexpected<Error>(pair.error());
  if (!*pair) return std::optional<Json>();
  return secret_of(cluster, kind, **pair, for_clients(ca.authorities));
}

std::optional<Json> SecretMaker::make_crl(const std::optional<SecretContent>& ca,
                                          const Json* present) {
  // A signature differs each time, so a checksum shows whether the list has these entries.
  constexpr const char* annotation = "aspen.io/checksum";
  const RevokedSerials revoked = read_index(ca.value_or(SecretContent()), present).revoked();
  const auto checksum_of = [entries = to_text(Json(revoked))](const std::string& list) {
    return to_hex(checksum64(entries + list));
  };
  const std::string old = present == nullptr ? "" : data_of(*present, plan::crl_key);
  // Both copies of the index may be lost. Members keep their list while they get no other.
  if (!ca && old.empty() && revoked.empty()) return std::nullopt;
  if (present != nullptr && annotation_of(*present, annotation) == checksum_of(old))
    return std::nullopt;
  const std::string list = authority_.revoke(revoked, now_);
  return Json{{"metadata", {{"annotations", {{annotation, checksum_of(list)}}}}},
              {"data", {{plan::crl_key, encode_base64(list)}}}};
}

Result<std::optional<Json>> SecretMaker::make_client(const api::Client& client,
                                                     const api::Cluster& cluster,
                                                     const SecretContent& ca, const Json* present) {
  CertificateRequest wanted;
  wanted.common_name = plan::client_common_name(client);
  wanted.not_before = now_ - backdated;
  wanted.not_after = now_ + leaf_life;
  const auto pair = renew(wanted, ca, present);
  if (!pair) return tl::unexpected<Error>(pair.error());
  if (!*pair) return std::optional<Json>();
  const std::string endpoint = "https://" + cluster.name + "-client." + cluster.space + ".svc:2379";
  return Json{
      {"apiVersion", "v1"},
      {"kind", "Secret"},
      {"metadata",
       {{"name", client.secret},
        {"namespace", client.space},
        {"labels", {{client_label, "true"}, {"app.kubernetes.io/managed-by", "aspen-operator"}}},
        {"ownerReferences", Json::array({{{"apiVersion", api::group_version},
                                          {"kind", "AspenClient"},
                                          {"name", client.name},
                                          {"uid", client.uid},
                                          {"controller", true}}})}}},
      {"type", "kubernetes.io/tls"},
      {"data",
       {{"ca.crt", encode_base64(for_clients(ca.authorities))},
        {"tls.crt", encode_base64((*pair)->certificate)},
        {"tls.key", encode_base64((*pair)->key)},
        {"endpoints", encode_base64(endpoint)}}}};
}

NodeCredentials credentials_of(const SecretContent& clients) {
  ASPEN_ASSERT(!clients.pair.key.empty());
  return {clients.authorities, clients.pair.certificate, clients.pair.key};
}

}  // namespace aspen::control
