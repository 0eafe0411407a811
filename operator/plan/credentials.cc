#include "operator/plan/credentials.h"

#include <algorithm>

#include "node/base/assert.h"
#include "operator/plan/access.h"
#include "operator/plan/enforcement.h"

namespace aspen::plan {
namespace {

using ClientAccess = api::Client::Access;

// "*" is no consent: it includes namespaces that the owner has never heard of.
bool grants_full_access(const api::Cluster& cluster, const api::Client& client) {
  return client.full_access &&
         (client.space == cluster.space ||
          std::ranges::contains(cluster.spec.client_namespaces, client.space));
}

// Safety: tenants cannot write a status, and the record names the cluster because they can change
// spec.cluster. Only an operator that knew no spec.fullAccess leaves the access unrecorded.
std::string legacy_record(const api::Cluster& cluster, const api::Client& client,
                          const CredentialFacts& facts) {
  ASPEN_ASSERT(facts.has_secret || !facts.signed_by_cluster);
  // The certificate is limited, whatever the spec asks for by now.
  if (last_enforced(cluster.status).value_or(false)) return {};
  const std::string name = cluster.space + "/" + cluster.name;
  const bool inherits = client.status.access == ClientAccess::unrecorded && facts.signed_by_cluster;
  return inherits || client.status.legacy_access_to == name ? name : std::string();
}

std::string unapplied_message(const CredentialFacts& facts) {
  return facts.unapplied.empty() ? "" : "the permissions cannot be applied: " + facts.unapplied;
}

std::string full_access_refusal(const api::Client& client, const CredentialFacts& facts,
                                bool revoked) {
  const char* const fate =
      revoked ? "the certificate is revoked" : "the certificate is not renewed";
  return std::string(facts.has_secret ? fate : "no certificate is issued") +
         ": the cluster does not enforce authentication, so it would have all permissions. Enable "
         "spec.auth on the cluster and list the keys in spec.access here, or " +
         (client.full_access
              ? "have the cluster's spec.clientNamespaces name " + client.space + " explicitly"
              : "set spec.fullAccess to true");
}

// The members limit the certificate to its role, or are about to.
CredentialPlan plan_limited(const api::Cluster& cluster, const api::Client& client,
                            const CredentialFacts& facts) {
  const bool managed = cluster.spec.auth.has_value();
  ASPEN_ASSERT(!managed || cluster.spec.auth->enabled);
  // Authentication is enabled last, and an error in that step concerns every client.
  const bool applied = managed && facts.unapplied.empty();
  const bool enforced = applied || last_enforced(cluster.status).value_or(false);
  ASPEN_ASSERT(managed || enforced);
  CredentialPlan plan;
  // The last observation may be out of date, so it ends no revocation.
  plan.issue = applied || (enforced && facts.has_secret && !facts.revoked) ||
               (!managed && grants_full_access(cluster, client));
  if (!managed) {
    plan.status.message =
        "the cluster enforces authentication but has no spec.auth, so the operator grants no "
        "permissions";
  } else {
    plan.status.message =
        applied ? grant_of(client, *cluster.spec.auth).refusal : unapplied_message(facts);
  }
  plan.status.ready = plan.status.message.empty();
  if (plan.issue || facts.has_secret)
    plan.status.access = enforced ? ClientAccess::limited : ClientAccess::full;
  if (!enforced) plan.status.legacy_access_to = legacy_record(cluster, client, facts);
  return plan;
}

// Every certificate has all permissions.
CredentialPlan plan_unlimited(const api::Cluster& cluster, const api::Client& client,
                              const CredentialFacts& facts) {
  ASPEN_ASSERT(!cluster.spec.auth || !cluster.spec.auth->enabled);
  CredentialPlan plan;
  api::Client::Status& status = plan.status;
  const bool granted = grants_full_access(cluster, client);
  // From then on the field decides, so that removing it revokes the access.
  if (!granted) status.legacy_access_to = legacy_record(cluster, client, facts);
  plan.issue = granted || !status.legacy_access_to.empty();
  // Until its members have answered, a cluster without spec.auth may yet limit the certificate.
  plan.revoke = !plan.issue && (cluster.spec.auth || last_enforced(cluster.status).has_value());
  if (plan.issue && facts.index_is_full && !facts.signed_by_cluster) {
    plan.issue = false;
    status.message =
        "no certificate is issued: the cluster has too many unexpired ones to revoke another. "
        "Enable spec.auth on the cluster, or wait until some have expired";
    return plan;
  }
  if (plan.issue || (facts.has_secret && !plan.revoke)) status.access = ClientAccess::full;
  if (!plan.issue) {
    status.message = full_access_refusal(client, facts, plan.revoke);
  } else if (!facts.unapplied.empty()) {
    status.message = unapplied_message(facts);
  } else if (!client.service_account.empty()) {
    status.message =
        "service accounts cannot log in while the cluster does not enforce authentication: use the "
        "certificate in Secret " +
        client.secret;
  }
  status.ready = status.message.empty();
  ASPEN_ASSERT(plan.issue || !status.ready);
  if (status.ready && !granted) {
    status.message =
        "the certificate keeps the full access that an earlier release gave it. To limit it, "
        "enable spec.auth on the cluster and list the keys in spec.access here";
  }
  return plan;
}

}  // namespace

CredentialPlan plan_credential(const api::Cluster& cluster, const api::Client& client,
                               const CredentialFacts& facts) {
  ASPEN_ASSERT(is_open_to(cluster, client.space));
  return limits_certificates(cluster) ? plan_limited(cluster, client, facts)
                                      : plan_unlimited(cluster, client, facts);
}

std::string revocations_before_auth_off(const api::Cluster& cluster,
                                        std::vector<api::Client> clients, CertificateIndex index) {
  std::erase_if(clients, [&cluster](const api::Client& client) {
    const bool entitled =
        grants_full_access(cluster, client) || !legacy_record(cluster, client, {}).empty();
    return !entitled || !is_open_to(cluster, client.space);
  });
  static_cast<void>(index.update(
      clients, [](const std::string&) { return true; }, 0));
  return index.revoked_checksum();
}

std::string restart_mark(const api::Cluster& cluster, const std::string& revocations) {
  return revocations + "/" + std::to_string(cluster.generation);
}

bool turns_auth_off(const api::Cluster& cluster) {
  return cluster.spec.auth && !cluster.spec.auth->enabled &&
         last_enforced(cluster.status).value_or(false);
}

bool limits_certificates(const api::Cluster& cluster) {
  return cluster.spec.auth ? cluster.spec.auth->enabled
                           : last_enforced(cluster.status).value_or(false);
}

}  // namespace aspen::plan
