#include "operator/plan/address_ranges.h"

#include <gtest/gtest.h>

#include "operator/plan/children.h"
#include "operator/plan/network_policy.h"

namespace aspen::plan {
namespace {

using api::Json;

api::Cluster cluster_with_ranges(const Json& spec) {
  const Json metadata{{"name", "c"}, {"namespace", "blue"}, {"uid", "u"}};
  return api::decode_cluster({{"metadata", metadata}, {"spec", spec}}).value();
}

Json balancer_for(Json service) {
  service["type"] = "LoadBalancer";
  const api::Cluster cluster = cluster_with_ranges({{"clientService", service}});
  return children_of(cluster, draw_pods(cluster, {"node", "1"}), 1).back().object;
}

TEST(AddressRanges, AreRenderedAsEveryKubernetesAcceptsThem) {
  for (const auto& [written, rendered] : {std::pair("203.0.113.7/24", "203.0.113.0/24"),
                                          {"010.001.0.0/16", "10.1.0.0/16"},
                                          {"10.255.0.1/9", "10.128.0.0/9"},
                                          {"1.2.3.4/0", "0.0.0.0/0"},
                                          {"1.2.3.4/32", "1.2.3.4/32"},
                                          {"2001:DB8:0:ffff::1/049", "2001:db8:0:8000::/49"},
                                          {"::1/128", "::1/128"}}) {
    const Json spec = balancer_for({{"loadBalancerSourceRanges", {written}}}).at("spec");
    EXPECT_EQ(spec.at("loadBalancerSourceRanges"), Json::array({rendered}));
    EXPECT_EQ(spec.at("type"), "LoadBalancer");
  }
}

TEST(AddressRanges, ALoadBalancerNeverOpensBecauseOfAnInvalidOne) {
  for (const char* bad : {"300.0.113.0/24", "10.0.0.0/33", "10.0.0/8", "1:2/16", "::/129", "a",
                          "::ffff:10.0.0.0/104", "10.0.0.0"}) {
    EXPECT_EQ(balancer_for({{"loadBalancerSourceRanges", {bad}}})["spec"]["type"], "ClusterIP");
    const Json annotated = balancer_for({{"annotations", {{source_ranges_annotation, bad}}}});
    EXPECT_EQ(annotated.at("spec").at("type"), "ClusterIP") << bad;
    EXPECT_FALSE(annotated.at("metadata").contains("annotations")) << bad;
    const Json mixed = {{"loadBalancerSourceRanges", Json::array({bad, "10.0.0.0/8"})}};
    EXPECT_EQ(balancer_for(mixed)["spec"]["loadBalancerSourceRanges"], Json::array({"10.0.0.0/8"}));
    EXPECT_TRUE(invalid_ranges_message(cluster_with_ranges({{"clientService", mixed}}).spec)
                    .ends_with(bad));
  }
  EXPECT_EQ(balancer_for(Json::object())["spec"]["type"], "LoadBalancer");
}

TEST(AddressRanges, APeerWithAnInvalidOneAdmitsNobody) {
  const auto policy_for = [](const char* cidr, const char* except) {
    const Json block = {{"cidr", cidr}, {"except", Json::array({except})}};
    const Json peers = Json::array({{{"ipBlock", block}}});
    return cluster_with_ranges({{"networkPolicy", {{"clients", peers}, {"monitoring", peers}}}});
  };
  const Defaults installed{"node", "1", 1, {}, "system/aspen-operator"};
  const api::Cluster good = policy_for("10.0.0.1/8", "10.1.2.3/16");
  EXPECT_EQ(network_policy(good, installed)["spec"]["ingress"][2]["from"][0]["ipBlock"],
            Json::parse(R"({"cidr": "10.0.0.0/8", "except": ["10.1.0.0/16"]})"));
  EXPECT_EQ(invalid_ranges_message(good.spec), "");
  for (const char* except :
       {"11.0.0.0/16", "10.0.0.0/8", "0.0.0.0/0", "a00::/16", "10.300.0.0/16"}) {
    const api::Cluster bad = policy_for("10.0.0.0/8", except);
    const Json ingress = network_policy(bad, installed)["spec"]["ingress"];
    ASSERT_EQ(ingress.size(), 2U) << "a rule without peers admits anyone";
    EXPECT_EQ(ingress[1]["from"].size(), 2U) << "the operator and its Jobs";
    EXPECT_NE(invalid_ranges_message(bad.spec).find(except), std::string::npos);
  }
}

}  // namespace
}  // namespace aspen::plan
