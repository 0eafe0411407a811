#include "node/net/http/headers.h"

#include <gtest/gtest.h>

namespace aspen::net::http {
namespace {

TEST(Headers, FindsTheFirstFieldOfAName) {
  Headers head;
  EXPECT_FALSE(head.find("token"));
  head.add("other", "token");
  head.add("token", "");
  head.add("token", "second");
  EXPECT_EQ(head.find("token"), "");
  EXPECT_EQ(head.find("other"), "token");
  EXPECT_FALSE(head.find("tok"));
}

}  // namespace
}  // namespace aspen::net::http
