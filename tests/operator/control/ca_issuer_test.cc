// A cluster whose CA an issuer of cert-manager signs, as passes see to it.
#include "operator/control/ca_issuer.h"

#include <gtest/gtest.h>

#include "operator/control/observe.h"
#include "tests/operator/control/text_issuer.h"

namespace aspen::control {
namespace {

class Issuer : public testing::Test {
 protected:
  SecretContent secret(const char* name) const {
    return read_secret(world_.kube.get(resources::secrets, {"blue", name})).value();
  }
  // Passes until nothing follows any more; nodes take their files.
  void rest() {
    for (int i = 0; i < 5; ++i) EXPECT_FALSE(world_.pass().failed);
    world_.take_files();
  }
  // All steps of an exchange.
  void exchange() {
    for (int i = 0; i < 4; ++i) {
      rest();
      world_.clock.advance(std::chrono::hours(25));
    }
    rest();
  }
  void annotate(const char* wish) {
    Json object = world_.kube.get(resources::aspen_clusters, world_.key);
    object["metadata"]["annotations"][api::renew_ca_annotation] = wish;
    world_.kube.put(resources::aspen_clusters, object);
  }
  // A cluster whose CA the issuer signed; gives the CA.
  std::string form() {
    world_.form(3);
    world_.ask_for(3, TextIssuer::wish());
    rest();
    std::string ca = issuer_.sign();
    exchange();
    EXPECT_TRUE(signs(ca));
    world_.kube.forget_calls();
    return ca;
  }
  // The CA of the cluster is the one that the issuer signed with this certificate.
  bool signs(const std::string& issued) const {
    return secret("c-ca").pair.certificate.ends_with(issued);
  }
  std::string told(const char* type = "Degraded") {
    const api::Condition condition = world_.condition(type);
    return condition.reason + ": " + condition.message;
  }
  bool tells(const std::string& words) { return told().find(words) != std::string::npos; }

