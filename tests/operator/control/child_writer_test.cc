#include "operator/control/child_writer.h"

#include <gtest/gtest.h>

#include "operator/plan/children.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

class Children : public testing::Test {
 protected:
  Children() {
    cluster_.name = "c";
    cluster_.space = "blue";
    cluster_.uid = "u";
    world_.look();
  }
  Json service(int port) {
    return {{"apiVersion", "v1"},
            {"kind", "Service"},
            {"metadata", plan::metadata_of(cluster_, "c-client")},
            {"spec", {{"port", port}}}};
  }
  StepResult<> apply(int port) { return writer_.apply(resources::services, service(port)); }
  // Of that name, and controlled by `owner`; empty: by nobody.
  void put_foreign(const std::string& owner, const char* label) {
    Json object = {{"metadata", {{"namespace", "blue"}, {"name", "c-client"}}},
                   {"spec", {{"port", 80}}}};
    if (label != nullptr) object["metadata"]["labels"] = {{cluster_label, label}};
    if (!owner.empty()) {
      object["metadata"]["ownerReferences"] = Json::array(
          {{{"kind", "Other"}, {"name", owner}, {"uid", "of-" + owner}, {"controller", true}}});
    }
    world_.kube.put(resources::services, std::move(object));
  }

  PassWorld world_;
  OwnWrites own_writes_;
  AppliedChildren applied_;
  api::Cluster cluster_;
  ClusterApi api_{{world_.api, world_.caches, world_.clock}, {"blue", "c"}, own_writes_, {}};
  ChildWriter writer_{api_, cluster_, applied_};
  const NamespacedName name_{"blue", "c-client"};
};

TEST_F(Children, WhatIsMissingIsMade) {
  ASSERT_TRUE(apply(1));
  EXPECT_EQ(world_.kube.get(resources::services, name_)["spec"]["port"], 1);
}

TEST_F(Children, WhatIsAsItShouldBeCostsNoCall) {
  ASSERT_TRUE(apply(1));
  world_.look();
  world_.kube.forget_calls();
  ASSERT_TRUE(apply(1));
  EXPECT_TRUE(world_.kube.writes().empty());
  EXPECT_EQ(world_.kube.reads(), 0);
}

TEST_F(Children, AnotherIntentIsWritten) {
  ASSERT_TRUE(apply(1));
  world_.look();
  ASSERT_TRUE(apply(2));
  EXPECT_EQ(world_.kube.get(resources::services, name_)["spec"]["port"], 2);
}

TEST_F(Children, AChangeBySomebodyElseIsSetRight) {
  ASSERT_TRUE(apply(1));
  Json changed = world_.kube.get(resources::services, name_);
  changed["spec"]["port"] = 99;
  world_.kube.put(resources::services, changed);
  world_.look();
  ASSERT_TRUE(apply(1));
  EXPECT_EQ(world_.kube.get(resources::services, name_)["spec"]["port"], 1);
}

TEST_F(Children, WhatSomebodyRemovedIsMadeAgain) {
  ASSERT_TRUE(apply(1));
  world_.kube.erase(resources::services, name_);
  world_.look();
  ASSERT_TRUE(apply(1));
  EXPECT_FALSE(world_.kube.get(resources::services, name_).is_null());
}

// Whether or not it carries our label, and so is in the cache.
TEST_F(Children, AnObjectOfSomebodyElseIsNeverWrittenOrRemoved) {
  for (const char* label : {static_cast<const char*>(nullptr), "c"}) {
    for (const char* owner : {"", "other"}) {
      put_foreign(owner, label);
      world_.look();
      world_.kube.forget_calls();
      const StepResult<> result = apply(1);
      ASSERT_FALSE(result);
      EXPECT_EQ(result.error().kind, Obstacle::Kind::foreign);
      EXPECT_NE(result.error().why.find("Service c-client already exists"), std::string::npos);
      EXPECT_NE(result.error().why.find(*owner == '\0' ? "nobody" : "Other other"),
                std::string::npos);
      EXPECT_TRUE(writer_.drop(resources::services, "c-client"));
      EXPECT_TRUE(world_.kube.writes().empty());
      world_.kube.erase(resources::services, name_);
    }
  }
}

// A cluster of the same name was there before, and the collector has not come yet.
TEST_F(Children, AnObjectOfAFormerClusterOfThatNameIsWaitedFor) {
  ASSERT_TRUE(apply(1));
  cluster_.uid = "another";
  world_.look();
  const StepResult<> result = apply(1);
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().kind, Obstacle::Kind::failed);
  EXPECT_NE(result.error().why.find("of a deleted cluster"), std::string::npos);
}

TEST_F(Children, WhatTheServerSaysIsToldWithTheObject) {
  world_.kube.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (request.method != KubeMethod::patch) return std::nullopt;
    return reply_of(403, {{"kind", "Status"},
                          {"reason", "Forbidden"},
                          {"message", "services is forbidden: User x cannot patch"}});
  };
  const StepResult<> result = apply(1);
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().kind, Obstacle::Kind::refused);
  EXPECT_NE(result.error().why.find("Service c-client"), std::string::npos);
  EXPECT_NE(result.error().why.find("cannot patch"), std::string::npos);
}

// What did not succeed counts as not written, so that the next pass tries again.
TEST_F(Children, AFailedWriteIsTriedAgain) {
  world_.kube.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (request.method != KubeMethod::patch) return std::nullopt;
    return status_of(500);
  };
  ASSERT_FALSE(apply(1));
  world_.kube.fault = nullptr;
  ASSERT_TRUE(apply(1));
  EXPECT_FALSE(world_.kube.get(resources::services, name_).is_null());
}

TEST_F(Children, WhatWasWrittenIsWaitedForInTheCache) {
  ASSERT_TRUE(apply(1));
  EXPECT_FALSE(own_writes_.shown(world_.clock.now()));
  world_.look();
  EXPECT_TRUE(own_writes_.shown(world_.clock.now()));
}

TEST_F(Children, WhatShouldNotBeIsDropped) {
  EXPECT_TRUE(writer_.drop(resources::services, "c-client"));
  ASSERT_TRUE(apply(1));
  world_.look();
  ASSERT_TRUE(writer_.drop(resources::services, "c-client"));
  EXPECT_TRUE(world_.kube.get(resources::services, name_).is_null());
}

TEST_F(Children, ADropOfWhatWasMadeAnewMeanwhileRemovesNothing) {
  ASSERT_TRUE(apply(1));
  world_.look();
  world_.kube.erase(resources::services, name_);
  world_.kube.put(resources::services, service(1));
  EXPECT_FALSE(writer_.drop(resources::services, "c-client"));
  EXPECT_FALSE(world_.kube.get(resources::services, name_).is_null());
}

}  // namespace
}  // namespace aspen::control
