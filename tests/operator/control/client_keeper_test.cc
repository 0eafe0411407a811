// Goal: an application has credentials of its own for as long as it asks for them, and nobody gets
// any that the cluster's owner has not allowed. On an API server in memory.
#include "operator/control/client_keeper.h"

#include <gtest/gtest.h>

#include "node/base/base64.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

class ClientKeeperTest : public testing::Test {
 protected:
  ClientKeeperTest() { world_.form(1); }

  void ask(const std::string& space, const std::string& name, Json spec) {
    spec["cluster"] = "c";
    world_.kube.put(resources::aspen_clients,
                    {{"metadata", {{"namespace", space}, {"name", name}}}, {"spec", spec}});
  }
  void round() {
    world_.look();
    keeper_.round(world_.source.get_token());
  }
  // The status of the client after a round.
  api::Client::Status look_at(const std::string& space, const std::string& name) {
    round();
    return api::decode_client(world_.kube.get(resources::aspen_clients, {space, name}))->status;
  }
  [[nodiscard]] Json secret(const std::string& space, const std::string& name) const {
    return world_.kube.get(resources::secrets, {space, name});
  }

  PassWorld world_;
  ClientKeeper keeper_{{world_.api, world_.caches, world_.authority, world_.clock, world_.sleeper,
                        world_.log, [this] { return world_.leads; }},
                       {}};
};

TEST_F(ClientKeeperTest, AClientGetsItsSecretOnceAndForItself) {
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
  for (int i = 0; i < 3; ++i) round();
  EXPECT_TRUE(world_.kube.writes().empty()) << world_.kube.writes().front();
}

TEST_F(ClientKeeperTest, AnotherNamespaceNeedsTheClustersConsent) {
  ask("green", "shop", {{"clusterNamespace", "blue"}});
  EXPECT_TRUE(has(look_at("green", "shop").message, "spec.clientNamespaces does not list green"));
  EXPECT_TRUE(secret("green", "shop").is_null());
  world_.ask_for(1, {{"clientNamespaces", {"green"}}});
  EXPECT_TRUE(look_at("green", "shop").ready);
  EXPECT_FALSE(secret("green", "shop").is_null());
}

TEST_F(ClientKeeperTest, ANamespaceThatLosesItsPermissionLosesItsSecret) {
  const Json foreign = world_.kube.put(resources::secrets,
                                       {{"metadata", {{"namespace", "green"}, {"name", "web"}}}});
  for (const char* name : {"shop", "web"}) ask("green", name, {{"clusterNamespace", "blue"}});
  world_.ask_for(1, {{"clientNamespaces", {"green"}}});
  ASSERT_TRUE(look_at("green", "shop").ready);
  world_.kube.erase(resources::aspen_clusters, world_.key);
  round();
  EXPECT_FALSE(secret("green", "shop").is_null()) << "the cluster may be applied again";
  world_.ask_for(1);
  refuse(world_, "/secrets/shop", 403);
  EXPECT_TRUE(has(look_at("green", "shop").message, "Secret shop cannot be deleted"));
  world_.kube.fault = nullptr;
  EXPECT_FALSE(look_at("green", "shop").ready);
  EXPECT_TRUE(secret("green", "shop").is_null());
  EXPECT_EQ(secret("green", "web"), foreign);
}

TEST_F(ClientKeeperTest, ItsSecretIsAdoptedWhenItHasNoOwner) {
  ask("blue", "shop", Json::object());
  round();
  world_.orphan_and_apply_again();
  EXPECT_TRUE(look_at("blue", "shop").ready);
  EXPECT_EQ(secret("blue", "shop")["metadata"]["ownerReferences"][0]["name"], "shop");
}

TEST_F(ClientKeeperTest, SomebodyElsesSecretIsLeftAlone) {
  const Json foreign = world_.kube.put(resources::secrets,
                                       {{"metadata", {{"namespace", "blue"}, {"name", "shop"}}}});
  ask("blue", "shop", Json::object());
  EXPECT_TRUE(has(look_at("blue", "shop").message, "does not belong to this AspenClient"));
  EXPECT_EQ(secret("blue", "shop"), foreign);
}

TEST_F(ClientKeeperTest, TheCertificateIsRenewedBeforeItEndsAndWithAnotherCA) {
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

TEST_F(ClientKeeperTest, WhatCannotBeGivenIsSaid) {
  world_.kube.put(resources::aspen_clients, {{"metadata", {{"namespace", "blue"}, {"name", "x"}}},
                                             {"spec", {{"cluster", "d"}}}});
  EXPECT_EQ(look_at("blue", "x").message, "there is no AspenCluster blue/d");
  ask("blue", "plain", Json::object());
  world_.ask_for(1, {{"tls", {{"mode", "Disabled"}}}});
  EXPECT_TRUE(has(look_at("blue", "plain").message, "has TLS disabled"));
}

}  // namespace
}  // namespace aspen::control
