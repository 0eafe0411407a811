#include "operator/plan/pod_design.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>

#include "operator/control/adoption.h"
#include "operator/plan/children.h"
#include "tests/support/checkout.h"

namespace aspen::plan {
namespace {

using api::Json;

// Of a newer operator, whose chart has other values by now.
const Defaults newer_operator{"other/node", "9.9.9", 1, {}, "aspen-system/aspen-operator",
                              std::nullopt};
const Defaults released{
    "registry.example/aspen/node", "0.1.0", 86'400, {"registry"}, "aspen-system/aspen-operator"};

api::Cluster decode(const Json& object) {
  auto cluster = api::decode_cluster(object);
  EXPECT_TRUE(cluster.has_value());
  return cluster.value_or(api::Cluster{});
}

Json resource(const Json& spec) {
  return {{"metadata", {{"name", "c"}, {"namespace", "n"}, {"uid", "u"}}}, {"spec", spec}};
}

// Resources, and the objects that the operator of a release created for them.
std::vector<Json> release_objects(const std::string& release) {
  std::ifstream file(in_checkout("tests/operator/plan/" + release + "_release.json"));
  return Json::parse(file).get<std::vector<Json>>();
}

// The operators of 794bb6d, a351925, 09a013e, 135ce28 and edc860c.
std::vector<Json> all_releases() {
  std::vector<Json> all = release_objects("first");
  for (Json& made : release_objects("second")) all.push_back(std::move(made));
  for (Json& made : release_objects("third")) all.push_back(std::move(made));
  for (Json& made : release_objects("fourth")) all.push_back(std::move(made));
  for (Json& made : release_objects("fifth")) all.push_back(std::move(made));
  return all;
}

Json of_kind(const std::vector<Json>& children, const std::string& kind) {
  const auto found = std::ranges::find_if(
      children, [&kind](const Json& child) { return child.at("kind") == kind; });
  return found == children.end() ? Json() : *found;
}

// The object that a design is written to.
Json stateful_set(const api::Cluster& cluster, const PodDesign& design) {
  const Extent extent{cluster.spec.replicas, cluster.spec.storage.size, released.lease};
  return workload_of(cluster, design, extent).object;
}

PodDesign after(const Json& before, const Json& wish) {
  const api::Cluster then = decode(resource(before));
  const Json written = stateful_set(then, draw_pods(then, released));
  return design_pods(decode(resource(wish)), newer_operator, {&written});
}

// As the first pass of the newer operator finds it.
PodDesign after_adoption(const api::Cluster& cluster, const Json& workload,
                         bool has_revocations = false) {
  const auto adopted = control::adopted_design(cluster, newer_operator, workload);
  return design_pods(cluster, newer_operator,
                     {&workload, adopted ? &*adopted : nullptr, has_revocations ? "checksum" : ""});
}

TEST(PodDesignTest, PodsOpenTheirPortsAndOnlyDisabledTlsWaivesThePeerCredential) {
  const auto variables = [](const Json& spec) {
    const PodDesign design = draw_pods(decode(resource(spec)), newer_operator);
    return design.pod.at("spec").at("containers").at(0).at("env").dump();
  };
  const Json disabled = {{"mode", "Disabled"}};
  EXPECT_NE(variables({{"version", "0.6.0"}}).find("ASPEN_LISTEN_HOST"), std::string::npos);
  EXPECT_EQ(variables({{"version", "0.6.0"}}).find("ASPEN_INSECURE_PEERS"), std::string::npos);
  EXPECT_NE(variables({{"version", "0.6.0"}, {"tls", disabled}}).find("ASPEN_INSECURE_PEERS"),
            std::string::npos);
  EXPECT_EQ(variables({{"version", "0.5.0"}, {"tls", disabled}}),
            variables({{"version", "0.5.0"}}));
}

TEST(PodDesignTest, MembersWithTlsReadTheRevocationList) {
  const auto reads_list = [](const Json& spec) {
    const PodDesign design = draw_pods(decode(resource(spec)), newer_operator);
    const bool configured = design.config.find("client-tls-crl") != std::string::npos;
    EXPECT_EQ(design.pod.dump().find("c-crl") != std::string::npos, configured);
    return configured;
  };
  EXPECT_TRUE(reads_list({{"version", "0.6.0"}}));
  EXPECT_TRUE(reads_list({{"version", "0.5.0"}, {"image", "own/node:1"}}));
  EXPECT_FALSE(reads_list({{"version", "0.6.0"}, {"tls", {{"mode", "Disabled"}}}}));
}

TEST(PodDesignTest, EachRevocationRestartsOnlyMembersThatWouldKeepTheClientsConnection) {
  const auto restarts = [](const Json& spec) {
    api::Cluster cluster = decode(resource(spec));
    cluster.status.version = cluster.spec.version;
    PodDesign design = draw_pods(cluster, released);
    int count = 0;
    // The entries and the version of the list. The last one revokes a certificate again.
    const std::vector<std::pair<std::string, std::string>> lists = {
        {"", "1"}, {"a", "2"}, {"a", "2"}, {"ab", "3"}, {"", "4"}, {"ab", "5"}, {"ab", "5"}};
    for (const auto& [revocations, version] : lists) {
      const Json written = stateful_set(cluster, design);
      ++cluster.generation;
      const PodDesign next =
          design_pods(cluster, released, {&written, nullptr, revocations, true, version});
      count += next.pod == design.pod ? 0 : 1;
      design = next;
    }
    return count;
  };
  EXPECT_EQ(restarts({{"version", "0.5.0"}}), 3);
  EXPECT_EQ(restarts({{"version", "0.5.0"}, {"image", "own/node:1"}}), 3);
  EXPECT_EQ(restarts({{"version", "0.5.0"}, {"auth", {{"enabled", true}}}}), 0);
  EXPECT_EQ(restarts({{"version", "0.6.0"}}), 0);
}

TEST(EachRelease, GetsTheRevocationListWithItsFirstRevocation) {
  for (const Json& made : all_releases()) {
    const api::Cluster cluster = decode(made.at("cluster"));
    const Json workload = of_kind(made.at("children").get<std::vector<Json>>(), "StatefulSet");
    const PodDesign design = after_adoption(cluster, workload, true);
    EXPECT_EQ(design.config.find("client-tls-crl") != std::string::npos,
              cluster.spec.tls == api::TlsMode::managed);
    const Json written = stateful_set(cluster, design);
    EXPECT_EQ(design_pods(cluster, newer_operator, {&written}), design);
  }
}

// Goal: an upgrade of the operator restarts no pod of the release before.
TEST(EachRelease, KeepsItsPodsAndItsFileUnderANewerOperator) {
  for (const Json& made : all_releases()) {
    const api::Cluster cluster = decode(made.at("cluster"));
    const auto children = made.at("children").get<std::vector<Json>>();
    const Json config = of_kind(children, "ConfigMap");
    const Json workload = of_kind(children, "StatefulSet");
    PodDesign design = after_adoption(cluster, workload);
    EXPECT_EQ(design.pod, workload.at("spec").at("template"));
    EXPECT_EQ(design.config, config.at("data").at("aspen.toml").get<std::string>());
    // And so it stays, once it is written down.
    Json written = stateful_set(cluster, design);
    EXPECT_EQ(design_pods(cluster, newer_operator, {&written}), design);
    if (!workload.at("metadata").value("annotations", Json::object()).contains(design_annotation)) {
      written["metadata"]["annotations"].erase(design_annotation);
    }
    if (workload.at("metadata").value("annotations", Json::object()).contains(size_annotation)) {
      written["metadata"]["annotations"][size_annotation] = cluster.spec.storage.size;
    }
    EXPECT_EQ(written, workload);
  }
}

TEST(FifthRelease, UpgradesToTheSixthAndNoFurther) {
  const Json made = release_objects("fifth").front();
  const Json workload = of_kind(made.at("children").get<std::vector<Json>>(), "StatefulSet");
  const auto image_for = [&](const char* version) {
    Json object = made.at("cluster");
    object["spec"]["version"] = version;
    return after_adoption(decode(object), workload).pod["spec"]["containers"][0]["image"];
  };
  EXPECT_EQ(image_for("0.6.0"), "other/node:0.6.0");
  EXPECT_EQ(image_for("0.7.0"), "registry.example/aspen/node:0.5.0");
}

// Goal: what is new in the resource changes nothing for those who ask for nothing new.
TEST(EachRelease, ItsServicesBudgetAndNamesAreThoseOfToday) {
  for (const Json& made : all_releases()) {
    const api::Cluster cluster = decode(made.at("cluster"));
    const auto before = made.at("children").get<std::vector<Json>>();
    for (const Child& child : children_of(cluster, draw_pods(cluster, newer_operator), 5)) {
      if (child.plural != "services") continue;
      EXPECT_EQ(std::ranges::count(before, child.object), 1) << child.object;
    }
    auto names = made.at("names").get<std::vector<std::string>>();
    std::ranges::sort(names);
    EXPECT_EQ(node_dns_names(cluster), names);
  }
}

// Goal: a wish that came while the operator was exchanged is heard.
TEST(FirstRelease, FollowsAWishThatItsOperatorDidNotSee) {
  const Json made = release_objects("first").front();
  const Json workload = of_kind(made.at("children").get<std::vector<Json>>(), "StatefulSet");
  Json object = made.at("cluster");
  object["spec"]["version"] = "0.2.0";
  const PodDesign design = after_adoption(decode(object), workload);
  EXPECT_EQ(design.pod["spec"]["containers"][0]["image"], "other/node:0.2.0");
}

TEST(PodDesign, StaysUntilSomethingIsAskedForThatConcernsPods) {
  const Json spec = {{"version", "0.1.0"}, {"storage", {{"size", "1Gi"}}}};
  const PodDesign before = draw_pods(decode(resource(spec)), released);
  const auto stays = [&](const Json& change) {
    Json wish = spec;
    wish.merge_patch(change);
    return after(spec, wish) == before;
  };
  EXPECT_TRUE(stays(Json::object()));
  EXPECT_TRUE(stays({{"replicas", 5}}));
  EXPECT_TRUE(stays({{"paused", true}}));
  EXPECT_TRUE(stays({{"replaceAfter", "10m"}, {"hibernated", true}, {"deletionProtection", true}}));
  EXPECT_TRUE(stays({{"version", "0.4.0"}})) << "no release is skipped";
  EXPECT_TRUE(stays({{"storage", {{"size", "100Gi"}}}})) << "volumes grow without a restart";
  EXPECT_TRUE(stays({{"clientService", {{"type", "NodePort"}}}}));
  EXPECT_TRUE(stays({{"tls", {{"mode", "Managed"}, {"extraNames", {"a.b"}}}}}))
      << "nodes read new certificates by themselves";
  EXPECT_TRUE(stays({{"networkPolicy", {{"clients", Json::array()}}}}));
  EXPECT_TRUE(stays({{"standby", {{"demote", {{"timelineId", "7be20c94d1a6f358"}}}}}}));
  EXPECT_FALSE(stays({{"serviceAccountName", "members"}}));
  // What a newer schema fills in is what was meant before.
  EXPECT_TRUE(
      stays({{"placement", {{"antiAffinity", "Preferred"}}}, {"settings", Json::object()}}));
  for (const Json& change : std::vector<Json>{{{"version", "0.2.0"}},
                                              {{"image", "r/x:1"}},
                                              {{"podAnnotations", {{"restarted", "today"}}}},
                                              {{"settings", {{"logLevel", "debug"}}}},
                                              {{"placement", {{"priorityClassName", "high"}}}},
                                              {{"resources", {{"limits", {{"cpu", 2}}}}}}}) {
    EXPECT_FALSE(stays(change)) << change;
  }
}

// Goal: an operator that is rolled back can decode the record, whatever backup options were used.
TEST(PodDesign, RecordsOnlyTheFieldsThatPodsDependOn) {
  const Json needed = {{"version", "0.1.0"}, {"image", "r/x:1"}, {"podLabels", {{"a", "b"}}}};
  Json spec = needed;
  spec["replicas"] = 5;
  spec["storage"]["size"] = "1Gi";
  spec["backup"]["to"] = {{"s3", {{"bucket", "b"}}}, {"serviceAccountName", "backups"}};
  EXPECT_EQ(draw_pods(decode(resource(spec)), released).asked, needed);
}

TEST(PodDesign, RecordsAFieldThatOnlyRepeatsADefault) {
  const Json image = {{"version", "0.1.0"}, {"image", "registry.example/aspen/node:0.1.0"}};
  EXPECT_EQ(after(image, image), draw_pods(decode(resource(image)), released));
  for (const char* const size : {"100Mi", "1Gi", "100Gi"}) {
    for (const char* const segment : {"16MiB", "32MiB", "64MiB"}) {
      const Json spec = {{"storage", {{"size", size}}}, {"settings", {{"segmentBytes", segment}}}};
      Json grown = spec;
      grown["storage"]["size"] = "200Gi";
      EXPECT_EQ(after(spec, grown), draw_pods(decode(resource(spec)), released)) << spec;
    }
  }
}

// Goal: whatever brings new pods brings all that is new.
TEST(PodDesign, IsDrawnAsAWholeWhenItIs) {
  const PodDesign design = after({{"version", "0.1.0"}}, {{"version", "0.2.0"}});
  EXPECT_EQ(design.pod["spec"]["containers"][0]["image"], "other/node:0.2.0");
  EXPECT_FALSE(design.pod["spec"].contains("imagePullSecrets"));
  EXPECT_FALSE(design.pod["spec"]["securityContext"].contains("runAsUser"));
}

TEST(PodDesign, PassesFromOneStatefulSetToTheNext) {
  const api::Cluster cluster = decode(resource({{"version", "0.1.0"}}));
  const PodDesign before = draw_pods(cluster, released);
  EXPECT_EQ(design_pods(cluster, newer_operator, {nullptr, &before}), before);
  const Json bare = bare_workload_of(cluster, before, {3, "1Gi"}).object;
  EXPECT_EQ(design_pods(cluster, newer_operator, {&bare}), before);
  // Another operator may have written it meanwhile.
  const PodDesign outdated = draw_pods(cluster, newer_operator);
  EXPECT_EQ(design_pods(cluster, newer_operator, {&bare, &outdated}), before);
  const api::Cluster changed = decode(resource({{"version", "0.2.0"}}));
  EXPECT_EQ(design_pods(changed, newer_operator, {nullptr, &before}),
            draw_pods(changed, newer_operator));
}

TEST(PodDesign, OfNobodyOrInPiecesIsDrawnAnew) {
  const api::Cluster cluster = decode(resource({{"version", "0.1.0"}}));
  const PodDesign fresh = draw_pods(cluster, newer_operator);
  EXPECT_EQ(design_pods(cluster, newer_operator, {}), fresh);
  Json written = bare_workload_of(cluster, draw_pods(cluster, released), {0, "1Gi"}).object;
  for (const char* const text : {"", "{", "[]", "{}", R"({"asked": {}, "config": 3, "pod": {}})",
                                 R"({"asked": {}, "config": "", "pod": []})"}) {
    written["metadata"]["annotations"][design_annotation] = text;
    EXPECT_EQ(design_pods(cluster, newer_operator, {&written}), fresh) << text;
  }
}

// Goal: whoever may edit a StatefulSet cannot end the operator, which serves other namespaces too.
TEST(PodDesign, ThatSomebodyHasDamagedIsDrawnAnew) {
  const api::Cluster cluster = decode(resource({{"version", "0.1.0"}}));
  const PodDesign fresh = draw_pods(cluster, newer_operator);
  const PodDesign sound = draw_pods(cluster, released);
  Json written = bare_workload_of(cluster, sound, {3, "1Gi"}).object;
  const auto read = [&](const std::string& text) {
    written["metadata"]["annotations"][design_annotation] = text;
    return design_pods(cluster, newer_operator, {&written});
  };
  for (const char* const containers :
       {"7", "[]", "[7]", R"([{"name": "aspen"}])", R"([{"image": "node:1"}])"}) {
    PodDesign damaged = sound;
    damaged.pod["spec"]["containers"] = Json::parse(containers);
    EXPECT_EQ(read(to_text(damaged)), fresh) << containers;
  }
  PodDesign no_size = sound;
  no_size.asked["settings"]["segmentBytes"] = "0MiB";
  EXPECT_EQ(read(to_text(no_size)), fresh);
  PodDesign no_rules = sound;
  no_rules.asked["placement"]["affinity"]["podAntiAffinity"] = 7;
  EXPECT_EQ(read(to_text(no_rules)).pod, sound.pod) << "it asks for the same pods";
  constexpr std::size_t depth = 120'000;  // what fits into annotations
  const std::string deep = std::string(depth, '[') + std::string(depth, ']');
  std::string text = to_text(sound);
  text.insert(text.size() - 2, R"(,"deep":)" + deep);
  EXPECT_TRUE(read(text) == fresh);
  Json workload = stateful_set(cluster, sound);
  workload["metadata"].erase("annotations");
  workload["spec"]["template"]["spec"]["containers"][0]["image"] = ":0.1.0";
  EXPECT_EQ(after_adoption(cluster, workload), fresh);
}

// A cluster whose StatefulSet keeps the design from one spec to the next.
class TransportChange {
 public:
  TransportChange(const char* transport, Json spec) : spec_(std::move(spec)) {
    spec_["peerTransport"] = transport;
    design_ = draw_pods(decode(resource(spec_)), newer_operator);
  }
  // The transport that a member would start with.
  std::string ask(const char* transport, bool rolled, const Json& also = Json::object()) {
    spec_["peerTransport"] = transport;
    spec_.update(also);
    api::Cluster cluster = decode(resource(spec_));
    cluster.generation = ++generation_;
    const Json written = stateful_set(cluster, design_);
    design_ = design_pods(cluster, newer_operator, {.stateful_set = &written, .rolled = rolled});
    for (const char* each : {"quic", "quic-or-tcp"}) {
      if (design_.config.find("peer-transport = \"" + std::string(each) + '"') != std::string::npos)
        return each;
    }
    return "tcp";
  }
  [[nodiscard]] const PodDesign& design() const { return design_; }

 private:
  Json spec_;
  PodDesign design_;
  std::int64_t generation_ = 0;
};

const Json without_tls = {{"tls", {{"mode", "Disabled"}}}};

TEST(TransportChangeTest, TheIntermediateRollFinishesFirst) {
  for (const auto& [from, to] : {std::pair("tcp", "quic"), std::pair("quic", "tcp")}) {
    TransportChange change(from, without_tls);
    EXPECT_EQ(change.ask("quic-or-tcp", true), "quic-or-tcp");
    const PodDesign between = change.design();
    change.ask(to, false);
    EXPECT_EQ(change.design(), between) << to;
    EXPECT_EQ(change.ask(to, false, {{"image", "other:1"}}), "quic-or-tcp");
    EXPECT_NE(change.design(), between) << "other changes go on";
    EXPECT_EQ(change.ask(to, true), to);
    EXPECT_EQ(change.ask(to, false), to);
    // No pass has seen the intermediate spec, and pods of the first roll may still exist.
    EXPECT_EQ(change.ask(from, false), "quic-or-tcp");
    EXPECT_EQ(change.ask(from, false), "quic-or-tcp");
    EXPECT_EQ(change.ask(from, true), from);
  }
}

TEST(TransportChangeTest, AnUnfinishedRollCanBeTakenBack) {
  for (const char* const from : {"tcp", "quic"}) {
    TransportChange change(from, without_tls);
    change.ask("quic-or-tcp", true);
    const PodDesign first = change.design();
    EXPECT_EQ(change.ask(from, false), from);
    change.ask("quic-or-tcp", false);
    EXPECT_NE(change.design().pod, first.pod) << "its pods may have restarted on " << from;
  }
}

TEST(TransportChangeTest, WithTlsThereIsNoIntermediateRoll) {
  TransportChange change("tcp", Json::object());
  EXPECT_EQ(change.ask("quic", false), "quic");
  EXPECT_EQ(change.ask("tcp", false), "tcp");
}

TEST(TransportChangeTest, AnUpgradeOnQuicRestartsOnceAndAddsNoFallback) {
  Json spec = without_tls;
  spec["version"] = "0.5.0";
  TransportChange change("quic", spec);
  const PodDesign before = change.design();
  change.ask("quic", false);
  EXPECT_EQ(change.design(), before);
  change.ask("quic", false, {{"version", "0.6.0"}});
  EXPECT_EQ(change.design(), before) << "members on tcp may still run";
  EXPECT_EQ(change.ask("quic", true), "quic");
  EXPECT_NE(change.design(), before);
  EXPECT_EQ(change.ask("quic", false), "quic");
}

}  // namespace
}  // namespace aspen::plan
