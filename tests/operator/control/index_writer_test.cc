// Goal: members refuse the certificates of every client that is not entitled to them, whatever
// happens to the cluster, the operator or one of the two Secrets that record them.
#include "operator/control/index_writer.h"

#include <gtest/gtest.h>

#include "node/base/base64.h"
#include "operator/control/revocation.h"
#include "operator/plan/enforcement.h"
#include "tests/operator/control/client_fixture.h"

namespace aspen::control {
namespace {

class RevocationTest : public ClientReconcilerTest {
 protected:
  [[nodiscard]] std::string serial_of(const std::string& space, const std::string& name) {
    const std::string pem = read_secret(secret(space, name)).value().pair.certificate;
    return world_.authority.inspect(pem).value().serial;
  }
  [[nodiscard]] bool is_revoked(const std::string& serial) const {
    plan::CertificateIndex index;
    index.merge(read_secret(secret("blue", "c-ca")).value().index);
    return has(to_text(Json(index.revoked())), serial);
  }
  // After a reconcile of the cluster.
  [[nodiscard]] bool members_refuse(const std::string& serial) {
    static_cast<void>(world_.pass());
    const std::string list = text_field(secret("blue", "c-crl"), {"data", "crl.pem"});
    return has(decode_base64(list).value(), serial);
  }
  void edit_secret(const std::string& name, const char* patch) {
    Json object = secret("blue", name);
    object.merge_patch(Json::parse(patch));
    world_.kube.put(resources::secrets, object);
  }
  void mount(const char* volume) {
    Json pod = world_.kube.get(resources::pods, {"blue", "c-0"});
    pod["spec"]["volumes"] = Json::array({{{"name", volume}}});
    world_.kube.put(resources::pods, pod);
  }
  void mount_in_template(const char* volume) {
    Json set = world_.kube.get(resources::stateful_sets, world_.key);
    set["spec"]["template"]["spec"]["volumes"] = Json::array({{{"name", volume}}});
    world_.kube.put(resources::stateful_sets, set);
  }
  // With the template that a reconcile of the cluster writes.
  void restart_pod() {
    static_cast<void>(world_.pass());
    const Json set = world_.kube.get(resources::stateful_sets, world_.key);
    Json pod = world_.kube.get(resources::pods, {"blue", "c-0"});
    pod.merge_patch(set["spec"]["template"]);
    world_.kube.put(resources::pods, pod);
  }
  void report_authentication(bool enforced) {
    world_.nodes.reports.begin()->second.auth_enforced = enforced;
    world_.clock.advance(std::chrono::minutes(1));
    static_cast<void>(world_.pass());
  }
  void ask_for_auth(bool enabled) {
    world_.ask_for(1, {{"clientNamespaces", {"green"}}, {"auth", {{"enabled", enabled}}}});
  }
  // By blue/c, after a reconcile of the cluster that the client names.
  [[nodiscard]] bool is_held(const char* name, const char* cluster = "c") {
    for (int i = 0; i < 2; ++i) {
      world_.look();
      result_ =
          ClientReconciler(world_.ports()).reconcile({"blue", cluster}, world_.source.get_token());
    }
    const Json client = world_.kube.get(resources::aspen_clients, {"green", name});
    return revocation_finalizers(client).contains(world_.key);
  }
  // As the garbage collector does it.
  void delete_client(const std::string& space, const std::string& name) {
    world_.kube.erase(resources::aspen_clients, {space, name});
    world_.kube.erase(resources::secrets, {space, name});
  }
  void reconcile_after_restart() {
    world_.look();
    result_ = ClientReconciler(world_.ports()).reconcile(world_.key, world_.source.get_token());
  }
};

TEST_F(RevocationTest, TheCertificatesOfADeletedClientStayRevokedForItsSuccessor) {
  ask_full("blue", "shop");
  reconcile();
  const std::string first = serial_of("blue", "shop");
  world_.kube.erase(resources::secrets, {"blue", "shop"});
  reconcile();
  const std::string second = serial_of("blue", "shop");
  EXPECT_FALSE(is_revoked(first) || is_revoked(second));
  delete_client("blue", "shop");
  ask_full("blue", "shop");
  reconcile_after_restart();
  EXPECT_TRUE(is_revoked(first) && is_revoked(second));
  EXPECT_FALSE(is_revoked(serial_of("blue", "shop")));
}

TEST_F(RevocationTest, AClientIsRevokedWhileItsClusterIsAbsentOrRefusesItsNamespace) {
  world_.ask_for(1, {{"clientNamespaces", {"green"}}});
  for (const char* name : {"shop", "web"}) ask_full("green", name);
  reconcile();
  const std::string shop = serial_of("green", "shop");
  const std::string web = serial_of("green", "web");
  world_.kube.erase(resources::aspen_clusters, world_.key);
  delete_client("green", "shop");
  reconcile_after_restart();
  EXPECT_TRUE(is_revoked(shop));
  EXPECT_FALSE(is_revoked(web));
  reconcile();
  EXPECT_TRUE(members_refuse(shop)) << "orphaned pods mount the list";
  world_.ask_for(1);
  reconcile();
  EXPECT_TRUE(is_revoked(web));
}

TEST_F(RevocationTest, OnlyAnEntitledClientGetsARevokedCertificateBack) {
  world_.ask_for(1, {{"clientNamespaces", {"green"}}});
  ask_full("green", "shop");
  reconcile();
  const std::string serial = serial_of("green", "shop");
  Json copy = secret("green", "shop");
  for (const char* name : {"ownerReferences", "uid", "resourceVersion"})
    copy["metadata"].erase(name);
  world_.ask_for(1);
  reconcile();
  ASSERT_TRUE(is_revoked(serial));
  world_.kube.erase(resources::aspen_clusters, world_.key);
  world_.kube.put(resources::secrets, copy);
  reconcile();
  EXPECT_TRUE(is_revoked(serial)) << "without a cluster";
  world_.ask_for(1, {{"clientNamespaces", {"*"}}});
  reconcile();
  EXPECT_TRUE(is_revoked(serial)) << "without the owner's consent";
  world_.ask_for(1, {{"clientNamespaces", {"green"}}});
  reconcile();
  EXPECT_FALSE(is_revoked(serial));
}

TEST_F(RevocationTest, ACertificateIsRevokedWithItsFullAccess) {
  report_authentication(false);
  ask_full("blue", "shop");
  reconcile();
  const std::string serial = serial_of("blue", "shop");
  edit_client("blue", "shop", R"({"spec": {"fullAccess": null}})");
  EXPECT_TRUE(has(look_at("blue", "shop").message, "is revoked"));
  EXPECT_TRUE(members_refuse(serial));
  edit_client("blue", "shop", R"({"status": {"access": null}})");
  EXPECT_FALSE(look_at("blue", "shop").ready) << "a rolled-back operator wrote that status";
  edit_client("blue", "shop", R"({"spec": {"fullAccess": true}})");
  EXPECT_TRUE(look_at("blue", "shop").ready);
  EXPECT_FALSE(members_refuse(serial));
}

TEST_F(RevocationTest, AnInheritedCertificateIsRecordedAndALostListIsRebuilt) {
  constexpr const char* without_index = R"({"data": {"clients.json": null}})";
  inherit("shop");
  const std::string serial = serial_of("blue", "shop");
  for (const char* name : {"c-ca", "c-crl"}) edit_secret(name, without_index);
  reconcile_after_restart();
  delete_client("blue", "shop");
  reconcile();
  edit_secret("c-ca", without_index);
  reconcile();
  world_.ask_for(1, {{"paused", true}});
  EXPECT_TRUE(members_refuse(serial));
  edit_secret("c-crl", R"({"data": {"crl.pem": ""}})");
  EXPECT_TRUE(members_refuse(serial));
  world_.kube.erase(resources::secrets, {"blue", "c-crl"});
  world_.begin_anew();
  EXPECT_TRUE(members_refuse(serial));
}

TEST_F(RevocationTest, AForeignSecretInThePlaceOfTheListChangesNoPod) {
  world_.kube.erase(resources::secrets, {"blue", "c-crl"});
  world_.kube.put(resources::secrets, {{"metadata", {{"namespace", "blue"}, {"name", "c-crl"}}}});
  const Json workload = world_.kube.get(resources::stateful_sets, world_.key);
  world_.ask_for(1, {{"version", "0.6.0"}});
  static_cast<void>(world_.pass());
  EXPECT_TRUE(has(world_.condition("Degraded").message, "Secret c-crl already exists"));
  EXPECT_EQ(world_.kube.get(resources::stateful_sets, world_.key), workload);
}

TEST_F(RevocationTest, NoCertificateIsIssuedWhileNoneCanBeRevoked) {
  refuse(world_, "/secrets/c-crl", 403);
  ask_full("blue", "first");
  for (int i = 0; i < 2; ++i) reconcile();
  const std::string serial = serial_of("blue", "first");
  delete_client("blue", "first");
  ask_full("blue", "shop");
  EXPECT_TRUE(has(look_at("blue", "shop").message, "Secret c-crl cannot be updated"));
  EXPECT_TRUE(secret("blue", "shop").is_null());
  world_.kube.fault = nullptr;
  reconcile();
  EXPECT_TRUE(is_revoked(serial));
  EXPECT_TRUE(look_at("blue", "shop").ready);
}

TEST_F(RevocationTest, EitherSecretRestoresTheIndexOfTheOther) {
  ask_full("blue", "shop");
  reconcile();
  const std::string serial = serial_of("blue", "shop");
  delete_client("blue", "shop");
  reconcile();
  for (const char* name : {"c-ca", "c-crl", "c-ca"}) {
    edit_secret(name, R"({"data": {"clients.json": null}})");
    EXPECT_TRUE(members_refuse(serial)) << name;
    reconcile_after_restart();
    EXPECT_TRUE(members_refuse(serial) && is_revoked(serial)) << name;
  }
}

TEST_F(RevocationTest, AnImmutableCaHindersNeitherRevocationNorGrant) {
  report_authentication(false);
  inherit("old");
  for (const char* name : {"c-ca", "c-crl"})
    edit_secret(name, R"({"data": {"clients.json": null}})");
  edit_secret("c-ca", R"({"immutable": true})");
  const Json data = secret("blue", "c-ca")["data"];
  ask_full("blue", "shop");
  reconcile_after_restart();
  const std::string old = serial_of("blue", "old");
  const std::string shop = serial_of("blue", "shop");
  delete_client("blue", "old");
  reconcile_after_restart();
  EXPECT_FALSE(result_.failed);
  EXPECT_EQ(secret("blue", "c-ca")["data"], data);
  world_.kube.erase(resources::secrets, {"blue", "c-crl"});
  world_.begin_anew();
  EXPECT_TRUE(members_refuse(old));
  EXPECT_FALSE(members_refuse(shop));
}

TEST_F(RevocationTest, AListThatCannotReachTheMembersDegradesTheCluster) {
  const auto is_degraded_by = [this](const char* cause) {
    static_cast<void>(world_.pass());
    return has(world_.condition("Degraded").message, cause);
  };
  world_.ask_for(1, {{"paused", true}});
  mount("config");
  ask_full("blue", "shop");
  reconcile();
  EXPECT_FALSE(is_degraded_by("paused"));
  delete_client("blue", "shop");
  reconcile();
  EXPECT_TRUE(is_degraded_by("resume the paused cluster"));
  edit_secret("c-crl", R"({"immutable": true})");
  EXPECT_TRUE(is_degraded_by("c-crl is immutable"));
}

TEST_F(RevocationTest, AClientOutlastsEveryPodThatAcceptsItsCertificate) {
  world_.ask_for(1, {{"clientNamespaces", {"green"}}});
  ask_full("green", "shop");
  ask("green", "idle", {{"clusterNamespace", "blue"}});
  mount("config");
  EXPECT_TRUE(is_held("shop"));
  EXPECT_FALSE(is_held("idle")) << "it has no certificate";
  const std::string serial = serial_of("green", "shop");
  world_.ask_for(1, {{"paused", true}});
  EXPECT_TRUE(is_held("shop")) << "without its namespace in the list, and without its Secret";
  edit_client("green", "shop", R"({"metadata": {"deletionTimestamp": "2031-04-01T12:30:00Z"}})");
  EXPECT_TRUE(is_held("shop") && is_revoked(serial));
  EXPECT_TRUE(has(look_at("green", "shop").message, "the deletion waits"));
  world_.kube.erase(resources::aspen_clusters, world_.key);
  EXPECT_TRUE(is_held("shop")) << "its pods were orphaned";
  mount("crl");
  EXPECT_FALSE(is_held("shop"));
}

TEST_F(RevocationTest, AClientIsHeldByTheClusterThatIssuedItsCertificate) {
  world_.ask_for(1, {{"clientNamespaces", {"green"}}});
  ask_full("green", "shop");
  edit_client("green", "shop", R"({"metadata": {"finalizers": ["example.org/other"]}})");
  mount("config");
  ASSERT_TRUE(is_held("shop"));
  edit_client("green", "shop", R"({"spec": {"cluster": "d"}})");
  EXPECT_TRUE(is_held("shop", "d"));
  edit_client("green", "shop", R"({"metadata": {"deletionTimestamp": "2031-04-01T12:30:00Z"}})");
  EXPECT_TRUE(is_held("shop", "d"));
  mount("crl");
  EXPECT_FALSE(is_held("shop", "d"));
  EXPECT_EQ(world_.kube.get(resources::aspen_clients, {"green", "shop"})["metadata"]["finalizers"],
            Json::array({"example.org/other"}));
}

TEST_F(RevocationTest, AClientIsHeldWithoutPodsAndWithoutTheCa) {
  world_.ask_for(1, {{"clientNamespaces", {"green"}}});
  ask_full("green", "shop");
  ASSERT_FALSE(is_held("shop"));
  world_.kube.erase(resources::secrets, {"blue", "c-ca"});
  world_.kube.erase(resources::pods, {"blue", "c-0"});
  mount_in_template("config");
  EXPECT_TRUE(is_held("shop"));
  edit_client("green", "shop", R"({"metadata": {"deletionTimestamp": "2031-04-01T12:30:00Z"}})");
  world_.kube.erase(resources::secrets, {"blue", "c-crl"});
  EXPECT_TRUE(is_held("shop"));
  mount_in_template("crl");
  EXPECT_FALSE(is_held("shop"));
}

TEST_F(RevocationTest, AClientIsHeldAlthoughAuthenticationIsEnforced) {
  world_.ask_for(1, {{"clientNamespaces", {"green"}}});
  ask_full("green", "shop");
  mount("config");
  ASSERT_TRUE(is_held("shop"));
  report_authentication(true);
  ASSERT_EQ(world_.condition(plan::auth_condition).status, api::Truth::yes);
  EXPECT_TRUE(is_held("shop"));
}

TEST_F(RevocationTest, AuthenticationStaysOnWhileAMemberAcceptsARevokedCertificate) {
  ask_for_auth(true);
  ask_full("green", "shop");
  mount("config");
  ASSERT_TRUE(is_held("shop") && world_.nodes.policy.enabled());
  report_authentication(true);
  edit_client("green", "shop", R"({"metadata": {"deletionTimestamp": "2031-04-01T12:30:00Z"}})");
  ask_for_auth(false);
  EXPECT_TRUE(is_held("shop") && world_.nodes.policy.enabled());
  restart_pod();
  EXPECT_FALSE(is_held("shop") || world_.nodes.policy.enabled());
}

TEST_F(RevocationTest, AuthenticationGoesOffOnceMembersHaveStartedWithoutLimitedCertificates) {
  ask_for_auth(true);
  ask("blue", "shop", Json::object());
  ask_full("blue", "web");
  reconcile();
  report_authentication(true);
  // As 0.5.0 left it.
  edit_client("blue", "shop", R"({"status": {"access": null}})");
  ask_for_auth(false);
  EXPECT_EQ(look_at("blue", "shop").legacy_access_to, "");
  EXPECT_TRUE(is_revoked(serial_of("blue", "shop")));
  reconcile();
  EXPECT_TRUE(world_.nodes.policy.enabled()) << "the kubelet may not have delivered the list";
  restart_pod();
  edit_client("blue", "web", R"({"spec": {"fullAccess": null}})");
  reconcile();
  EXPECT_TRUE(world_.nodes.policy.enabled()) << "that list lacks a certificate";
  restart_pod();
  reconcile();
  EXPECT_FALSE(world_.nodes.policy.enabled());
  const Json set = world_.kube.get(resources::stateful_sets, world_.key);
  report_authentication(false);
  static_cast<void>(world_.pass());
  EXPECT_EQ(world_.kube.get(resources::stateful_sets, world_.key)["spec"], set["spec"]);
}

TEST_F(RevocationTest, AnInheritedAccessIsRecordedWithoutTheCa) {
  report_authentication(false);
  inherit("shop");
  world_.kube.erase(resources::secrets, {"blue", "c-ca"});
  EXPECT_EQ(look_at("blue", "shop").legacy_access_to, "blue/c");
}

TEST_F(RevocationTest, ARevocationNeedsNoCa) {
  report_authentication(false);
  for (const char* name : {"deleted", "demoted", "kept"}) ask_full("blue", name);
  reconcile();
  const std::string deleted = serial_of("blue", "deleted");
  world_.ask_for(1, {{"paused", true}});
  world_.kube.erase(resources::secrets, {"blue", "c-ca"});
  delete_client("blue", "deleted");
  edit_client("blue", "demoted", R"({"spec": {"fullAccess": null}})");
  reconcile_after_restart();
  EXPECT_TRUE(members_refuse(deleted));
  EXPECT_TRUE(members_refuse(serial_of("blue", "demoted")));
  EXPECT_FALSE(members_refuse(serial_of("blue", "kept")));
  EXPECT_TRUE(secret("blue", "c-ca").is_null());
}

TEST_F(RevocationTest, MembersKeepTheirListWhenBothIndexesAreLost) {
  world_.ask_for(1, {{"paused", true}});
  for (const char* name : {"c-ca", "c-crl"}) world_.kube.erase(resources::secrets, {"blue", name});
  world_.begin_anew();
  static_cast<void>(world_.pass());
  reconcile_after_restart();
  ASSERT_FALSE(secret("blue", "c-crl").is_null());
  EXPECT_EQ(text_field(secret("blue", "c-crl"), {"data", "crl.pem"}), "");
}

TEST_F(RevocationTest, OnlyAMemberHoldsAClient) {
  world_.ask_for(1, {{"clientNamespaces", {"green"}}});
  ask_full("green", "shop");
  const Json labels = {{"aspen.io/cluster", "c"}};
  world_.kube.put(resources::pods,
                  {{"metadata", {{"namespace", "blue"}, {"name", "shell"}, {"labels", labels}}},
                   {"spec", {{"volumes", Json::array({{{"name", "token"}}})}}}});
  EXPECT_FALSE(is_held("shop"));
}

TEST_F(RevocationTest, AClientThatIsFirstSeenWithoutTheCaStaysRevokedOnceThatIsBack) {
  world_.ask_for(1, {{"clientNamespaces", {"green"}}});
  ask_full("green", "shop");
  reconcile();
  const std::string serial = serial_of("green", "shop");
  edit_secret("c-ca", R"({"data": {"clients.json": null}})");
  Json ca = secret("blue", "c-ca");
  for (const char* name : {"uid", "resourceVersion"}) ca["metadata"].erase(name);
  for (const char* name : {"c-ca", "c-crl"}) world_.kube.erase(resources::secrets, {"blue", name});
  world_.ask_for(1, {{"clientNamespaces", {"green"}}, {"paused", true}});
  world_.begin_anew();
  static_cast<void>(world_.pass());
  mount("config");
  EXPECT_TRUE(is_held("shop"));
  delete_client("green", "shop");
  world_.kube.erase(resources::aspen_clusters, world_.key);
  world_.kube.erase(resources::secrets, {"blue", "c-peer-tls"});
  reconcile_after_restart();
  world_.kube.put(resources::secrets, ca);
  reconcile_after_restart();
  EXPECT_TRUE(is_revoked(serial));
  EXPECT_TRUE(
      has(decode_base64(text_field(secret("blue", "c-crl"), {"data", "crl.pem"})).value(), serial));
}

TEST_F(RevocationTest, AClientIsHeldUntilItsRevocationIsSaved) {
  world_.ask_for(1, {{"clientNamespaces", {"green"}}});
  ask_full("green", "shop");
  mount("config");
  ASSERT_TRUE(is_held("shop"));
  refuse(world_, "/secrets/c-crl", 403);
  edit_client("green", "shop", R"({"metadata": {"deletionTimestamp": "2031-04-01T12:30:00Z"}})");
  mount("crl");
  EXPECT_TRUE(is_held("shop"));
  world_.kube.fault = nullptr;
  EXPECT_FALSE(is_held("shop"));
}

TEST_F(RevocationTest, AnInheritedAccessEndsWithTheFieldThatReplacedIt) {
  report_authentication(false);
  inherit("shop");
  ASSERT_EQ(look_at("blue", "shop").legacy_access_to, "blue/c");
  edit_client("blue", "shop", R"({"spec": {"fullAccess": true}})");
  EXPECT_TRUE(look_at("blue", "shop").ready);
  edit_client("blue", "shop", R"({"spec": {"fullAccess": null}})");
  EXPECT_FALSE(look_at("blue", "shop").ready);
  EXPECT_TRUE(members_refuse(serial_of("blue", "shop")));
}

TEST_F(RevocationTest, WithoutAuthenticationAFullIndexStopsNewCertificatesButNoRenewal) {
  ask_full("blue", "old");
  const std::int64_t end = look_at("blue", "old").not_after;
  plan::CertificateIndex index;
  for (std::size_t i = 0; i < plan::full_access_certificates_max; ++i)
    index.record({}, {std::to_string(i), "ca", end});
  const Json patch = {{"data", {{certificate_index_key, encode_base64(index.to_text())}}}};
  edit_secret("c-crl", patch.dump().c_str());
  ask_full("blue", "new");
  EXPECT_TRUE(has(look_at("blue", "new").message, "too many"));
  EXPECT_TRUE(secret("blue", "new").is_null());
  world_.clock.advance(std::chrono::hours(24 * 70));
  EXPECT_GT(look_at("blue", "old").not_after, end);
}

}  // namespace
}  // namespace aspen::control
