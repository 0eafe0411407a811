#include "node/actors/remote/dial_rule.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

namespace aspen::remote::dial_rule {
namespace {

using Cause = DialRefusal::Cause;

constexpr ListedPeer seed{.address = "seed:1", .connected = true, .advertised = true};
constexpr ListedPeer gossiped_seed{.address = "seed:2", .advertised = true};
constexpr ListedPeer local_seed{.address = "127.0.0.1:1", .connected = true, .advertised = true};
constexpr ListedPeer silent{.address = "silent:1"};
constexpr ListedPeer bastion{.address = "bastion:1", .connected = true};
constexpr ListedPeer tunnel{.address = "localhost:1", .connected = true};
constexpr ListedPeer silent_pin{.address = "pin:1", .pinned = true};
constexpr ListedPeer proved_pin{.address = "pin:2", .pinned = true, .connected = true};
constexpr ListedPeer advertised_pin{.address = "pin:3", .pinned = true, .advertised = true};

TEST(DialRule, PermitsNoLessProtectionThanIsConfigured) {
  struct Row {
    const char* what;
    Dialler self;
    std::optional<DialRefusal> refusal = {};
    const char* learned = "far:1";
  };
  const DialRefusal pin{Cause::unidentified_pin, "pin:1"};
  const DialRefusal loopback{Cause::only_loopback};
  const auto beside = [](const char* peer) { return DialRefusal{Cause::possible_tunnel, peer}; };
  const std::vector<Row> rows{
      {"the first member", {"own:1"}},
      {"a member with any peers", {"own:1", false, {silent, bastion, tunnel}}},
      {"a client of advertised seeds", {"", false, {seed, gossiped_seed, local_seed}}},
      {"the same with a loopback address", {"[::1]:1", false, {seed}}},
      {"an encrypted client", {"", true, {silent, bastion, tunnel}}},
      {"a loopback address", {"", false, {silent, tunnel}}, {}, "127.0.0.1:2"},
      {"no peers", {}, loopback},
      {"a loopback tunnel", {"", false, {tunnel}}, loopback},
      {"a loopback cluster", {"127.0.0.1:3", false, {local_seed}}, loopback},
      {"a bastion", {"", false, {bastion}}, beside("bastion:1")},
      {"a tunnel that is late", {"", false, {seed, silent}}, beside("silent:1")},
      {"a seed and a tunnel", {"127.0.0.1:3", false, {seed, tunnel}}, beside("localhost:1")},
      {"identified pins", {"", true, {proved_pin, silent}}},
      {"a pinned peer that may have moved",
       {"", true, {advertised_pin}},
       DialRefusal{Cause::unidentified_pin, "pin:3"}},
      {"a client's silent pin", {"", true, {proved_pin, silent_pin}}, pin},
      {"a member's silent pin", {"own:1", true, {seed, silent_pin}}},
      {"a silent pin and loopback", {"", true, {silent_pin}}, pin, "127.0.0.1:2"},
      {"a pinned alias and a plaintext fallback", {"", false, {proved_pin}}, beside("pin:2")},
  };
  for (const Row& row : rows) {
    SCOPED_TRACE(row.what);
    EXPECT_EQ(refusal_to_dial(row.self, row.learned), row.refusal);
    if (!row.refusal) continue;
    const std::string text = explain(*row.refusal, row.learned);
    EXPECT_TRUE(text.starts_with(row.learned)) << text;
    EXPECT_NE(text.find(row.refusal->peer), std::string::npos) << text;
    EXPECT_TRUE(text.ends_with("DiscoveryMode::transitive")) << text;
  }
}

}  // namespace
}  // namespace aspen::remote::dial_rule
