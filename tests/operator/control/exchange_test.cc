// The exchange of a cluster's CA as passes make it.
#include <gtest/gtest.h>

#include "operator/control/pass.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

// Goal: each step follows from what nodes say and clients had time for, and an operator that begins
// anew between two of them goes on. Method: nodes take their files when the test lets them.
TEST(Exchange, TheAuthorityIsExchangedWhenAskedFor) {
  FormedWorld world(3);
  const auto secret = [&world](const char* name) {
    return *read_secret(world.kube.get(resources::secrets, {"blue", name}));
  };
  const SecretContent old = secret("c-ca");
  world.take_files();
  Json object = world.kube.get(resources::aspen_clusters, world.key);
  object["metadata"]["annotations"][api::renew_ca_annotation] = "now";
  world.kube.put(resources::aspen_clusters, object);
  const auto rest = [&world] {
    for (int i = 0; i < 4; ++i) EXPECT_FALSE(world.pass().failed);
  };
  rest();
  EXPECT_EQ(world.events_of("CAAnnounced").size(), 1U);
  EXPECT_EQ(secret("c-ca").pair.key, old.pair.key);
  EXPECT_EQ(secret("c-peer-tls").authorities, secret("c-ca").authorities);
  EXPECT_NE(secret("c-peer-tls").authorities, old.authorities);
  EXPECT_EQ(world.condition("Progressing").reason, "RenewingCA");
  EXPECT_EQ(world.condition("Ready").status, api::Truth::yes);

  world.clock.advance(std::chrono::hours(25));
  rest();
  EXPECT_TRUE(world.events_of("CAExchanged").empty()) << "no node has the new bundle";
  world.take_files();
  rest();
  EXPECT_EQ(world.events_of("CAExchanged").size(), 1U);
  EXPECT_NE(secret("c-ca").pair.key, old.pair.key);
  EXPECT_EQ(world.nodes.credentials.key, secret("c-client-tls").pair.key);

  world.take_files();
  rest();
  EXPECT_TRUE(world.events_of("CARenewed").empty())
      << "clients have a day to show new certificates";
  world.clock.advance(std::chrono::hours(25));
  rest();
  EXPECT_EQ(world.events_of("CARenewed").size(), 1U);
  EXPECT_EQ(secret("c-peer-tls").authorities.find(old.pair.certificate), std::string::npos);
  world.take_files();
  rest();
  world.kube.forget_calls();
  rest();
  EXPECT_TRUE(world.kube.writes().empty()) << world.kube.writes().front();
  EXPECT_EQ(world.condition("Progressing").status, api::Truth::no);
}

// Somebody else's Secret in the same moment is not overwritten.
TEST(Exchange, AnAuthorityThatChangedSinceItWasSeenIsNotExchanged) {
  FormedWorld world(1);
  Json object = world.kube.get(resources::aspen_clusters, world.key);
  object["metadata"]["annotations"][api::renew_ca_annotation] = "now";
  world.kube.put(resources::aspen_clusters, object);
  world.look();
  Json secret = world.kube.get(resources::secrets, {"blue", "c-ca"});
  secret["metadata"]["annotations"]["touched"] = "yes";
  secret = world.kube.put(resources::secrets, secret);
  EXPECT_FALSE(world.pass_blindly().failed);
  EXPECT_EQ(world.kube.get(resources::secrets, {"blue", "c-ca"}), secret);
  EXPECT_TRUE(world.events_of("CAAnnounced").empty());
}

}  // namespace
}  // namespace aspen::control
