// A client of gRPC that talks with a Http2Session in memory: what it says and hears is bytes, and
// nothing moves but by exchange().
#pragma once

#include <gtest/gtest.h>
#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace aspen::net::http {

using FieldMap = std::map<std::string, std::string, std::less<>>;

// A message as gRPC puts it on the wire.
inline std::string framed(std::string_view message, bool packed = false) {
  std::string text(1, packed ? '\1' : '\0');
  for (int shift = 24; shift >= 0; shift -= 8) {
    text.push_back(static_cast<char>(message.size() >> static_cast<unsigned>(shift) & 0xffU));
  }
  return text.append(message);
}

class WireClient {
 public:
  struct Answer {
    FieldMap fields;  // of the head and of the trailers
    std::string body;
    bool ended = false;
    std::optional<std::uint32_t> reset;  // the code

    [[nodiscard]] std::string status() const { return field("grpc-status"); }
    [[nodiscard]] std::string field(std::string_view name) const {
      const auto found = fields.find(name);
      return found == fields.end() ? "" : found->second;
    }
  };
  struct Farewell {
    std::uint32_t code = 0;
    std::string text;
  };

  explicit WireClient(std::uint32_t window_bytes = 65'535, bool reads = true) : reads_(reads) {
    nghttp2_session_callbacks* callbacks = nullptr;
    ::nghttp2_session_callbacks_new(&callbacks);
    ::nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    ::nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    ::nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_option* option = nullptr;
    ::nghttp2_option_new(&option);
    ::nghttp2_option_set_no_auto_window_update(option, 1);
    ::nghttp2_option_set_no_http_messaging(option, 1);
    ::nghttp2_session_client_new2(&http, callbacks, this, option);
    ::nghttp2_option_del(option);
    ::nghttp2_session_callbacks_del(callbacks);
    const nghttp2_settings_entry settings{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, window_bytes};
    ::nghttp2_submit_settings(http, NGHTTP2_FLAG_NONE, &settings, 1);
  }
  ~WireClient() { ::nghttp2_session_del(http); }
  WireClient(const WireClient&) = delete;
  WireClient& operator=(const WireClient&) = delete;

  // Begins a call; `body` follows the head, and the end if it is `whole`.
  std::int32_t ask(const std::string& path, std::string body, bool whole = true,
                   const FieldMap& others = {}) {
    FieldMap fields{{":method", "POST"}, {":scheme", "http"}, {":authority", "#odd=[1]"},
                    {":path", path},     {"te", "trailers"},  {"content-type", "application/grpc"}};
    for (const auto& [name, value] : others) fields[name] = value;
    std::vector<nghttp2_nv> list;
    for (auto& [name, value] : fields) {
      list.push_back({reinterpret_cast<std::uint8_t*>(const_cast<char*>(name.data())),
                      reinterpret_cast<std::uint8_t*>(value.data()), name.size(), value.size(),
                      NGHTTP2_NV_FLAG_NONE});
    }
    Sending* sending = &sending_[next_];
    *sending = {std::move(body), whole};
    const nghttp2_data_provider provider{{.ptr = sending}, read};
    const std::int32_t stream =
        ::nghttp2_submit_request(http, nullptr, list.data(), list.size(), &provider, nullptr);
    EXPECT_EQ(stream, next_);
    next_ += 2;
    return stream;
  }
  void say(std::int32_t stream, std::string_view bytes, bool last = false) {
    sending_[stream].bytes.append(bytes);
    sending_[stream].last = last;
    ::nghttp2_session_resume_data(http, stream);
  }
  void cancel(std::int32_t stream) {
    ::nghttp2_submit_rst_stream(http, NGHTTP2_FLAG_NONE, stream, NGHTTP2_CANCEL);
  }
  void ping() { ::nghttp2_submit_ping(http, NGHTTP2_FLAG_NONE, nullptr); }

  // What it has to say, and what it was told.
  std::string produce() {
    std::string bytes;
    const std::uint8_t* part = nullptr;
    for (ssize_t n = 0; (n = ::nghttp2_session_mem_send(http, &part)) > 0;) {
      bytes.append(reinterpret_cast<const char*>(part), static_cast<std::size_t>(n));
    }
    return bytes;
  }
  void receive(std::string_view bytes) {
    const ssize_t taken = ::nghttp2_session_mem_recv(
        http, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
    EXPECT_EQ(taken, static_cast<ssize_t>(bytes.size()));
  }

  nghttp2_session* http = nullptr;
  std::map<std::int32_t, Answer> answers;
  std::vector<Farewell> farewells;  // GOAWAY

 private:
  struct Sending {
    std::string bytes;
    bool last = false;
  };

  static WireClient& of(void* client) { return *static_cast<WireClient*>(client); }
  static ssize_t read(nghttp2_session*, std::int32_t, std::uint8_t* space, std::size_t size_bytes,
                      std::uint32_t* flags, nghttp2_data_source* source, void*) {
    auto& sending = *static_cast<Sending*>(source->ptr);
    if (sending.bytes.empty() && !sending.last) return NGHTTP2_ERR_DEFERRED;
    const std::size_t n = sending.bytes.copy(reinterpret_cast<char*>(space), size_bytes);
    sending.bytes.erase(0, n);
    if (sending.bytes.empty() && sending.last) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(n);
  }
  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                       std::size_t name_bytes, const std::uint8_t* value, std::size_t value_bytes,
                       std::uint8_t, void* client) {
    of(client)
        .answers[frame->hd.stream_id]
        .fields[{reinterpret_cast<const char*>(name), name_bytes}] = {
        reinterpret_cast<const char*>(value), value_bytes};
    return 0;
  }
  static int on_data(nghttp2_session* http, std::uint8_t, std::int32_t stream,
                     const std::uint8_t* bytes, std::size_t size_bytes, void* client) {
    of(client).answers[stream].body.append(reinterpret_cast<const char*>(bytes), size_bytes);
    ::nghttp2_session_consume_connection(http, size_bytes);
    if (of(client).reads_) ::nghttp2_session_consume_stream(http, stream, size_bytes);
    return 0;
  }
  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* client) {
    WireClient& self = of(client);
    if (frame->hd.type == NGHTTP2_GOAWAY) {
      self.farewells.push_back({frame->goaway.error_code,
                                {reinterpret_cast<const char*>(frame->goaway.opaque_data),
                                 frame->goaway.opaque_data_len}});
    }
    if (frame->hd.type == NGHTTP2_RST_STREAM) {
      self.answers[frame->hd.stream_id].reset = frame->rst_stream.error_code;
    }
    const bool carries = frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA;
    if (carries && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) {
      self.answers[frame->hd.stream_id].ended = true;
    }
    return 0;
  }

  const bool reads_;  // the bodies; otherwise their windows fill up
  std::int32_t next_ = 1;
  std::map<std::int32_t, Sending> sending_;
};

}  // namespace aspen::net::http
