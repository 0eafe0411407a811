#include "node/api/pipeline/token_keys.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>

namespace aspen::pipeline {
namespace {

class CountingEntropy final : public Entropy {
 public:
  void fill(std::span<std::byte> bytes) noexcept override {
    std::ranges::fill(bytes, std::byte{++calls_});
  }

 private:
  std::uint8_t calls_ = 0;
};

ParsedToken token_signed_with(const std::string& key) {
  return parse_token(sign_token({"root", 2, 5, {99}}, key)).value();
}

TEST(TokenKeys, ATokenNeedsBothTheSecretAndThePolicyKey) {
  CountingEntropy entropy;
  TokenKeys own;
  TokenKeys other;
  own.add_new_secret({1}, entropy);
  other.add_new_secret({1}, entropy);
  EXPECT_TRUE(own.verifies(token_signed_with(own.signing_key("policy")), "policy"));
  EXPECT_FALSE(own.verifies(token_signed_with(own.signing_key("former")), "policy"));
  EXPECT_FALSE(own.verifies(token_signed_with(other.signing_key("policy")), "policy"));
  EXPECT_FALSE(own.verifies(token_signed_with("policy"), "policy"));
}

TEST(TokenKeys, NewMembersChangeNoKeyAndTheSecretsAreBounded) {
  CountingEntropy entropy;
  TokenKeys founder;
  founder.add_new_secret({255}, entropy);
  const std::string key = founder.signing_key("policy");
  for (std::size_t i = 1; i < 3 * TokenKeys::secrets_max; ++i) {
    TokenKeys joiner;
    joiner.add_new_secret({static_cast<std::int64_t>(256 * i)}, entropy);
    EXPECT_EQ(founder.merge(joiner.encode()).value(), i < TokenKeys::secrets_max);
    EXPECT_TRUE(joiner.merge(founder.encode()).value());
    EXPECT_EQ(joiner.encode(), founder.encode());
    EXPECT_EQ(joiner.signing_key("policy"), key);
  }
}

TEST(TokenKeys, AMemberWithAnEarlierClockInvalidatesNoToken) {
  CountingEntropy entropy;
  TokenKeys founder;
  TokenKeys joiner;
  founder.add_new_secret({9}, entropy);
  joiner.add_new_secret({1}, entropy);
  const ParsedToken token = token_signed_with(founder.signing_key("policy"));
  EXPECT_TRUE(founder.merge(joiner.encode()).value());
  EXPECT_TRUE(founder.verifies(token, "policy"));
}

TEST(TokenKeys, DamagedSecretsAreRefused) {
  CountingEntropy entropy;
  TokenKeys keys;
  keys.add_new_secret({1}, entropy);
  const std::string good = keys.encode();
  for (std::size_t at = 0; at < good.size(); ++at) {
    std::string flipped = good;
    flipped[at] = static_cast<char>(flipped[at] ^ 1);
    EXPECT_FALSE(keys.merge(flipped)) << at;
    EXPECT_FALSE(keys.merge(good.substr(0, at))) << at;
  }
  EXPECT_FALSE(keys.merge(good + "x"));
  EXPECT_EQ(keys.encode(), good);
}

}  // namespace
}  // namespace aspen::pipeline
