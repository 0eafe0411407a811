// Pods, claims, volumes, Nodes and others as the API server gives them: each is looked at in every
// way that the operator has, also as a list, as an event of a watch, as a refusal and as the
// operator's own Lease. Nothing in them can be relied on.
#include "operator/control/observe.h"

#include "operator/api/client.h"
#include "operator/control/job_words.h"
#include "operator/control/kube.h"
#include "operator/control/secrets.h"
#include "tests/fuzz/target.h"
#include "tests/operator/kube_client/fakes.h"

namespace aspen::fuzz::kube_object {
namespace {

void check(const control::Json& object) {
  ASPEN_MAYBE(control::observe_workload(object).observed);
  const plan::Pod pod = control::observe_pod(object);
  ASPEN_ASSERT(!pod.ready || pod.waiting.empty());
  plan::Claim claim = control::observe_claim(object);
  control::observe_volume(object, claim);
  const plan::Host host = control::observe_host(object);
  ASPEN_ASSERT(host.state != plan::HostState::gone);
  ASPEN_MAYBE(plan::matches(claim.nodes, "host", host.labels));
  ASPEN_MAYBE(control::observe_workload(object).volume_size.empty());
  ASPEN_MAYBE(control::condition_that_holds(object, "Failed"));
  ASPEN_MAYBE(control::newest_message({object}).text.empty());
  ASPEN_MAYBE(control::newest_refusal({object, object}, 0).empty());
  ASPEN_ASSERT(!control::is_controlled_by(object, "u") || control::is_owned_by(object, "u"));
  ASPEN_MAYBE(control::is_owned_by_another(object, "u"));
  ASPEN_ASSERT(!control::controller_of(object).empty());
  ASPEN_MAYBE(control::read_secret(object).has_value());
  ASPEN_MAYBE(control::read_exchange(object).granted.empty());
}

// Aspen's smaller resources: each is taken, or something is said against it.
void check_own(const control::Json& object) {
  const auto client = api::decode_client(object);
  ASPEN_ASSERT(client ? !client->cluster.empty() : !client.error().empty());
  const auto backup = api::decode_backup(object);
  ASPEN_ASSERT(backup ? !api::encode(backup->status).empty() : !backup.error().empty());
}

// The text is the first page of a list, and then the line of a watch.
void check_followed(const std::string& text) {
  control::World world;
  KubeReply page = control::reply_of(200);
  page.body = text;
  world.transport.answer(page);
  world.transport.answer(control::reply_of(200, control::list_of("1", {})));
  world.transport.watch({text});
  NullLog log;
  control::Store store(control::resources::pods);
  control::Informer informer({world.api, world.clock, world.sleeper, log, world.telemetry, Prng(1)},
                             store, {}, nullptr);
  for (int i = 0; i < 3; ++i) ASPEN_ASSERT(informer.step({}) >= Duration(0));
  ASPEN_ASSERT(store.all().size() == store.size());
}

// Every call is answered with this Lease. The laws: whatever it says, it expires, and what is
// written in its place has a count that the API server takes.
void check_elected(const control::Json& lease) {
  control::World world;
  world.transport.always = [&lease](const KubeRequest&) { return control::reply_of(200, lease); };
  NullLog log;
  control::LeaderElector elector(
      {world.api, world.clock, world.sleeper, log, world.telemetry, Prng(1)},
      {{"n", "lease"}, "candidate", {}}, {});
  ASPEN_ASSERT(elector.step({}) > Duration(0));
  if (!elector.leads()) {
    world.clock.advance(std::chrono::hours(1));
    ASPEN_ASSERT(elector.step({}) > Duration(0));
  }
  ASPEN_ASSERT(elector.leads());
  const control::Json written = control::parse_json(world.transport.sent.back().body).value();
  const std::int64_t count = control::number_field(written, {"spec", "leaseTransitions"}).value();
  ASPEN_ASSERT(count >= 0 && count <= INT32_MAX);
  ASPEN_ASSERT(elector.step({}) > Duration(0));  // renews
  elector.release({});
}

std::vector<std::string> seeds() {
  std::vector<std::string> made;
  made.emplace_back(
      R"({"metadata":{"name":"c-1","uid":"u","resourceVersion":"7","generation":4,)"
      R"("ownerReferences":[{"kind":"AspenCluster","name":"c","uid":"u","controller":true}],)"
      R"("labels":{"controller-revision-hash":"r2"}},"spec":{"nodeName":"host","replicas":3},)"
      R"("status":{"observedGeneration":4,"updateRevision":"r1","conditions":[{"type":"Ready",)"
      R"("status":"True","lastTransitionTime":"2026-11-25T09:00:00Z"}]}})");
  made.emplace_back(
      R"({"status":{"containerStatuses":[{"state":{"waiting":{"reason":"ImagePullBackOff",)"
      R"("message":"why"}}}],"conditions":[{"type":"PodScheduled","status":"False"}]}})");
  made.emplace_back(
      R"({"spec":{"nodeAffinity":{"required":{"nodeSelectorTerms":[{"matchExpressions":[{)"
      R"("key":"kubernetes.io/hostname","operator":"In","values":["host"]}]}]}}}})");
  made.emplace_back(R"({"spec":{"taints":[{"key":"node.kubernetes.io/out-of-service"}]}})");
  made.emplace_back(
      R"({"metadata":{"annotations":{}},"data":{"ca.crt":"YQ==","tls.crt":"Yg==",)"
      R"("tls.key":"Yw==","next.crt":"YQ==","next.key":"YQ==","previous.crt":"YQ=="}})");
  made.emplace_back(
      R"({"metadata":{"name":"b","namespace":"n","uid":"u"},"spec":{"cluster":"c","to":{"s3":)"
      R"({"bucket":"b","secret":"s"}},"secretName":"s"},"status":{"phase":"Failed","ready":)"
      R"(true,"startedAt":"2026-11-25T09:00:00Z","revision":7,"containerStatuses":[{"state":)"
      R"({"terminated":{"finishedAt":"2026-11-25T09:00:00Z","message":"why"}}}]}})");
  made.emplace_back(
      R"({"metadata":{"resourceVersion":"7","continue":"a"},"items":[{"metadata":{"name":"p",)"
      R"("namespace":"n","resourceVersion":"6","labels":{"aspen.io/cluster":"c"}}}]})");
  made.emplace_back(
      R"({"type":"MODIFIED","object":{"metadata":{"name":"p","resourceVersion":"8"}}})");
  made.emplace_back(
      R"({"type":"ERROR","object":{"code":429,"reason":"Expired","message":"why","details":{)"
      R"("retryAfterSeconds":1,"causes":[{"reason":"DisruptionBudget","message":"why"}]}}})");
  made.emplace_back(
      R"({"kind":"Lease","metadata":{"name":"lease","namespace":"n","resourceVersion":"7"},)"
      R"("spec":{"holderIdentity":"other","leaseDurationSeconds":60,)"
      R"("leaseTransitions":1000000000}})");
  return made;
}

void attempt(std::string_view input) {
  const auto object = control::parse_json(input);
  if (!object) return;
  check(*object);
  check_own(*object);
  if (object->contains("items") || object->contains("type")) check_followed(std::string(input));
  if (control::text_field(*object, {"kind"}) == "Lease") check_elected(*object);
}

// A cache compresses each object, for which zlib takes about 270 KiB.
const Target target{"kube_object", seeds, attempt, {256, 384 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::kube_object
