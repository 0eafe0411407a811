// One HTTP/2 stream: it carries a request to its handler and the response back, and does the flow
// control for both.
//
// Owner: the Http2Session. Thread: the server's. Bound: a handler that wants no more of the body
// gets at most the stream's window.
#pragma once

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/time.h"
#include "node/net/http/headers.h"
#include "node/net/http/request_handler.h"

namespace aspen::net::http {

class Http2Stream {
 public:
  // What the streams of a session share. With the last two, the session knows when to look at its
  // streams without walking them.
  struct Shared {
    ConnectionState& connection;
    nghttp2_session* session = nullptr;
    std::string* output = nullptr;     // while frames are being made
    std::size_t output_bytes_max = 0;  // no frame is larger
    std::vector<nghttp2_nv> fields{};  // scratch space for submitting headers
    Instant next_deadline = Instant::never();
    std::size_t awaited = 0;  // streams that wait for the client
  };

  Http2Stream(Shared& shared, std::int32_t id) : shared_(shared), id_(id) {}
  ~Http2Stream() { set_awaited(false); }
  Http2Stream(const Http2Stream&) = delete;
  Http2Stream& operator=(const Http2Stream&) = delete;

  [[nodiscard]] std::int32_t id() const noexcept { return id_; }

  void on_header(std::string_view name, std::string_view value) { headers_.add(name, value); }
  void on_headers_end();
  void on_body(std::string_view bytes);
  void on_request_end();

  // nghttp2 asks for the size of the next DATA frame, and then has it written, without a copy.
  [[nodiscard]] ssize_t offer_frame(std::size_t bytes_max, std::uint32_t& flags);
  void write_frame(std::string_view frame_header, std::size_t bytes);
  void on_end_sent();

  void on_stop();
  void on_misdirected() {
    if (handler_ != nullptr) handler_->on_misdirected();
  }
  [[nodiscard]] Instant deadline() const noexcept;
  // It waits for the client, and no byte has moved since the previous call.
  [[nodiscard]] bool stalled() noexcept;

 private:
  // Acts on whatever has changed in the handler.
  void update();
  void set_awaited(bool awaited) noexcept;
  void submit_headers(const Response& response);
  void submit_trailers(const Response& response);

  Shared& shared_;
  const std::int32_t id_;
  Headers headers_;                          // until they are complete
  std::unique_ptr<RequestHandler> handler_;  // from then on
  std::size_t unconsumed_bytes_ = 0;         // withheld from the client's window
  bool moved_ = true;                        // since stalled() was called
  bool awaited_ = false;                     // counted in Shared::awaited
  bool request_complete_ = false;
  bool headers_sent_ = false;
  bool response_complete_ = false;  // nghttp2 has all of it
};

}  // namespace aspen::net::http
