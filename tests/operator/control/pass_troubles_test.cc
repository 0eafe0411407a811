// What is wrong around a cluster, and how a pass says it.
#include <gtest/gtest.h>

#include "operator/control/pass.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

TEST(Pass, AnObjectOfSomebodyElseIsLeftAloneAndTold) {
  PassWorld world;
  world.kube.put(
      resources::config_maps,
      {{"metadata", {{"namespace", "blue"}, {"name", "c-config"}}}, {"data", {{"theirs", "yes"}}}});
  world.ask_for(3);
  for (int i = 0; i < 3; ++i) static_cast<void>(world.pass());
  const Json theirs = world.kube.get(resources::config_maps, {"blue", "c-config"});
  EXPECT_EQ(theirs["data"], Json({{"theirs", "yes"}}));
  EXPECT_EQ(world.condition("Degraded").reason, "OwnershipConflict");
  EXPECT_EQ(world.condition("Ready").reason, "OwnershipConflict");
  EXPECT_TRUE(has(world.condition("Degraded").message, "ConfigMap c-config already exists"));
  ASSERT_EQ(world.events_of("OwnershipConflict").size(), 1U);
  EXPECT_TRUE(has(text_field(world.events_of("OwnershipConflict")[0], {"note"}), "c-config"));
  EXPECT_EQ(steps_in(world), 0U);
  world.kube.erase(resources::config_maps, {"blue", "c-config"});
  static_cast<void>(world.pass());
  EXPECT_NE(world.condition("Degraded").reason, "OwnershipConflict");
}

TEST(Pass, AUsersOwnSecretIsNotTouched) {
  PassWorld world;
  world.kube.put(resources::secrets, {{"metadata", {{"namespace", "blue"}, {"name", "c-ca"}}},
                                      {"data", {{"a", "YQ=="}}}});
  world.ask_for(1);
  for (int i = 0; i < 3; ++i) static_cast<void>(world.pass());
  EXPECT_EQ(world.kube.get(resources::secrets, {"blue", "c-ca"})["data"], Json({{"a", "YQ=="}}));
  EXPECT_EQ(world.condition("Degraded").reason, "OwnershipConflict");
}

// A StatefulSet that is not ours is none: nothing of it is taken for a fact.
TEST(Pass, AForeignStatefulSetIsNotScaledAndItsPodsAreNotOurs) {
  PassWorld world;
  world.kube.put(
      resources::stateful_sets,
      {{"metadata", {{"namespace", "blue"}, {"name", "c"}, {"labels", {{cluster_label, "c"}}}}},
       {"spec", {{"replicas", 9}}}});
  world.ask_for(3);
  for (int i = 0; i < 7; ++i) {
    static_cast<void>(world.pass());
    world.clock.advance(std::chrono::seconds(3));
  }
  EXPECT_EQ(world.kube.get(resources::stateful_sets, world.key)["spec"]["replicas"], 9);
  EXPECT_TRUE(world.nodes.changes.empty());
  const auto events = world.events_of("SetReplicasFailed");
  ASSERT_FALSE(events.empty());
  EXPECT_TRUE(has(text_field(events[0], {"note"}), "StatefulSet c already exists"));
}

TEST(Pass, MissingRightsAreToldAndAskedForAgain) {
  FormedWorld world(3);
  world.kube.erase(resources::services, {"blue", "c-peer"});
  refuse(world, "/services", 403,
         "services \"c-peer\" is forbidden: User \"operator\" cannot patch resource \"services\"");
  for (int i = 0; i < 5; ++i) {
    const auto outcome = world.pass();
    EXPECT_EQ(outcome.failed, i < 3) << "a lasting back-off would delay the status";
    // What is mended by the next try is not shown.
    EXPECT_EQ(count(world.kube.writes(), "/status"), i < 3 ? 0U : 1U) << i;
    world.clock.advance(std::chrono::seconds(4));
  }
  EXPECT_EQ(world.condition("Degraded").reason, "ReconcileFailed");
  EXPECT_TRUE(has(world.condition("Degraded").message, "Service c-peer"));
  EXPECT_TRUE(has(world.condition("Degraded").message, "cannot patch resource"));
  const auto events = world.events_of("ReconcileFailed");
  ASSERT_EQ(events.size(), 1U) << "once, not with each attempt";
  EXPECT_TRUE(has(text_field(events[0], {"note"}), "cannot patch resource"));
  EXPECT_GE(count(world.log.warnings, "cannot patch resource"), 1U);
  EXPECT_EQ(count(world.kube.writes(), "/status"), 1U);
  world.kube.fault = nullptr;
  static_cast<void>(world.pass());
  EXPECT_NE(world.condition("Degraded").reason, "ReconcileFailed");
}

