#include "node/base/protobuf.h"

#include <gtest/gtest.h>

namespace aspen {
namespace {

TEST(Protobuf, TheLastOfARepeatedFieldCounts) {
  const std::string message =
      ProtoWriter().number(1, -2).text(2, "a").text(2, "b").number(3, 0).take();
  const ProtoFields fields = ProtoFields::parse(message).value();
  EXPECT_EQ(fields.integer(1), -2);
  EXPECT_EQ(fields.text(2), "b");
  EXPECT_FALSE(fields.has(3));
}

TEST(Protobuf, MalformedMessagesAreRefused) {
  for (const char* message : {"\x08", "\x08\x80", "\x12\x02x", "\x0b", "\x09short", "\x02\x01x"}) {
    EXPECT_FALSE(ProtoFields::parse(message)) << message;
  }
}

}  // namespace
}  // namespace aspen
