// What a client of HTTP/1.1 sends to the client port. Choices: how many bytes come at a time, and
// how many seconds lie between them; then the bytes follow. The laws: when the client has gone,
// each call has ended and holds nothing; nobody hears more than a few words for each that he says.
#include "node/net/http/http1_session.h"

#include "tests/fuzz/echo_server.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::http1_session {
namespace {

void attempt(std::string_view input) {
  Reader in(input);
  const std::size_t piece_bytes = std::size_t{in.u8()} * 4 + 1;
  const auto pause = std::chrono::seconds(in.u8() / 8);
  // The shortest request has 16 bytes.
  const std::size_t heard_bytes_max = 512 + 32 * in.left();
  std::size_t heard_bytes = 0;
  static EchoServer server;
  server.converse<net::http::Http1Session>(in.rest(), piece_bytes, pause,
                                           [&](std::string_view heard) {
                                             heard_bytes += heard.size();
                                             ASPEN_ASSERT(heard_bytes <= heard_bytes_max);
                                           });
}

std::string post(const std::string& path, const std::string& body) {
  return "POST " + path + " HTTP/1.1\r\nContent-Length: " + std::to_string(body.size()) +
         "\r\n\r\n" + body;
}

std::vector<std::string> seeds() {
  const std::string range = post("/v3/kv/range", R"({"key":"YQ=="})");
  const std::string chunks =
      "POST /v3/lease/keepalive HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"
      "8\r\n{\"ID\":1}\r\n5;a=b\r\n{\"ID\"\r\n3\r\n:1}\r\n0\r\n\r\n";
  return {input_of({255, 0}, range + range + "GET /version HTTP/1.1\r\n\r\n" + range),
          input_of({1, 0}, post("/v3/lease/keepalive", R"({"ID":1}{"ID":2})") + range),
          input_of({5, 0}, chunks), input_of({20, 255}, chunks),
          input_of({255, 0},
                   "POST /v3/kv/range HTTP/1.0\r\nExpect: 100-continue\r\n"
                   "Connection: keep-alive\r\nContent-Length: 2\r\n\r\n{}")};
}

const Target target{"http1_session", seeds, attempt, {1024, 16 * 1024 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::http1_session
