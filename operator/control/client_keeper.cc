#include "operator/control/client_keeper.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "operator/control/fields.h"
#include "operator/control/observe.h"

namespace aspen::control {

namespace {

constexpr Duration client_pause = std::chrono::seconds(10);
constexpr std::int64_t nanoseconds = 1'000'000'000;

bool is_open_to(const api::Cluster& cluster, const std::string& space) {
  const auto& open = cluster.spec.client_namespaces;
  return space == cluster.space || std::ranges::find(open, space) != open.end() ||
         std::ranges::find(open, "*") != open.end();
}

}  // namespace

ClientKeeper::ClientKeeper(Ports ports, std::vector<std::string> namespaces)
    : ports_(std::move(ports)),
      namespaces_(namespaces.empty() ? std::vector<std::string>{""} : std::move(namespaces)) {}

void ClientKeeper::run(const std::stop_token& stop) {
  do {
    round(stop);
  } while (ports_.sleeper.sleep(client_pause, stop) == SleepEnd::elapsed);
}

std::optional<std::vector<Json>> ClientKeeper::collect(const ApiResource& resource,
                                                       const std::string& labels,
                                                       const std::stop_token& stop) {
  std::vector<Json> all;
  for (const std::string& space : namespaces_) {
    ApiResult<ObjectList> list = ports_.api.list(resource, {space, labels, {}}, stop);
    const std::string about = std::string(resource.plural) + " " + space;
    if (!list) {
      if (complaints_.insert(about).second) {
        ports_.log.warn("clients", "cannot list AspenClients to issue their certificates: " +
                                       to_string(list.error()));
      }
      return std::nullopt;
    }
    complaints_.erase(about);
    std::ranges::move(list->items, std::back_inserter(all));
  }
  return all;
}

void ClientKeeper::round(const std::stop_token& stop) {
  const auto clients = collect(resources::aspen_clients, {}, stop);
  if (!clients || clients->empty()) return;
  auto owned = collect(resources::secrets, client_selector, stop);
  if (!owned) return;
  Secrets secrets;
  for (Json& secret : *owned) {
    NamespacedName name{text_field(secret, {"metadata", "namespace"}),
                        text_field(secret, {"metadata", "name"})};
    secrets.emplace(std::move(name), std::move(secret));
  }
  for (const Json& object : *clients) {
    const auto client = api::decode_client(object);
    const bool leaves = field(object, {"metadata", "deletionTimestamp"}) != nullptr;
    if (!client || leaves) continue;  // the schema lets no malformed one through
    if (stop.stop_requested() || !ports_.leads()) return;
    look_after(*client, secrets, stop);
  }
}

tl::expected<ClientKeeper::Granted, std::string> ClientKeeper::grant(
    const api::Client& client) const {
  const NamespacedName name{client.cluster_space, client.cluster};
  const std::string who = "AspenCluster " + to_string(name);
  const Object resource = ports_.caches.store(resources::aspen_clusters).find(name);
  // Whoever may not use it does not learn whether it is there.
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
tl::expected<void, std::string> ClientKeeper::revoke(const api::Client& client, const Json& secret,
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

tl::expected<std::int64_t, std::string> ClientKeeper::issue(const api::Client& client,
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

void ClientKeeper::look_after(const api::Client& client, const Secrets& secrets,
                              const std::stop_token& stop) {
  const auto present = secrets.find({client.space, client.secret});
  const auto granted = grant(client);
  const auto issued =
      granted ? issue(client, *granted, present == secrets.end() ? nullptr : &present->second, stop)
              : tl::unexpected(granted.error());
  api::Client::Status status;
  status.ready = issued.has_value();
  status.not_after = issued.value_or(0);
  if (!issued) status.message = issued.error();
  if (!granted && present != secrets.end()) {
    const auto revoked = revoke(client, present->second, stop);
    if (!revoked) status.message += "; " + revoked.error();
  }
  status.message.resize(std::min<std::size_t>(status.message.size(), 1024));
  if (status == client.status || stop.stop_requested()) return;
  Patch patch;
  patch.subresource = "status";
  patch.body = {{"status", api::encode(status)}};
  const ApiResult<Json> told =
      ports_.api.patch(resources::aspen_clients, {client.space, client.name}, patch, stop);
  const bool gone = !told && told.error().kind == ApiErrorKind::not_found;
  if (!told && !gone) {
    ports_.log.warn("clients", to_string(told.error()),
                    {{"client", client.space + "/" + client.name}});
  }
}

}  // namespace aspen::control
