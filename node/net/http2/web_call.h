// A request of HTTP that is not gRPC's, and its answer: a method of etcd's in JSON, or a page such
// as /metrics. Whatever carries HTTP hands over what comes, and takes the answer when it has room.
//
// Owner: what carries it. Thread: the server's. Bounds: json_request_bytes_max for what a request
// says and the service has not asked for; of an answer, one message and a part of its text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "node/api/json/json_reader.h"
#include "node/api/json/json_writer.h"
#include "node/base/limits.h"
#include "node/net/http2/carried.h"
#include "node/net/http2/held_bytes.h"
#include "node/net/http2/home.h"
#include "node/net/http2/request_head.h"

namespace aspen::net::http2 {

// A message of the largest size, in base64, and names.
inline constexpr std::size_t json_request_bytes_max =
    limits::grpc_message_bytes_max / 3 * 4 + 64 * 1024;

class WebCall final : public ClientSide {
 public:
  // `on_output`: there is something to take, or more of it. `home` outlives this.
  WebCall(Home& home, std::function<void()> on_output);
  // The client hears nothing any more.
  ~WebCall();
  WebCall(const WebCall&) = delete;
  WebCall& operator=(const WebCall&) = delete;

  // Its answer has any number of messages, in a line each.
  [[nodiscard]] bool streams() const noexcept;

  // ---- from the client
  void on_head(RequestHead&& head);
  void on_body(std::string_view bytes);
  void on_half_close();

  // ---- to the client
  struct Head {
    int status = 200;
    std::string content_type;
    std::optional<std::size_t> size_bytes;  // of the body; absent: its end tells
    bool body = true;                       // false: only its size is told
  };
  // Null as long as it is not known.
  [[nodiscard]] const Head* head() const noexcept;
  enum class Rest : std::uint8_t { more, later, none };
  // Appends what there is of the body until `output` has `bytes_max`, or a little more.
  // Precondition: the head is known, and has a body.
  [[nodiscard]] Rest produce(std::string& output, std::size_t bytes_max);

  // ---- from the call
  [[nodiscard]] Calls& calls() const noexcept override { return home_.calls; }
  void attach(Carried& call) noexcept override { call_ = &call; }
  void receive() override;
  void write(Parts message) override;
  void finish(const pipeline::Status& status, std::optional<Parts> last) override;

  // ---- from the server
  void on_stop();

 private:
  [[nodiscard]] std::optional<pipeline::Status> read_head();
  void drop(std::size_t bytes);
  void serve_page();
  void read_request();
  void on_request(tl::expected<std::string, std::string>&& message);
  void begin_call(std::string_view request);
  void deliver();
  void begin_message(Parts message);
  void tell_end(const pipeline::Status& status);
  void tell_page(HttpResponse&& page);
  void refuse(const pipeline::Status& status);
  void refuse_early(const pipeline::Status& status);
  void count_held();
  void let_go();

  Home& home_;
  const std::function<void()> on_output_;
  RequestHead request_;
  std::string path_;
  const JsonMethod* method_ = nullptr;  // null: a page
  Instant deadline_ = Instant::never();
  Carried* call_ = nullptr;

  std::string said_;             // by the client
  std::size_t read_bytes_ = 0;   // of it
  api::json::JsonEnd next_end_;  // of what was not read
  std::size_t dropped_bytes_ = 0;
  HeldBytes held_;
  bool wanted_ = false;       // the call waits for a request
  bool half_closed_ = false;  // the client says no more

  std::optional<Head> head_;
  std::string text_;             // that comes next
  std::size_t taken_bytes_ = 0;  // of it
  std::string joined_;           // the message that is being written, if it came in parts
  std::optional<api::json::JsonWriter> message_;  // follows `text_`
  std::size_t answer_bytes_ = 0;                  // of the only message, if it is large
  bool told_early_ = false;                       // whatever the client still says
  bool ended_ = false;                            // nothing follows
};

}  // namespace aspen::net::http2
