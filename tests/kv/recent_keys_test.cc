// What is remembered of recent keys is what was put in last, however little room there is.
#include "node/kv/recent_keys.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "node/base/prng.h"

namespace aspen::kv {
namespace {

struct LastWord {
  bool live = false;
  layout::Meta meta;
  std::string value;
};

TEST(RecentKeys, WhatItKnowsIsWhatWasPutInLastAndItsBoundHolds) {
  constexpr std::size_t bytes_max = 1024 * 1024;
  RecentKeys recent(bytes_max);
  EXPECT_EQ(recent.find("a"), nullptr);
  std::map<std::string, LastWord> model;
  Prng prng(1);
  std::size_t known = 0;
  std::size_t valued = 0;
  constexpr int rounds = 200'000;
  for (int i = 1; i <= rounds; ++i) {
    const std::string key = "key" + std::to_string(prng.below(5000));
    const LastWord now{
        i % 3 != 0, {1, i, i, 0}, std::string(prng.below(2000), static_cast<char>('a' + i % 26))};
    if (now.live) {
      recent.set_live(key, now.meta, Bytes(now.value));
    } else {
      recent.set(key, false, now.meta);
    }
    model[key] = now;
    ASSERT_LE(recent.bytes(), bytes_max);
    const std::string other = "key" + std::to_string(prng.below(5000));
    const RecentKeys::Slot* slot = recent.find(other);
    if (slot == nullptr) continue;
    ++known;
    const LastWord& expected = model.at(other);
    ASSERT_EQ(slot->live, expected.live);
    ASSERT_EQ(slot->meta, expected.meta);
    if (!slot->has_value) continue;
    ++valued;
    ASSERT_EQ(slot->value.view(), expected.value);
  }
  EXPECT_GT(known, static_cast<std::size_t>(rounds) / 10);
  EXPECT_GT(valued, static_cast<std::size_t>(rounds) / 50);
}

TEST(RecentKeys, KeysWithoutValuesKeepToTheBoundToo) {
  constexpr std::size_t bytes_max = 1024 * 1024;
  constexpr int keys = 1000;
  RecentKeys recent(bytes_max);
  const Bytes value(std::string(RecentKeys::value_bytes_max, 'v'));
  for (int i = 1; i <= keys; ++i) recent.set_live(std::to_string(i), {1, i, i, 0}, value);
  for (int i = 1; i <= keys; ++i) {
    std::string key = std::to_string(i);
    key.resize(RecentKeys::key_bytes_max, 'k');
    recent.set(key, false, {0, keys + i, 0, 0});
    ASSERT_LE(recent.bytes(), bytes_max) << i;
  }
}

TEST(RecentKeys, AValueOfAnEarlierVersionIsForgotten) {
  RecentKeys recent(RecentKeys::bytes_default);
  recent.set_live("a", {1, 1, 1, 0}, Bytes("first"));
  ASSERT_TRUE(recent.find("a")->has_value);
  recent.set("a", true, {1, 2, 2, 0});
  EXPECT_FALSE(recent.find("a")->has_value);
  recent.set_live("a", {1, 3, 3, 0}, Bytes(std::string(RecentKeys::value_bytes_max + 1, 'v')));
  EXPECT_FALSE(recent.find("a")->has_value);
  EXPECT_EQ(recent.find("a")->meta.mod, 3);
}

TEST(RecentKeys, ValuesThatNobodyUsesExpire) {
  RecentKeys recent(RecentKeys::bytes_min);
  recent.set_live("used", {1, 1, 1, 0}, Bytes("1"));
  recent.set_live("unused", {2, 2, 1, 0}, Bytes("2"));
  for (std::size_t i = 0; i < 2 * RecentKeys::ages; ++i) {
    EXPECT_TRUE(i >= RecentKeys::ages || recent.find("unused")->has_value) << i;
    ASSERT_TRUE(recent.touch("used"));
    recent.age();
  }
  EXPECT_TRUE(recent.touch("used"));
  EXPECT_FALSE(recent.touch("unused"));
  EXPECT_EQ(recent.find("unused")->meta.mod, 2);
}

TEST(RecentKeys, LongKeysAreNotKept) {
  RecentKeys recent(RecentKeys::bytes_default);
  const std::string longest(RecentKeys::key_bytes_max, 'k');
  recent.set_live(longest, {1, 1, 1, 0}, Bytes("value"));
  recent.set_live(longest + "k", {1, 1, 1, 0}, Bytes("value"));
  EXPECT_NE(recent.find(longest), nullptr);
  EXPECT_EQ(recent.find(longest + "k"), nullptr);
}

TEST(RecentKeys, NothingIsLeftOfWhatIsCleared) {
  RecentKeys recent(RecentKeys::bytes_default);
  recent.set_live("a", {1, 1, 1, 0}, Bytes("value"));
  recent.clear();
  EXPECT_EQ(recent.find("a"), nullptr);
  EXPECT_EQ(recent.bytes(), 0U);
}

TEST(RecentKeys, LaterWritesDisplaceOnlyValuesThatNobodyRead) {
  RecentKeys recent(8 * RecentKeys::written_bytes_max);
  const Bytes value(std::string(RecentKeys::value_bytes_max, 'v'));
  recent.set_written("read", {1, 1, 1, 0}, value);
  recent.set_written("unread", {2, 2, 1, 0}, value);
  ASSERT_TRUE(recent.touch("read"));
  for (int i = 3; i < 3000; ++i) {
    recent.set_written("rewritten", {3, i, i - 2, 0}, value);
    recent.set_written(std::to_string(i), {i, i, 1, 0}, value);
  }
  EXPECT_LT(recent.bytes(), RecentKeys::written_bytes_max);
  EXPECT_TRUE(recent.touch("read"));
  EXPECT_TRUE(recent.touch("rewritten"));
  EXPECT_FALSE(recent.touch("unread"));
}

TEST(RecentKeys, ALargeValueIsAdmittedAtItsSecondRead) {
  RecentKeys recent(RecentKeys::bytes_default);
  const std::string value(4096, 'v');
  recent.set_read("a", {1, 1, 1, 0}, value);
  EXPECT_FALSE(recent.touch("a"));
  recent.set_read("a", {1, 1, 1, 0}, value);
  ASSERT_TRUE(recent.touch("a"));
  EXPECT_EQ(recent.find("a")->value.view(), value);
}

}  // namespace
}  // namespace aspen::kv
