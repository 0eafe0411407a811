#include "node/base/written_text.h"

#include <gtest/gtest.h>

#include <string>

namespace aspen {
namespace {

using namespace std::string_literals;

TEST(WrittenText, IsTheSameWithAMarkAndWithWindowsLineEnds) {
  for (const char* bytes : {"a\n\u00e9\n", "a\r\n\u00e9\r\n", "\ufeffa\r\n\u00e9\n"})
    EXPECT_EQ(decode_written_text(bytes).value(), "a\n\u00e9\n");
  EXPECT_EQ(decode_written_text("").value(), "");
}

// A comment in an old code page is nobody's business.
TEST(WrittenText, BytesOfOldCodePagesStayAsTheyAre) {
  EXPECT_EQ(decode_written_text("# M\xfcller\n").value(), "# M\xfcller\n");
}

TEST(WrittenText, OtherEncodingsAreRefusedByName) {
  for (const std::string& bytes : {"\xff\xfe\0\0a\0\0\0"s, "\xff\xfex\0"s, "\0a"s, "name\0"s})
    EXPECT_TRUE(std::string(decode_written_text(bytes).error().what).ends_with("as UTF-8"));
  EXPECT_TRUE(std::string(decode_written_text("a\rb\r").error().what).ends_with("LF or CRLF"));
  EXPECT_TRUE(std::string(decode_written_text("a\x1a").error().what).contains("Ctrl-Z"));
  EXPECT_TRUE(std::string(decode_written_text("\ufeff\ufeffa").error().what).contains("two byte"));
}

TEST(WrittenText, BlanksAndEmptyLinesAtTheEndAreNothing) {
  EXPECT_EQ(without_trailing_blanks("secret \t\n \n\n"), "secret");
  EXPECT_EQ(without_trailing_blanks(" a b"), " a b");
  EXPECT_EQ(without_trailing_blanks(" \n"), "");
}

}  // namespace
}  // namespace aspen
