#include "node/base/written_address.h"

#include <gtest/gtest.h>

#include <string>

namespace aspen {
namespace {

TEST(WrittenAddress, HostsPortsAndUrlsMeanTheSame) {
  const struct {
    const char* written;
    Scheme scheme;
    const char* text;
  } cases[] = {
      {"10.0.0.1:2379", Scheme::none, "10.0.0.1:2379"},
      {":2379", Scheme::none, ":2379"},
      {"http://n1.example.com:2379", Scheme::http, "n1.example.com:2379"},
      {"https://[fe80::1%eth0]:2379/", Scheme::https, "[fe80::1%eth0]:2379"},
      {"[::1]:2379", Scheme::none, "[::1]:2379"},
      {":::2379", Scheme::none, "[::]:2379"},
      {"1:2:3:4:5:6:7:8:2379", Scheme::none, "[1:2:3:4:5:6:7:8]:2379"},
  };
  for (const auto& each : cases) {
    const auto address = parse_written_address(each.written);
    ASSERT_TRUE(address) << each.written << ": " << address.error().what;
    EXPECT_EQ(address->scheme, each.scheme) << each.written;
    EXPECT_EQ(address->text(), each.text) << each.written;
  }
}

TEST(WrittenAddress, RefusalsSayWhatIsWrong) {
  const struct {
    const char* written;
    const char* says;
  } cases[] = {
      {"", "port is missing"},
      {"n1", "port is missing"},
      {"http://n1", "port is missing"},
      {"2379", "port needs a colon"},
      {"::1:2379", "brackets"},  // an address without a port as well
      {"2001:db8::1", "brackets"},
      {"[::1]", "brackets"},
      {"http://a:1,http://b:1", "one address"},
      {"unix:///run/aspen.sock", "unix socket"},
      {"/run/aspen.sock", "unix socket"},
      {"grpc://a:1", "scheme"},
      {"http://a:1/v3", "path"},
      {"a:99999", "host:port"},
      {"a:b:1", "host:port"},
      {"[a]:1", "host:port"},
      {"a b:1", "host:port"},
      {"a:+1", "host:port"},
  };
  for (const auto& each : cases) {
    const auto address = parse_written_address(each.written);
    ASSERT_FALSE(address) << each.written;
    EXPECT_NE(std::string(address.error().what).find(each.says), std::string::npos)
        << each.written << ": " << address.error().what;
  }
}

TEST(WrittenAddress, EveryAddressIsNoPlaceToConnectTo) {
  for (const char* text : {":1", "0.0.0.0:1", "[::]:1"}) {
    EXPECT_TRUE(parse_written_address(text)->everywhere()) << text;
  }
  EXPECT_FALSE(parse_written_address("127.0.0.1:1")->everywhere());
}

TEST(PortAddress, ASchemeMaySayWhatThePortSpeaks) {
  for (const char* text : {"a:1", "http://a:1"}) EXPECT_EQ(parse_port_address(text), "a:1") << text;
  for (const char* text : {"a:1", "https://a:1"}) {
    EXPECT_EQ(parse_port_address(text, {.tls = true}), "a:1") << text;
  }
}

TEST(PortAddress, AnotherSchemeThanThePortSpeaksIsRefused) {
  const auto refusal = [](const char* text, const PortSpeech& speech) {
    const Result<std::string> address = parse_port_address(text, speech);
    return address ? "taken: " + *address : std::string(address.error().what);
  };
  EXPECT_EQ(refusal("https://a:1", {}), "this port has no TLS support: expected host:port");
  EXPECT_EQ(refusal("https://a:1", {.no_tls = "give it a certificate"}), "give it a certificate");
  EXPECT_NE(refusal("http://a:1", {.tls = true}).find("expected https://"), std::string::npos);
  EXPECT_NE(refusal("a", {}).find("port is missing"), std::string::npos);
}

TEST(WrittenAddress, AnIpAddressHasOneCanonicalText) {
  EXPECT_EQ(canonical_ip_address("192.0.2.1"), "192.0.2.1");
  EXPECT_EQ(canonical_ip_address("2001:DB8:0:0::1"), "2001:db8::1");
  EXPECT_EQ(canonical_ip_address("0:0:0:0:0:0:0:1"), "::1");
  for (const char* const text :
       {"", "kv", "192.0.2", "192.0.2.256", "::1%lo", "[::1]", "1.2.3.4:5"}) {
    EXPECT_EQ(canonical_ip_address(text), "") << text;
  }
}

}  // namespace
}  // namespace aspen
