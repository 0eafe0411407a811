// Which endpoints NO_PROXY exempts. Nothing is connected.
#include "node/client/http_proxy.h"

#include <gtest/gtest.h>

#include <cstdlib>

namespace aspen::client {
namespace {

bool is_proxied(const char* endpoint, const char* exempt) {
  ::setenv("grpc_proxy", "127.0.0.1:1", 1);
  ::setenv("no_grpc_proxy", exempt, 1);
  const bool proxied = http_proxy_for(parse_endpoint(endpoint).value()).has_value();
  ::unsetenv("grpc_proxy");
  ::unsetenv("no_grpc_proxy");
  return proxied;
}

TEST(HttpProxy, NeverCarriesLocalConnections) {
  for (const char* local : {"127.8.0.1:1", "[::1]:1", ":1", "ipv4:127.0.0.1:1", "unix:/a/b"}) {
    EXPECT_FALSE(is_proxied(local, "none")) << local;
  }
}

TEST(HttpProxy, NamesMatchAtLabelBoundaries) {
  for (const char* entry : {"db.shop.test", "SHOP.test", ".shop.test", "*.test", "test:2379"}) {
    EXPECT_FALSE(is_proxied("https://Db.shop.test:2379", entry)) << entry;
  }
  for (const char* entry : {"hop.test", ".db.shop.test", "test:379", ":2379", "::/0"}) {
    EXPECT_TRUE(is_proxied("https://Db.shop.test:2379", entry)) << entry;
  }
}

TEST(HttpProxy, Ipv6AddressesMatchInAnySpelling) {
  for (const char* entry : {"2001:db8:0::1", "[2001:db8::1]:1", "2001:db8::/32"}) {
    EXPECT_FALSE(is_proxied("[2001:db8::1]:1", entry)) << entry;
  }
  EXPECT_TRUE(is_proxied("[2001:db8::1]:1", "2001:db8::1:1,2001:db9::/32,0.0.0.0/0"));
}

}  // namespace
}  // namespace aspen::client
