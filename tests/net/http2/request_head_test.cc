#include "node/net/http2/request_head.h"

#include <gtest/gtest.h>

namespace aspen::net::http2 {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::nanoseconds;

TEST(RequestHead, FindsTheFirstFieldOfAName) {
  RequestHead head;
  EXPECT_FALSE(head.find("token"));
  head.add("other", "token");
  head.add("token", "");
  head.add("token", "second");
  EXPECT_EQ(head.find("token"), "");
  EXPECT_EQ(head.find("other"), "token");
  EXPECT_FALSE(head.find("tok"));
}

TEST(RequestHead, TimeoutsHaveAUnitAndAtMostEightDigits) {
  EXPECT_EQ(parse_timeout("250m"), milliseconds(250));
  EXPECT_EQ(parse_timeout("0n"), nanoseconds(0));
  EXPECT_EQ(parse_timeout("2H"), hours(2));
  EXPECT_GT(parse_timeout("99999999H"), hours(24 * 365));
  for (const char* wrong : {"", "5", "S", "5s", "-5S", "5 S", "123456789S", "1.5S"}) {
    EXPECT_FALSE(parse_timeout(wrong)) << wrong;
  }
}

}  // namespace
}  // namespace aspen::net::http2
