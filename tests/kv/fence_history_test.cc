#include "node/kv/fence_history.h"

#include <gtest/gtest.h>

#include <vector>

namespace aspen::kv {
namespace {

// The source finished a restore of /a/ at revision 20.
auth::Fences after_restore() {
  return {{}, {{"/a/", 20}}};
}

std::vector<KeyValue> change_of(const char* key) {
  std::vector<KeyValue> changes(1);
  changes[0].key = key;
  return changes;
}

TEST(FenceHistory, AFloorWaitsForItsRevision) {
  EXPECT_TRUE(fences_at(after_restore(), {}, 19, change_of("/b/k")).empty());
  EXPECT_EQ(fences_at(after_restore(), {}, 20), after_restore());
}

TEST(FenceHistory, AReplayedRestoreIsHiddenUntilItsEnd) {
  const auth::Fences during = fences_at(after_restore(), {}, 10, change_of("/a/k"));
  ASSERT_EQ(during.fences.size(), 1U);
  EXPECT_TRUE(auth::is_hidden(during.fences[0]));
  EXPECT_EQ(fences_at(after_restore(), during, 19), during);
  EXPECT_EQ(fences_at(after_restore(), during, 20), after_restore());
}

TEST(FenceHistory, ACopyIsCompleteOnlyFromItsRevision) {
  const auth::Fences source{
      {{"/a/", auth::Fence::State::restoring, auth::hiding_token_bits, 0, 20}}, {{"/a/", 5}}};
  EXPECT_TRUE(auth::is_hidden(fences_at(source, {}, 19).fences.at(0)));
  EXPECT_EQ(fences_at(source, {}, 20), source);
}

TEST(FenceHistory, AMovedPrefixClosesAtOnce) {
  const auth::Fences source{{{"/a/", auth::Fence::State::moved, 7}}, {{"/a/", 20}}};
  EXPECT_EQ(fences_at(source, {}, 10, change_of("/a/k")).fences, source.fences);
}

}  // namespace
}  // namespace aspen::kv
