#include "operator/control/client_reconciler.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "operator/control/cluster_api.h"
#include "operator/control/cluster_jobs.h"
#include "operator/control/observe.h"
#include "operator/control/revocation.h"
#include "operator/control/secrets.h"
#include "operator/plan/credentials.h"
#include "operator/plan/pods.h"

namespace aspen::control {

namespace {

constexpr Duration renewal_check = std::chrono::hours(1);
// A first list that is empty announces nothing, but its namespace may have access to lose.
constexpr Duration unlisted_check = std::chrono::seconds(30);
// The restart of a pod does not wake this reconciler.
constexpr Duration held_check = std::chrono::seconds(5);
constexpr Duration client_retry = std::chrono::seconds(1);

plan::IssuedCertificate issued_from(const CertificateFacts& leaf) {
  return {leaf.serial, leaf.issuer, leaf.not_after};
}

bool is_usable_by(const Json* secret, const api::Client& client) {
  return secret != nullptr && (is_controlled_by(*secret, client.uid) || is_orphan(*secret));
}

std::optional<api::Cluster> decoded(const Object& resource) {
  if (resource == nullptr) return std::nullopt;
  auto cluster = api::decode_cluster(*resource);
  return cluster ? std::optional(*std::move(cluster)) : std::nullopt;
}

}  // namespace

class ClientReconciler::ClientPass {
 public:
  ClientPass(const ReconcilerPorts& ports, const NamespacedName& key, Record& record,
             const std::stop_token& stop)
      : ports_(ports),
        key_(key),
        record_(record),
        stop_(stop),
        api_({ports.api, ports.caches, ports.clock}, key, record.own_writes, stop),
        resource_(ports.caches.store(resources::aspen_clusters).find(key)),
        cluster_(decoded(resource_)) {}

  ReconcileResult run() {
    // Before the wait: a cache that lags must not delay a revocation.
    const bool current = record_.own_writes.shown(ports_.clock.now());
    const Store& store = ports_.caches.store(resources::aspen_clients);
    const bool listed = store.synced_scopes().size() == store.scope_count();
    const KnownClients clients = read_clients();
    if (current) {
      read_secrets();
      record_certificates();
    }
    write_access(clients);
    if (!current) return ReconcileResult::suspend(caches_follow);
    for (const api::Client& client : clients.all) {
      if (stop_.stop_requested() || !ports_.leads()) return {true, client_retry};
      reconcile_client(client);
    }
    revoke_certificates(clients);
    const bool holds = hold_deletions();
    if (failed_) return {true, client_retry};
    if (holds) return {false, held_check};
    if (!listed && !authorities_.empty()) return {false, unlisted_check};
    return {false, clients.all.empty() ? Duration() : renewal_check};
  }

  [[nodiscard]] bool has_cluster() const noexcept { return cluster_.has_value(); }

 private:
  // Safety: a namespace counts only if it was listed before its clients were read.
  [[nodiscard]] KnownClients read_clients() const {
    const Store& store = ports_.caches.store(resources::aspen_clients);
    KnownClients clients{{}, [scopes = store.synced_scopes()](const std::string& space) {
                           return scopes.contains("") || scopes.contains(space);
                         }};
    for (const Object& object : store.of_cluster(key_)) {
      auto client = api::decode_client(*object);  // the schema rejects malformed ones
      if (client && !is_deleting(*object)) clients.all.push_back(*std::move(client));
    }
    return clients;
  }

  void write_access(const KnownClients& clients) {
    if (!cluster_ || !plan::manages_access(*cluster_)) return;
    if (cluster_->deleting || !cluster_->status.may_serve()) {
      access_errors_ = {{std::string(auth::root), "the cluster is unavailable"}};
      // One missed report must not hold a revocation back until the next routine check.
      ports_.wake({WorkKind::cluster, key_}, Priority::routine);
      return;
    }
    const std::string revocations =
        plan::revocations_before_auth_off(*cluster_, clients.all, record_.certificates.index);
    const plan::ClientGrants grants{
        plan::grants_of(*cluster_, clients.all), clients.complete_for,
        !revocations.empty() &&
            !members_started_with(api_, plan::restart_mark(*cluster_, revocations))};
    access_errors_ = record_.access.write(ports_, *cluster_, grants, stop_);
    failed_ = !access_errors_.empty();
    const std::string error = failed_ ? access_errors_.begin()->second : "";
    if (!record_.errors.is_new(cluster_->uid, error)) return;
    ports_.events.record({EventType::warning, "AuthNotApplied", "ApplyAuth",
                          "Cannot update users and roles: " + error,
                          ObjectReference::of(*resource_)});
  }

