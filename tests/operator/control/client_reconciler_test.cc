// Goal: an application has credentials of its own for as long as it asks for them, and nobody gets
// any that the cluster's owner has not allowed. On an API server in memory.
#include "operator/control/client_reconciler.h"

#include <gtest/gtest.h>

#include "node/base/base64.h"
#include "tests/operator/control/client_fixture.h"

namespace aspen::control {
namespace {

TEST_F(ClientReconcilerTest, AClientGetsItsSecretOnceAndForItself) {
  ask_full("blue", "shop", {{"secretName", "kv"}});
  ask_full("blue", "web");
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
  ask_full("green", "shop");
  EXPECT_TRUE(has(look_at("green", "shop").message, "spec.clientNamespaces does not list green"));
  EXPECT_TRUE(secret("green", "shop").is_null());
  world_.ask_for(1, {{"clientNamespaces", {"green"}}});
  EXPECT_TRUE(look_at("green", "shop").ready);
  EXPECT_FALSE(secret("green", "shop").is_null());
}

TEST_F(ClientReconcilerTest, ANamespaceThatLosesItsPermissionLosesItsSecret) {
  const Json foreign = world_.kube.put(resources::secrets,
                                       {{"metadata", {{"namespace", "green"}, {"name", "web"}}}});
  for (const char* name : {"shop", "web"}) ask_full("green", name);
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

constexpr auth::Mode reading = auth::Mode::read;
constexpr auth::Mode writing = auth::Mode::write;
constexpr const char* green_app = "oidc:system:serviceaccount:green:app";

TEST_F(ClientReconcilerTest, AClientGetsWhatItAsksForWithinWhatItsNamespaceIsAllowed) {
  allow();
  ask_access("green", "shop", {{"/green/shop/", "ReadWrite"}, {"/common/", "Read"}});
  ask_access("red", "spy", {{"/green/", "Read"}, {"/red/", "Write"}, {"", "Read"}});
  ask_access("grey", "out", {{"/grey/", "Read"}});
  EXPECT_TRUE(look_at("green", "shop").ready);
  EXPECT_TRUE(world_.nodes.policy.enabled());
  for (const char* user : {"green/shop", green_app}) {
    EXPECT_TRUE(may(user, writing, "/green/shop/a") && may(user, reading, "/common/a"));
    EXPECT_FALSE(may(user, writing, "/common/a") || may(user, reading, "/green/web"));
  }
  EXPECT_TRUE(has(look_at("red", "spy").message, "does not let namespace red read"));
  EXPECT_TRUE(may("red/spy", writing, "/red/a"));
  EXPECT_FALSE(may("red/spy", reading, "/green/a") || may("red/spy", reading, "/red/a"));
  EXPECT_FALSE(may("grey/out", reading, "/grey/a"));
  EXPECT_TRUE(may("c-client", writing, "anything"));
  world_.nodes.changes.clear();
  reconcile();
  EXPECT_TRUE(world_.nodes.changes.empty());
  EXPECT_EQ(result_.again, std::chrono::hours(1));
}

TEST_F(ClientReconcilerTest, AccessEndsWithTheClientOrItsRequestOrThePermission) {
  allow();
  ask_access("green", "shop", {{"/green/shop/", "ReadWrite"}, {"/common/", "Read"}});
  ask_access("green", "web", {{"/green/web/", "Read"}});
  reconcile();
  ask_access("green", "shop", {{"/green/shop/", "Read"}});
  world_.kube.erase(resources::aspen_clients, {"green", "web"});
  reconcile();
  EXPECT_TRUE(may(green_app, reading, "/green/shop/a"));
  EXPECT_FALSE(may(green_app, writing, "/green/shop/a") || may(green_app, reading, "/common/a") ||
               may(green_app, reading, "/green/web/a"));
  EXPECT_EQ(world_.nodes.policy.user("green/web"), nullptr);
  world_.ask_for(1, {{"auth", Json::object()}});
  reconcile();
  EXPECT_EQ(world_.nodes.policy.users().size(), 2U) << "root and the operator";
  EXPECT_EQ(world_.nodes.policy.roles().size(), 1U);
}

TEST_F(ClientReconcilerTest, NoCertificateIsIssuedBeforeItsLimitsAreInForce) {
  ask_access("blue", "shop", {{"/blue/", "Read"}});
  EXPECT_TRUE(has(look_at("blue", "shop").message, "Enable spec.auth on the cluster"));
  allow();
  world_.nodes.answer = tl::unexpected(ChangeFailure{{}, "an old member"});
  EXPECT_TRUE(has(look_at("blue", "shop").message, "an old member"));
  EXPECT_TRUE(secret("blue", "shop").is_null());
  world_.nodes.answer = {};
  EXPECT_TRUE(look_at("blue", "shop").ready);
}

TEST_F(ClientReconcilerTest, AClusterThatCannotLimitACertificateIssuesNoneByDefault) {
  ask("blue", "plain", Json::object());
  ask("blue", "shop", Json::parse(R"({"access": [{"prefix": "/blue/", "access": "Read"}]})"));
  for (const Json& spec : {Json::object(), Json{{"auth", {{"enabled", false}}}}}) {
    world_.ask_for(1, spec);
    for (const char* name : {"plain", "shop"}) {
      const api::Client::Status status = look_at("blue", name);
      EXPECT_FALSE(status.ready);
      EXPECT_TRUE(has(status.message, "spec.auth") && has(status.message, "spec.fullAccess"));
      EXPECT_TRUE(secret("blue", name).is_null());
    }
  }
}

TEST_F(ClientReconcilerTest, AWildcardIsNoConsentToFullAccess) {
  ask_full("green", "shop");
  world_.ask_for(1, {{"clientNamespaces", {"*"}}});
  EXPECT_TRUE(has(look_at("green", "shop").message, "name green explicitly"));
  EXPECT_TRUE(secret("green", "shop").is_null());
}

TEST_F(ClientReconcilerTest, FullAccessStaysWithinTheOwnersRulesAndEndsWithTheClient) {
  allow_rules(R"([{"namespaces": ["green"], "prefix": "", "access": "ReadWrite"},
                  {"namespaces": ["red"], "prefix": "/red/", "access": "ReadWrite"}])");
  for (const char* space : {"green", "red"}) ask_full(space, "shop");
  EXPECT_TRUE(look_at("green", "shop").ready);
  EXPECT_TRUE(may("green/shop", writing, "anything"));
  EXPECT_TRUE(has(look_at("red", "shop").message, "does not let namespace red"));
  EXPECT_FALSE(may("red/shop", reading, "anything"));
  world_.kube.erase(resources::aspen_clients, {"green", "shop"});
  reconcile();
  EXPECT_FALSE(may("green/shop", reading, "anything"));
}

TEST_F(ClientReconcilerTest, AClientOfTheFormerReleaseKeepsItsAccess) {
  inherit("shop");
  const Json before = secret("blue", "shop");
  // The upgrade finds the cluster deleted.
  const Json cluster = world_.kube.get(resources::aspen_clusters, world_.key);
  world_.kube.erase(resources::aspen_clusters, world_.key);
  EXPECT_FALSE(look_at("blue", "shop").ready);
  world_.kube.put(resources::aspen_clusters, cluster);
  const api::Client::Status status = look_at("blue", "shop");
  EXPECT_TRUE(status.ready && has(status.message, "keeps the full access"));
  EXPECT_EQ(status.access, api::Client::Access::full);
  EXPECT_EQ(secret("blue", "shop"), before);
  world_.clock.advance(std::chrono::hours(24 * 70));
  EXPECT_GT(look_at("blue", "shop").not_after, status.not_after);
  world_.kube.erase(resources::secrets, {"blue", "c-ca"});
  reconcile();
  static_cast<void>(world_.pass());
  EXPECT_TRUE(look_at("blue", "shop").ready);
  EXPECT_EQ(read_secret(secret("blue", "shop"))->authorities,
            read_secret(secret("blue", "c-ca"))->authorities);
  allow();
  EXPECT_EQ(look_at("blue", "shop").legacy_access_to, "");
}

TEST_F(ClientReconcilerTest, ATenantCannotPassForAClientOfTheFormerRelease) {
  for (const char* name : {"moved", "other", "copy"}) inherit(name);
  // The certificate of another client, and a client that comes from another cluster.
  Json copy = secret("blue", "copy");
  copy["data"] = secret("blue", "other")["data"];
  world_.kube.put(resources::secrets, copy);
  edit_client("blue", "moved", R"({"status": {"access": "Full", "legacyAccessTo": "blue/d"}})");
  // A new client has no status, whatever its Secret holds.
  edit_client("blue", "other", R"({"status": null})");
  world_.clock.advance(std::chrono::hours(24 * 70));
  for (const char* name : {"copy", "moved", "other"}) {
    const Json before = secret("blue", name);
    EXPECT_TRUE(has(look_at("blue", name).message, "is not renewed")) << name;
    EXPECT_EQ(secret("blue", name), before);
  }
}

TEST_F(ClientReconcilerTest, AccessEndsAlsoIfTheClusterComesBackWithoutSpecAuth) {
  allow();
  for (const char* name : {"gone", "kept"}) ask_access("green", name, {{"/green/", "Read"}});
  reconcile();
  world_.kube.erase(resources::aspen_clients, {"green", "gone"});
  world_.ask_for(1, {{"clientNamespaces", {"green"}}});
  world_.nodes.reports.begin()->second.auth_enforced = true;
  static_cast<void>(world_.pass());
  ask_access("green", "new", {{"/green/", "Read"}});
  reconcile();
  EXPECT_TRUE(may("green/kept", reading, "/green/a"));
  EXPECT_FALSE(may("green/gone", reading, "/green/a") || may("green/new", reading, "/green/a"));
}

TEST_F(ClientReconcilerTest, ACAThatOutlivesItsVolumesStartsNoEmptyCluster) {
  allow();
  static_cast<void>(world_.pass());
  world_.orphan_and_apply_again();
  for (const ApiResource* kind :
       {&resources::stateful_sets, &resources::pods, &resources::claims}) {
    for (const Json& each : world_.kube.all(*kind)) world_.kube.erase(*kind, namespaced_name(each));
  }
  const auto starts = [this] {
    for (int i = 0; i < 6; ++i) static_cast<void>(world_.pass());
    return !world_.kube.get(resources::stateful_sets, world_.key).is_null();
  };
  EXPECT_FALSE(starts()) << "with spec.auth";
  world_.ask_for(1);
  EXPECT_FALSE(starts());
  EXPECT_TRUE(has(world_.condition("Degraded").message, "delete the Secret"));
  world_.kube.erase(resources::secrets, {"blue", "c-ca"});
  EXPECT_TRUE(starts());
}

TEST_F(ClientReconcilerTest, ARefusedChangeHoldsUpOnlyItsOwnClient) {
  allow();
  ask_access("green", "shop", {{"/green/", "Read"}});
  ask_access("red", "shop", {{"/red/", "Read"}});
  world_.nodes.refused_user = "c-client";
  EXPECT_FALSE(look_at("red", "shop").ready);
  EXPECT_FALSE(world_.nodes.policy.enabled()) << "the operator would lock itself out";
  ask_access("green", "web", {{"/green/", "Read"}});
  ask_access("red", "web", {{"/red/", "Read"}});
  world_.nodes.refused_user = "green/web";
  EXPECT_TRUE(has(look_at("green", "web").message, "too many roles"));
  EXPECT_TRUE(look_at("red", "web").ready);
  EXPECT_TRUE(world_.nodes.policy.enabled() && may("red/web", reading, "/red/a"));
}

TEST_F(ClientReconcilerTest, APausedClusterWithdrawsAccessAndGrantsNone) {
  allow();
  for (const char* name : {"gone", "less"}) ask_access("green", name, {{"/green/", "ReadWrite"}});
  ask_access("green", "other", {{"/green/", "Write"}});
  reconcile();
  Json spec = world_.cluster().asked;
  spec["paused"] = true;
  world_.ask_for(1, spec);
  world_.kube.erase(resources::aspen_clients, {"green", "gone"});
  for (const char* name : {"less", "other", "new"})
    ask_access("green", name, {{"/green/", "Read"}});
  EXPECT_TRUE(look_at("green", "less").ready);
  EXPECT_TRUE(has(look_at("green", "new").message, "paused"));
  EXPECT_FALSE(may(green_app, writing, "/green/a"));
  EXPECT_TRUE(may("green/less", reading, "/green/a"));
  for (const char* user : {"green/gone", "green/other", "green/new"}) {
    EXPECT_FALSE(may(user, reading, "/green/a")) << user;
  }
}

TEST_F(ClientReconcilerTest, AClientThatCannotLogInIsNotReady) {
  allow({{"enabled", false}});
  ask_full("green", "shop", {{"serviceAccountName", "app"}});
  ask_full("blue", "plain");
  EXPECT_TRUE(has(look_at("green", "shop").message, "service accounts cannot log in"));
  EXPECT_FALSE(secret("green", "shop").is_null());
  EXPECT_TRUE(look_at("blue", "plain").ready);
  world_.ask_for(1);
  world_.nodes.reports.begin()->second.auth_enforced = true;
  static_cast<void>(world_.pass());
  EXPECT_TRUE(has(look_at("blue", "plain").message, "has no spec.auth"));
}

TEST_F(ClientReconcilerTest, ItsSecretIsAdoptedWhenItHasNoOwner) {
  ask_full("blue", "shop");
  reconcile();
  world_.orphan_and_apply_again();
  EXPECT_TRUE(look_at("blue", "shop").ready);
  EXPECT_EQ(secret("blue", "shop")["metadata"]["ownerReferences"][0]["name"], "shop");
}

TEST_F(ClientReconcilerTest, SomebodyElsesSecretIsLeftAlone) {
  const Json foreign = world_.kube.put(resources::secrets,
                                       {{"metadata", {{"namespace", "blue"}, {"name", "shop"}}}});
  ask_full("blue", "shop");
  EXPECT_TRUE(has(look_at("blue", "shop").message, "does not belong to this AspenClient"));
  EXPECT_EQ(secret("blue", "shop"), foreign);
}

TEST_F(ClientReconcilerTest, TheCertificateIsRenewedBeforeItEndsAndWithAnotherCA) {
  ask_full("blue", "shop");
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
  world_.look();
  static_cast<void>(reconciler_.reconcile({"blue", "d"}, {}));
  EXPECT_EQ(look_at("blue", "x").message, "there is no AspenCluster blue/d");
  ask_full("blue", "plain");
  world_.ask_for(1, {{"tls", {{"mode", "Disabled"}}}});
  EXPECT_TRUE(has(look_at("blue", "plain").message, "has TLS disabled"));
}

TEST_F(ClientReconcilerTest, OfTwoClientsThatNameOneSecretTheFirstKeepsIt) {
  for (const char* name : {"a", "b"}) ask_full("blue", name, {{"secretName", "kv"}});
  EXPECT_TRUE(look_at("blue", "a").ready);
  const Json first = secret("blue", "kv");
  EXPECT_TRUE(has(look_at("blue", "b").message, "does not belong to this AspenClient"));
  EXPECT_EQ(secret("blue", "kv"), first);
}

TEST_F(ClientReconcilerTest, RestsWithoutClientsAndWritesNothingWithoutTheLease) {
  reconcile();
  EXPECT_EQ(result_.again, Duration());
  world_.kube.forget_calls();
  ask_full("blue", "shop");
  world_.leads = false;
  reconcile();
  EXPECT_TRUE(world_.kube.writes().empty()) << world_.kube.writes().front();
}

TEST_F(ClientReconcilerTest, TheRolesOfANamespaceThatWasNotListedAreLeftAlone) {
  allow();
  ask_access("green", "shop", {{"/green/", "Read"}});
  reconcile();
  const plan::ClientGrants none{{}, [](const std::string& space) { return space == "red"; }};
  EXPECT_TRUE(plan::plan_access(world_.cluster(), world_.nodes.policy, none).empty());
}

TEST_F(ClientReconcilerTest, AnOldSecretGetsNoCertificateOfAClusterThatHasYetToEnableAuth) {
  ask_full("blue", "shop");
  reconcile();
  const Json before = secret("blue", "shop");
  world_.kube.erase(resources::secrets, {"blue", "c-ca"});
  allow();
  static_cast<void>(world_.pass());
  world_.nodes.refused_change = auth::Change::Kind::enable;
  EXPECT_FALSE(look_at("blue", "shop").ready);
  EXPECT_EQ(secret("blue", "shop"), before);
}

constexpr const char* limited_rules = R"([
    {"namespaces": ["*"], "prefix": "/{namespace}/", "access": "ReadWrite",
     "limits": {"maxKeys": 5, "maxBytes": "2Mi", "maxLeases": 3}},
    {"namespaces": ["red"], "prefix": "/{namespace}/", "access": "ReadWrite",
     "limits": {"maxKeys": 9}}])";

