#include "operator/api/client.h"

#include "node/base/assert.h"
#include "operator/api/aspen_cluster.h"

namespace aspen::api {

namespace {

// Empty if it is no text.
std::string text_at(const Json& object, const char* pointer) {
  const Json::json_pointer at(pointer);
  if (!object.contains(at) || !object.at(at).is_string()) return {};
  return object.at(at).get<std::string>();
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
  const Json::json_pointer ready("/status/ready");
  client.status.ready = object.contains(ready) && object.at(ready) == true;
  client.status.message = text_at(object, "/status/message");
  client.status.not_after = from_timestamp(text_at(object, "/status/notAfter")).value_or(0);
  return client;
}

Json encode(const Client::Status& status) {
  constexpr std::size_t message_max = 1024;  // as the schema takes it at most
  ASPEN_ASSERT(status.message.size() <= message_max);
  Json out = {{"ready", status.ready}, {"message", nullptr}, {"notAfter", nullptr}};
  if (!status.message.empty()) out["message"] = status.message;
  if (status.not_after != 0) out["notAfter"] = to_timestamp(status.not_after);
  return out;
}

}  // namespace aspen::api