  // Also of a cluster that is absent.
  void read_secrets() {
    if (cluster_ && cluster_->spec.tls == api::TlsMode::disabled) return;
    api::Cluster named;
    named.name = key_.name;
    secrets_ = {api_.seen(resources::secrets, secret_name(named, SecretKind::authority)),
                api_.seen(resources::secrets, plan::crl_secret_name(key_.name))};
    if (secrets_.ca != nullptr) ca_ = read_secret(*secrets_.ca);
    if (!ca_) secrets_.ca = nullptr;
    const Object peers = api_.seen(resources::secrets, secret_name(named, SecretKind::nodes));
    const auto trusting = ca_ || peers == nullptr ? ca_ : read_secret(*peers);
    if (trusting) authorities_ = trusting->authorities;
    record_.certificates.index.merge(
        read_index(ca_.value_or(SecretContent()), secrets_.crl.get()).to_text());
  }

  // Nothing unless the Secret is the client's, and has a certificate that the CA issued for it.
  [[nodiscard]] std::optional<CertificateFacts> certificate_in(const Json* secret,
                                                               const api::Client& client) const {
    if (authorities_.empty() || !is_usable_by(secret, client)) return std::nullopt;
    const auto content = read_secret(*secret);
    if (!content) return std::nullopt;
    const KeyPair& pair = content->pair;
    auto leaf = ports_.authority.inspect(pair.certificate);
    // The bundle has both CAs during a rotation.
    const bool own = leaf && leaf->common_name == plan::client_common_name(client) &&
                     ports_.authority.fits(pair.certificate, pair.key, authorities_);
    return own ? std::optional(*std::move(leaf)) : std::nullopt;
  }

  // The Secrets also show certificates of release 0.5.0, and those of a pass that was cut short.
  // Recording needs no CA, and includes deleted clients: what is not recorded is never revoked.
  void record_certificates() {
    plan::CertificateIndex& index = record_.certificates.index;
    const Store& secrets = ports_.caches.store(resources::client_secrets);
    for (const Object& object : ports_.caches.store(resources::aspen_clients).of_cluster(key_)) {
      const auto client = api::decode_client(*object);
      if (!client) continue;
      const Object secret = secrets.find({client->space, client->secret});
      if (const auto leaf = certificate_in(secret.get(), *client))
        index.record(*client, issued_from(*leaf));
    }
  }

  void revoke_certificates(KnownClients clients) {
    std::erase_if(clients.all, [this](const api::Client& client) {
      return withdrawn_.contains(client.uid) ||
             (cluster_ && !plan::is_open_to(*cluster_, client.space));
    });
    const SecretMaker maker(ports_.authority, unix_seconds(ports_.clock));
    for (Event& event : record_.certificates.write(api_, maker, secrets_, clients)) {
      ports_.log.warn("clients", event.note, {{"cluster", to_string(key_)}});
      if (resource_ == nullptr) continue;
      event.regarding = ObjectReference::of(*resource_);
      ports_.events.record(std::move(event));
    }
    failed_ = failed_ || !record_.certificates.saved();
  }

  // Of any cluster. Nothing while a cache that it depends on is not filled.
  [[nodiscard]] std::optional<bool> is_exposed(const NamespacedName& key) {
    if (const auto known = exposed_.find(key); known != exposed_.end()) return known->second;
    for (const ApiResource* resource :
         {&resources::aspen_clusters, &resources::stateful_sets, &resources::pods}) {
      if (!ports_.caches.store(*resource).synced(key.space)) return std::nullopt;
    }
    const std::optional<api::Cluster> cluster =
        decoded(ports_.caches.store(resources::aspen_clusters).find(key));
    return exposed_[key] = accepts_revoked(api_of(key), cluster ? &*cluster : nullptr);
  }