TEST_F(ClientReconcilerTest, TheLimitsOfANamespaceHoldWhateverItDoesWithItsClients) {
  allow_rules(limited_rules);
  ask_access("green", "shop", {{"/green/", "ReadWrite"}});
  ask_access("red", "shop", {{"/red/", "ReadWrite"}});
  reconcile();
  const auth::Role role = *world_.nodes.policy.role("aspenlimit:green:/green/");
  EXPECT_EQ(role.limits, (auth::Limits{"/green/", 2U << 20U, 5, 3}));
  EXPECT_EQ(max_keys("red/shop"), 9U);
  // Another client takes over the service account in the same reconcile.
  world_.kube.erase(resources::aspen_clients, {"green", "shop"});
  ask_access("green", "web", {{"/green/web/", "ReadWrite"}});
  reconcile();
  for (const char* user : {"green/web", green_app}) EXPECT_EQ(max_keys(user), 5U) << user;
  world_.kube.erase(resources::aspen_clients, {"green", "web"});
  reconcile();
  EXPECT_EQ(world_.nodes.policy.user(green_app), nullptr);
  EXPECT_EQ(*world_.nodes.policy.role(role.name), role);
  allow();
  reconcile();
  EXPECT_EQ(world_.nodes.policy.role(role.name), nullptr);
  EXPECT_EQ(max_keys("red/shop"), 0U);
}

