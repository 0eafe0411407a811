// Goal: an application has credentials of its own for as long as it asks for them, and nobody gets
// any that the cluster's owner has not allowed. On an API server in memory.
#include "operator/control/client_reconciler.h"

#include <gtest/gtest.h>

#include "node/base/base64.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

class ClientReconcilerTest : public testing::Test {
 protected:
  ClientReconcilerTest() { world_.form(1); }

  void ask(const std::string& space, const std::string& name, Json spec) {
    spec["cluster"] = "c";
    world_.kube.put(resources::aspen_clients,
                    {{"metadata", {{"namespace", space}, {"name", name}}}, {"spec", spec}});
  }
  void reconcile() {
    world_.look();
    result_ = reconciler_.reconcile("", world_.source.get_token());
  }
  // The status of the client after a reconcile.
  api::Client::Status look_at(const std::string& space, const std::string& name) {
    reconcile();
    return api::decode_client(world_.kube.get(resources::aspen_clients, {space, name}))->status;
  }
  [[nodiscard]] Json secret(const std::string& space, const std::string& name) const {
    return world_.kube.get(resources::secrets, {space, name});
  }

  PassWorld world_;
  ClientReconciler reconciler_{world_.ports()};
  ReconcileResult result_;
};

TEST_F(ClientReconcilerTest, AClientGetsItsSecretOnceAndForItself) {
  ask("blue", "shop", {{"secretName", "kv"}});
  ask("blue", "web", Json::object());
  EXPECT_TRUE(look_at("blue", "shop").ready);
  const Json kv = secret("blue", "kv");
  ASSERT_FALSE(kv.is_null());
  EXPECT_EQ(text_field(kv["metadata"]["ownerReferences"][0], {"name"}), "shop");
  EXPECT_EQ(decode_base64(text_field(kv, {"data", "endpoints"})), "https://c-client.blue.svc:2379");
  const auto own = read_secret(kv);
  const auto other = read_secret(secret("blue", "web"));
  ASSERT_TRUE(own && other);
  EXPECT_NE(own->pair.key, other->pair.key);
  EXPECT_EQ(own->authorities, read_secret(secret("blue", "c-ca"))->authorities);
  world_.kube.forget_calls();
  for (int i = 0; i < 3; ++i) reconcile();
  EXPECT_TRUE(world_.kube.writes().empty()) << world_.kube.writes().front();
}

TEST_F(ClientReconcilerTest, AnotherNamespaceNeedsTheClustersConsent) {
  ask("green", "shop", {{"clusterNamespace", "blue"}});
  EXPECT_TRUE(has(look_at("green", "shop").message, "spec.clientNamespaces does not list green"));
  EXPECT_TRUE(secret("green", "shop").is_null());
  world_.ask_for(1, {{"clientNamespaces", {"green"}}});
  EXPECT_TRUE(look_at("green", "shop").ready);
  EXPECT_FALSE(secret("green", "shop").is_null());
}

TEST_F(ClientReconcilerTest, ANamespaceThatLosesItsPermissionLosesItsSecret) {
  const Json foreign = world_.kube.put(resources::secrets,
                                       {{"metadata", {{"namespace", "green"}, {"name", "web"}}}});
  for (const char* name : {"shop", "web"}) ask("green", name, {{"clusterNamespace", "blue"}});
  world_.ask_for(1, {{"clientNamespaces", {"green"}}});
  ASSERT_TRUE(look_at("green", "shop").ready);
  world_.kube.erase(resources::aspen_clusters, world_.key);
  reconcile();
  EXPECT_FALSE(secret("green", "shop").is_null()) << "the cluster may be applied again";
  world_.ask_for(1);
  refuse(world_, "/secrets/shop", 403);
  EXPECT_TRUE(has(look_at("green", "shop").message, "Secret shop cannot be deleted"));
  world_.kube.fault = nullptr;
  EXPECT_FALSE(look_at("green", "shop").ready);
  EXPECT_TRUE(secret("green", "shop").is_null());
  EXPECT_EQ(secret("green", "web"), foreign);
}

