#include "node/base/text.h"

#include <gtest/gtest.h>

namespace aspen {
namespace {

TEST(Text, AReplacementIsNotSearchedAgain) {
  std::string text = "a-a";
  replace_all(text, "a", "aa");
  EXPECT_EQ(text, "aa-aa");
}

TEST(Text, OnlyAWholeNumberThatFitsIsParsed) {
  EXPECT_EQ(parse_number<unsigned char>("ff", 16), 255);
  for (const char* text : {"", "256", "-1", "1 ", " 1"})
    EXPECT_FALSE(parse_number<unsigned char>(text));
}

TEST(Text, PercentEncodingIsReversed) {
  EXPECT_EQ(percent_encode("a b", [](char c) { return c != ' '; }), "a%20b");
  EXPECT_EQ(percent_decoded("a%20b%2"), "a b%2");
}

}  // namespace
}  // namespace aspen
