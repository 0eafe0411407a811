#include "operator/control/cluster_certificates.h"

#include <utility>

#include "node/base/assert.h"
#include "node/base/checksum.h"
#include "operator/control/data_keeper.h"
#include "operator/control/observe.h"
#include "operator/control/revocation.h"
#include "operator/plan/ownership.h"
#include "operator/plan/pods.h"

namespace aspen::control {

// Over the version that was seen: somebody may put a CA of his own in place at this moment.
StepResult<> ClusterCertificates::write(Json secret, const Object& present) {
  if (present == nullptr) {
    const auto made = ports_.children.create(resources::secrets, secret);
    return made ? StepResult<>() : tl::unexpected<Obstacle>(made.error());
  }
  only_as_seen(secret, uid_of(*present), version_of(*present));
  return ports_.children.apply(resources::secrets, secret);
}

StepResult<SecretContent> ClusterCertificates::issue_one(SecretKind kind, const SecretContent* ca) {
  ASPEN_ASSERT((ca == nullptr) == (kind == SecretKind::authority));
  const std::string name = secret_name(cluster_, kind);
  const auto found = ports_.children.find(resources::secrets, name);
  if (!found) return tl::unexpected<Obstacle>(found.error());
  const Object& present = *found;
  SecretMaker maker(ports_.authority, now_);
  const Result<std::optional<Json>> made =
      ca == nullptr ? maker.make_authority(cluster_, present.get(), issuer_.issued())
                    : maker.make_leaf(cluster_, kind, *ca, present.get());
  lacks_authority_ = !made && made.error().code == Code::unavailable;
  if (!made) return Obstacle::failed("Secret " + name + ": " + made.error().what);
  const Json& secret = *made ? **made : *present;
  if (*made) {
    if (const auto written = write(secret, present); !written) {
      return tl::unexpected<Obstacle>(written.error());
    }
    ports_.events.tell("CertificateIssued", "IssueCertificate",
                       "Secret " + name + " holds a new certificate");
  }
  auto content = read_secret(secret);
  ASPEN_ASSERT(content.has_value());  // it was found good, or was made just now
  if (*made) fresh_[kind] = *content;
  return *std::move(content);
}

StepResult<> ClusterCertificates::issue() {
  if (!in_use()) return {};
  issuer_.follow();
  const auto ca = issue_one(SecretKind::authority, nullptr);
  if (!ca && lacks_authority_) return {};
  if (!ca) return tl::unexpected<Obstacle>(ca.error());
  const auto nodes = issue_one(SecretKind::nodes, &*ca);
  StepResult<> all;
  if (!nodes && !goes_on(all, tl::unexpected(nodes.error()))) return all;
  auto clients = issue_one(SecretKind::clients, &*ca);
  if (!clients) return tl::unexpected<Obstacle>(clients.error());
  if (all) clients_ = *std::move(clients);
  return all;
}

std::string ClusterCertificates::revocation_trouble() const {
  const std::string name = plan::crl_secret_name(cluster_.name);
  const Object crl = ports_.api.seen(resources::secrets, name);
  if (!in_use() || crl == nullptr) return {};
  // A kubelet stops watching an immutable Secret.
  if (is_true(*crl, {"immutable"})) {
    return "Secret " + name +
           " is immutable, so no certificate can be revoked: delete it, and then restart the pods";
  }
  if (!cluster_.spec.paused || !accepts_revoked(ports_.api, &cluster_)) return {};
  if (read_index({}, crl.get()).revoked().empty()) return {};
  const std::string ca = secret_name(cluster_, SecretKind::authority);
  return "The members accept revoked certificates until they restart with the revocation list: " +
         (known(SecretKind::authority) ? "" : "restore Secret " + ca + ", and then ") +
         "resume the paused cluster";
}

StepResult<> ClusterCertificates::write_crl() {
  if (!in_use()) return {};
  const auto ca = known(SecretKind::authority);
  if (!ca && !known(SecretKind::nodes)) return {};
  const std::string name = plan::crl_secret_name(cluster_.name);
  const auto present = ports_.children.find(resources::secrets, name);
  if (!present) return tl::unexpected<Obstacle>(present.error());
  const std::optional<Json> list = SecretMaker(ports_.authority, now_).make_crl(ca, present->get());
  // The index of certificates needs the Secret, also without a list.
  if (!list && *present != nullptr) return {};
  Json secret = {{"apiVersion", "v1"},
                 {"kind", "Secret"},
                 {"metadata", plan::data_metadata(cluster_, name)},
                 {"type", "Opaque"}};
  if (list) secret.merge_patch(*list);
  const StepResult<> written = write(std::move(secret), *present);
  // No pod may be restarted while there is no list to mount.
  const bool refused = !written && written.error().kind == Obstacle::Kind::refused;
  return refused && *present == nullptr ? Obstacle::failed(written.error().why) : written;
}

// Certificates that are there are used without their CA as well.
std::optional<plan::Issuance> ClusterCertificates::issuance() const {
  plan::Issuance issuance;
  issuance.needed = lacks_authority_ && !known(SecretKind::nodes);
  issuance.why = issuer_.trouble();
  if (issuance.why.empty() && !issuance.needed) return std::nullopt;
  if (issuance.why.empty()) issuance.why = "The CA of this cluster is not signed yet";
  return issuance;
}

StepResult<> ClusterCertificates::exchange(const plan::ExchangeAuthority& step) {
  const std::string name = secret_name(cluster_, SecretKind::authority);
  const Object present = ports_.api.seen(resources::secrets, name);
  // Another one than was decided on: the stage would not follow from it.
  if (present == nullptr || version_of(*present) != step.version) {
    return Obstacle::outdated();
  }
  const bool begins = step.to == plan::AuthorityStage::announced;
  const SecretContent* const next = begins ? issuer_.issued() : nullptr;
  if (begins && cluster_.spec.issuer && next == nullptr) return Obstacle::outdated();
  SecretMaker maker(ports_.authority, now_);
  Result<Json> secret = maker.exchange(cluster_, *present, step.to, next);
  if (!secret) return Obstacle::failed(secret.error().what);
  only_as_seen(*secret, step.uid, step.version);
  return ports_.children.apply(resources::secrets, *secret);
}

std::optional<SecretContent> ClusterCertificates::known(SecretKind kind) const {
  if (const auto fresh = fresh_.find(kind); fresh != fresh_.end()) return fresh->second;
  const Object present = ports_.api.seen(resources::secrets, secret_name(cluster_, kind));
  const bool ours = present != nullptr &&
                    (kind == SecretKind::authority ? is_kept_for(*present, cluster_)
                                                   : is_controlled_by(*present, cluster_.uid));
  return ours ? read_secret(*present) : std::nullopt;
}

// Nodes are asked also by a pass that writes nothing, or could not.
NodeCredentials ClusterCertificates::credentials() const {
  if (!in_use()) return {};
  const auto clients = clients_ ? clients_ : known(SecretKind::clients);
  return clients ? credentials_of(*clients) : NodeCredentials();
}

plan::Certificate ClusterCertificates::first_to_end() const {
  plan::Certificate first;
  if (!in_use()) return first;
  for (const SecretKind kind : {SecretKind::authority, SecretKind::nodes, SecretKind::clients}) {
    const std::optional<SecretContent> content = known(kind);
    if (!content) continue;
    const auto certificate = ports_.authority.inspect(content->pair.certificate);
    if (!certificate) continue;
    if (first.secret.empty() || certificate->not_after < first.not_after) {
      first = {secret_name(cluster_, kind), certificate->not_after, certificate->not_before};
    }
  }
  return first;
}

std::optional<plan::Authority> ClusterCertificates::authority() const {
  if (!in_use() || !fresh_.empty()) return std::nullopt;
  const std::string name = secret_name(cluster_, SecretKind::authority);
  const Object secret = ports_.api.seen(resources::secrets, name);
  const auto content = known(SecretKind::authority);
  const auto nodes = known(SecretKind::nodes);
  const auto clients = known(SecretKind::clients);
  if (secret == nullptr || !content || !nodes || !clients) return std::nullopt;
  const auto certificate = ports_.authority.inspect(content->pair.certificate);
  const auto shown = ports_.authority.inspect(clients->pair.certificate);
  if (!certificate || !shown) return std::nullopt;
  const AuthorityExchange exchange = read_exchange(*secret);
  plan::Authority authority;
  authority.stage = exchange.stage;
  authority.since = issued_at(*shown);
  authority.granted = exchange.granted;
  authority.not_before = certificate->not_before;
  authority.not_after = certificate->not_after;
  authority.own = certificate->common_name == name;
  const std::string signed_by_issuer = ports_.authority.shown_with(content->pair.certificate);
  const SecretContent* const last = issuer_.issued();
  authority.issued = !signed_by_issuer.empty();
  authority.newer =
      last != nullptr && ports_.authority.shown_with(last->pair.certificate) != signed_by_issuer;
  authority.certificate = checksum64(nodes->pair.certificate);
  authority.authorities = checksum64(nodes->authorities);
  authority.uid = uid_of(*secret);
  authority.version = version_of(*secret);
  return authority;
}

}  // namespace aspen::control