TEST_F(ClientReconcilerTest, NoAccessIsGrantedWhileItsLimitsCannotBeSet) {
  allow_rules(limited_rules);
  for (const char* name : {"a", "b"}) ask_access("green", name, {{"/green/", "ReadWrite"}});
  world_.nodes.refused_change = auth::Change::Kind::set_limits;
  EXPECT_FALSE(look_at("green", "b").ready);
  EXPECT_FALSE(may("green/b", writing, "/green/a") || may(green_app, writing, "/green/a"));
  EXPECT_TRUE(result_.failed);
}

TEST_F(ClientReconcilerTest, AQuotaNeverCountsTheKeysOfOtherNamespaces) {
  allow_rules(R"([
      {"namespaces": ["*"], "prefix": "/{namespace}/", "access": "Write", "limits": {"maxKeys": 5}},
      {"namespaces": ["*"], "prefix": "/apps/{namespace}/", "access": "Write"}])");
  ask_access("apps", "a", {{"/apps/X/", "Write"}});
  EXPECT_FALSE(look_at("apps", "a").ready);
  EXPECT_FALSE(may("apps/a", writing, "/apps/X/a"));
  EXPECT_TRUE(world_.nodes.policy.quotas_of("/apps/shop/a").empty());
}

TEST_F(ClientReconcilerTest, ALimitThatAnAdministratorHasSetOutlivesTheClient) {
  allow();
  ask_access("green", "shop", {{"/green/", "ReadWrite"}});
  reconcile();
  const std::string role = "aspenclient:green/shop";
  ASSERT_TRUE(world_.nodes.change_auth(
      {}, {.kind = auth::Change::Kind::set_limits, .role = role, .limits = {"/green/", 0, 1}}));
  world_.kube.erase(resources::aspen_clients, {"green", "shop"});
  reconcile();
  EXPECT_TRUE(world_.nodes.policy.role(role)->permissions.empty());
  ask_access("green", "shop", {{"/green/", "ReadWrite"}});
  reconcile();
  EXPECT_EQ(max_keys("green/shop"), 1U);
}

