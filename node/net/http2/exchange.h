// One stream of HTTP/2, which is one call of gRPC, from its head to its trailers. A request that is
// not gRPC's has a WebCall, which this one carries.
//
// Owner: the Session. Thread: the server's. Bounds: a request is held up to its limit
// (message_reader.h), and of what a service has not asked for yet, the window of the stream; one
// message is on its way to the client. All calls together: Calls::held_bytes_max.
#pragma once

#include <nghttp2/nghttp2.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "node/api/pipeline/status.h"
#include "node/base/time.h"
#include "node/net/http2/carried.h"
#include "node/net/http2/held_bytes.h"
#include "node/net/http2/home.h"
#include "node/net/http2/message_reader.h"
#include "node/net/http2/request_head.h"
#include "node/net/http2/web_call.h"

namespace aspen::net::http2 {

class Fields;

class Exchange final : public ClientSide {
 public:
  Exchange(Home& home, std::int32_t stream)
      : home_(home), stream_(stream), arrived_(home.now), held_(home) {}
  // The client hears nothing any more.
  ~Exchange();
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  // ---- from the client
  void on_field(std::string_view name, std::string_view value) { head_.add(name, value); }
  void on_head();
  void on_body(std::string_view bytes);
  void on_half_close();

  // ---- from the call
  [[nodiscard]] Calls& calls() const noexcept override { return home_.calls; }
  void attach(Carried& call) noexcept override { call_ = &call; }
  void receive() override;
  void write(Parts message) override;
  void finish(const pipeline::Status& status, std::optional<Parts> last) override;

  // ---- from the connection
  // As nghttp2 asks for the bytes of a frame, and then has it written.
  [[nodiscard]] ssize_t offer(std::size_t bytes_max, std::uint32_t& flags);
  void put(std::string_view frame_head, std::size_t bytes);
  // The client was told the end.
  void on_end_sent();
  void on_stop();
  [[nodiscard]] Instant deadline() const noexcept { return deadline_; }
  // The client owes the rest of its request, or has not taken its answer, and nothing of either has
  // moved since this was asked last.
  [[nodiscard]] bool stuck() noexcept;
  [[nodiscard]] std::int32_t stream() const noexcept { return stream_; }

 private:
  // The message that is on its way.
  class Outgoing {
   public:
    void begin(Parts parts);
    [[nodiscard]] std::size_t left() const noexcept { return left_; }
    void move_to(std::string& output, std::size_t bytes);

   private:
    Parts parts_;
    std::array<char, message_prefix_bytes> prefix_{};
    std::size_t prefix_sent_ = 0;
    std::size_t part_sent_ = 0;  // of the first
    std::size_t left_ = 0;
  };

  // An answer in the words of HTTP alone.
  struct Web {
    Web(Home& home, std::function<void()> on_output) : call(home, std::move(on_output)) {}
    WebCall call;
    std::string text;  // of its body, that comes next
    WebCall::Rest rest = WebCall::Rest::more;
    std::size_t moved_bytes = 0;  // both ways
  };

  void begin_web();
  void on_web_output();
  [[nodiscard]] ssize_t offer_web(std::size_t bytes_max, std::uint32_t& flags);
  [[nodiscard]] std::optional<pipeline::Status> read_head();
  void begin_call();
  void deliver();
  void count_held();
  void await_client(bool awaited);
  void refuse(const pipeline::Status& status);
  void submit_head(Fields& fields, bool body);
  void submit_end(const pipeline::Status& status);
  void start_body();

  Home& home_;
  const std::int32_t stream_;
  const Instant arrived_;
  Instant deadline_ = Instant::never();
  RequestHead head_;  // until the call begins
  MessageReader reader_;
  std::size_t unread_bytes_ = 0;  // the client's window lacks them
  HeldBytes held_;
  std::size_t unmoved_bytes_ = SIZE_MAX;  // as stuck() saw them last
  services::ServedMethod* method_ = nullptr;
  Carried* call_ = nullptr;
  const pipeline::Status* end_ = nullptr;  // that follows the message
  Outgoing outgoing_;
  std::unique_ptr<Web> web_;  // null: the client speaks gRPC
  bool wanted_ = false;       // the call waits for a request
  bool awaited_ = false;      // counted in Home::awaited
  bool half_closed_ = false;  // the client says no more
  bool head_sent_ = false;
  bool ended_ = false;  // the end is on its way, or sent
};

}  // namespace aspen::net::http2