  // See revocation.h. True if a deletion waits.
  [[nodiscard]] bool hold_deletions() {
    const bool exposed = is_exposed(key_).value_or(false);
    bool holds = false;
    for (const Object& object : ports_.caches.store(resources::aspen_clients).of_cluster(key_)) {
      std::set<NamespacedName> clusters = revocation_finalizers(*object);
      if (!exposed && clusters.empty()) continue;
      const auto client = api::decode_client(*object);
      if (!client) continue;
      const bool deleting = is_deleting(*object);
      if (exposed && !deleting && record_.certificates.index.has_certificate(*client))
        clusters.insert(key_);
      std::erase_if(clusters, [this](const NamespacedName& key) {
        const bool unsaved = key == key_ && !record_.certificates.saved();
        return !unsaved && !is_exposed(key).value_or(true);
      });
      ClusterApi api = api_of({client->space, key_.name});
      if (const ApiResult<void> set = set_revocation_finalizers(api, *object, clusters); !set)
        note_failure(*client, set.error());
      if (!deleting || clusters.empty()) continue;
      holds = true;
      api::Client::Status status = client->status;
      status.ready = false;
      status.message = "the deletion waits until the members of " + to_string(*clusters.begin()) +
                       " have restarted with the revocation list: that AspenCluster must exist, "
                       "be healthy and not be paused";
      write_status(api, *client, status);
    }
    return holds;
  }

  // Why nothing can be planned for the client, for its status; empty: it can.
  [[nodiscard]] std::string refusal_of(const api::Client& client) const {
    const std::string who = "AspenCluster " + to_string(key_);
    // A namespace without permission must not learn whether the cluster exists.
    if (!cluster_ || !plan::is_open_to(*cluster_, client.space)) {
      return client.space == client.cluster_space
                 ? "there is no " + who
                 : who + " does not exist, or its spec.clientNamespaces does not list " +
                       client.space;
    }
    if (cluster_->spec.tls == api::TlsMode::disabled)
      return who + " has TLS disabled: its clients need no credentials";
    return authorities_.empty() ? lacks_ca() : "";
  }

  [[nodiscard]] std::string lacks_ca() const {
    return "AspenCluster " + to_string(key_) + " has no CA yet";
  }

  // Deletes the Secret if the cluster refuses the namespace. Returns why it stays, if it should
  // not. A missing cluster revokes nothing: it may be restored or applied again in a moment.
  std::string revoke(ClusterApi& api, const api::Client& client, const Json& secret) {
    if (!is_usable_by(&secret, client)) return {};
    if (!cluster_ || plan::is_open_to(*cluster_, client.space)) return {};
    const ApiResult<void> removed =
        api.remove(resources::client_secrets, client.secret, {uid_of(secret)});
    if (removed || removed.error().kind == ApiErrorKind::not_found) return {};
    failed_ = true;
    return "; Secret " + client.secret + " cannot be deleted: " + to_string(removed.error());
  }

  // Creates or renews the Secret, and returns the certificate's expiry time.
  tl::expected<std::int64_t, std::string> issue(ClusterApi& api, const api::Client& client,
                                                const SecretContent& authority,
                                                const Json* present) {
    const std::string who = "Secret " + client.secret;
    const std::string foreign =
        who +
        " already exists and does not belong to this AspenClient: delete it, "
        "or choose another Secret name";
    const bool owned = present != nullptr && is_controlled_by(*present, client.uid);
    if (present != nullptr && !owned && !is_orphan(*present)) return tl::unexpected(foreign);
    // An orphan is adopted with a new certificate: it may have been another client's.
    auto made = SecretMaker(ports_.authority, unix_seconds(ports_.clock))
                    .make_client(client, *cluster_, authority, owned ? present : nullptr);
    if (!made) return tl::unexpected(who + " cannot be created: " + made.error().what);
    const Json* secret = present;
    if (const std::string why = record_.certificates.lasting_error(); *made && !why.empty())
      return tl::unexpected("no certificate is issued that could not be revoked: " + why);
    if (*made) {
      Json& object = **made;
      // Of two clients that would adopt it, one fails.
      if (present != nullptr) only_as_seen(object, uid_of(*present), version_of(*present));
      const ApiResult<Json> written = present == nullptr
                                          ? api.create(resources::client_secrets, object)
                                          : api.apply(resources::client_secrets, object);
      if (!written) {
        const bool taken = written.error().kind == ApiErrorKind::already_exists;
        return tl::unexpected(taken ? foreign : who + ": " + to_string(written.error()));
      }
      secret = &object;
    }
    ASPEN_ASSERT(secret != nullptr);
    const auto content = read_secret(*secret);
    const auto facts = content ? ports_.authority.inspect(content->pair.certificate)
                               : Result<CertificateFacts>(fail(Code::corrupt, "no certificate"));
    if (facts) record_.certificates.index.grant(client, issued_from(*facts));
    return facts ? facts->not_after : 0;
  }

