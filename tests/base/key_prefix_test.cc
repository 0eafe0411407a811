#include "node/base/key_prefix.h"

#include <gtest/gtest.h>

namespace aspen {
namespace {

TEST(Prefix, EndsBeforeTheNextKeyWithoutIt) {
  EXPECT_EQ(prefix_end("a/"), "a0");
  EXPECT_EQ(prefix_end("a\xff"), "b");
}

TEST(Prefix, EndsWithTheKeySpaceIfNothingIsBehindIt) {
  const std::string zero(1, '\0');
  EXPECT_EQ(prefix_end(""), zero);
  EXPECT_EQ(prefix_end("\xff\xff"), zero);
  EXPECT_EQ(prefix_start(""), zero);
  EXPECT_EQ(prefix_start("a"), "a");
}

}  // namespace
}  // namespace aspen
