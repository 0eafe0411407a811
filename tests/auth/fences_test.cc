#include "node/auth/fences.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "node/auth/codec.h"
#include "node/auth/errors.h"
#include "node/auth/rights.h"
#include "node/base/prng.h"

namespace aspen::auth {
namespace {

using FenceState = Fence::State;

Error error_of_fences(const Result<void>& result) {
  return result ? Error{} : result.error();
}

TEST(Fences, TheFenceOfEveryKeyIsStoredAsOneForEachFirstByte) {
  Fences whole;
  ASSERT_TRUE(whole.set({"", FenceState::restoring, operator_import_token}, 5));
  EXPECT_EQ(error_of_fences(whole.permit({.writes = {{"a", {}}}})), errors::bootstrap_read_only);
  Fences parts;
  for (int byte = 0; byte < 256; ++byte) {
    parts.fences.push_back(
        {std::string(1, static_cast<char>(byte)), FenceState::restoring, operator_import_token});
  }
  EXPECT_EQ(encode(whole), encode(parts));
  EXPECT_EQ(decode<Fences>(encode(whole)).value(), whole);
  parts.fences.pop_back();
  EXPECT_EQ(decode<Fences>(encode(parts)).value(), parts);
}

TEST(Fences, OnlyTheHolderCompletesAMove) {
  Fences all;
  const auto set = [&all](FenceState state, std::uint64_t token) {
    return error_of_fences(all.set({"a/", state, token, 0, 5}, 5));
  };
  EXPECT_EQ(set(FenceState::moved, 1), errors::fence_lost);
  EXPECT_EQ(set(FenceState::read_only, 1), Error{});
  EXPECT_EQ(set(FenceState::read_only, 2), Error{});
  EXPECT_EQ(set(FenceState::moved, 1), errors::fence_lost);
  EXPECT_EQ(set(FenceState::none, 1), errors::fence_lost);
  for (int repeat = 0; repeat < 2; ++repeat) EXPECT_EQ(set(FenceState::moved, 2), Error{});
  EXPECT_EQ(set(FenceState::none, 2), errors::fence_lost);
  EXPECT_EQ(set(FenceState::read_only, 3), errors::prefix_moved);
  EXPECT_EQ(set(FenceState::none, 0), Error{});
  EXPECT_EQ(all, (Fences{{}, {{"a/", 5}}}));
}

TEST(Fences, AMoveFailsIfTheWritesWentOnAfterItsCopy) {
  Fences all;
  for (const std::int64_t revision : {5, 6})
    ASSERT_TRUE(all.set({"a/", FenceState::read_only, 1}, revision));
  Fences undisturbed = all;
  EXPECT_TRUE(undisturbed.set({"a/", FenceState::moved, 1, 0, 5}, 7));
  ASSERT_TRUE(all.set({"a/", FenceState::none, 1}, 7));
  ASSERT_TRUE(all.set({"a/", FenceState::read_only, 1}, 8));
  EXPECT_EQ(error_of_fences(all.set({"a/", FenceState::moved, 1, 0, 7}, 8)), errors::fence_lost);
}

TEST(Fences, ARestoreLeavesAFloorForItsPrefixAlone) {
  Fences all;
  ASSERT_TRUE(all.set({"a/", FenceState::restoring, 1}, 5));
  for (const char* other : {"a", "a/b"})
    EXPECT_EQ(error_of_fences(all.set({other, FenceState::restoring, 2}, 5)),
              errors::fence_overlaps);
  EXPECT_EQ(all.floor_of({"a/", "a0"}), 5);
  EXPECT_EQ(decode<Fences>(encode(all)).value(), all);
  ASSERT_TRUE(all.set({"a/", FenceState::none, 1}, 9));
  EXPECT_EQ(all.floor_of({"a/", "a0"}), 9);
  EXPECT_EQ(all.floor_of({"a/x", ""}), 9);
  EXPECT_EQ(all.floor_of({"a/", "b"}), 0);
  EXPECT_EQ(error_of_fences(all.permit({.past_reads = {{{"a/x", ""}, 8}}})),
            errors::prefix_compacted);
  EXPECT_TRUE(all.permit({.past_reads = {{{"a/x", ""}, 9}}}));
}

TEST(Fences, AWriteIsRefusedIfAndOnlyIfOneOfItsKeysIsFenced) {
  const std::string letters("\0a\xff", 3);
  std::vector<std::string> keys{""};
  for (std::size_t i = 0; keys[i].size() < 4; ++i) {
    for (const char letter : letters) keys.push_back(keys[i] + letter);
  }
  Prng random(1);
  const auto draw = [&](std::size_t first, std::size_t last) {
    return keys[first + random.below(last - first + 1)];
  };
  constexpr std::size_t short_keys = 3 + 9 + 27;
  for (int round = 0; round < 5000; ++round) {
    Fences all;
    for (int i = 0; i < 3; ++i)
      static_cast<void>(all.set({draw(1, short_keys), FenceState::read_only, 1}, 1));
    const std::string key = draw(1, short_keys);
    const std::string end = draw(0, short_keys);
    const bool to_the_end = end == std::string(1, '\0');
    if (!end.empty() && !to_the_end && end <= key) continue;
    const auto is_fenced = [&](const std::string& each) {
      const bool written = end.empty() ? each == key : each >= key && (to_the_end || each < end);
      return written && std::ranges::any_of(all.fences, [&each](const Fence& fence) {
               return each.starts_with(fence.prefix);
             });
    };
    ASSERT_EQ(!all.permit({.writes = {{key, end}}}), std::ranges::any_of(keys, is_fenced)) << round;
  }
}

}  // namespace
}  // namespace aspen::auth
