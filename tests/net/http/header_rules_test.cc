#include "node/net/http/header_rules.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace aspen::net::http {
namespace {

using Head = std::vector<std::pair<std::string, std::string>>;

bool well_formed(const Head& head, HeaderRules::Of of = HeaderRules::Of::request) {
  HeaderRules rules(of);
  for (const auto& [name, value] : head) {
    if (!rules.allow(name, value)) return false;
  }
  return rules.complete();
}

Head request(const Head& others) {
  Head head{{":method", "POST"}, {":scheme", "http"}, {":path", "/a"}};
  head.insert(head.end(), others.begin(), others.end());
  return head;
}

TEST(HeaderRules, RequestsOfGrpcAreWellFormed) {
  EXPECT_TRUE(well_formed(request({{":authority", "#initially=[a:1;b:2]"},
                                   {"te", "trailers"},
                                   {"content-type", "application/grpc"},
                                   {"user-agent", "grpc-go/1.60.1"},
                                   {"token-bin", "AAEC"},
                                   {"empty", ""}})));
  EXPECT_TRUE(well_formed({{"checksum", "1"}}, HeaderRules::Of::trailers));
}

TEST(HeaderRules, WhatHttpForbidsIsMalformed) {
  const Head bad[] = {
      {},
      {{":method", "GET"}, {":scheme", "http"}},
      {{":method", "GET"}, {":scheme", "http"}, {":path", ""}},
      request({{":path", "/again"}}),
      request({{":status", "200"}}),
      request({{":unknown", "1"}}),
      request({{"a", "1"}, {":authority", "late"}}),
      request({{"Large", "1"}}),
      request({{"", "1"}}),
      request({{"a", "two\r\nlines: 1"}}),
      request({{"connection", "keep-alive"}}),
      request({{"transfer-encoding", "chunked"}}),
      request({{"te", "gzip"}}),
  };
  for (const Head& head : bad) {
    EXPECT_FALSE(well_formed(head)) << (head.empty() ? "nothing" : head.back().first);
  }
  EXPECT_FALSE(well_formed({{":path", "/a"}}, HeaderRules::Of::trailers));
}

}  // namespace
}  // namespace aspen::net::http
