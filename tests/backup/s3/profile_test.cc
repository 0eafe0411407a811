// The syntax of the AWS config and credentials files.
#include "node/backup/s3/profile.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace aspen::backup::s3 {
namespace {

TEST(Profile, ParsesSectionsCommentsAndNestedSettings) {
  const auto sections = parse_sections(
      "\xef\xbb\xbf# comment\r\n[ profile  \"a b\" ] ; comment\r\nKEY=a#b=c/+ # comment\r\n"
      "s3 =\r\n  addressing_style = path\r\n\r\n  other = 1\r\nregion: r\r\n"
      "[default]\n  one = 1\n  two = 2");
  const Sections expected{{"profile a b",
                           {{"key", "a#b=c/+"},
                            {"s3", ""},
                            {"s3.addressing_style", "path"},
                            {"s3.other", "1"},
                            {"region", "r"}}},
                          {"default", {{"one", "1"}, {"two", "2"}}}};
  EXPECT_EQ(sections.value(), expected);
}

TEST(Profile, NamesAMalformedLineWithoutQuotingIt) {
  for (const char* const text : {"\nsecret = 1", "[a]\nsecret", "[a]\n[secret", "[a]\n= secret"}) {
    const auto sections = parse_sections(text);
    ASSERT_FALSE(sections) << text;
    EXPECT_TRUE(sections.error().starts_with("line 2: expected")) << sections.error();
    EXPECT_EQ(sections.error().find("secret"), std::string::npos);
  }
}

TEST(Profile, ReadsATokenFileAsOtherTextFiles) {
  const std::string path = testing::TempDir() + "aspen-token-" + std::to_string(::getpid());
  std::ofstream(path) << "\ufefftok.en\r\n";
  EXPECT_EQ(read_token(path).value(), "tok.en");
  std::ofstream(path) << std::string("\xff\xfet\0", 4);
  EXPECT_TRUE(read_token(path).error().ends_with("save it as UTF-8"));
  std::filesystem::remove(path);
}

TEST(Profile, RefusesTokenFilesThatHoldNoToken) {
  EXPECT_EQ(read_token("/dev/null").error(), "/dev/null: the token file is empty");
  EXPECT_EQ(read_token("/dev/zero").error(), "/dev/zero: File too large");
  EXPECT_EQ(read_token("/").error(), "/: Is a directory");
}

}  // namespace
}  // namespace aspen::backup::s3
