#include "node/crypto/sha256.h"

#include <gtest/gtest.h>

#include "node/base/prng.h"

namespace aspen::crypto {
namespace {

TEST(Sha256Test, KnownAnswers) {
  EXPECT_EQ(to_hex(sha256({})), "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
  EXPECT_EQ(to_hex(sha256("abc")),
            "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
  EXPECT_EQ(to_hex(sha256(std::string(1'000'000, 'a'))),
            "cdc76e5c9914fb9281a1c7e284d73e67f1809a48a497200e046d39ccc7112cd0");
}

TEST(Sha256Test, PiecesOfAnySizeGiveTheSame) {
  Prng prng(5);
  for (int i = 0; i < 300; ++i) {
    std::string text(prng.below(400), '\0');
    for (char& c : text) c = static_cast<char>(prng.next());
    Sha256 sum;
    for (std::size_t at = 0; at < text.size();) {
      const std::size_t piece = 1 + prng.below(130);
      sum.update(std::string_view(text).substr(at, piece));
      at += piece;
      Sha256 copy = sum;
      ASSERT_EQ(copy.finish(), sha256(text.substr(0, at))) << at;
    }
    ASSERT_EQ(sum.finish(), sha256(text)) << text.size();
  }
}

// The first is case 2 of RFC 4231.
TEST(HmacSha256Test, KnownAnswers) {
  EXPECT_EQ(to_hex(hmac_sha256("Jefe", "what do ya want for nothing?")),
            "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
  EXPECT_EQ(to_hex(hmac_sha256({}, {})),
            "b613679a0814d9ec772f95d778c35fc5ff1697c493715653c6c712144292c5ad");
}

}  // namespace
}  // namespace aspen::crypto
