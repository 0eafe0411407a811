#include "node/wire/digest_codec.h"

#include <gtest/gtest.h>

#include "node/base/limits.h"

namespace aspen::wire {
namespace {

const DigestQuestion question{7, {std::string("a\0b", 3), 42, 10, 20}};
const DigestAnswer answer{7, 1234, kv::Digest{99, 10, "next"}};

TEST(DigestCodec, WhatWasSaidComesBack) {
  const DigestMessage messages[] = {
      question,
      answer,
      DigestAnswer{8, 0, std::nullopt},
      DigestAnswer{.number = 8, .digest = std::nullopt, .reached = 41},
      StateOutvoted{},
      DigestAnswer{7, 1, answer.digest, independent_state},
      ScrubProgress{Term(2), "m", 9, {NodeId(1)}, {{NodeId(2), 0}}, {{NodeId(3), 7}}, 60},
      SnapshotWanted{Index(9)},
      SnapshotPromised{}};
  for (const DigestMessage& message : messages) {
    const auto decoded = decode_digest(encode(message));
    ASSERT_TRUE(decoded.has_value());
    EXPECT_EQ(*decoded, message);
  }
}

// With other kinds, a member of 0.5.0 would decline the question and repair nothing.
TEST(DigestCodec, TheKindsAreThoseOfTheOldestPeer) {
  EXPECT_EQ(encode(question).view().substr(0, 2), "\x01\x06");
  EXPECT_EQ(encode(StateOutvoted{}).view(), "\x01\x08");
}

// Goal: no member makes another one work without bound.
TEST(DigestCodec, APartBeyondTheBoundsIsRefused) {
  DigestQuestion large = question;
  large.part.keys_max = limits::digest_keys_max + 1;
  EXPECT_EQ(decode_digest(encode(large)).error().code, Code::invalid_argument);
  large = question;
  large.part.bytes_max = limits::digest_bytes_max + 1;
  EXPECT_EQ(decode_digest(encode(large)).error().code, Code::invalid_argument);
}

TEST(DigestCodec, DamageAndNewerFormatsAreErrors) {
  for (const DigestMessage& message : {DigestMessage(question), DigestMessage(answer)}) {
    const Bytes bytes = encode(message);
    for (std::size_t size = 0; size < bytes.size(); ++size) {
      EXPECT_FALSE(decode_digest(bytes.slice(0, size)).has_value()) << size;
    }
    std::string newer(bytes.view());
    newer[0] = 2;
    EXPECT_EQ(decode_digest(Bytes(newer)).error().code, Code::unsupported);
  }
}

}  // namespace
}  // namespace aspen::wire
