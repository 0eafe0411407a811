// One connection of the client port as a value: bytes of HTTP/2 in, bytes out, and calls of gRPC to
// the table of methods in between. It knows no socket, no thread and no clock.
//
// Owner: the Connection. Thread: the server's. Bounds: limits::grpc_streams_per_connection_max
// calls, request_head_bytes_max for a head, what exchange.h says for a call. A client that pings
// too often, or sends frames without end that ask for nothing, is sent away; a call whose client
// leaves off in the middle of its request or its answer ends.
#pragma once

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>

#include "node/base/time.h"
#include "node/net/http2/conversation.h"
#include "node/net/http2/exchange.h"
#include "node/net/http2/head_rules.h"

namespace aspen::net::http2 {

class Session final : public Conversation {
 public:
  Session(Home home, Instant now);
  // Every call hears that its client has gone.
  ~Session() override;
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  void receive(std::string_view bytes, Instant now) override;
  [[nodiscard]] bool produce(std::string& output, std::size_t bytes_max) override;
  [[nodiscard]] bool over() const override;
  void go_away() override;
  void cancel_all() override;
  [[nodiscard]] Instant due() const override;
  void on_time(Instant now) override;

 private:
  friend struct Callbacks;

  void count_frame(const nghttp2_frame_hd& head);  // of both directions
  void on_frame(const nghttp2_frame& frame);
  void on_request_frame(Exchange& exchange, const nghttp2_frame& frame);
  void on_frame_sent(const nghttp2_frame& frame);
  void on_ping(const nghttp2_frame& frame);
  // What came of the call is forgotten.
  void refuse_malformed(std::int32_t stream);
  void on_close(std::int32_t stream);
  // Null if it has ended.
  [[nodiscard]] Exchange* find(std::int32_t stream);
  void send_away(std::string_view why);
  void ping();
  void close_to_calls();
  void end_late_calls();
  void end_stuck_calls();
  void reset(std::int32_t stream, std::uint32_t why = NGHTTP2_CANCEL);

  Home home_;
  std::unordered_map<std::int32_t, Exchange> exchanges_;
  HeadRules rules_{HeadRules::Of::request};  // of the head that comes in; one follows the other
  Instant last_received_;
  Instant last_call_;              // began or ended
  Instant last_look_;              // for calls that are stuck
  Instant last_ping_;              // of the client
  std::optional<Instant> pinged_;  // of ours, which is not answered yet
  int ping_strikes_ = 0;
  int idle_frames_left_;   // that the client may send
  bool answered_ = false;  // since the client's last ping
  bool going_away_ = false;
  bool sent_away_ = false;
  bool told_ = false;  // so
  bool broken_ = false;
};

}  // namespace aspen::net::http2
