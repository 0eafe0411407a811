// Goal: rights cover a range exactly when they cover each of its keys, and a policy comes back from
// its encoding.
#include "node/auth/rights.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "node/auth/codec.h"
#include "node/auth/errors.h"
#include "node/base/prng.h"

namespace aspen::auth {
namespace {

using enum Change::Kind;

void change(Policy& policy, const Change& change) {
  Result<Update> update = policy.plan(change);
  ASSERT_TRUE(update.has_value()) << update.error().what;
  policy = policy.with(std::move(*update));
}

// The user "u" has the roles "0" and "1".
Policy enabled_policy() {
  Policy policy;
  for (const Change& each : std::vector<Change>{{add_user, "root"},
                                                {grant_role, "root", "root"},
                                                {add_user, "u"},
                                                {add_role, "", "0"},
                                                {add_role, "", "1"},
                                                {grant_role, "u", "0"},
                                                {grant_role, "u", "1"},
                                                {enable, "", "", "a token key"}}) {
    change(policy, each);
  }
  return policy;
}

bool contains(const Permission& range, const std::string& key) {
  if (range.range_end.empty()) return key == range.key;
  return key >= range.key && (range.range_end == std::string(1, '\0') || key < range.range_end);
}

Permission random_range(Prng& prng) {
  const auto first = static_cast<char>('a' + prng.below(6));
  Permission range{static_cast<Mode>(prng.below(3)), {first}};
  const std::uint64_t shape = prng.below(6);
  if (shape == 0) range.range_end = std::string(1, '\0');
  if (shape > 2) range.range_end = {static_cast<char>(first + 1 + static_cast<int>(prng.below(3)))};
  return range;
}

TEST(Rights, CoverARangeExactlyWhenTheyCoverEachKeyOfIt) {
  std::vector<std::string> keys;
  for (char c = 'a'; c <= 'k'; ++c) keys.insert(keys.end(), {{c}, {c, '\0'}, {c, 'm'}});
  const Caller caller{false, "u"};
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    Prng prng(seed);
    Policy policy = enabled_policy();
    for (int i = 0; i < 5; ++i) {
      change(policy, {.kind = grant_permission,
                      .role = std::to_string(prng.below(2)),
                      .permission = random_range(prng)});
    }
    std::vector<Permission> held = policy.role("0")->permissions;
    std::ranges::copy(policy.role("1")->permissions, std::back_inserter(held));
    const Result<Rights> rights = Rights::of(policy, &caller);
    ASSERT_TRUE(rights.has_value());
    for (int i = 0; i < 30; ++i) {
      const Permission asked = random_range(prng);
      const Mode mode = asked.mode == Mode::read ? Mode::read : Mode::write;
      const bool expected = std::ranges::all_of(keys, [&](const std::string& key) {
        return !contains(asked, key) || std::ranges::any_of(held, [&](const Permission& each) {
          return (each.mode == mode || each.mode == Mode::read_write) && contains(each, key);
        });
      });
      ASSERT_EQ(rights->covers(mode, {asked.key, asked.range_end}), expected) << "seed " << seed;
    }
    EXPECT_EQ(decode<Update>(encode(policy.dump())).value().roles, policy.dump().roles);
  }
}

TEST(Rights, ATokenEndsOnlyWithItsOwnUsersPassword) {
  Policy policy = enabled_policy();
  const Caller token{false, "u", policy.user("u")->password_revision};
  change(policy, {change_password, "root", "", "hash"});
  change(policy, {delete_role, "", "1"});
  EXPECT_TRUE(Rights::of(policy, &token).has_value());
  change(policy, {delete_user, "u"});
  change(policy, {add_user, "u"});
  EXPECT_EQ(Rights::of(policy, &token).error(), errors::invalid_token);
}

}  // namespace
}  // namespace aspen::auth