TEST_F(ClientReconcilerTest, AStandbyServesClientsWithoutTheOperatorsOwnUser) {
  allow();
  ask_access("green", "shop", {{"/green/", "Read"}});
  ASSERT_TRUE(look_at("green", "shop").ready);
  ASSERT_TRUE(world_.nodes.change_auth({}, {auth::Change::Kind::delete_user, "c-client"}));
  world_.kube.erase(resources::secrets, {"green", "shop"});
  Json cluster = world_.kube.get(resources::aspen_clusters, world_.key);
  cluster["status"]["standby"]["role"] = "Standby";
  world_.kube.put(resources::aspen_clusters, cluster);
  ask_access("green", "unknown", {{"/green/", "Read"}});
  EXPECT_TRUE(look_at("green", "shop").ready);
  EXPECT_FALSE(secret("green", "shop").is_null());
  EXPECT_TRUE(secret("green", "unknown").is_null());
}

TEST_F(ClientReconcilerTest, HasAnUnavailableClusterCheckedAgain) {
  allow();
  world_.nodes.reports.clear();
  for (int i = 0; i < 3; ++i) world_.pass();
  ASSERT_FALSE(world_.cluster().status.may_serve());
  world_.woken.clear();
  reconcile();
  ASSERT_EQ(world_.woken.size(), 1U);
  EXPECT_EQ(world_.woken[0].kind, WorkKind::cluster);
}

}  // namespace
}  // namespace aspen::control
