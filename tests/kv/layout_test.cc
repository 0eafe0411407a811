// The rows: their order is that of keys and revisions, and everything comes back.
#include "node/kv/layout.h"

#include <gtest/gtest.h>

#include <vector>

#include "node/base/limits.h"
#include "node/base/prng.h"

namespace aspen::kv::layout {
namespace {

std::string random_key(Prng& prng) {
  static constexpr char letters[] = {'\0', '\x01', '\x02', 'a', '\xfe', '\xff'};
  std::string key;
  for (std::uint64_t i = prng.below(5); i > 0; --i) key.push_back(letters[prng.below(6)]);
  return key;
}

TEST(Layout, VersionRowsAreOrderedByKeyThenNewestFirst) {
  Prng prng(1);
  for (int i = 0; i < 100'000; ++i) {
    const std::string a = random_key(prng);
    const std::string b = random_key(prng);
    const auto mod_a = static_cast<Revision>(1 + prng.below(300));
    const auto mod_b = static_cast<Revision>(1 + prng.below(300));
    const bool before = a < b || (a == b && mod_a > mod_b);
    EXPECT_EQ(version_row(a, mod_a) < version_row(b, mod_b), before);
    EXPECT_EQ(version_row(b, mod_b).starts_with(version_prefix(a)), a == b);
  }
}

TEST(Layout, RowsComeBack) {
  Prng prng(2);
  for (int i = 0; i < 10'000; ++i) {
    const std::string key = random_key(prng);
    const auto mod = static_cast<Revision>(1 + prng.below(1'000'000));
    const std::string row = version_row(key, mod);
    EXPECT_EQ(*key_of_version_row(row), key);
    EXPECT_EQ(*mod_of_version_row(row), mod);
    EXPECT_EQ(*prefix_of_version_row(row), version_prefix(key));
    const ChangeId id{mod, static_cast<std::uint32_t>(prng.next())};
    EXPECT_EQ(id_of_change_row(change_row(id))->revision, id.revision);
    EXPECT_EQ(id_of_change_row(change_row(id))->sub, id.sub);
  }
}

TEST(Layout, ValuesComeBack) {
  const Meta meta{3, 9, 4, -7};
  EXPECT_EQ(*decode_meta(encode(meta)), meta);
  const std::string version_text = encode_version(meta, "value");
  const auto version = decode_version(9, version_text);
  ASSERT_TRUE(version.has_value());
  EXPECT_EQ(version->meta, meta);
  EXPECT_EQ(version->value, "value");
  EXPECT_TRUE(decode_version(9, encode_tombstone())->tombstone);
  const std::string change_text = encode(Change{true, true, 8, "key"});
  const auto change = decode_change(change_text);
  ASSERT_TRUE(change.has_value());
  EXPECT_TRUE(change->tombstone && change->superseded);
  EXPECT_EQ(change->previous, 8);
  EXPECT_EQ(change->key, "key");
}

TEST(Layout, TheKeysOfALargeDeleteComeBackAndAreNoSingleChange) {
  Writer row;
  append(row, ErasedKey{8, "a"});
  append(row, ErasedKey{300, std::string_view("b\0", 2)});
  EXPECT_TRUE(holds_erased_keys(row.view()));
  EXPECT_FALSE(holds_erased_keys(encode(Change{true, true, 8, "key"})));
  EXPECT_EQ(decode_change(row.view()).error().code, Code::corrupt);
  const auto keys = decode_erased_keys(row.view());
  ASSERT_TRUE(keys.has_value());
  ASSERT_EQ(keys->size(), 2U);
  EXPECT_EQ(keys->at(1).previous, 300);
  EXPECT_EQ(keys->at(1).key, std::string_view("b\0", 2));
  EXPECT_FALSE(decode_erased_keys(row.view().substr(0, row.size() - 1)).has_value());
}

// Goal: a row that no command can have written is an error, and does not reach an assertion.
TEST(Layout, RowsBeyondWhatCommandsWriteAreRefused) {
  std::string change = encode(Change{false, false, 8, "k"});
  change.pop_back();
  EXPECT_FALSE(decode_change(change).has_value()) << "it has no key";
  EXPECT_TRUE(decode_lease(encode(Lease{limits::lease_seconds_max, 1})).has_value());
  EXPECT_FALSE(decode_lease(encode(Lease{limits::lease_seconds_max + 1, 1})).has_value());
}

TEST(Layout, TheRowsOfALeaseAreThoseThatNameAKey) {
  for (const LeaseId id : {LeaseId{7}, LeaseId{255}, LeaseId{-1}}) {
    const RowRange rows = attached_rows(id);
    std::string least = attached_row(id, std::string(1, '\0'));
    EXPECT_LE(rows.lower, least);
    EXPECT_LT(attached_row(id, "\xff\xff"), rows.upper);
    least.pop_back();
    EXPECT_LT(least, rows.lower);
  }
}

TEST(Layout, NoRowOfTheNextLeaseLiesAmongThoseOfALeaseHoweverShortItIsCut) {
  for (const LeaseId id :
       {LeaseId{7}, LeaseId{0xff}, LeaseId{0x7fff}, LeaseId{0x0dff'ffff'ffff'ffff}, LeaseId{-2}}) {
    const RowRange rows = attached_rows(id);
    EXPECT_LT(attached_row(id, "\xff\xff"), rows.upper);
    for (std::string row = attached_row(id + 1, "key"); !row.empty(); row.pop_back()) {
      EXPECT_TRUE(row < rows.lower || row >= rows.upper) << id << ", " << row.size() << " bytes";
    }
  }
}

TEST(Layout, DamagedRowsAreRefused) {
  Prng prng(3);
  for (int i = 0; i < 20'000; ++i) {
    std::string text;
    for (std::uint64_t size = prng.below(24); size > 0; --size) {
      text.push_back(static_cast<char>(prng.next() >> prng.below(8)));
    }
    for (const char* table : {"", "v", "r", "k"}) {
      const std::string row = table + text;
      if (const auto key = key_of_version_row(row)) {
        EXPECT_EQ(version_prefix(*key), *prefix_of_version_row(row));
      }
      if (const auto id = id_of_change_row(row)) {
        EXPECT_GT(id->revision, 0);
      }
      if (const auto mod = mod_of_version_row(row)) {
        EXPECT_GT(*mod, 0);
      }
    }
    if (const auto meta = decode_meta(text)) {
      EXPECT_GT(meta->version, 0);
    }
    if (const auto version = decode_version(5, text)) {
      EXPECT_LE(version->meta.create, 5);
    }
    if (const auto change = decode_change(text)) {
      EXPECT_GE(change->previous, 0);
    }
    for (const std::uint32_t format : {format_first, format_number}) {
      if (const auto state = decode_state(format, text)) {
        EXPECT_GE(state->revision, 1);
      }
    }
    if (const auto lease = decode_lease(text)) {
      EXPECT_GT(lease->ttl_s, 0);
    }
  }
}

}  // namespace
}  // namespace aspen::kv::layout
