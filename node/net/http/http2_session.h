// One HTTP/2 connection, on libnghttp2. It knows no socket, thread or clock, so that tests and
// fuzzers can drive it.
//
// Owner: the Connection. Thread: the server's. Bounds: limits::grpc_streams_per_connection_max
// streams, headers_bytes_max for the headers of each. A client that pings too often, or floods with
// frames that carry nothing, gets GOAWAY. A stream that stalls in its request or response is reset.
#pragma once

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>

#include "node/base/time.h"
#include "node/net/http/header_rules.h"
#include "node/net/http/http2_stream.h"
#include "node/net/http/keepalive.h"
#include "node/net/http/session.h"

namespace aspen::net::http {

class Http2Session final : public Session {
 public:
  Http2Session(ConnectionState connection, Instant now, const Keepalive& keepalive = {});
  ~Http2Session() override;
  Http2Session(const Http2Session&) = delete;
  Http2Session& operator=(const Http2Session&) = delete;

  void receive(std::string_view bytes, Instant now) override;
  [[nodiscard]] bool produce(std::string& output, std::size_t bytes_max) override;
  [[nodiscard]] bool over() const override;
  void go_away() override;
  void cancel_requests() override;
  [[nodiscard]] Instant due() const override;
  void on_time(Instant now) override;
  void on_slow_reader(Instant now) override { last_received_ = last_stall_check_ = now; }

 private:
  friend struct Callbacks;

  void count_frame(const nghttp2_frame_hd& head);  // of both directions
  void on_frame(const nghttp2_frame& frame);
  void on_request_frame(Http2Stream& stream, const nghttp2_frame& frame);
  void on_frame_sent(const nghttp2_frame& frame);
  void on_ping(const nghttp2_frame& frame);
  // What came of the call is forgotten.
  void refuse_malformed(std::int32_t id);
  void on_close(std::int32_t id);
  // Null if it has ended.
  [[nodiscard]] Http2Stream* find(std::int32_t id);
  void erase(std::int32_t id);
  void reject_client(std::string_view why);
  void ping();
  [[nodiscard]] Instant ping_deadline() const;
  void send_final_goaway();
  void reset_expired_streams();
  void reset_stalled_streams();
  void reset(std::int32_t id, std::uint32_t why = NGHTTP2_CANCEL);

  ConnectionState connection_;
  const Keepalive keepalive_;
  Http2Stream::Shared shared_{connection_};
  std::unordered_map<std::int32_t, Http2Stream> streams_;
  Http2Stream* current_ = nullptr;  // last found; each header and frame looks its stream up
  HeaderRules rules_{HeaderRules::Of::request};  // of the head that comes in; one follows the other
  Instant last_received_;
  Instant last_call_;  // began or ended
  Instant last_stall_check_;
  Instant last_ping_;              // of the client
  std::optional<Instant> pinged_;  // of ours, which is not answered yet
  int ping_strikes_ = 0;
  int idle_frames_left_;   // that the client may send
  bool answered_ = false;  // since the client's last ping
  bool going_away_ = false;
  bool rejected_ = false;
  bool goaway_sent_ = false;
  bool broken_ = false;
};

}  // namespace aspen::net::http
