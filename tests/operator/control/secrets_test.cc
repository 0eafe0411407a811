#include "operator/control/secrets.h"

#include <gtest/gtest.h>

#include "node/base/base64.h"
#include "operator/plan/children.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

constexpr std::int64_t day = 86'400;
constexpr std::int64_t start = 1'800'000'000;

class Secrets : public testing::Test {
 protected:
  Secrets() {
    cluster_.name = "c";
    cluster_.space = "blue";
    cluster_.uid = "u";
  }
  SecretMaker maker(std::int64_t now = start) { return SecretMaker(authority_, now); }
  // The three as they are made at the start.
  void issue() {
    ca_ = **maker().make_authority(cluster_, nullptr);
    nodes_ = leaf(SecretKind::nodes, nullptr, start).value();
    clients_ = leaf(SecretKind::clients, nullptr, start).value();
  }
  std::optional<Json> leaf(SecretKind kind, const Json* present, std::int64_t now) {
    return maker(now).make_leaf(cluster_, kind, *read_secret(ca_), present).value();
  }
  std::optional<Json> renewed(std::int64_t now) { return leaf(SecretKind::nodes, &nodes_, now); }
  CertificateFacts facts(const Json& secret) {
    return *authority_.inspect(read_secret(secret)->pair.certificate);
  }

  TextAuthority authority_;
  api::Cluster cluster_;
  Json ca_;
  Json nodes_;
  Json clients_;
};

TEST_F(Secrets, HaveTheNamesThatUsersRelyOn) {
  EXPECT_EQ(secret_name(cluster_, SecretKind::authority), "c-ca");
  EXPECT_EQ(secret_name(cluster_, SecretKind::nodes), "c-peer-tls");
  EXPECT_EQ(secret_name(cluster_, SecretKind::clients), "c-client-tls");
}

TEST_F(Secrets, AllButTheCABelongToTheClusterAndHoldThreeFiles) {
  issue();
  for (const Json& secret : {ca_, nodes_, clients_}) {
    EXPECT_TRUE(text_field(secret, {"metadata", "labels", cluster_label}) == "c");
    EXPECT_EQ(secret["metadata"]["ownerReferences"].size(), secret == ca_ ? 0U : 1U);
    ASSERT_TRUE(read_secret(secret));
    EXPECT_EQ(read_secret(secret)->authorities, read_secret(ca_)->pair.certificate);
  }
  EXPECT_EQ(text_field(nodes_, {"type"}), "kubernetes.io/tls");
}

TEST_F(Secrets, WhatIsGoodIsNeverMadeAnew) {
  issue();
  for (const std::int64_t now : {start, start + day, start + 59 * day}) {
    EXPECT_EQ(maker(now).make_authority(cluster_, &ca_).value(), std::nullopt);
    EXPECT_EQ(leaf(SecretKind::nodes, &nodes_, now), std::nullopt);
    EXPECT_EQ(leaf(SecretKind::clients, &clients_, now), std::nullopt);
  }
}

TEST_F(Secrets, ALeafIsRenewedWhenAThirdOfItsLifeIsLeft) {
  issue();
  EXPECT_EQ(renewed(start + 59 * day), std::nullopt);
  const auto fresh = renewed(start + 61 * day);
  ASSERT_TRUE(fresh);
  EXPECT_GE(facts(*fresh).not_after, start + (61 + 90) * day);
  EXPECT_TRUE(renewed(start + 1000 * day)) << "one that has run out as well";
}

// Goal: what cannot be renewed any longer is not made anew in every pass.
TEST_F(Secrets, ALeafThatEndsWithItsAuthorityIsKept) {
  issue();
  const std::int64_t end = facts(ca_).not_after;
  const Json last = leaf(SecretKind::nodes, &nodes_, end - 10 * day).value();
  EXPECT_EQ(facts(last).not_after, end);
  for (const std::int64_t now : {end - 9 * day, end - 600, end - 1}) {
    EXPECT_EQ(leaf(SecretKind::nodes, &last, now), std::nullopt) << end - now;
  }
}