  [[nodiscard]] plan::CredentialFacts facts_of(const api::Client& client,
                                               const Json* secret) const {
    plan::CredentialFacts facts;
    auto error = access_errors_.find(std::string(auth::root));
    if (error == access_errors_.end()) error = access_errors_.find(plan::client_role(client));
    if (error != access_errors_.end()) facts.unapplied = error->second;
    facts.has_secret = is_usable_by(secret, client);
    const auto leaf = certificate_in(secret, client);
    facts.revoked = leaf && record_.certificates.index.is_revoked(leaf->serial);
    facts.signed_by_cluster = leaf && !facts.revoked;
    facts.index_is_full = record_.certificates.index.size() >= plan::full_access_certificates_max;
    return facts;
  }

  api::Client::Status status_of(ClusterApi& api, const api::Client& client) {
    const Object present = api.seen(resources::client_secrets, client.secret);
    if (std::string why = refusal_of(client); !why.empty()) {
      if (present) why += revoke(api, client, *present);
      if (cluster_ && !plan::is_open_to(*cluster_, client.space)) return {false, why};
      // The records of its access outlast the absence of the cluster or of its Secrets.
      return {false, why, 0, client.status.access, client.status.legacy_access_to};
    }
    auto [wanted, status, revoked] =
        plan::plan_credential(*cluster_, client, facts_of(client, present.get()));
    status.not_after = present ? client.status.not_after : 0;
    if (revoked) withdrawn_.insert(client.uid);
    if (!wanted) return status;
    if (const auto leaf = certificate_in(present.get(), client))
      record_.certificates.index.grant(client, issued_from(*leaf));
    const auto issued = ca_ ? issue(api, client, *ca_, present.get()) : tl::unexpected(lacks_ca());
    if (issued) {
      status.not_after = *issued;
      return status;
    }
    failed_ = failed_ || ca_.has_value();
    return {false, issued.error(), 0, present ? status.access : api::Client::Access::none,
            status.legacy_access_to};
  }

  void reconcile_client(const api::Client& client) {
    if (!ports_.caches.store(resources::client_secrets).synced(client.space)) {
      failed_ = true;
      return;
    }
    ClusterApi api = api_of({client.space, key_.name});
    write_status(api, client, status_of(api, client));
  }

  [[nodiscard]] ClusterApi api_of(const NamespacedName& key) const {
    return {{ports_.api, ports_.caches, ports_.clock}, key, record_.own_writes, stop_};
  }

  void write_status(ClusterApi& api, const api::Client& client, api::Client::Status status) {
    status.message.resize(std::min<std::size_t>(status.message.size(), 1024));
    if (status == client.status || stop_.stop_requested()) return;
    const auto patched =
        patch_status(api, resources::aspen_clients, client.name, api::encode(status));
    if (!patched) note_failure(client, patched.error());
  }

  void note_failure(const api::Client& client, const ApiError& error) {
    failed_ = true;
    if (error.kind == ApiErrorKind::conflict) return;
    ports_.log.warn("clients", to_string(error), {{"client", client.space + "/" + client.name}});
  }

  const ReconcilerPorts& ports_;
  const NamespacedName& key_;
  Record& record_;
  const std::stop_token& stop_;
  ClusterApi api_;  // in the cluster's namespace
  const Object resource_;
  std::optional<api::Cluster> cluster_;
  IndexWriter::Secrets secrets_;
  std::optional<SecretContent> ca_;  // the content of the CA's Secret
  std::string authorities_;          // by the CA's Secret, or else by that of the members
  std::set<std::string> withdrawn_;  // uids of clients that are not entitled to their certificate
  std::map<NamespacedName, bool> exposed_;
  AccessWriter::RoleErrors access_errors_;
  bool failed_ = false;  // something must be tried again that no event will announce
};

ReconcileResult ClientReconciler::reconcile(const NamespacedName& key,
                                            const std::stop_token& stop) {
  if (!ports_.leads()) return {true, client_retry};
  ClientPass pass(ports_, key, records_.of(key), stop);
  const ReconcileResult result = pass.run();
  if (!pass.has_cluster() && !result.suspended) records_.forget(key);
  return result;
}

}  // namespace aspen::control
