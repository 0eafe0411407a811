#include "node/platform/json/json_text.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace aspen::platform {
namespace {

TEST(JsonText, DiscardsMalformedText) {
  EXPECT_TRUE(parse_json(R"({"a": 1})").is_object());
  for (const char* text : {"", "{", "{} x", "\"\xff\""}) {
    EXPECT_TRUE(parse_json(text).is_discarded()) << text;
  }
}

TEST(JsonText, WritesEachStyleInInsertionOrder) {
  const nlohmann::ordered_json value{{"b", "\u00e9"}, {"a", 1}};
  EXPECT_EQ(dump_json(value), "{\"b\":\"\u00e9\",\"a\":1}");
  EXPECT_EQ(dump_json(value, JsonStyle::compact_ascii), R"({"b":"\u00e9","a":1})");
  EXPECT_EQ(dump_json(value, JsonStyle::indented), "{\n  \"b\": \"\u00e9\",\n  \"a\": 1\n}");
}

TEST(JsonText, EscapesStringsAndReplacesInvalidBytes) {
  EXPECT_EQ(quote_json("\"\n\xff"), "\"\\\"\\n\ufffd\"");
}

}  // namespace
}  // namespace aspen::platform
