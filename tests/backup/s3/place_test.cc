// Names of buckets and objects.
#include "node/backup/s3/place.h"

#include <gtest/gtest.h>

#include <string>

namespace aspen::backup::s3 {
namespace {

TEST(Place, IsABucketAndAName) {
  const auto place = parse_place("s3://backups/team a/shop.db");
  ASSERT_TRUE(place) << place.error();
  EXPECT_EQ(place->bucket, "backups");
  EXPECT_EQ(place->key, "team a/shop.db");
  EXPECT_EQ(parse_place("s3://backups")->key, "");
  EXPECT_EQ(parse_place("s3://backups/")->key, "");
  EXPECT_FALSE(is_place("/srv/s3://backups"));
}

TEST(Place, SaysWhatIsAccepted) {
  for (const char* const url :
       {"s3://", "s3:///x", "s3://ab/x", "s3://Backups/x", "s3://back_ups/x", "s3://-backups/x",
        "s3://backups./x", "s3://backups//x"}) {
    const auto place = parse_place(url);
    ASSERT_FALSE(place) << url;
    EXPECT_NE(place.error().find("expected s3://BUCKET/NAME"), std::string::npos) << place.error();
  }
  EXPECT_FALSE(parse_place("s3://backups/" + std::string(1025, 'x')));
}

TEST(PercentEncoded, LeavesWhatUrlsMayHold) {
  EXPECT_EQ(percent_encoded("team a/ü+~_-.db", Slashes::kept), "team%20a/%C3%BC%2B~_-.db");
  EXPECT_EQ(percent_encoded("a/b", Slashes::encoded), "a%2Fb");
}

}  // namespace
}  // namespace aspen::backup::s3
