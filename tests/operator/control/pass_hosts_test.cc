// What a pass concludes from Nodes and volumes, and what it says where Kubernetes makes no pod.
#include <gtest/gtest.h>

#include <set>

#include "node/base/timestamp.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

// Goal: of every pod that is not ready the Node is looked at, beyond the replicas as well, and of
// none that is ready. Method: pods 0 to 4 of a cluster that is asked for 3.
TEST(Pass, LooksAtTheNodesOfPodsThatAreNotReadyWhateverTheirOrdinal) {
  FormedWorld world(3);
  Json set = world.kube.get(resources::stateful_sets, world.key);
  set["spec"]["replicas"] = 5;
  world.kube.put(resources::stateful_sets, set);
  world.control();
  world.set_waiting(1, "CrashLoopBackOff", "");
  std::set<std::string> asked;
  world.kube.fault = [&asked](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    const std::string front = "/api/v1/nodes/";
    if (request.path.compare(0, front.size(), front) == 0) {
      asked.insert(request.path.substr(front.size()));
    }
    return std::nullopt;
  };
  static_cast<void>(world.pass());
  EXPECT_EQ(asked, (std::set<std::string>{"node-1", "node-3", "node-4"}));
}

// Nodes as clouds name them: the label that a volume names is no Node's name.
void put_nodes(PassWorld& world, int count) {
  for (int i = 0; i < count; ++i) {
    const std::string number = std::to_string(i);
    const Json expression = {{"key", "kubernetes.io/hostname"},
                             {"operator", "In"},
                             {"values", Json::array({"ip-" + number})}};
    const Json terms = Json::array({{{"matchExpressions", Json::array({expression})}}});
    world.kube.put(resources::volumes,
                   {{"metadata", {{"name", "volume-c-" + number}}},
                    {"spec",
                     {{"local", {{"path", "/disk"}}},
                      {"nodeAffinity", {{"required", {{"nodeSelectorTerms", terms}}}}}}}});
    world.kube.put(
        resources::nodes,
        {{"metadata",
          {{"name", "node-" + number}, {"labels", {{"kubernetes.io/hostname", "ip-" + number}}}}}});
  }
}

std::size_t claims_deleted(PassWorld& world) {
  for (int i = 0; i < 5; ++i) {
    world.clock.advance(std::chrono::seconds(31));
    static_cast<void>(world.pass());
  }
  return count(world.kube.writes(), "DELETE /api/v1/namespaces/blue/persistentvolumeclaims");
}

// Goal: only a Node that does not exist takes its disks along. Method: the pod of a local volume is
// gone, with its Node silent; then with the label changed; then with the Node deleted.
TEST(Pass, ClaimsOfANodeThatExistsStayAndThoseOfADeletedOneGo) {
  FormedWorld world(3);
  put_nodes(world, 3);
  static_cast<void>(world.pass());
  world.kube.erase(resources::pods, {"blue", "c-1"});
  world.nodes.reports.erase(world.endpoint(1));
  world.nodes.reports.at(world.endpoint(0)).peers.front().active = false;
  EXPECT_EQ(claims_deleted(world), 0U);
  Json node = world.kube.get(resources::nodes, {{}, "node-1"});
  node["metadata"]["labels"] = Json::object();
  world.kube.put(resources::nodes, node);
  EXPECT_EQ(claims_deleted(world), 0U);
  world.kube.erase(resources::nodes, {{}, "node-1"});
  EXPECT_EQ(claims_deleted(world), 1U);
  EXPECT_TRUE(world.kube.get(resources::claims, {"blue", "data-c-1"}).is_null());
  const auto events = world.events_of("ClaimDeleted");
  ASSERT_EQ(events.size(), 1U);
  EXPECT_TRUE(has(text_field(events[0], {"note"}), "The Node node-1 with the volume of c-1"));
}

// Goal: a list that cannot be had is no empty one.
TEST(Pass, ClaimsStayWhereNotAllNodesCanBeListed) {
  FormedWorld world(3);
  put_nodes(world, 3);
  static_cast<void>(world.pass());
  world.kube.erase(resources::pods, {"blue", "c-1"});
  world.kube.erase(resources::nodes, {{}, "node-1"});
  world.nodes.reports.erase(world.endpoint(1));
  world.nodes.reports.at(world.endpoint(0)).peers.front().active = false;
  world.kube.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (request.path != "/api/v1/nodes") return std::nullopt;
    return status_of(403, "Forbidden");
  };
  EXPECT_EQ(claims_deleted(world), 0U);
}

// Without the right to read Nodes nothing follows from one, and everything else goes on.
TEST(Pass, NodesThatMayNotBeReadAreNotGone) {
  FormedWorld world(3);
  world.set_waiting(1, "", "");
  world.kube.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (!has(request.path, "/api/v1/nodes/")) return std::nullopt;
    return status_of(403, "Forbidden");
  };
  for (int i = 0; i < 5; ++i) {
    world.clock.advance(std::chrono::seconds(60));
    EXPECT_FALSE(world.pass().failed);
  }
  EXPECT_EQ(count(world.kube.writes(), "DELETE"), 0U);
  EXPECT_EQ(world.condition("Degraded").reason, "MemberNotReady");
}

// Goal: whoever looks at the resource reads what Kubernetes told of its pods. Method: a pod cannot
// be made, as the StatefulSet's controller says; one of another object's events is no reason.
TEST(Pass, TellsWhyKubernetesMakesNoPod) {
  FormedWorld world(3);
  const Json set = world.kube.get(resources::stateful_sets, world.key);
  const auto tell = [&world](const std::string& uid, const std::string& words) {
    world.kube.put(resources::events,
                   {{"metadata", {{"namespace", "blue"}, {"name", "event-" + uid}}},
                    {"type", "Warning"},
                    {"reason", "FailedCreate"},
                    {"regarding", {{"uid", uid}}},
                    {"deprecatedLastTimestamp", time_text(world.clock.wall().ns / 1'000'000'000)},
                    {"note", words}});
  };
  tell(text_field(set, {"metadata", "uid"}), "exceeded quota: small");
  tell("another", "of another one");
  world.kube.erase(resources::pods, {"blue", "c-1"});
  world.nodes.reports.erase(world.endpoint(1));
  static_cast<void>(world.pass());
  EXPECT_EQ(world.condition("Degraded").reason, "PodRefused");
  EXPECT_TRUE(has(world.condition("Degraded").message, "c-1: its pod does not exist: exceeded"));
  EXPECT_TRUE(has(world.condition("Ready").message, "exceeded quota: small"));
}

}  // namespace
}  // namespace aspen::control
