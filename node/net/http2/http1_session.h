// One connection that speaks HTTP/1.1, as a value: bytes in, bytes out, and one WebCall after the
// other in between. It knows no socket, no thread and no clock.
//
// Owner: the Connection. Thread: the server's. Bounds: what http1_reader.h and web_call.h say for a
// request; of those that follow, pipelined_bytes_max and what was read along. Times: rest_time for
// a client that neither says nor takes the rest, idle_time for one that has nothing to ask.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/time.h"
#include "node/net/http2/conversation.h"
#include "node/net/http2/held_bytes.h"
#include "node/net/http2/home.h"
#include "node/net/http2/http1_reader.h"
#include "node/net/http2/web_call.h"

namespace aspen::net::http2 {

class Http1Session final : public Conversation {
 public:
  Http1Session(Home home, Instant now);
  Http1Session(const Http1Session&) = delete;
  Http1Session& operator=(const Http1Session&) = delete;

  void receive(std::string_view bytes, Instant now) override;
  [[nodiscard]] bool listens() const override;
  [[nodiscard]] bool expects_rest() const override;
  [[nodiscard]] bool produce(std::string& output, std::size_t bytes_max) override;
  [[nodiscard]] bool over() const override;
  void go_away() override;
  void cancel_all() override;
  [[nodiscard]] Instant due() const override;
  void on_time(Instant now) override;

 private:
  void read();
  void begin_call();
  void refuse();
  [[nodiscard]] bool answer(std::string& output, std::size_t bytes_max);
  void write_head(const WebCall::Head& head, std::string& output);
  [[nodiscard]] WebCall::Rest write_body(std::string& output, std::size_t bytes_max);
  void end_answer();

  Home home_;
  Http1Reader reader_;
  std::string unread_;           // by the reader
  HeldBytes held_;               // of it
  std::optional<WebCall> call_;  // since its head is read
  std::string words_;            // of HTTP itself, that go first
  std::string part_;             // of a body in chunks
  Instant last_moved_;           // bytes of either side
  bool moved_ = false;           // and since then
  bool whole_ = false;           // the request of the call
  bool head_sent_ = false;       // of its answer
  bool chunked_ = false;         // likewise
  bool last_ = false;            // no request follows
  bool leaving_ = false;         // nothing follows but `words_`
};

}  // namespace aspen::net::http2
