#include "node/cli/core/feed.h"

#include <gtest/gtest.h>

#include <sstream>

namespace aspen::cli {
namespace {

Facts row(std::int64_t revision, Cell value) {
  return {{"revision", revision}, {"key", Bytes{"k"}}, {"value", std::move(value)}};
}

TEST(Feed, ATableWidensWhenItMust) {
  std::ostringstream out;
  Feed feed(out, Format::table);
  EXPECT_TRUE(feed.show(row(1, Bytes{"a\nb"}), {{"version", true}}));
  EXPECT_TRUE(feed.show(row(1'000'000'000, Absent{})));
  EXPECT_TRUE(feed.show(row(2, Bytes{"c"})));
  EXPECT_EQ(out.str(),
            "REVISION  KEY  VALUE\n"
            "1         k    a%0Ab\n"
            "1000000000  k\n"
            "2           k    c\n");
}

TEST(Feed, JsonIsOneObjectALine) {
  std::ostringstream out;
  Feed feed(out, Format::json);
  EXPECT_TRUE(feed.show(row(1, Bytes{"a\nb"}), {{"more", true}}));
  EXPECT_TRUE(feed.show(row(2, Absent{})));
  EXPECT_EQ(out.str(),
            "{\"revision\":1,\"key\":\"k\",\"value\":\"a\\nb\",\"more\":true}\n"
            "{\"revision\":2,\"key\":\"k\"}\n");
}

TEST(Feed, SaysWhenNobodyReads) {
  std::ostringstream out;
  out.setstate(std::ios::badbit);
  EXPECT_FALSE(Feed(out, Format::json).show(row(1, Absent{})));
}

}  // namespace
}  // namespace aspen::cli
