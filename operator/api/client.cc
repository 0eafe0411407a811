#include "operator/api/client.h"

#include <utility>

#include "node/base/assert.h"
#include "node/base/timestamp.h"
#include "operator/api/aspen_cluster.h"

namespace aspen::api {

namespace {

// Empty if it is no text.
std::string text_at(const Json& object, const char* pointer) {
  const Json::json_pointer at(pointer);
  if (!object.contains(at) || !object.at(at).is_string()) return {};
  return object.at(at).get<std::string>();
}

constexpr std::pair<Client::Access, const char*> client_access_names[] = {
    {Client::Access::none, "None"},
    {Client::Access::limited, "Limited"},
    {Client::Access::full, "Full"}};

Client::Status decode_client_status(const Json& object) {
  Client::Status status;
  const Json::json_pointer ready("/status/ready");
  if (!object.contains(ready)) return status;
  status.ready = object.at(ready) == true;
  status.message = text_at(object, "/status/message");
  status.not_after = parse_time(text_at(object, "/status/notAfter")).value_or(0);
  status.access = Client::Access::unrecorded;
  for (const auto& [access, name] : client_access_names) {
    if (text_at(object, "/status/access") == name) status.access = access;
  }
  status.legacy_access_to = text_at(object, "/status/legacyAccessTo");
  return status;
}

}  // namespace

tl::expected<Client, std::string> decode_client(const Json& object) {
  Client client;
  client.name = text_at(object, "/metadata/name");
  client.space = text_at(object, "/metadata/namespace");
  client.uid = text_at(object, "/metadata/uid");
  if (client.name.empty() || client.space.empty() || client.uid.empty()) {
    return tl::unexpected(std::string("metadata: name, namespace and uid are required"));
  }
  client.cluster = text_at(object, "/spec/cluster");
  if (client.cluster.empty()) {
    return tl::unexpected(std::string("spec.cluster: expected the name of an AspenCluster"));
  }
  const std::string space = text_at(object, "/spec/clusterNamespace");
  client.cluster_space = space.empty() ? client.space : space;
  const std::string secret = text_at(object, "/spec/secretName");
  client.secret = secret.empty() ? client.name : secret;
  ASPEN_ASSERT(!client.cluster_space.empty() && !client.secret.empty());
  auto access =
      decode_access(object.value("/spec/access"_json_pointer, Json::array()), "spec.access");
  if (!access) return tl::unexpected(access.error());
  client.access = *std::move(access);
  client.service_account = text_at(object, "/spec/serviceAccountName");
  client.full_access = object.value("/spec/fullAccess"_json_pointer, Json()) == true;
  client.status = decode_client_status(object);
  return client;
}

Json encode(const Client::Status& status) {
  constexpr std::size_t message_max = 1024;  // as the schema takes it at most
  ASPEN_ASSERT(status.message.size() <= message_max);
  Json out = {{"ready", status.ready},
              {"message", nullptr},
              {"notAfter", nullptr},
              {"access", nullptr},
              {"legacyAccessTo", nullptr}};
  for (const auto& [access, name] : client_access_names) {
    if (status.access == access) out["access"] = name;
  }
  if (!status.legacy_access_to.empty()) out["legacyAccessTo"] = status.legacy_access_to;
  if (!status.message.empty()) out["message"] = status.message;
  if (status.not_after != 0) out["notAfter"] = time_text(status.not_after);
  return out;
}

}  // namespace aspen::api
