#include "node/base/base64.h"

#include <gtest/gtest.h>

#include <utility>

#include "node/base/prng.h"

namespace aspen {
namespace {

// RFC 4648, section 10.
constexpr std::pair<const char*, const char*> base64_vectors[] = {{"", ""},
                                                                  {"f", "Zg=="},
                                                                  {"fo", "Zm8="},
                                                                  {"foo", "Zm9v"},
                                                                  {"foob", "Zm9vYg=="},
                                                                  {"fooba", "Zm9vYmE="},
                                                                  {"foobar", "Zm9vYmFy"}};

TEST(Base64, EncodesAndDecodesTheVectorsOfTheStandard) {
  for (const auto& [bytes, text] : base64_vectors) {
    EXPECT_EQ(encode_base64(bytes), text);
    EXPECT_EQ(decode_base64(text), std::string(bytes));
  }
}

TEST(Base64, WhatWasEncodedIsDecodedWhateverTheBytes) {
  Prng prng(7);
  for (std::size_t size = 0; size < 200; ++size) {
    std::string bytes;
    for (std::size_t i = 0; i < size; ++i) bytes += static_cast<char>(prng.between(0, 255));
    EXPECT_EQ(decode_base64(encode_base64(bytes)), bytes) << "seed 7, " << size << " bytes";
  }
}

TEST(Base64, RefusesWhatIsMalformed) {
  for (const char* text : {"Z", "Zg", "Zg=", "Zg==Zg==", "=", "====", "Z===", "Zm9v\n", "Zm 9v",
                           "Zm9-", "Zm9_", "Zg=a", "=g==", "Zm9vY", "Zm=v"}) {
    EXPECT_EQ(decode_base64(text), std::nullopt) << text;
  }
}

// Bits beyond the last byte: two texts would be one content otherwise (RFC 4648, 3.5).
TEST(Base64, RefusesTextThatNoEncoderGives) {
  EXPECT_EQ(decode_base64("Zh=="), std::nullopt);
  EXPECT_EQ(decode_base64("Zm9="), std::nullopt);
}

TEST(Base64, LenientTakesBothAlphabetsLineBreaksAndOptionalPadding) {
  using namespace std::string_view_literals;
  for (const char* text : {"+/8=", "-_8=", "-_8", "+/\r\n8\n=\n", "+/9"}) {
    EXPECT_EQ(decode_base64(text, Base64Syntax::lenient), "\xfb\xff") << text;
  }
  for (const std::string_view text :
       {"Z"sv, "Zm9vY"sv, "Zg==="sv, "Zg==Zg=="sv, "Zm9*"sv, "hello world"sv, "AA.."sv, " "sv,
        "Zm9v\t"sv, "Zm9v\0Zg"sv, "Zg==\0Zg"sv, "Zm9\xff"sv}) {
    EXPECT_EQ(decode_base64(text, Base64Syntax::lenient), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace aspen
