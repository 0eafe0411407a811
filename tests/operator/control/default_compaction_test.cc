// New clusters compact their history, and existing data never starts to by itself.
#include <gtest/gtest.h>

#include "operator/plan/compaction.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

class DefaultCompactionTest : public testing::Test {
 protected:
  DefaultCompactionTest() { world_.form(1, {{"storage", {{"retention", "Retain"}}}}); }

  // The line of the members' configuration after a few reconciles; empty: there is none.
  std::string setting() {
    for (int i = 0; i < 3; ++i) static_cast<void>(world_.pass());
    const std::string text = text_field(
        world_.kube.get(resources::config_maps, {"blue", "c-config"}), {"data", "aspen.toml"});
    const std::size_t at = text.find("auto-compaction");
    return at == std::string::npos ? "" : text.substr(at, text.find('\n', at) - at);
  }
  void erase_all(std::initializer_list<const ApiResource*> kinds) {
    for (const ApiResource* const kind : kinds) {
      for (const Json& each : world_.kube.all(*kind))
        world_.kube.erase(*kind, namespaced_name(each));
    }
  }
  void delete_and_apply_again() {
    erase_all({&resources::aspen_clusters, &resources::stateful_sets, &resources::pods,
               &resources::config_maps, &resources::services, &resources::secrets});
    world_.begin_anew();
    world_.ask_for(1);
  }
  // Leaves the cluster as release 0.5.0 would have created it.
  void forget_the_default() {
    world_.ask_for(
        1, {{"storage", {{"retention", "Retain"}}}, {"settings", {{"autoCompaction", "off"}}}});
    ASSERT_EQ(setting(), "");
    Json cluster = world_.kube.get(resources::aspen_clusters, world_.key);
    cluster["status"].erase("defaultAutoCompaction");
    cluster["spec"].erase("settings");
    world_.kube.put(resources::aspen_clusters, cluster);
    Json claim = world_.kube.get(resources::claims, {"blue", "data-c-0"});
    claim["metadata"]["annotations"].erase(plan::compaction_annotation);
    world_.kube.put(resources::claims, claim);
    world_.begin_anew();
  }

  const std::string hour_ = "auto-compaction = \"1h\"";
  PassWorld world_;
};

TEST_F(DefaultCompactionTest, ANewClusterRetainsAnHourUnlessItsSpecSaysOtherwise) {
  EXPECT_EQ(setting(), hour_);
  EXPECT_EQ(world_.cluster().status.default_compaction, "1h");
  world_.ask_for(1, {{"settings", {{"autoCompaction", "5m"}}}});
  EXPECT_EQ(setting(), "auto-compaction = \"5m\"");
  world_.ask_for(1, {{"settings", {{"autoCompaction", "off"}}}});
  EXPECT_EQ(setting(), "");
  world_.ask_for(1);
  EXPECT_EQ(setting(), hour_);
}

TEST_F(DefaultCompactionTest, TheDefaultComesBackWithTheVolumes) {
  delete_and_apply_again();
  EXPECT_EQ(setting(), hour_);
}

TEST_F(DefaultCompactionTest, AnExistingClusterKeepsItsPodsAndItsHistory) {
  forget_the_default();
  const auto pods = [this] {
    return world_.kube.get(resources::stateful_sets, world_.key)["spec"]["template"];
  };
  const Json before = pods();
  EXPECT_EQ(setting(), "");
  EXPECT_EQ(pods(), before);
  world_.ask_for(1, {{"storage", {{"retention", "Retain"}}}, {"version", "0.5.1"}});
  EXPECT_EQ(setting(), "");
  EXPECT_NE(pods(), before);
  delete_and_apply_again();
  EXPECT_EQ(setting(), "");
  EXPECT_FALSE(world_.kube.get(resources::config_maps, {"blue", "c-config"}).is_null());
  erase_all({&resources::claims});
  delete_and_apply_again();
  EXPECT_EQ(setting(), hour_) << "without its volumes it is a new cluster";
}

}  // namespace
}  // namespace aspen::control