// A node that joins has a name that the wildcard covers; a Service's name is what may change.
TEST_F(Secrets, ANameThatTheCertificateLacksIsAddedToIt) {
  issue();
  const auto names = facts(nodes_).dns_names;
  EXPECT_EQ(names, plan::node_dns_names(cluster_));
  EXPECT_NE(std::ranges::find(names, "*.c-peer.blue.svc"), names.end());
  SecretContent lacking = *read_secret(nodes_);
  Json certificate = *parse_json(lacking.pair.certificate);
  certificate["dns"].erase(0);
  Json old = nodes_;
  old["data"]["tls.crt"] = encode_base64(certificate.dump());
  const auto fresh = leaf(SecretKind::nodes, &old, start);
  ASSERT_TRUE(fresh);
  EXPECT_EQ(facts(*fresh).dns_names, plan::node_dns_names(cluster_));
}

TEST_F(Secrets, ALeafOfAnotherAuthorityIsMadeAnew) {
  issue();
  ca_ = **maker().make_authority(cluster_, nullptr);
  const auto fresh = renewed(start);
  ASSERT_TRUE(fresh);
  EXPECT_EQ(read_secret(*fresh)->authorities, read_secret(ca_)->pair.certificate);
}

TEST_F(Secrets, TheAuthorityIsKeptUntilItHasRunOut) {
  issue();
  EXPECT_EQ(maker(start + 3649 * day).make_authority(cluster_, &ca_).value(), std::nullopt);
  EXPECT_TRUE(maker(start + 3651 * day).make_authority(cluster_, &ca_).value());
}

// ---- the exchange of the authority

using enum plan::AuthorityStage;

// Goal: at each stage the Secret alone says how far it is, what signs and who is trusted.
TEST_F(Secrets, AnAuthorityIsExchangedInThreeSteps) {
  issue();
  cluster_.renew_ca = "now";
  const SecretContent old = *read_secret(ca_);
  const auto trusts = [this](const std::string& certificate) {
    return read_secret(ca_)->authorities.find(certificate) != std::string::npos;
  };
  EXPECT_EQ(read_exchange(ca_).stage, single);

  ca_ = maker(start + day).exchange(cluster_, ca_, announced).value();
  EXPECT_EQ(read_exchange(ca_).stage, announced);
  EXPECT_EQ(read_exchange(ca_).granted, "now");
  EXPECT_EQ(read_secret(ca_)->pair.key, old.pair.key) << "the old one signs";
  EXPECT_TRUE(trusts(old.pair.certificate));
  EXPECT_NE(read_secret(ca_)->authorities, old.authorities);
  EXPECT_EQ(maker().make_authority(cluster_, &ca_).value(), std::nullopt) << "it is good as it is";
  const Json waiting = ca_;

  ca_ = maker(start + 2 * day).exchange(cluster_, ca_, signing).value();
  EXPECT_EQ(read_exchange(ca_).stage, signing);
  const SecretContent fresh = *read_secret(ca_);
  EXPECT_NE(fresh.pair.key, old.pair.key);
  EXPECT_TRUE(trusts(old.pair.certificate) && trusts(fresh.pair.certificate));
  EXPECT_EQ(fresh.authorities, read_secret(waiting)->authorities);
  EXPECT_FALSE(ca_["data"].contains("next.key"));

  ca_ = maker(start + 3 * day).exchange(cluster_, ca_, single).value();
  EXPECT_EQ(read_exchange(ca_).stage, single);
  EXPECT_EQ(read_exchange(ca_).granted, "now");
  EXPECT_EQ(read_secret(ca_)->pair.key, fresh.pair.key);
  EXPECT_TRUE(trusts(fresh.pair.certificate));
  EXPECT_FALSE(trusts(old.pair.certificate));
  EXPECT_EQ(ca_["data"].size(), 3U);
}

// Goal: clients have their time from when they can read what is new, which each stage issues anew.
TEST_F(Secrets, EachStageIssuesTheLeavesAnewOnce) {
  issue();
  std::int64_t now = start;
  for (const auto stage : {announced, signing, single}) {
    now += day;
    ca_ = maker(now).exchange(cluster_, ca_, stage).value();
    const auto leaf_now = leaf(SecretKind::clients, &clients_, now + 10);
    ASSERT_TRUE(leaf_now);
    clients_ = *leaf_now;
    EXPECT_EQ(issued_at(facts(clients_)), now + 10);
    EXPECT_EQ(read_secret(clients_)->authorities, read_secret(ca_)->authorities);
    EXPECT_EQ(leaf(SecretKind::clients, &clients_, now + 20), std::nullopt);
  }
}