TEST_F(ClientReconcilerTest, ItsSecretIsAdoptedWhenItHasNoOwner) {
  ask("blue", "shop", Json::object());
  reconcile();
  world_.orphan_and_apply_again();
  EXPECT_TRUE(look_at("blue", "shop").ready);
  EXPECT_EQ(secret("blue", "shop")["metadata"]["ownerReferences"][0]["name"], "shop");
}

TEST_F(ClientReconcilerTest, SomebodyElsesSecretIsLeftAlone) {
  const Json foreign = world_.kube.put(resources::secrets,
                                       {{"metadata", {{"namespace", "blue"}, {"name", "shop"}}}});
  ask("blue", "shop", Json::object());
  EXPECT_TRUE(has(look_at("blue", "shop").message, "does not belong to this AspenClient"));
  EXPECT_EQ(secret("blue", "shop"), foreign);
}

TEST_F(ClientReconcilerTest, TheCertificateIsRenewedBeforeItEndsAndWithAnotherCA) {
  ask("blue", "shop", Json::object());
  const std::int64_t end = look_at("blue", "shop").not_after;
  world_.clock.advance(std::chrono::hours(24 * 50));
  EXPECT_EQ(look_at("blue", "shop").not_after, end);
  world_.clock.advance(std::chrono::hours(24 * 20));
  EXPECT_GT(look_at("blue", "shop").not_after, end);
  const std::string former = read_secret(secret("blue", "shop"))->pair.certificate;
  world_.kube.erase(resources::secrets, {"blue", "c-ca"});
  EXPECT_TRUE(has(look_at("blue", "shop").message, "no CA yet"));
  static_cast<void>(world_.pass());
  EXPECT_TRUE(look_at("blue", "shop").ready);
  EXPECT_NE(read_secret(secret("blue", "shop"))->pair.certificate, former);
}

TEST_F(ClientReconcilerTest, WhatCannotBeGivenIsSaid) {
  world_.kube.put(resources::aspen_clients, {{"metadata", {{"namespace", "blue"}, {"name", "x"}}},
                                             {"spec", {{"cluster", "d"}}}});
  EXPECT_EQ(look_at("blue", "x").message, "there is no AspenCluster blue/d");
  ask("blue", "plain", Json::object());
  world_.ask_for(1, {{"tls", {{"mode", "Disabled"}}}});
  EXPECT_TRUE(has(look_at("blue", "plain").message, "has TLS disabled"));
}

TEST_F(ClientReconcilerTest, OfTwoClientsThatNameOneSecretTheFirstKeepsIt) {
  for (const char* name : {"a", "b"}) ask("blue", name, {{"secretName", "kv"}});
  EXPECT_TRUE(look_at("blue", "a").ready);
  const Json first = secret("blue", "kv");
  EXPECT_TRUE(has(look_at("blue", "b").message, "does not belong to this AspenClient"));
  EXPECT_EQ(secret("blue", "kv"), first);
}

TEST_F(ClientReconcilerTest, KeepsPollingWithoutClientsAndWritesNothingWithoutTheLease) {
  reconcile();
  EXPECT_EQ(result_.again, Duration(std::chrono::seconds(10)));
  ask("blue", "shop", Json::object());
  world_.leads = false;
  reconcile();
  EXPECT_TRUE(world_.kube.writes().empty()) << world_.kube.writes().front();
  EXPECT_EQ(result_.again, Duration(std::chrono::seconds(10)));
}

TEST_F(ClientReconcilerTest, AListThatFailsIsLoggedOnceAndRetried) {
  world_.kube.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (!has(request.path, "aspenclients")) return std::nullopt;
    return status_of(404, "NotFound");
  };
  for (int i = 0; i < 3; ++i) reconcile();
  EXPECT_EQ(count(world_.log.warnings, "cannot list AspenClients"), 1U);
  EXPECT_TRUE(result_.failed);
}

}  // namespace
}  // namespace aspen::control
