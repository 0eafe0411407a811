#include "operator/plan/network_policy.h"

#include <gtest/gtest.h>

namespace aspen::plan {
namespace {

using api::Json;

Json ingress_of(const char* spec) {
  const Json metadata{{"name", "c"}, {"namespace", "blue"}, {"uid", "u"}};
  Defaults installed{"aspen/node", "0.4.0"};
  installed.lease = "system/aspen-operator";
  const auto cluster = api::decode_cluster({{"metadata", metadata}, {"spec", Json::parse(spec)}});
  return network_policy(cluster.value(), installed).at("spec").at("ingress");
}

std::vector<std::string> namespaces_in(const Json& rule) {
  const Json::json_pointer label("/namespaceSelector/matchLabels/kubernetes.io~1metadata.name");
  std::vector<std::string> names;
  for (const Json& peer : rule.at("from")) names.push_back(peer.value(label, ""));
  return names;
}

TEST(NetworkPolicy, AdmitsTheOperatorAndTheNamespacesOfClientsByDefault) {
  const Json ingress = ingress_of(R"({"networkPolicy": {}, "clientNamespaces": ["web"]})");
  EXPECT_EQ(namespaces_in(ingress.at(1)), (std::vector<std::string>{"system", "", "blue", "web"}));
  EXPECT_FALSE(ingress.at(2).contains("from"));
}

TEST(NetworkPolicy, AnEmptyListAdmitsNobody) {
  const Json ingress = ingress_of(R"({"networkPolicy": {"clients": [], "monitoring": []}})");
  ASSERT_EQ(ingress.size(), 2U);
  EXPECT_EQ(namespaces_in(ingress.at(1)), (std::vector<std::string>{"system", ""}));
}

}  // namespace
}  // namespace aspen::plan
