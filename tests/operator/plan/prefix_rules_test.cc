// Goal: rules with {namespace} never give one key to two namespaces.
#include "operator/plan/prefix_rules.h"

#include <gtest/gtest.h>

namespace aspen::plan {
namespace {

bool is_covered(const std::vector<std::string>& patterns, const std::string& space,
                const std::string& prefix) {
  std::vector<api::AllowRule> rules;
  rules.reserve(patterns.size());
  for (const std::string& pattern : patterns) rules.push_back({{"*"}, {pattern, true, true}});
  return coverage(rules.front(), rules, space, prefix) == Coverage::covered;
}

TEST(PrefixRules, ARuleWithoutASeparatorCoversOnlyRequestsThatHaveOne) {
  for (const char* prefix : {"/apps/shop", "/apps/shop-", "/apps/shop-prod/", "/apps/shop2/"}) {
    EXPECT_FALSE(is_covered({"/apps/{namespace}"}, "shop", prefix)) << prefix;
    EXPECT_FALSE(is_covered({"/apps/{namespace}-"}, "shop", prefix)) << prefix;
  }
  EXPECT_FALSE(is_covered({"{namespace}{namespace}"}, "a", "aa"));
  EXPECT_TRUE(is_covered({"/apps/{namespace}"}, "shop", "/apps/shop/"));
  EXPECT_TRUE(is_covered({"{namespace}-data/"}, "shop", "shop-data/"));
  EXPECT_TRUE(is_covered({"/{namespace}/{namespace}"}, "shop", "/shop/shop"));
  EXPECT_TRUE(is_covered({"/apps", "/apps/{namespace}/"}, "shop", "/apps")) << "shared on purpose";
}

TEST(PrefixRules, KeysThatTwoRulesNameBelongToOneNamespace) {
  const std::string plain = "/{namespace}/";
  EXPECT_FALSE(is_covered({plain, "/apps/{namespace}/"}, "apps", "/apps/"));
  EXPECT_FALSE(is_covered({plain, "/apps/{namespace}/"}, "apps", "/apps/sh"));
  EXPECT_FALSE(is_covered({plain, "/apps/{namespace}/"}, "apps", "/apps/shop/key"));
  EXPECT_TRUE(is_covered({plain, "/apps/{namespace}/"}, "shop", "/shop/cart"));
  EXPECT_TRUE(is_covered({"/apps/{namespace}/", plain}, "shop", "/apps/shop/"));
  EXPECT_FALSE(is_covered({plain, "/team-{namespace}/"}, "team-a", "/team-a/"));
  EXPECT_TRUE(is_covered({"/team-{namespace}/", plain}, "a", "/team-a/"));
  EXPECT_FALSE(is_covered({"/{namespace}-data/", plain}, "shop", "/shop-data/"));
  EXPECT_TRUE(is_covered({plain, "/{namespace}-data/"}, "shop-data", "/shop-data/"));
}

}  // namespace
}  // namespace aspen::plan
