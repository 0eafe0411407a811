#include "node/replica/state/quota.h"

#include <gtest/gtest.h>

namespace aspen::replica {
namespace {

TEST(QuotaTest, IsExceededAboveItsSize) {
  Quota quota(1000);
  EXPECT_FALSE(quota.measured(1000));
  EXPECT_FALSE(quota.exceeded());
  EXPECT_TRUE(quota.measured(1001));
  EXPECT_TRUE(quota.exceeded());
  EXPECT_NE(quota.words().find("quota"), std::string::npos);
}

TEST(QuotaTest, WritesReturnWhenSpaceIsFreedAndNotWithEachByte) {
  Quota quota(3200);
  EXPECT_TRUE(quota.measured(4000));
  EXPECT_FALSE(quota.measured(3199));
  EXPECT_TRUE(quota.measured(3000));
  EXPECT_FALSE(quota.exceeded());
  EXPECT_EQ(quota.words(), "");
}

TEST(QuotaTest, WithoutAQuotaTheDiskDecides) {
  Quota none(0);
  EXPECT_FALSE(none.measured(UINT64_MAX));
}

}  // namespace
}  // namespace aspen::replica
