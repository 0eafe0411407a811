#include "node/server/config/config_file.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace aspen::config {
namespace {

std::map<std::string, std::string> values_of(const ConfigText& config) {
  std::map<std::string, std::string> values;
  for (const FileSetting& setting : config.settings) {
    EXPECT_TRUE(values.emplace(setting.key, setting.value).second) << setting.key;
  }
  return values;
}

TEST(ConfigFile, IsTomlAndKeepsWhatStandsInQuotes) {
  const auto config = parse_config_text(
      "# a comment = of no meaning\n"
      "name = 'n1'  # mine\n"
      "data-dir = \"/srv/ssd #1\"\n"
      "segment-bytes = 67_108_864\n"
      "grpc-reflection = true\n"
      "log-level = \"warn\"\n");
  ASSERT_TRUE(config) << config.error();
  EXPECT_TRUE(config->warnings.empty());
  const std::map<std::string, std::string> expected{{"name", "n1"},
                                                    {"data-dir", "/srv/ssd #1"},
                                                    {"segment-bytes", "67108864"},
                                                    {"grpc-reflection", "true"},
                                                    {"log-level", "warn"}};
  EXPECT_EQ(values_of(*config), expected);
  EXPECT_EQ(config->settings.front().line, 3U);  // data-dir, in the order of keys
}

TEST(ConfigFile, UnquotedValuesAreTakenWithAWarning) {
  const auto config = parse_config_text(
      "# name = n0\n"
      "name = n1\n"
      "data-dir = /srv/k\u00f6ln  # on the big disk\n"
      "listen-client = 0.0.0.0:2379\n"
      "segment-bytes = 64MiB\n"
      "heartbeat-interval =\n"
      "log-level = \"warn\"\n");
  ASSERT_TRUE(config) << config.error();
  const std::map<std::string, std::string> expected{{"name", "n1"},
                                                    {"data-dir", "/srv/k\u00f6ln"},
                                                    {"listen-client", "0.0.0.0:2379"},
                                                    {"segment-bytes", "64MiB"},
                                                    {"heartbeat-interval", ""},
                                                    {"log-level", "warn"}};
  EXPECT_EQ(values_of(*config), expected);
  ASSERT_EQ(config->warnings.size(), 5U);
  EXPECT_EQ(config->warnings[0], "line 2 is not valid TOML: write name = \"n1\"");
}

TEST(ConfigFile, OtherDialectsAreRefusedWithTheirLine) {
  for (const char* line : {"; a comment", ";name = n2", "name = \"n2\"", "name = n2", "[default]",
                           "log-level = [\"warn\"]", "log-level = [warn]", "grpc-reflection"}) {
    const auto config = parse_config_text("name = \"n1\"\n" + std::string(line) + "\n");
    ASSERT_FALSE(config) << line;
    EXPECT_EQ(config.error().rfind("line 2, column ", 0), 0U) << line << ": " << config.error();
  }
}

TEST(ConfigFile, ValuesWithSeveralMeaningsAreRefusedWithTheirLine) {
  const char* const refused[] = {
      "\"n1'",          "\"n1",     "n1\"",    "'n1\"",          "\"n1\";",        "n1;",
      "n1, n2",         "n1 n2",    "n1#2",    "\u201cn1\u201d", "\u2018n1\u2019", "`n1`",
      "[\"a\", \"b\"]", "[n1, n2]", "{a = 1}", "\"n\\1\"",       "\u00abn1\u00bb", "n1\u00a0",
      "[::]:2379",
  };
  for (const char* value : refused) {
    const auto config =
        parse_config_text("log-level = \"info\"\nname = " + std::string(value) + "\n");
    ASSERT_FALSE(config) << value << " is read as " << values_of(*config)["name"];
    EXPECT_EQ(config.error().rfind("line 2, column ", 0), 0U) << value << ": " << config.error();
  }
}

TEST(ConfigFile, AnotherEncodingIsNamedAsTheCause) {
  for (const char* text : {"# f\xfcr uns\nname = \"n1\"\n", "data-dir = \"/srv/k\xf6ln\"\n"}) {
    const auto config = parse_config_text(text);
    ASSERT_FALSE(config) << text;
    EXPECT_NE(config.error().find("invalid utf-8"), std::string::npos) << config.error();
  }
}

TEST(ConfigFile, AKeyOfOtherCharactersIsRefusedWithItsLine) {
  for (const char* line : {"[=]", "[ = 1", "[.a]", "[a.=]", "[[,]]", "=", "a.= 1", "a = {= 1}"}) {
    const auto config = parse_config_text("name = \"n1\"\n" + std::string(line) + "\n");
    ASSERT_FALSE(config) << line;
    EXPECT_EQ(config.error().rfind("line 2, column ", 0), 0U) << line << ": " << config.error();
  }
}

// Letters from each part of Unicode, also those that the parser's tables of blanks leave open.
TEST(ConfigFile, LettersOfAnyLanguageStandInQuotes) {
  for (const std::string letter : {"\u00fc", "\u0300", "\u0416", "\u2d30", "\u3042", "\ufb2a"}) {
    for (const std::string& line : {letter + " = 1", "name = " + letter + " 1"}) {
      const auto refused = parse_config_text("log-level = \"info\"\n" + line + "\n");
      ASSERT_FALSE(refused) << line;
      EXPECT_EQ(refused.error().rfind("line 2, column ", 0), 0U) << refused.error();
      EXPECT_NE(refused.error().find("KEY = \"VALUE\""), std::string::npos) << refused.error();
    }
    const auto config = parse_config_text("name = \"\"\"n\\\n  " + letter + "\"\"\"\n");
    ASSERT_TRUE(config) << config.error();
    EXPECT_EQ(values_of(*config)["name"], "n" + letter);
  }
}

TEST(ConfigFile, SectionsAreRefused) {
  const auto config = parse_config_text("[node]\nname = \"n1\"\n");
  ASSERT_FALSE(config);
  EXPECT_NE(config.error().find("'node' is a section"), std::string::npos) << config.error();
}

}  // namespace
}  // namespace aspen::config