// Whoever takes our label from a Secret has not asked for another CA.
TEST(Pass, ASecretWithoutOurLabelIsUsedAndNotMadeAnew) {
  FormedWorld world(1);
  Json secret = world.kube.get(resources::secrets, {"blue", "c-ca"});
  const Json data = secret["data"];
  secret["metadata"].erase("labels");
  world.kube.put(resources::secrets, secret);
  for (int i = 0; i < 3; ++i) static_cast<void>(world.pass());
  secret = world.kube.get(resources::secrets, {"blue", "c-ca"});
  EXPECT_EQ(secret["data"], data);
  EXPECT_EQ(secret["metadata"]["labels"][cluster_label], "c");
}

// Goal: what is in no cache is neither gone nor in the way. Method: the StatefulSet of a healthy
// cluster loses our label.
TEST(Pass, AStatefulSetWithoutOurLabelIsFoundAgain) {
  FormedWorld world(3);
  Json set = world.kube.get(resources::stateful_sets, world.key);
  set["metadata"].erase("labels");
  world.kube.put(resources::stateful_sets, set);
  EXPECT_TRUE(world.pass().outdated);
  for (int i = 0; i < 3; ++i) static_cast<void>(world.pass());
  set = world.kube.get(resources::stateful_sets, world.key);
  EXPECT_EQ(set["spec"]["replicas"], 3);
  EXPECT_EQ(set["metadata"]["labels"][cluster_label], "c");
  EXPECT_EQ(world.condition("Ready").status, api::Truth::yes);
}

// Goal: a CA that somebody puts in place in two steps, or a wrong one, costs nobody his
// certificate.
TEST(Pass, AnAuthorityThatCannotBeUsedIsToldAndLeftAsItIs) {
  FormedWorld world(1);
  const Json leaf = world.kube.get(resources::secrets, {"blue", "c-peer-tls"})["data"];
  Json secret = world.kube.get(resources::secrets, {"blue", "c-ca"});
  secret["data"]["tls.key"] = "dGhlaXJz";
  world.kube.put(resources::secrets, secret);
  for (int i = 0; i < 3; ++i) {
    EXPECT_TRUE(world.pass().failed);
    world.clock.advance(std::chrono::seconds(10));
  }
  EXPECT_EQ(world.kube.get(resources::secrets, {"blue", "c-ca"})["data"], secret["data"]);
  EXPECT_EQ(world.kube.get(resources::secrets, {"blue", "c-peer-tls"})["data"], leaf);
  EXPECT_EQ(world.condition("Degraded").reason, "ReconcileFailed");
  EXPECT_TRUE(has(world.condition("Degraded").message, "Secret c-ca: the key of another one"));
  EXPECT_EQ(world.condition("Available").status, api::Truth::yes) << "nodes are asked all the same";
}

// A Secret of the cluster that had this name before is on its way out.
TEST(Pass, ASecretOfAFormerClusterIsNotUsed) {
  FormedWorld world(1, {{"storage", {{"whenDeleted", "Delete"}}}});
  world.kube.erase(resources::aspen_clusters, world.key);
  world.ask_for(1);
  EXPECT_TRUE(world.pass().failed);
  EXPECT_EQ(world.condition("Degraded").status, api::Truth::unknown) << "it is gone in a moment";
  world.clock.advance(std::chrono::seconds(10));
  EXPECT_TRUE(world.pass().failed);
  EXPECT_EQ(world.condition("Degraded").reason, "ReconcileFailed");
  EXPECT_TRUE(has(world.condition("Degraded").message, "Secret c-ca of a deleted cluster"));
}