// Goal: docs/security/tls.md's three steps by hand win over an exchange that is under way.
TEST_F(Secrets, AnAuthorityThatSomebodyPutsInPlaceEndsTheExchange) {
  issue();
  ca_ = maker().exchange(cluster_, ca_, announced).value();
  const KeyPair theirs = authority_.make_authority("theirs", start, start + day).value();
  ca_["data"]["tls.crt"] = encode_base64(theirs.certificate);
  ca_["data"]["tls.key"] = encode_base64(theirs.key);
  ca_["data"]["ca.crt"] = encode_base64(read_secret(ca_)->authorities + "\n" + theirs.certificate);
  EXPECT_EQ(read_exchange(ca_).stage, single);
  EXPECT_EQ(maker().make_authority(cluster_, &ca_).value(), std::nullopt);
}

// Each file of it missing, or something else.
std::vector<Json> damaged_copies(const Json& secret) {
  std::vector<Json> copies;
  for (const char* name : {"ca.crt", "tls.crt", "tls.key"}) {
    for (const Json& value : {Json("%%%"), Json(encode_base64("nonsense")), Json(nullptr)}) {
      copies.push_back(secret);
      copies.back()["data"][name] = value;
    }
  }
  return copies;
}

TEST_F(Secrets, WhatIsDamagedIsMadeAnew) {
  issue();
  for (const Json& damaged : damaged_copies(nodes_)) {
    EXPECT_TRUE(leaf(SecretKind::nodes, &damaged, start)) << damaged["data"];
  }
}

// Goal: a CA that is put in place with two commands, or is not understood, is not lost, nor are the
// certificates of its predecessor.
TEST_F(Secrets, WhatIsInTheSecretOfTheAuthorityIsNeverReplaced) {
  issue();
  for (const Json& damaged : damaged_copies(ca_)) {
    EXPECT_FALSE(maker().make_authority(cluster_, &damaged)) << damaged["data"];
  }
  Json empty = ca_;
  empty["data"] = Json::object();
  EXPECT_TRUE(maker().make_authority(cluster_, &empty).value());
  const KeyPair theirs = authority_.make_authority("theirs", start, start + day).value();
  for (const char* name : {"ca.crt", "tls.crt"}) {
    ca_["data"][name] = encode_base64(theirs.certificate);
  }
  ca_["data"]["tls.key"] = encode_base64(theirs.key);
  EXPECT_EQ(maker().make_authority(cluster_, &ca_).value(), std::nullopt);
  EXPECT_FALSE(maker(start + 2 * day).make_authority(cluster_, &ca_)) << "it ended, and is theirs";
}

TEST_F(Secrets, ABundleThatSomebodyPastedIsGivenOnAsEveryClientReadsIt) {
  issue();
  ca_["data"]["ca.crt"] = encode_base64("\xef\xbb\xbf-----END X----------BEGIN Y-----\r\n");
  const auto made = leaf(SecretKind::clients, nullptr, start);
  ASSERT_TRUE(made);
  EXPECT_EQ(read_secret(*made)->authorities, "-----END X-----\n-----BEGIN Y-----\n");
}

TEST_F(Secrets, ClientsShowACertificateThatServesNobody) {
  issue();
  EXPECT_EQ(facts(clients_).usage, CertificateUsage::client);
  EXPECT_TRUE(facts(clients_).dns_names.empty());
  EXPECT_EQ(facts(nodes_).usage, CertificateUsage::server_and_client);
  const NodeCredentials shown = credentials_of(*read_secret(clients_));
  EXPECT_EQ(shown.key, read_secret(clients_)->pair.key);
  EXPECT_EQ(shown.ca, read_secret(ca_)->pair.certificate);
}

TEST_F(Secrets, AnAuthorityThatFailsIsAnErrorAndNoSecret) {
  issue();
  authority_.broken = true;
  EXPECT_FALSE(maker().make_authority(cluster_, nullptr));
  EXPECT_FALSE(maker().make_leaf(cluster_, SecretKind::nodes, *read_secret(ca_), nullptr));
}

}  // namespace
}  // namespace aspen::control
