// What a client sends to the client port. Choices: how many bytes come at a time, and how many
// seconds lie between them; then the bytes follow, behind a client's first words. The laws: what
// the client hears are whole frames, and when it has gone, each call has ended and holds nothing.
#include "node/net/http/http2_session.h"

#include <nghttp2/nghttp2.h>

#include "tests/api/rpc/frames.h"
#include "tests/fuzz/echo_server.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::http2_session {
namespace {

using net::http::big_endian;
using net::http::field;
using net::http::frame;

constexpr const char* once_path = "/fuzz.Echo/Once";
constexpr const char* always_path = "/fuzz.Echo/Always";

void check_frames(std::string_view rest) {
  constexpr std::size_t head_bytes = 9;
  while (!rest.empty()) {
    ASPEN_ASSERT(rest.size() >= head_bytes);
    std::size_t size_bytes = 0;
    for (int i = 0; i < 3; ++i) {
      size_bytes = size_bytes << 8U | static_cast<unsigned char>(rest[static_cast<std::size_t>(i)]);
    }
    ASPEN_ASSERT(rest.size() >= head_bytes + size_bytes);
    rest.remove_prefix(head_bytes + size_bytes);
  }
}

void attempt(std::string_view input) {
  Reader in(input);
  const std::size_t piece_bytes = std::size_t{in.u8()} * 4 + 1;
  const auto pause = std::chrono::seconds(in.u8() / 8);
  const std::string said =
      std::string(net::http::client_preface) + frame({NGHTTP2_SETTINGS}) + std::string(in.rest());
  static EchoServer server;
  server.converse<net::http::Http2Session>(said, piece_bytes, pause, check_frames);
}

std::string head(std::uint32_t stream, const char* path, const std::string& others = {}) {
  return frame({NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS, stream},
               net::http::request_fields(path) + others);
}

std::string body(std::uint32_t stream, std::string_view message, std::uint8_t flags) {
  return frame({NGHTTP2_DATA, flags, stream},
               std::string(1, '\0') + big_endian(static_cast<std::uint32_t>(message.size()), 4) +
                   std::string(message));
}

std::vector<std::string> seeds() {
  constexpr std::uint8_t end = NGHTTP2_FLAG_END_STREAM;
  const std::string cancelled = big_endian(NGHTTP2_CANCEL, 4);
  const std::string limits = head(1, once_path, field("grpc-timeout", "5S")) +
                             head(3, always_path, field("grpc-encoding", "gzip")) +
                             head(5, always_path, field("hasleader", "true"));
  const std::string no_window = frame({NGHTTP2_SETTINGS}, big_endian(4, 2) + big_endian(0, 4));
  return {
      input_of({255, 0}, head(1, once_path) + body(1, "hello", end)),
      input_of({1, 0}, head(1, always_path) + body(1, "one", 0) + body(1, "two", end)),
      input_of({20, 100}, limits + frame({NGHTTP2_PING}, "12345678") + body(1, "late", 0)),
      input_of({255, 0}, no_window + head(1, once_path) + body(1, "held", end) +
                             frame({NGHTTP2_WINDOW_UPDATE, 0, 1}, big_endian(3, 4))),
      input_of({255, 0}, head(1, always_path) + body(1, "gone", 0) +
                             frame({NGHTTP2_RST_STREAM, 0, 1}, cancelled) +
                             frame({NGHTTP2_GOAWAY}, big_endian(0, 8))),
      input_of({255, 255}, head(1, "/nobody") + head(3, once_path) + body(3, "cut", 0)),
  };
}

// A compressed message may be as long as a large one; a head may name what was said before.
const Target target{"http2_session", seeds, attempt, {1024, 16 * 1024 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::http2_session