// Goal: two operators whose leases differ do not take turns at a cluster. Method: another one
// writes its name, as this one did before.
TEST(Pass, AClusterThatAnotherOperatorTookOverIsLeftToIt) {
  PassWorld world("blue/aspen-operator");
  world.form(3);
  world.ask_for(3, {{"settings", {{"logLevel", "debug"}}}});
  Json set = world.kube.get(resources::stateful_sets, world.key);
  EXPECT_EQ(set["metadata"]["annotations"][plan::operator_annotation], "blue/aspen-operator");
  set["metadata"]["annotations"][plan::operator_annotation] = "green/aspen-operator";
  world.kube.put(resources::stateful_sets, set);
  for (int i = 0; i < 3; ++i) EXPECT_GE(world.pass().again, std::chrono::seconds(10));
  EXPECT_TRUE(world.kube.writes().empty()) << world.kube.writes().front();
  const auto events = world.events_of("OperatorDisplaced");
  ASSERT_EQ(events.size(), 1U);
  EXPECT_TRUE(has(text_field(events[0], {"note"}), "green/aspen-operator"));
  // One that begins anew takes it: the other may be gone for good.
  PassWorld next("blue/aspen-operator");
  next.form(3);
  next.kube.put(resources::stateful_sets, [&next] {
    Json of_other = next.kube.get(resources::stateful_sets, next.key);
    of_other["metadata"]["annotations"][plan::operator_annotation] = "green/aspen-operator";
    return of_other;
  }());
  next.begin_anew();
  static_cast<void>(next.pass());
  set = next.kube.get(resources::stateful_sets, next.key);
  EXPECT_EQ(set["metadata"]["annotations"][plan::operator_annotation], "blue/aspen-operator");
}

void pass_for_a_while(PassWorld& world) {
  for (int i = 0; i < 6; ++i) {
    static_cast<void>(world.pass());
    world.control();
    world.clock.advance(std::chrono::seconds(5));
  }
}

TEST(Pass, ARefusedChildDoesNotStopTheOthers) {
  const Json spec = Json::parse(R"({"networkPolicy": {}, "settings": {"logLevel": "debug"},
      "clientService": {"type": "NodePort"}, "tls": {"extraNames": ["kv.example"]},
      "storage": {"labels": {"team": "kv"}}})");
  for (const std::string kind : {"/configmaps", "/services", "/poddisruptionbudgets",
                                 "/networkpolicies", "/secrets", "/persistentvolumeclaims"}) {
    SCOPED_TRACE(kind);
    FormedWorld world(1);
    const auto pods = [&world] {
      return world.kube.get(resources::stateful_sets, world.key)["spec"]["template"];
    };
    const Json before = pods();
    refuse(world, kind, 403, "denied by a policy");
    world.ask_for(3, spec);
    pass_for_a_while(world);
    EXPECT_GE(count(world.nodes.changes, "add c-1"), 1U);
    EXPECT_TRUE(has(world.condition("Degraded").message, "denied by a policy"));
    EXPECT_EQ(pods() == before, kind == "/configmaps");
    EXPECT_EQ(world.kube.all(resources::network_policies).empty(), kind == "/networkpolicies");
  }
}

TEST(Pass, ARefusedPodTemplateDoesNotStopScaling) {
  FormedWorld world(1);
  world.kube.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (!has(request.body, "banned:1")) return std::nullopt;
    return status_of(403, "Forbidden");
  };
  world.ask_for(3, {{"image", "banned:1"},
                    {"settings", {{"logLevel", "debug"}}},
                    {"storage", {{"className", "fast"}, {"size", "20Gi"}}}});
  pass_for_a_while(world);
  EXPECT_EQ(count(world.kube.writes(), "DELETE /apis/apps"), 0U);
  EXPECT_EQ(count(world.kube.writes(), "/configmaps"), 0U);
  EXPECT_GE(count(world.nodes.changes, "add c-1"), 1U);
  EXPECT_TRUE(has(world.condition("Degraded").message, "StatefulSet c"));
}

