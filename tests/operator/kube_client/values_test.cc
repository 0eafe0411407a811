// The values of the folder: names, timestamps, fields and rates.
#include <gtest/gtest.h>

#include <string>

#include "operator/kube/fields.h"
#include "operator/kube/names.h"
#include "operator/kube/timestamps.h"
#include "operator/kube/token_bucket.h"

namespace aspen::kube {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(Names, PathsFollowTheApi) {
  EXPECT_EQ(path_of(resources::pods, {"blue", "c-0"}), "/api/v1/namespaces/blue/pods/c-0");
  EXPECT_EQ(path_of(resources::pods, {}), "/api/v1/pods");
  EXPECT_EQ(path_of(resources::stateful_sets, {"blue", ""}),
            "/apis/apps/v1/namespaces/blue/statefulsets");
  EXPECT_EQ(path_of(resources::nodes, {"", "n1"}), "/api/v1/nodes/n1");
  EXPECT_EQ(path_of(resources::aspen_clusters, {"blue", "c"}),
            "/apis/aspen.io/v1beta1/namespaces/blue/aspenclusters/c");
}

TEST(Timestamps, OfLeasesAndEventsHaveMicroseconds) {
  EXPECT_EQ(format_micros(WallTime{1'795'601'105'123'456'789}), "2026-11-25T10:05:05.123456Z");
  EXPECT_EQ(format_micros(WallTime{1'795'601'105'000'007'000}), "2026-11-25T10:05:05.000007Z");
  EXPECT_EQ(format_micros(WallTime{-1}), "1969-12-31T23:59:59.999999Z");
}

TEST(Fields, AbsentAndOfAnotherTypeIsTheSame) {
  const Json object = {{"a", {{"b", "text"}, {"n", 7}, {"t", true}}}, {"list", {1, 2}}};
  EXPECT_EQ(text_field(object, {"a", "b"}), "text");
  EXPECT_EQ(text_field(object, {"a", "n"}), "");
  EXPECT_EQ(text_field(object, {"a", "b", "c"}), "");
  EXPECT_EQ(text_field(object, {"list", "x"}), "");
  EXPECT_EQ(number_field(object, {"a", "n"}), 7);
  EXPECT_FALSE(number_field(object, {"a", "b"}));
  EXPECT_TRUE(is_true(object, {"a", "t"}));
  EXPECT_FALSE(is_true(object, {"a", "n"}));
  EXPECT_EQ(field(object, {"z"}), nullptr);
}

TEST(Fields, WhatIsNoJsonIsNone) {
  EXPECT_FALSE(parse_json(""));
  EXPECT_FALSE(parse_json("{"));
  EXPECT_FALSE(parse_json("{} {}"));
  EXPECT_FALSE(parse_json(std::string(100'000, '[')));
  EXPECT_TRUE(parse_json(R"({"a":[1,2,{"b":null}]})"));
  EXPECT_EQ(to_text({{"a", "\xff"}}), "{\"a\":\"\xEF\xBF\xBD\"}");
}

TEST(TokenBucket, GivesABurstAndThenTheRate) {
  TokenBucket bucket({20, 40});
  Instant now{0};
  for (int i = 0; i < 40; ++i) EXPECT_EQ(bucket.reserve(now), Duration{0});
  EXPECT_EQ(bucket.reserve(now), Duration(milliseconds(50)));
  EXPECT_EQ(bucket.reserve(now), Duration(milliseconds(100))) << "they queue";
  EXPECT_FALSE(bucket.try_take(now));
  now += seconds(10);
  for (int i = 0; i < 40; ++i) EXPECT_TRUE(bucket.try_take(now));
  EXPECT_FALSE(bucket.try_take(now)) << "no more than a burst is saved up";
}

}  // namespace
}  // namespace aspen::kube
