#include "node/base/replication.h"

#include <gtest/gtest.h>

namespace aspen {
namespace {

TEST(DemotionTokenTest, IsReadBackAndEveryChangedCharacterIsRefused) {
  const DemotionToken token{ClusterId(0x5d3cbd64a1c97d3e), 2, 10'000'000'090'412, 77};
  const std::string text = to_string(token);
  EXPECT_EQ(parse_demotion_token(" " + text + "\r\n"), token);
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string changed = text;
    changed[at] = changed[at] == '1' ? '2' : '1';
    EXPECT_FALSE(parse_demotion_token(changed)) << changed;
    EXPECT_FALSE(parse_demotion_token(text.substr(0, at))) << at;
  }
}

}  // namespace
}  // namespace aspen