TEST(Pass, ARecreatedStatefulSetGetsTheLastAcceptedTemplate) {
  for (const Json& settings : {Json::object(), Json{{"logLevel", "debug"}}}) {
    FormedWorld world(1);
    const Json before = world.kube.get(resources::stateful_sets, world.key)["spec"]["template"];
    world.kube.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
      if (!has(request.body, "banned:1")) return std::nullopt;
      return status_of(403, "Forbidden");
    };
    world.ask_for(1, {{"image", "banned:1"}, {"settings", settings}});
    pass_for_a_while(world);
    world.kube.erase(resources::stateful_sets, world.key);
    pass_for_a_while(world);
    EXPECT_EQ(count(world.kube.writes(), "/configmaps"), 0U);
    EXPECT_EQ(world.kube.get(resources::stateful_sets, world.key)["spec"]["template"], before);
  }
}

TEST(Pass, DeletesNoStatefulSetWhoseFinalizerCouldNotBeRemoved) {
  FormedWorld world(3);
  world.kube.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (request.method != KubeMethod::patch || !has(request.path, "/statefulsets"))
      return std::nullopt;
    return reply_of(403, {{"kind", "Status"}, {"message", "its storage class is retired"}});
  };
  world.ask_for(3, {{"storage", {{"className", "fast"}}}});
  pass_for_a_while(world);
  EXPECT_EQ(count(world.kube.writes(), "DELETE /apis/apps"), 0U);
  EXPECT_TRUE(has(world.condition("Degraded").message, "is retired"));
}

TEST(Pass, ConditionsAreUnknownWithoutAWatchOrReports) {
  FormedWorld world(3);
  const auto unknown = [&world] {
    return world.condition("Ready").status == api::Truth::unknown &&
           world.condition("Available").status == api::Truth::unknown;
  };
  world.look();
  world.reconciler->explain(world.key, "no watch", world.source.get_token());
  EXPECT_TRUE(unknown());
  EXPECT_TRUE(world.cluster().status.may_serve());
  pass_for_a_while(world);
  EXPECT_TRUE(world.cluster().status.is("Ready"));
  world.nodes.reports.clear();
  pass_for_a_while(world);
  EXPECT_TRUE(unknown());
  EXPECT_EQ(world.condition("Degraded").reason, "MembersUnreachable");
  for (const int ordinal : {0, 1}) world.set_waiting(ordinal, "CrashLoopBackOff", "");
  pass_for_a_while(world);
  EXPECT_EQ(world.condition("Degraded").reason, "QuorumLost");
}

TEST(Pass, AMissedReportOfReadyPodsDoesNotQueueBehindBrokenClusters) {
  FormedWorld world(3);
  world.nodes.reports.clear();
  pass_for_a_while(world);
  EXPECT_EQ(world.nodes.last_lane, ReportLane::suspect);
  world.set_waiting(0, "CrashLoopBackOff", "");
  pass_for_a_while(world);
  EXPECT_EQ(world.nodes.last_lane, ReportLane::degraded);
}

TEST(Pass, NoFirstPodStartsWithoutItsNetworkPolicy) {
  PassWorld world;
  refuse(world, "/networkpolicies", 422, "invalid");
  world.ask_for(1, {{"networkPolicy", Json::object()}});
  pass_for_a_while(world);
  EXPECT_TRUE(world.kube.all(resources::pods).empty());
  EXPECT_TRUE(has(world.condition("Degraded").message, "NetworkPolicy c"));
}

TEST(Pass, NeverAdvisesToDeleteTheOnlyVolume) {
  FormedWorld world(1);
  world.kube.put(resources::storage_classes, {{"metadata", {{"name", "static"}}},
                                              {"provisioner", "kubernetes.io/no-provisioner"}});
  world.ask_for(1, {{"storage", {{"className", "static"}}}});
  static_cast<void>(world.pass());
  EXPECT_TRUE(has(world.condition("Degraded").message, "first set spec.replicas to 3"));
}

TEST(Pass, AStatefulSetStaysIfItsSuccessorWouldBeRefused) {
  FormedWorld world(3);
  world.kube.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (!has(request.path, "/statefulsets") || !has(request.body, "99Gi") ||
        request.method != KubeMethod::post)
      return std::nullopt;
    return status_of(403, "Forbidden");
  };
  world.ask_for(3, {{"storage", {{"size", "99Gi"}}}});
  pass_for_a_while(world);
  EXPECT_EQ(count(world.kube.writes(), "DELETE /apis/apps"), 0U);
  EXPECT_TRUE(has(world.condition("Degraded").message, "StatefulSet c"));
}

}  // namespace
}  // namespace aspen::control
