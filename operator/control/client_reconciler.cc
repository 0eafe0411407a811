#include "operator/control/client_reconciler.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "node/base/assert.h"
#include "operator/control/fields.h"
#include "operator/control/observe.h"
#include "operator/plan/enforcement.h"

namespace aspen::control {

namespace {

constexpr Duration client_poll = std::chrono::seconds(10);
constexpr Duration access_poll = std::chrono::seconds(2);  // bounds the time to revoke access
constexpr Duration client_retry = std::chrono::seconds(1);
constexpr std::int64_t nanoseconds = 1'000'000'000;

// Why a client that has its certificate cannot do all that it asks for; empty: it can.
std::string missing_access(const api::Client& client, const api::Cluster& cluster) {
  if (!cluster.spec.auth) {
    if (!plan::last_enforced(cluster.status).value_or(false)) return {};
    return "the cluster enforces authentication but has no spec.auth, so the operator grants no "
           "permissions";
  }
  if (cluster.spec.auth->enabled) return plan::grant_of(client, *cluster.spec.auth).refusal;
  if (client.service_account.empty()) return {};
  return "service accounts cannot log in while the cluster's spec.auth.enabled is false: use the "
         "certificate in Secret " +
         client.secret;
}

}  // namespace

ApiResult<ObjectList> ClientReconciler::list(const ApiResource& resource,
                                             const Selection& selection,
                                             const std::stop_token& stop) {
  ApiResult<ObjectList> listed = ports_.api.list(resource, selection, stop);
  if (errors_.is_new(path_of(resource, {selection.space, {}}), listed ? "" : "failed")) {
    ports_.log.warn("clients", "cannot list AspenClients to issue their certificates: " +
                                   to_string(listed.error()));
  }
  return listed;
}

ReconcileResult ClientReconciler::reconcile(const std::string& space, const std::stop_token& stop) {
  const auto clients = list(resources::aspen_clients, {space}, stop);
  if (!clients) return {true, client_retry};
  std::vector<api::Client> live;
  for (const Json& object : clients->items) {
    auto client = api::decode_client(object);  // the schema rejects malformed ones
    const bool deleting = field(object, {"metadata", "deletionTimestamp"}) != nullptr;
    if (client && !deleting) live.push_back(*std::move(client));
  }
  access_errors_ = access_.write(live, space, stop);
  const Duration poll = access_errors_.empty() ? client_poll : access_poll;
  if (live.empty()) return {false, poll};
  const auto listed = list(resources::secrets, {space, client_selector}, stop);
  if (!listed) return {true, client_retry};
  std::map<NamespacedName, const Json*> secrets;
  for (const Json& secret : listed->items) secrets[namespaced_name(secret)] = &secret;
  for (const api::Client& client : live) {
    if (stop.stop_requested() || !ports_.leads()) break;
    reconcile_client(client, secrets[{client.space, client.secret}], stop);
  }
  return {false, poll};
}

tl::expected<ClientReconciler::Granted, std::string> ClientReconciler::grant(
    const api::Client& client) const {
  const NamespacedName name{client.cluster_space, client.cluster};
  const std::string who = "AspenCluster " + to_string(name);
  const Object resource = ports_.caches.store(resources::aspen_clusters).find(name);
  // A namespace without permission must not learn whether the cluster exists.
  const auto cluster =
      resource == nullptr ? std::nullopt : std::optional(api::decode_cluster(*resource));
  if (!cluster || !*cluster || !is_open_to(**cluster, client.space)) {
    return tl::unexpected(
        client.space == client.cluster_space
            ? "there is no " + who
            : who + " does not exist, or its spec.clientNamespaces does not list " + client.space);
  }
  if ((*cluster)->spec.tls == api::TlsMode::disabled) {
    return tl::unexpected(who + " has TLS disabled: its clients need no credentials");
  }
  const NamespacedName secret{name.space, secret_name(**cluster, SecretKind::authority)};
  const Object authority = ports_.caches.store(resources::secrets).find(secret);
  auto content = authority == nullptr ? std::nullopt : read_secret(*authority);
  if (!content) return tl::unexpected(who + " has no CA yet");
  return Granted{**cluster, *std::move(content)};
}

// A missing cluster revokes nothing: it may be restored or applied again in a moment.
tl::expected<void, std::string> ClientReconciler::revoke(const api::Client& client,
                                                         const Json& secret,
                                                         const std::stop_token& stop) {
  if (!is_controlled_by(secret, client.uid) && !is_orphan(secret)) return {};
  const Object resource =
      ports_.caches.store(resources::aspen_clusters).find({client.cluster_space, client.cluster});
  if (resource == nullptr) return {};
  const auto cluster = api::decode_cluster(*resource);
  if (!cluster || is_open_to(*cluster, client.space)) return {};
  const ApiResult<void> removed =
      ports_.api.remove(resources::secrets, {client.space, client.secret},
                        {text_field(secret, {"metadata", "uid"})}, stop);
  if (removed || removed.error().kind == ApiErrorKind::not_found) return {};
  return tl::unexpected("Secret " + client.secret +
                        " cannot be deleted: " + to_string(removed.error()));
}

tl::expected<std::int64_t, std::string> ClientReconciler::issue(const api::Client& client,
                                                                const Granted& granted,
                                                                const Json* present,
                                                                const std::stop_token& stop) {
  const std::int64_t now = ports_.clock.wall().ns / nanoseconds;
  const std::string who = "Secret " + client.secret;
  const std::string foreign = who +
                              " already exists and does not belong to this AspenClient: delete it, "
                              "or choose another Secret name";
  const bool owned = present != nullptr && is_controlled_by(*present, client.uid);
  if (present != nullptr && !owned && !is_orphan(*present)) return tl::unexpected(foreign);
  // An orphan is adopted with a new certificate: it may have been another client's.
  const auto made =
      SecretMaker(ports_.authority, now)
          .make_client(client, granted.cluster, granted.authority, owned ? present : nullptr);
  if (!made) return tl::unexpected(who + " cannot be created: " + made.error().what);
  const Json* secret = present;
  if (*made) {
    Json object = **made;
    if (present != nullptr) object["metadata"]["uid"] = text_field(*present, {"metadata", "uid"});
    const ApiResult<Json> written = present == nullptr
                                        ? ports_.api.create(resources::secrets, object, stop)
                                        : ports_.api.apply(resources::secrets, object, stop);
    if (!written) {
      const bool taken = written.error().kind == ApiErrorKind::already_exists;
      return tl::unexpected(taken ? foreign : who + ": " + to_string(written.error()));
    }
    secret = &**made;
  }
  ASPEN_ASSERT(secret != nullptr);
  const auto content = read_secret(*secret);
  const auto facts = content ? ports_.authority.inspect(content->pair.certificate)
                             : Result<CertificateFacts>(fail(Code::corrupt, "no certificate"));
  return facts ? facts->not_after : 0;
}

std::string ClientReconciler::access_obstacle(const api::Client& client,
                                              const api::Cluster& cluster) const {
  if (!cluster.spec.auth) {
    if (client.access.empty() && client.service_account.empty()) return {};
    return "spec.access and spec.serviceAccountName need a cluster with spec.auth";
  }
  const auto errors = access_errors_.find({cluster.space, cluster.name});
  if (errors == access_errors_.end()) return "the permissions are not applied yet";
  auto error = errors->second.find(std::string(auth::root));
  if (error == errors->second.end()) error = errors->second.find(plan::client_role(client));
  return error == errors->second.end() ? "" : "the permissions cannot be applied: " + error->second;
}

void ClientReconciler::reconcile_client(const api::Client& client, const Json* present,
                                        const std::stop_token& stop) {
  const auto granted = grant(client);
  std::string obstacle = granted ? access_obstacle(client, granted->cluster) : granted.error();
  // A first certificate waits for its limits: without them it would have all rights.
  const bool issues = granted && (obstacle.empty() || present != nullptr);
  const auto issued = issues ? issue(client, *granted, present, stop) : tl::unexpected(obstacle);
  if (issued && obstacle.empty()) obstacle = missing_access(client, granted->cluster);
  api::Client::Status status;
  status.ready = issued && obstacle.empty();
  status.not_after = issued.value_or(0);
  status.message = issued ? obstacle : issued.error();
  if (!granted && present != nullptr) {
    const auto revoked = revoke(client, *present, stop);
    if (!revoked) status.message += "; " + revoked.error();
  }
  status.message.resize(std::min<std::size_t>(status.message.size(), 1024));
  if (status == client.status || stop.stop_requested()) return;
  Patch patch;
  patch.subresource = "status";
  patch.body = {{"status", api::encode(status)}};
  const ApiResult<Json> patched =
      ports_.api.patch(resources::aspen_clients, {client.space, client.name}, patch, stop);
  const bool gone = !patched && patched.error().kind == ApiErrorKind::not_found;
  if (!patched && !gone) {
    ports_.log.warn("clients", to_string(patched.error()),
                    {{"client", client.space + "/" + client.name}});
  }
}

}  // namespace aspen::control
