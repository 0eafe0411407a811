#include "node/client/endpoint.h"

#include <gtest/gtest.h>

namespace aspen::client {
namespace {

std::string read_one(const std::string& text) {
  const auto endpoint = parse_endpoint(text);
  return endpoint ? endpoint->text() : "refused: " + endpoint.error();
}

TEST(Endpoint, IsTakenInEveryFormThatPeoplePaste) {
  EXPECT_EQ(read_one("h:1"), "h:1");
  EXPECT_EQ(read_one(" http://h:1/ "), "http://h:1");
  EXPECT_EQ(read_one("HTTPS://h:1//"), "https://h:1");
  EXPECT_EQ(read_one("[::1]:2379"), "[::1]:2379");
  EXPECT_EQ(read_one("https://[fe80::1%eth0]:2379"), "https://[fe80::1%eth0]:2379");
  EXPECT_EQ(read_one("unix:/run/a b/control.sock"), "unix:/run/a b/control.sock");
  EXPECT_EQ(read_one("dns:///h:1"), "dns:///h:1");
  EXPECT_EQ(read_one(":2379"), "localhost:2379");
  // A host with the name of a scheme.
  EXPECT_EQ(parse_endpoint("dns:2379")->target(), "dns:///dns:2379");
}

TEST(Endpoint, SaysWhatWouldBeRight) {
  const auto says = [](const std::string& text, const std::string& part) {
    const std::string said = read_one(text);
    EXPECT_EQ(said.substr(0, 9), "refused: ") << text;
    EXPECT_NE(said.find(part), std::string::npos) << said;
    EXPECT_NE(said.find("'" + text + "'"), std::string::npos) << said;
  };
  says("localhost", "the port is missing");
  says("https://localhost", "the port is missing");
  says("[::1]", "[::1]:2379");
  says("::1", "[::1]:2379");
  says("ftp://h:1", "http and https");
  says("h:1/v3", "a path");
  says("h:1 h:2", "host:port");
  says("h:0", "65535");
  says("h:http", "host:port");
  says("\"h:1\"", "host:port");
  says("http://", "the port is missing");
  says("", "the port is missing");
}

TEST(Endpoints, AreReadOnceEach) {
  EXPECT_EQ(read_endpoints("a:1, a:1,,http://b:2/,\nhttp://b:2 ,").value(),
            (std::vector<std::string>{"a:1", "http://b:2"}));
  EXPECT_FALSE(read_endpoints(" , "));
  EXPECT_FALSE(read_endpoints("a:1,b"));
}

TEST(Endpoints, WithoutASchemeUseTlsBesideHttps) {
  EXPECT_EQ(read_endpoints("a:1,https://b:2,http://c:3,unix:/s,b:2").value(),
            (std::vector<std::string>{"https://a:1", "https://b:2", "http://c:3", "unix:/s"}));
}

TEST(SplitEndpoints, DropsEmptyParts) {
  EXPECT_EQ(split_endpoints(" a:1, ,b:2,"), (std::vector<std::string>{"a:1", "b:2"}));
  EXPECT_TRUE(split_endpoints(" , ").empty());
}

}  // namespace
}  // namespace aspen::client
