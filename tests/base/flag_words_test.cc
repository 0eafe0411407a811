#include "node/base/flag_words.h"

#include <gtest/gtest.h>

namespace aspen {
namespace {

TEST(FlagWords, AnEmptyValueIsAWordOfItsOwn) {
  EXPECT_EQ(split_empty_values({"--a=", "--b", "--c=1"}), (Words{"--a", "", "--b", "--c=1"}));
}

TEST(FlagWords, AFlagIsNoValueOfTheFlagBeforeIt) {
  const Words keys{"name", "level"};
  const auto wrong = flag_without_value({"--name", "--level", "info"}, keys);
  ASSERT_TRUE(wrong.has_value());
  EXPECT_EQ(*wrong,
            "--name: expected a value, not the flag --level (to pass it as the value, write "
            "--name=--level)");
  for (const Words& words : {Words{"--name", "--x"},
                             {"--name=--level"},
                             {"--switch", "--level", "a"},
                             {"--name", "-1", "--level", "a"},
                             {"--level"},
                             {}}) {
    EXPECT_FALSE(flag_without_value(words, keys).has_value());
  }
}

}  // namespace
}  // namespace aspen