  PassWorld world_;
  TextIssuer issuer_{world_};
};

// Goal: pods start with certificates of the issuer's CA, and before there is one nothing starts.
TEST_F(Issuer, SignsTheFirstCa) {
  world_.ask_for(3, TextIssuer::wish());
  for (int i = 0; i < 5; ++i) {
    EXPECT_FALSE(world_.pass().failed);
    world_.control();
    world_.clock.advance(std::chrono::seconds(5));
  }
  EXPECT_TRUE(world_.kube.all(resources::secrets).empty());
  EXPECT_TRUE(world_.kube.all(resources::stateful_sets).empty());
  EXPECT_TRUE(tells("CANotIssued: Issuer company has not signed the CA")) << told();
  const Json asked = issuer_.certificate();
  EXPECT_EQ(asked["spec"]["isCA"], true);
  EXPECT_EQ(asked["spec"]["issuerRef"],
            Json({{"name", "company"}, {"kind", "Issuer"}, {"group", "cert-manager.io"}}));
  EXPECT_FALSE(is_owned_by(asked, world_.cluster().uid)) << "it outlives the cluster, as its CA";

  const std::string ca = issuer_.sign();
  for (int i = 0; i < 10 && world_.nodes.changes.empty(); ++i) {
    EXPECT_FALSE(world_.pass().failed);
    world_.control();
  }
  world_.run_nodes(3);
  rest();
  EXPECT_EQ(world_.condition("Ready").status, api::Truth::yes) << told("Ready");
  EXPECT_TRUE(signs(ca));
  EXPECT_EQ(secret("c-ca").authorities + ca, secret("c-ca").pair.certificate)
      << "others whom the issuer signed are nobody here";
  for (const char* leaf : {"c-peer-tls", "c-client-tls"}) {
    EXPECT_EQ(secret(leaf).authorities, secret("c-ca").authorities);
    EXPECT_TRUE(secret(leaf).pair.certificate.ends_with(ca)) << "for those who trust its root";
  }
  EXPECT_TRUE(world_.events_of("CAAnnounced").empty()) << "nothing was exchanged";
  const std::string uid = text_field(issuer_.certificate(), {"metadata", "uid"});
  EXPECT_TRUE(is_owned_by(issuer_.secret(), uid)) << "it goes with the Certificate";
}

// Goal: who is asked for later takes over by the steps, is renewed by them, and is left by them.
TEST_F(Issuer, TakesOverAndIsLeftByTheStepsOfAnExchange) {
  world_.form(3);
  const std::string own = secret("c-ca").pair.certificate;
  world_.ask_for(3, TextIssuer::wish());
  rest();
  EXPECT_EQ(secret("c-ca").pair.certificate, own);
  const std::string first = issuer_.sign();
  rest();
  EXPECT_EQ(world_.events_of("CAAnnounced").size(), 1U);
  EXPECT_EQ(secret("c-ca").pair.certificate, own) << "it signs until all know the new one";
  exchange();
  EXPECT_TRUE(signs(first));
  EXPECT_EQ(secret("c-peer-tls").authorities + first, secret("c-ca").pair.certificate);
  EXPECT_EQ(world_.events_of("CARenewed").size(), 1U);

  const std::string second = issuer_.sign();
  exchange();
  EXPECT_TRUE(signs(second));
  EXPECT_EQ(secret("c-peer-tls").authorities + second, secret("c-ca").pair.certificate);
  EXPECT_EQ(world_.condition("Degraded").status, api::Truth::no) << told();

  world_.ask_for(3);
  exchange();
  EXPECT_EQ(world_.authority.inspect(secret("c-ca").pair.certificate)->common_name, "c-ca");
  EXPECT_EQ(secret("c-ca").authorities, secret("c-ca").pair.certificate);
  EXPECT_TRUE(issuer_.certificate().is_null());
  EXPECT_EQ(text_field(issuer_.secret(), {"data", "tls.key"}), "") << "it signs nothing";
}

// Goal: the annotation asks cert-manager, once, and the exchange waits for its answer.
TEST_F(Issuer, IsAskedForAnotherCaByTheAnnotation) {
  const std::string ca = form();
  const std::string name = text_field(issuer_.certificate(), {"spec", "commonName"});
  annotate("now");
  exchange();
  EXPECT_TRUE(signs(ca));
  EXPECT_NE(text_field(issuer_.certificate(), {"spec", "commonName"}), name);
  EXPECT_TRUE(tells("cert-manager has not processed it yet")) << told();
  const std::string next = issuer_.sign();
  exchange();
  EXPECT_TRUE(signs(next));
  exchange();
  EXPECT_EQ(world_.events_of("CARenewed").size(), 2U) << "the first was for the issuer itself";
}

// Goal: what a client read of ca.crt stays valid, unless somebody asks for another CA.
TEST_F(Issuer, KeepsTheKeyAndNameOfTheCaUntilAnotherIsAskedFor) {
  form();
  const std::string key = secret("c-ca").pair.key;
  const Json asked = issuer_.certificate()["spec"];
  const std::string renewed = issuer_.sign();
  exchange();
  EXPECT_TRUE(signs(renewed));
  EXPECT_EQ(secret("c-ca").pair.key, key);
  world_.orphan_and_apply_again();
  exchange();
  EXPECT_EQ(issuer_.certificate()["spec"], asked);
  annotate("now");
  rest();
  issuer_.sign();
  exchange();
  EXPECT_NE(secret("c-ca").pair.key, key);
  EXPECT_EQ(issuer_.certificate()["spec"]["privateKey"]["rotationPolicy"], "Never");
}

TEST_F(Issuer, ItsCertificateGoesWithTheClusterOnlyOnRequestEvenIfPaused) {
  form();
  Json spec = TextIssuer::wish();
  spec["storage"]["whenDeleted"] = "Delete";
  world_.ask_for(3, spec);
  rest();
  EXPECT_TRUE(is_owned_by(issuer_.certificate(), world_.cluster().uid));
  spec.erase("storage");
  spec["paused"] = true;
  world_.ask_for(3, spec);
  rest();
  EXPECT_FALSE(is_owned_by(issuer_.certificate(), world_.cluster().uid));
}

TEST_F(Issuer, IsNotLookedAtInEachPass) {
  form();
  for (int i = 0; i < 9; ++i) {
    rest();
    world_.clock.advance(std::chrono::seconds(30));
  }
  EXPECT_TRUE(world_.kube.writes().empty()) << world_.kube.writes().front();
  EXPECT_LE(world_.kube.reads(), 1);
  world_.kube.erase(resources::certificates, issuer_.place);
  world_.clock.advance(std::chrono::minutes(5));
  rest();
  EXPECT_FALSE(issuer_.certificate().is_null()) << "what somebody took away is made again";
}

// Goal: a Kubernetes without cert-manager, or without the rights, harms no cluster that exists.
TEST_F(Issuer, OfAKubernetesWithoutCertManagerIsTold) {
  world_.form(3);
  world_.kube.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (request.path.find("/cert-manager.io/") == std::string::npos) return std::nullopt;
    KubeReply reply;
    reply.status = 404;
    reply.body = "404 page not found\n";
    return reply;
  };
  world_.ask_for(3, TextIssuer::wish());
  for (int i = 0; i < 9; ++i) {
    rest();
    world_.clock.advance(std::chrono::seconds(10));
  }
  EXPECT_TRUE(tells("CANotIssued: spec.tls.issuerRef needs cert-manager")) << told();
  EXPECT_EQ(world_.condition("Ready").status, api::Truth::yes) << "its own CA signs on";
  EXPECT_EQ(world_.events_of("CANotIssued").size(), 1U) << "once, not with each pass";
  world_.ask_for(5, TextIssuer::wish());
  rest();
  EXPECT_EQ(world_.kube.get(resources::stateful_sets, world_.key)["spec"]["replicas"], 5);
}

TEST_F(Issuer, ThatIsMissingIsNamedInItsWords) {
  world_.form(1);
  world_.ask_for(1, TextIssuer::wish("nobody"));
  rest();
  issuer_.say("False", "Issuing certificate as Secret does not exist");
  const auto request = [this](const char* name, const char* made, const char* words) {
    world_.kube.put(
        resources::certificate_requests,
        {{"metadata",
          {{"namespace", "blue"},
           {"name", name},
           {"creationTimestamp", made},
           {"labels", {{cluster_label, "c"}}},
           {"annotations", {{"cert-manager.io/certificate-name", "c-issued-ca"}}}}},
         {"status",
          {{"conditions",
            Json::array({{{"type", "Approved"}, {"status", "True"}, {"message", "yes"}},
                         {{"type", "Ready"}, {"status", "False"}, {"message", words}}})}}}});
  };
  request("b", "2031-04-01T12:00:01Z", "Referenced \"Issuer\" not found");
  request("a", "2031-04-01T12:00:00Z", "an older one");
  for (int i = 0; i < 9; ++i) {
    rest();
    world_.clock.advance(std::chrono::seconds(10));
  }
  EXPECT_TRUE(tells("CANotIssued: Issuer nobody")) << told();
  EXPECT_TRUE(tells("Referenced \"Issuer\" not found")) << told();
  EXPECT_EQ(world_.condition("Ready").status, api::Truth::yes) << "its own CA signs on";
}

// Goal: what nodes could not use never replaces what they use.
TEST_F(Issuer, WhoseCaCannotBeUsedIsTold) {
  const std::string ca = form();
  const auto waits = [this](const std::string& words) {
    for (int i = 0; i < 9; ++i) {
      rest();
      world_.clock.advance(std::chrono::seconds(10));
    }
    EXPECT_TRUE(tells("CANotIssued: The CA that Issuer company signed")) << told();
    EXPECT_TRUE(tells(words)) << told();
  };
  world_.authority.limit = "path length constraint exceeded";
  issuer_.sign();
  waits("path length constraint exceeded");
  world_.authority.limit = nullptr;
  issuer_.put({{"tls.crt", "nonsense"}, {"tls.key", "k"}});
  waits("no certificate");
  EXPECT_TRUE(signs(ca));
  const std::string next = issuer_.sign();
  exchange();
  EXPECT_TRUE(signs(next));
  EXPECT_EQ(world_.condition("Degraded").status, api::Truth::no) << told();
}

TEST_F(Issuer, WritesOverNobodysSecret) {
  world_.form(1);
  const Json theirs = world_.kube.put(
      resources::secrets,
      {{"metadata", {{"namespace", "blue"}, {"name", "c-issued-ca"}}}, {"data", {{"a", "YQ=="}}}});
  world_.ask_for(1, TextIssuer::wish());
  for (int i = 0; i < 3; ++i) {
    rest();
    world_.clock.advance(std::chrono::seconds(10));
  }
  EXPECT_TRUE(issuer_.certificate().is_null());
  EXPECT_EQ(issuer_.secret(), theirs);
  EXPECT_TRUE(tells("Secret c-issued-ca already exists, and cert-manager would overwrite it"))
      << told();
}

// Goal: a CA that ran out while cert-manager was away gives way at once, without the steps.
TEST_F(Issuer, ReplacesWhatHasRunOut) {
  form();
  world_.clock.advance(std::chrono::seconds(TextIssuer::life));
  rest();
  EXPECT_TRUE(tells("CertExpiresSoon")) << told();
  const std::string next = issuer_.sign();
  rest();
  EXPECT_TRUE(signs(next));
  EXPECT_TRUE(secret("c-peer-tls").pair.certificate.ends_with(next));
}

}  // namespace
}  // namespace aspen::control
