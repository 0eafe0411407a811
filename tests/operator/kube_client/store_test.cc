#include "operator/kube/store.h"

#include <gtest/gtest.h>

#include "node/base/limits.h"
#include "operator/kube/own_writes.h"
#include "tests/operator/kube_client/fakes.h"

namespace aspen::kube {
namespace {

std::vector<std::string> changes_of(const Store::Replaced& replaced) {
  std::vector<std::string> texts;
  for (const Change& change : replaced.changes) {
    const char* kind = change.kind == ChangeKind::added      ? "added "
                       : change.kind == ChangeKind::modified ? "modified "
                                                             : "removed ";
    texts.push_back(kind + to_string(change.object.name()));
  }
  return texts;
}

std::vector<PackedObject> packed(std::initializer_list<Json> pods) {
  std::vector<PackedObject> all;
  for (const Json& pod : pods) all.emplace_back(resources::pods, pod);
  return all;
}

class StoreTest : public testing::Test {
 protected:
  StoreTest() { store_.add_scope(""); }
  Store store_{resources::pods};
};

TEST_F(StoreTest, KeepsWhatPeopleWroteAndDropsWhatTheServerNoted) {
  ASSERT_TRUE(store_.put("", object_of({.name = "a"})));
  const Object object = store_.find({"blue", "a"});
  ASSERT_TRUE(object);
  EXPECT_FALSE(object->at("metadata").contains("managedFields"));
  EXPECT_EQ(object->at("metadata").at("uid"), "uid-a");
  EXPECT_FALSE(store_.find({"green", "a"}));
}

TEST_F(StoreTest, KeepsOfAPodWhereItRunsAndNotWhatIsInIt) {
  Json pod = object_of({.name = "a"});
  pod["spec"] = {{"nodeName", "node-1"}, {"containers", {{{"name", "aspen"}}}}};
  ASSERT_TRUE(store_.put("", std::move(pod)));
  EXPECT_EQ(store_.find({"blue", "a"})->at("spec"), Json({{"nodeName", "node-1"}}));
}

TEST_F(StoreTest, AnOlderEventChangesNothing) {
  ASSERT_TRUE(store_.put("", object_of({.name = "a", .version = 9})));
  EXPECT_FALSE(store_.put("", object_of({.name = "a", .version = 9})));
  EXPECT_FALSE(store_.put("", object_of({.name = "a", .version = 5})));
  EXPECT_FALSE(store_.remove("", object_of({.name = "a", .version = 8})));
  EXPECT_EQ(store_.find({"blue", "a"})->at("metadata").at("resourceVersion"), "9");
  const auto newer = store_.put("", object_of({.name = "a", .version = 10}));
  ASSERT_TRUE(newer);
  EXPECT_EQ(newer->kind, ChangeKind::modified);
  EXPECT_EQ(newer->before->unpack()->at("metadata").at("resourceVersion"), "9");
  EXPECT_TRUE(store_.remove("", object_of({.name = "a", .version = 11})));
  EXPECT_EQ(store_.size(), 0U);
}

TEST_F(StoreTest, AListShowsWhatWasRemovedMeanwhile) {
  store_.put("", object_of({.name = "a", .version = 1}));
  store_.put("", object_of({.name = "b", .version = 2}));
  store_.put("", object_of({.name = "c", .version = 3}));
  const auto replaced = store_.replace(
      "",
      packed({object_of({.name = "b", .version = 2}), object_of({.name = "c", .version = 7}),
              object_of({.name = "d", .version = 8})}),
      "9");
  EXPECT_EQ(changes_of(replaced),
            (std::vector<std::string>{"removed blue/a", "modified blue/c", "added blue/d"}));
}

// An API server whose etcd was set back to a backup.
TEST_F(StoreTest, AListIsTheTruthThoughItsVersionsAreOlder) {
  store_.replace("", packed({object_of({.name = "a", .version = 90})}), "100");
  const auto replaced = store_.replace("", packed({object_of({.name = "a", .version = 50})}), "60");
  EXPECT_EQ(changes_of(replaced), std::vector<std::string>{"modified blue/a"});
  EXPECT_FALSE(store_.has_reached("blue", "61"));
}

TEST(Store, AListOfOneNamespaceLeavesTheOthers) {
  Store store(resources::pods);
  store.add_scope("blue");
  store.add_scope("green");
  EXPECT_FALSE(store.synced("blue"));
  store.replace("blue", packed({object_of({.name = "a"})}), "5");
  EXPECT_TRUE(store.synced("blue"));
  EXPECT_FALSE(store.synced("green")) << "it was not listed";
  store.replace("green", packed({object_of({.space = "green", .name = "a"})}), "6");
  EXPECT_TRUE(store.synced("green"));
  store.replace("blue", {}, "7");
  EXPECT_FALSE(store.find({"blue", "a"}));
  EXPECT_TRUE(store.find({"green", "a"}));
  EXPECT_TRUE(store.has_reached("blue", "7"));
  EXPECT_FALSE(store.has_reached("green", "7"));
  EXPECT_FALSE(store.has_reached("red", "1")) << "nobody looks there";
}

TEST_F(StoreTest, FindsTheObjectsOfACluster) {
  store_.put("", object_of({.name = "c-0", .version = 1, .cluster = "c"}));
  store_.put("", object_of({.name = "c-1", .version = 2, .cluster = "c"}));
  store_.put("", object_of({.name = "d-0", .version = 3, .cluster = "d"}));
  store_.put("", object_of({.space = "green", .name = "c-0", .version = 4, .cluster = "c"}));
  EXPECT_EQ(store_.of_cluster({"blue", "c"}).size(), 2U);
  // The label may change, or go.
  store_.put("", object_of({.name = "c-1", .version = 5, .cluster = "d"}));
  EXPECT_EQ(store_.of_cluster({"blue", "c"}).size(), 1U);
  EXPECT_EQ(store_.of_cluster({"blue", "d"}).size(), 2U);
  store_.put("", object_of({.name = "c-0", .version = 6}));
  EXPECT_TRUE(store_.of_cluster({"blue", "c"}).empty());
  store_.remove("", object_of({.name = "c-1", .version = 7, .cluster = "d"}));
  EXPECT_EQ(store_.of_cluster({"blue", "d"}).size(), 1U);
  EXPECT_EQ(store_.size(), 3U);
}

TEST(Store, FindsTheClientsOfAClusterInAllNamespaces) {
  Store store(resources::aspen_clients);
  store.add_scope("");
  for (const char* space : {"blue", "green", "red"}) {
    Json client = object_of({.space = space, .name = "a"});
    client["spec"] = {{"cluster", "c"}};
    if (space == std::string("green")) client["spec"]["clusterNamespace"] = "blue";
    store.put("", client);
  }
  EXPECT_EQ(store.of_cluster({"blue", "c"}).size(), 2U);
  EXPECT_EQ(store.of_cluster({"red", "c"}).size(), 1U);
}

TEST_F(StoreTest, BookmarksAndEventsMoveWhatWasReached) {
  EXPECT_FALSE(store_.has_reached("blue", "1"));
  store_.replace("", {}, "10");
  EXPECT_TRUE(store_.has_reached("blue", "10"));
  store_.put("", object_of({.name = "a", .version = 12}));
  EXPECT_TRUE(store_.has_reached("blue", "12"));
  store_.reach("", "20");
  EXPECT_TRUE(store_.has_reached("", "20"));
  store_.reach("", "15");
  EXPECT_TRUE(store_.has_reached("blue", "20")) << "it never goes back but by a list";
  EXPECT_TRUE(store_.has_reached("blue", "not a number"));
}

TEST_F(StoreTest, WhatIsNoObjectIsLeftOut) {
  EXPECT_FALSE(store_.put("", Json::object()));
  EXPECT_FALSE(store_.put("", {{"metadata", "text"}}));
  EXPECT_FALSE(store_.put("", {{"metadata", {{"name", 7}}}}));
  EXPECT_FALSE(store_.remove("", {{"metadata", {{"name", "unknown"}}}}));
  EXPECT_EQ(store_.size(), 0U);
}

// ---- own writes

class OwnWritesTest : public StoreTest {
 protected:
  OwnWrites writes_;
  ManualClock clock_;
};

TEST_F(OwnWritesTest, WhatWasWrittenIsShownOnceTheCacheHasReachedItsLastWrite) {
  store_.replace("", {}, "10");
  EXPECT_TRUE(writes_.shown(clock_.now()));
  writes_.wrote(store_, object_of({.name = "c-0", .version = 11}), clock_.now());
  writes_.wrote(store_, object_of({.name = "c-1", .version = 13}), clock_.now());
  EXPECT_FALSE(writes_.shown(clock_.now()));
  store_.put("", object_of({.name = "c-0", .version = 11}));
  EXPECT_FALSE(writes_.shown(clock_.now()));
  store_.put("", object_of({.name = "c-1", .version = 13}));
  EXPECT_TRUE(writes_.shown(clock_.now()));
}

TEST_F(OwnWritesTest, WhatIsWrittenToAnotherStoreIsShownInThisOne) {
  store_.replace("", {}, "10");
  writes_.wrote(store_, object_of({.name = "c-0", .version = 11}), clock_.now());
  const Store other(resources::stateful_sets);
  EXPECT_EQ(writes_.ahead(store_), "11");
  EXPECT_EQ(writes_.ahead(other), std::nullopt);
  store_.put("", object_of({.name = "c-0", .version = 11}));
  EXPECT_EQ(writes_.ahead(store_), std::nullopt);
}

TEST_F(OwnWritesTest, ARemovalIsShownByItsAbsenceItsEndOrAnotherOfTheName) {
  const auto pod = [](int version, const std::string& uid) {
    return object_of({.name = "c-0", .version = version, .uid = uid});
  };
  store_.replace("", packed({pod(5, "u1")}), "10");
  writes_.removed(store_, pod(5, "u1"), clock_.now());
  EXPECT_FALSE(writes_.shown(clock_.now()));
  Json ending = pod(11, "u1");
  ending["metadata"]["deletionTimestamp"] = "2026-11-25T10:00:00Z";
  store_.put("", ending);
  EXPECT_TRUE(writes_.shown(clock_.now()));
  writes_.removed(store_, pod(12, "u2"), clock_.now());
  EXPECT_TRUE(writes_.shown(clock_.now())) << "u1 stands there, not u2";
  writes_.removed(store_, pod(11, "u1"), clock_.now());
  store_.remove("", pod(13, "u1"));
  EXPECT_TRUE(writes_.shown(clock_.now()));
}

TEST_F(OwnWritesTest, WhatTheCacheNeverShowsIsForgotten) {
  store_.replace("", {}, "10");
  writes_.wrote(store_, object_of({.name = "c-0", .version = 11}), clock_.now());
  clock_.advance(std::chrono::seconds(limits::own_write_wait_seconds_max - 1));
  EXPECT_FALSE(writes_.shown(clock_.now()));
  clock_.advance(std::chrono::seconds(2));
  EXPECT_TRUE(writes_.shown(clock_.now()));
}

}  // namespace
}  // namespace aspen::kube
