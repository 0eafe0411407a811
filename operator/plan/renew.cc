#include <algorithm>

#include "node/base/assert.h"
#include "node/base/timestamp.h"
#include "operator/plan/rules.h"

namespace aspen::plan {

namespace {

Decision renewing(std::string message) {
  return {.aside = std::move(message)};
}

// Asked for, or, as with other certificates, a third of its life is left: by far enough for its
// last certificates to live as long as all others.
bool due(const View& view, const Authority& authority) {
  // An issuer renews its own, also when somebody asks for it.
  if (view.spec().issuer) return authority.newer;
  if (authority.issued) return true;  // by an issuer that is not asked for any more
  const std::string& wish = view.cluster().renew_ca;
  if (!wish.empty() && wish != authority.granted) return true;
  const std::int64_t left = authority.not_after - view.facts().now;
  return authority.own && left <= (authority.not_after - authority.not_before) / 3;
}

// The node says that both of its ports use what it was given.
bool uses(const api::PortCertificates& port, const Authority& authority) {
  return port.certificate == authority.certificate && port.authorities == authority.authorities &&
         port.in_use_seconds >= in_use_seconds_min;
}

// Who keeps the exchange from going on, for people; empty: nobody.
std::string awaited(const View& view, const Authority& authority) {
  for (int ordinal = 0; ordinal < view.spec().replicas; ++ordinal) {
    const std::string name = pod_name(view.cluster(), ordinal);
    const api::NodeReport* const report = view.report(ordinal);
    // It may be cut off from its kubelet as well, and still serve: it is waited for without end.
    if (!view.answers(ordinal)) return name + " is not responding";
    ASPEN_ASSERT(view.pod(ordinal) != nullptr);
    if (!uses(report->client_port, authority) || !uses(report->peer_port, authority))
      return name + " has not loaded its new certificates yet";
  }
  return {};
}

}  // namespace

Ruling await_authority(const View& view) {
  const auto& issuance = view.facts().issuance;
  if (!issuance || !issuance->needed) return std::nullopt;
  ASPEN_ASSERT(view.spec().issuer.has_value());
  ASPEN_ASSERT(!issuance->why.empty());
  Decision decision{.operation = "Bootstrap", .stage = "WaitingForCA", .message = issuance->why};
  if (issuance->lasting) decision.trouble = ca_not_issued;
  return decision;
}

Ruling renew(const View& view) {
  const auto& authority = view.facts().authority;
  if (!authority) return std::nullopt;
  const bool begins = authority->stage == AuthorityStage::single;
  if (begins && !due(view, *authority)) return std::nullopt;
  ASPEN_ASSERT(!authority->uid.empty());
  const bool announced = authority->stage == AuthorityStage::announced;
  const std::string what = announced
                               ? "The new CA is trusted alongside the old one"
                               : "The new CA signs certificates, and the old one is still trusted";
  if (!begins) {
    if (const std::string who = awaited(view, *authority); !who.empty()) {
      return renewing(what + ": " + who);
    }
    const std::int64_t end = authority->since + view.facts().client_grace;
    if (const std::int64_t left = end - view.facts().now; left > 0) {
      Decision decision = renewing(what + ": clients have until " + time_text(end) +
                                   " to reload their certificates");
      decision.again_seconds = static_cast<int>(std::min<std::int64_t>(left, 60));
      return decision;
    }
  }
  Decision decision = renewing("Rotating the CA");
  const AuthorityStage next = begins      ? AuthorityStage::announced
                              : announced ? AuthorityStage::signing
                                          : AuthorityStage::single;
  decision.step = ExchangeAuthority{next, authority->uid, authority->version};
  ASPEN_ASSERT(next != authority->stage);
  return decision;
}

}  // namespace aspen::plan
