// An AspenCluster as the API server gives it. The laws: it is taken or something is said against a
// field; a status that was read can be written, and is read as the same again.
#include "node/base/bytes.h"
#include "operator/api/aspen_cluster.h"
#include "operator/api/quantity.h"
#include "operator/control/kube.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::cluster_resource {
namespace {

void check(const api::Json& object) {
  const auto cluster = api::decode_cluster(object);
  if (!cluster) {
    ASPEN_ASSERT(!cluster.error().empty());
    return;
  }
  ASPEN_ASSERT(cluster->spec.replicas >= 1 && cluster->spec.replicas <= api::replicas_max);
  ASPEN_MAYBE(api::parse_quantity(cluster->spec.storage.size).has_value());
  api::Json written = object;
  written["status"] = api::encode(cluster->status);
  const auto again = api::decode_cluster(written);
  ASPEN_ASSERT(again.has_value());
  ASPEN_ASSERT(api::encode(again->status) == written["status"]);
  ASPEN_ASSERT(!control::to_text(written).empty());
}

std::vector<std::string> seeds() {
  return {
      R"({"metadata":{"name":"c","namespace":"n","uid":"u","generation":4,"labels":{"a":"b"},)"
      R"("annotations":{"aspen.io/paused":"true","aspen.io/renew-ca":"1"}},"spec":{"replicas":5,)"
      R"("version":"0.5.0","storage":{"size":"1.5Gi","className":"fast","retention":"Retain"},)"
      R"("tls":{"mode":"Disabled"},"settings":{"logLevel":"info","memoryLimit":"1GiB"},)"
      R"("placement":{"antiAffinity":"Required","nodeSelector":{"a":"b"},"tolerations":[{}]},)"
      R"("resources":{"limits":{"cpu":1}},"paused":false}})",
      R"({"metadata":{"name":"c","namespace":"n","uid":"u"},"status":{"observedGeneration":7,)"
      R"("conditions":[{"type":"Ready","status":"True","reason":"AllReady","message":"3 of 3",)"
      R"("observedGeneration":7,"lastTransitionTime":"2026-11-25T09:00:00Z"}],"replicas":1,)"
      R"("clusterId":"00000000000000ab","leader":"c-0","term":12,"readyMembers":"1/1",)"
      R"("members":[{"name":"c-0","nodeId":"00000000000000a1","role":"Voter","ready":true}],)"
      R"("selector":"a=b","operation":{"type":"Replace","step":"Adding","subject":"c-0",)"
      R"("startedAt":"2026-11-25T09:00:00.123456Z"}}})",
      R"({"metadata":{"name":"c","namespace":"n","uid":"u"},"spec":{"replaceAfter":"10m",)"
      R"("backup":{"schedule":"@daily","keep":3,"to":{"s3":{"bucket":"b","secret":"s"}}},)"
      R"("bootstrap":{"backup":{"from":{"claim":"c"},"until":"2026-11-25T09:00:00Z"}},)"
      R"("recovery":{"survivor":"c-0","clusterId":"00000000000000ab"},"peerTransport":"quic"},)"
      R"("status":{"backup":{"scheduledAt":"2026-11-25T09:00:00Z","revision":7,"file":"f"}}})",
      R"({"metadata":{"name":"c","namespace":"n","uid":"u"},"spec":{"clientNamespaces":["*"],)"
      R"("bootstrap":{"etcd":{"endpoints":["a:1"],"switch":true}},"tls":{"issuerRef":{"name":)"
      R"("i","kind":"k"},"extraNames":["a"]},"clientService":{"type":"NodePort"},"storage":{)"
      R"("log":{"size":"1Gi"}}},"status":{"etcd":{"phase":"Switched","revision":7}}})"};
}

void attempt(std::string_view input) {
  if (const auto object = control::parse_json(input)) check(*object);
}

const Target target{"cluster_resource", seeds, attempt, {256, 64 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::cluster_resource
