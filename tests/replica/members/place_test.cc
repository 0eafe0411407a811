#include "node/replica/members/place.h"

#include <gtest/gtest.h>

#include "node/replica/errors.h"
#include "tests/replica/pieces.h"

namespace aspen::replica {
namespace {

TEST(Place, AMemberLeavesWithTheConfigurationThatLacksIt) {
  Place place;
  place.identity.self = node_member(1).peer;
  const Config without{{node_member(2)}};
  ASPEN_MAYBE(place.follow(without));
  EXPECT_FALSE(place.leaves) << "it has no place yet";
  ASPEN_MAYBE(place.follow(three_nodes()));
  ASPEN_MAYBE(place.follow(without));
  EXPECT_TRUE(place.leaves);
  ASPEN_MAYBE(place.follow(three_nodes()));
  EXPECT_FALSE(place.leaves) << "it was given its place again";
}

TEST(Place, ALostDirectoryIsToldApartFromANewNode) {
  Place place;
  EXPECT_EQ(place.no_membership(), error_uninitialised);
  place.doubt = "the members know another directory";
  EXPECT_EQ(place.no_membership(), error_disk_lost);
}

}  // namespace
}  // namespace aspen::replica
