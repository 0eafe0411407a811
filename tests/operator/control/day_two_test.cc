// What a pass does at a Node that stays silent, and to a cluster that is put to sleep.
#include <gtest/gtest.h>

#include "node/base/timestamp.h"
#include "operator/control/observe.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

void put_node(PassWorld& world, int number, const char* ready, std::int64_t since) {
  const Json condition = {
      {"type", "Ready"}, {"status", ready}, {"lastTransitionTime", time_text(since)}};
  world.kube.put(resources::nodes, {{"metadata", {{"name", "node-" + std::to_string(number)}}},
                                    {"status", {{"conditions", Json::array({condition})}}}});
}

// The leader's word on c-1: removed, and unheard of.
void remove_second(PassWorld& world) {
  api::NodeReport& leader = world.nodes.reports.at(world.endpoint(0));
  std::erase_if(leader.members, [](const auto& each) { return each.name == "c-1"; });
  std::erase_if(leader.peers, [](const auto& each) { return !each.active; });
}

// Goal: the member goes before anything of it is touched; its pod, which can never end, is let go
// of without its Node. Method: a Node has been silent for ten minutes.
TEST(SilentNodePass, RemovesTheMemberThenClaimAndPod) {
  FormedWorld world(3);
  const std::int64_t now = world.clock.wall().ns / 1'000'000'000;
  for (int i = 0; i < 3; ++i) put_node(world, i, i == 1 ? "Unknown" : "True", now - 600);
  world.set_waiting(1, "", "");
  world.nodes.reports.at(world.endpoint(0)).peers.front().active = false;
  static_cast<void>(world.pass());
  EXPECT_EQ(world.condition("Degraded").reason, "NodeLost");
  world.ask_for(3, {{"replaceAfter", "10m"}});
  static_cast<void>(world.pass());
  EXPECT_TRUE(world.nodes.changes.empty()) << "it is looked at twice";
  world.clock.advance(std::chrono::seconds(31));
  static_cast<void>(world.pass());
  EXPECT_EQ(world.nodes.changes, std::vector<std::string>{"voters 2"});
  EXPECT_EQ(count(world.kube.writes(), "DELETE"), 0U);
  remove_second(world);
  std::string body;
  world.kube.fault = [&body](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (request.method == KubeMethod::remove) body = request.body;
    return std::nullopt;
  };
  static_cast<void>(world.pass());
  EXPECT_TRUE(world.kube.get(resources::claims, {"blue", "data-c-1"}).is_null());
  EXPECT_FALSE(has(body, "gracePeriodSeconds"));
  static_cast<void>(world.pass());
  EXPECT_TRUE(world.kube.get(resources::pods, {"blue", "c-1"}).is_null());
  EXPECT_TRUE(has(body, "\"gracePeriodSeconds\":0"));
}

// Goal: the volume of a log is the cluster's as that of its data is, and goes with it.
TEST(SilentNodePass, RemovesTheLogWithTheData) {
  FormedWorld world(3);
  Json log = world.kube.get(resources::claims, {"blue", "data-c-1"});
  log["metadata"]["name"] = "log-c-1";
  for (const char* const field : {"uid", "ownerReferences"}) log["metadata"].erase(field);
  world.kube.put(resources::claims, log);
  const std::int64_t now = world.clock.wall().ns / 1'000'000'000;
  for (int i = 0; i < 3; ++i) put_node(world, i, i == 1 ? "Unknown" : "True", now - 600);
  world.set_waiting(1, "", "");
  world.nodes.reports.at(world.endpoint(0)).peers.front().active = false;
  world.ask_for(3, {{"replaceAfter", "10m"}, {"storage", {{"whenDeleted", "Delete"}}}});
  static_cast<void>(world.pass());
  log = world.kube.get(resources::claims, {"blue", "log-c-1"});
  EXPECT_TRUE(is_owned_by(log, world.cluster().uid)) << log.dump();
  world.clock.advance(std::chrono::seconds(31));
  static_cast<void>(world.pass());
  EXPECT_FALSE(world.kube.get(resources::claims, {"blue", "log-c-1"}).is_null());
  remove_second(world);
  static_cast<void>(world.pass());
  EXPECT_TRUE(world.kube.get(resources::claims, {"blue", "log-c-1"}).is_null());
  EXPECT_TRUE(world.kube.get(resources::claims, {"blue", "data-c-1"}).is_null());
}

// Pods beyond what the StatefulSet asks for end.
void end_pods(PassWorld& world) {
  const Json set = world.kube.get(resources::stateful_sets, world.key);
  for (int ordinal = set["spec"]["replicas"].get<int>(); ordinal < 3; ++ordinal) {
    world.kube.erase(resources::pods, {"blue", "c-" + std::to_string(ordinal)});
    world.nodes.reports.erase(world.endpoint(ordinal));
  }
  world.control();
}

// Goal: pods go, and nothing else; later the same volumes have pods again.
TEST(HibernatePass, EndsThePodsAndBringsThemBack) {
  FormedWorld world(3);
  world.ask_for(3, {{"hibernated", true}});
  for (int i = 0; i < 8; ++i) {
    static_cast<void>(world.pass());
    end_pods(world);
  }
  EXPECT_EQ(world.condition("Hibernated").status, api::Truth::yes);
  EXPECT_EQ(world.condition("Degraded").status, api::Truth::no);
  EXPECT_TRUE(world.kube.all(resources::pods).empty());
  EXPECT_EQ(world.kube.all(resources::claims).size(), 3U);
  EXPECT_EQ(count(world.kube.writes(), "DELETE"), 0U);
  EXPECT_EQ(world.events_of("Hibernated").size(), 1U);
  world.kube.forget_calls();
  static_cast<void>(world.pass());
  EXPECT_EQ(world.kube.writes(), std::vector<std::string>{}) << "it rests";
  world.ask_for(3);
  for (int i = 0; i < 3; ++i) static_cast<void>(world.pass());
  EXPECT_EQ(world.kube.get(resources::stateful_sets, world.key)["spec"]["replicas"], 3);
  EXPECT_EQ(world.condition("Degraded").status, api::Truth::no);
}

}  // namespace
}  // namespace aspen::control
