#include "operator/api/client.h"

#include <utility>

#include "node/base/assert.h"
#include "node/base/timestamp.h"
#include "operator/api/aspen_cluster.h"
#include "operator/api/json_text.h"

namespace aspen::api {

namespace {

constexpr std::pair<Client::Access, const char*> client_access_names[] = {
    {Client::Access::none, "None"},
    {Client::Access::limited, "Limited"},
    {Client::Access::full, "Full"}};

Client::Status decode_client_status(const Json& object) {
  Client::Status status;
  if (!object.contains("ready")) return status;
  status.ready = flag_of(object, "ready");
  status.message = text_of(object, "message");
  status.not_after = parse_time(text_of(object, "notAfter")).value_or(0);
  status.access = Client::Access::unrecorded;
  for (const auto& [access, name] : client_access_names) {
    if (text_of(object, "access") == name) status.access = access;
  }
  status.legacy_access_to = text_of(object, "legacyAccessTo");
  return status;
}

}  // namespace

tl::expected<Client, std::string> decode_client(const Json& object) {
  Client client;
  client.name = text_field(object, {"metadata", "name"});
  client.space = text_field(object, {"metadata", "namespace"});
  client.uid = text_field(object, {"metadata", "uid"});
  if (client.name.empty() || client.space.empty() || client.uid.empty()) {
    return tl::unexpected(std::string("metadata: name, namespace and uid are required"));
  }
  client.cluster = text_field(object, {"spec", "cluster"});
  if (client.cluster.empty()) {
    return tl::unexpected(std::string("spec.cluster: expected the name of an AspenCluster"));
  }
  const std::string space = text_field(object, {"spec", "clusterNamespace"});
  client.cluster_space = space.empty() ? client.space : space;
  const std::string secret = text_field(object, {"spec", "secretName"});
  client.secret = secret.empty() ? client.name : secret;
  ASPEN_ASSERT(!client.cluster_space.empty() && !client.secret.empty());
  auto access =
      decode_access(object.value("/spec/access"_json_pointer, Json::array()), "spec.access");
  if (!access) return tl::unexpected(access.error());
  client.access = *std::move(access);
  client.service_account = text_field(object, {"spec", "serviceAccountName"});
  client.full_access = object.value("/spec/fullAccess"_json_pointer, Json()) == true;
  client.status = decode_client_status(child_of(object, "status"));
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
