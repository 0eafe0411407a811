#include "node/net/http/http1_parser.h"

#include <gtest/gtest.h>

#include <string>

namespace aspen::net::http {
namespace {

TEST(Http1Parser, AnIncompleteRequestDoesNotDelayTheOneBeforeIt) {
  const std::string next = "GET /b HTTP/1.0\r\n\r\n";
  for (std::size_t size = 0; size <= next.size(); ++size) {
    std::string bytes = "GET /a HTTP/1.1\r\nHost: a\r\n\r\n" + next.substr(0, size);
    EXPECT_EQ(Http1Parser().read(bytes), Http1Parser::State::whole) << size;
    EXPECT_EQ(bytes, next.substr(0, size));
  }
}

// Whether the request is complete with its last piece, and not before.
bool parses_in_pieces(const std::string& request, std::size_t first, std::size_t second) {
  Http1Parser parser;
  std::string bytes;
  for (const auto& piece : {request.substr(0, first), request.substr(first, second - first)}) {
    bytes += piece;
    const Http1Parser::State state = parser.read(bytes);
    if (state == Http1Parser::State::whole || state == Http1Parser::State::refused) return false;
  }
  bytes += request.substr(second);
  return parser.read(bytes) == Http1Parser::State::whole && bytes.empty();
}

TEST(Http1Parser, ARequestMayBeSplitAnywhere) {
  const std::string post = "POST / HTTP/1.1\r\n";
  const std::string chunked = post + "Transfer-Encoding: chunked\r\n\r\n";
  for (const std::string& request :
       {std::string("GET / HTTP/1.0\r\n\r\n"), post + "\r\n", post + "A:\r\nB: c\r\n\r\n",
        post + "Content-Length: 16\r\n\r\nGET / HTTP/1.0\r\n", chunked + "0\r\n\r\n",
        chunked + "1\r\na\r\n2;b=c\r\nde\r\n0\r\n\r\n", chunked + "1\r\na\r\n0\r\nB: c\r\n\r\n"}) {
    for (std::size_t first = 0; first < request.size(); ++first) {
      for (std::size_t second = first; second < request.size(); ++second) {
        EXPECT_TRUE(parses_in_pieces(request, first, second)) << request << first << " " << second;
      }
    }
  }
}

}  // namespace
}  // namespace aspen::net::http
