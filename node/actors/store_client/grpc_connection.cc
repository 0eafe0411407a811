#include "node/actors/store_client/grpc_connection.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <span>

#include "node/base/assert.h"
#include "node/base/bytes.h"

namespace aspen::net {

namespace {

constexpr std::int32_t http2_window_bytes = 16 * 1024 * 1024;
constexpr std::size_t grpc_prefix_bytes = 5;
constexpr std::size_t unsent_bytes_enough = 256 * 1024;
constexpr Error not_http2{Code::connection_lost,
                          "the store does not speak gRPC: check the endpoint and the TLS options"};

std::string_view view_of(const std::uint8_t* bytes, std::size_t size) noexcept {
  return {reinterpret_cast<const char*>(bytes), size};
}

// nghttp2 copies them.
nghttp2_nv header_of(std::string_view name, std::string_view value) noexcept {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

}  // namespace

struct GrpcConnection::Callbacks {
  static GrpcConnection& self(void* user) { return *static_cast<GrpcConnection*>(user); }

  static ssize_t read_body(nghttp2_session*, CallId id, std::uint8_t* space, std::size_t size,
                           std::uint32_t* flags, nghttp2_data_source*, void* user) {
    const auto found = self(user).calls_.find(id);
    if (found == self(user).calls_.end()) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    Exchange& call = found->second;
    const std::size_t taken =
        call.request.body.copy(reinterpret_cast<char*>(space), size, call.sent);
    call.sent += taken;
    if (call.sent == call.request.body.size()) {
      *flags |= NGHTTP2_DATA_FLAG_EOF;
      if (call.request.stays_open) *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
    }
    return static_cast<ssize_t>(taken);
  }
  static int header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                    std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                    std::uint8_t, void* user) {
    const auto call = self(user).calls_.find(frame->hd.stream_id);
    if (call == self(user).calls_.end()) return 0;
    const std::string_view text = view_of(value, value_size);
    if (view_of(name, name_size) == "grpc-message") call->second.status_text = text;
    if (view_of(name, name_size) == "grpc-status") {
      std::from_chars(text.data(), text.data() + text.size(), call->second.status.emplace(-1));
    }
    return 0;
  }
  static int data(nghttp2_session*, std::uint8_t, CallId id, const std::uint8_t* bytes,
                  std::size_t size, void* user) {
    return self(user).on_data(id, view_of(bytes, size)) ? 0 : NGHTTP2_ERR_CALLBACK_FAILURE;
  }
  static int frame(nghttp2_session*, const nghttp2_frame* frame, void* user) {
    if (frame->hd.type == NGHTTP2_SETTINGS) self(user).established_ = true;
    // A stream that the client keeps open does not close with the server's status.
    if (frame->hd.type == NGHTTP2_HEADERS && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) {
      self(user).on_end(frame->hd.stream_id, false);
    }
    return 0;
  }
  static int closed(nghttp2_session*, CallId id, std::uint32_t why, void* user) {
    self(user).on_end(id, why == NGHTTP2_REFUSED_STREAM);
    self(user).calls_.erase(id);
    return 0;
  }
};

GrpcConnection::GrpcConnection(std::unique_ptr<Stream> stream, std::unique_ptr<ClientTls> tls,
                               std::string authority)
    : stream_(std::move(stream)), tls_(std::move(tls)), authority_(std::move(authority)) {
  nghttp2_session_callbacks* callbacks = nullptr;
  ::nghttp2_session_callbacks_new(&callbacks);
  ASPEN_ASSERT(callbacks != nullptr);
  ::nghttp2_session_callbacks_set_on_header_callback(callbacks, &Callbacks::header);
  ::nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, &Callbacks::data);
  ::nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, &Callbacks::frame);
  ::nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, &Callbacks::closed);
  ::nghttp2_session_client_new(&session_, callbacks, this);
  ::nghttp2_session_callbacks_del(callbacks);
  ASPEN_ASSERT(session_ != nullptr);
  const std::array<nghttp2_settings_entry, 2> settings{
      {{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, http2_window_bytes},
       {NGHTTP2_SETTINGS_ENABLE_PUSH, 0}}};
  ::nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  ::nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, http2_window_bytes);
  stream_->set_sink(this);
}

GrpcConnection::~GrpcConnection() {
  ::nghttp2_session_del(session_);
}

bool GrpcConnection::usable() const noexcept {
  return !broken_ && ::nghttp2_session_check_request_allowed(session_) != 0;
}

GrpcConnection::CallId GrpcConnection::start(GrpcRequest request, const std::string& token) {
  // With `hasleader`, a member that is cut off ends its streams instead of staying silent.
  const std::array headers{header_of(":method", "POST"),
                           header_of(":scheme", tls_ != nullptr ? "https" : "http"),
                           header_of(":authority", authority_),
                           header_of(":path", request.path),
                           header_of("content-type", "application/grpc"),
                           header_of("te", "trailers"),
                           header_of("hasleader", request.stays_open ? "true" : "false"),
                           header_of("token", token)};
  const nghttp2_data_provider body{{}, &Callbacks::read_body};
  const CallId id = ::nghttp2_submit_request(
      session_, nullptr, headers.data(), headers.size() - (token.empty() ? 1 : 0), &body, nullptr);
  if (id < 0) break_off({Code::connection_lost, ::nghttp2_strerror(id)});
  calls_.emplace(id, Exchange{std::move(request)});
  return id;
}

void GrpcConnection::forget(CallId call, bool cancel) {
  const auto found = calls_.find(call);
  if (found == calls_.end()) return;
  found->second.wanted = false;
  if (cancel || found->second.request.stays_open) {
    ::nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, call, NGHTTP2_CANCEL);
  }
}

void GrpcConnection::flush() {
  while (!broken_) {
    std::string& frames = tls_ != nullptr ? plain_ : unsent_;
    while (unsent_.size() + plain_.size() < unsent_bytes_enough) {
      const std::uint8_t* bytes = nullptr;
      const ssize_t size = ::nghttp2_session_mem_send(session_, &bytes);
      if (size < 0) return break_off(not_http2);
      if (size == 0) break;
      frames.append(view_of(bytes, static_cast<std::size_t>(size)));
    }
    const Result<void> encrypted =
        tls_ != nullptr ? tls_->encrypt(plain_, unsent_) : Result<void>();
    if (!encrypted) return break_off(encrypted.error());
    if (unsent_.empty()) return;
    const std::string_view offered = unsent_;
    const Result<std::size_t> taken = stream_->write(std::span(&offered, 1));
    if (!taken) {
      on_ready();  // the server may have said why
      return break_off(taken.error());
    }
    unsent_.erase(0, *taken);
    if (!unsent_.empty()) return;
  }
}

void GrpcConnection::on_ready() {
  std::array<char, 64 * 1024> space;
  while (!broken_) {
    const Result<std::size_t> size = stream_->read(space);
    if (!size) return break_off(size.error());
    if (*size == 0) return;
    if (const Result<void> taken = receive({space.data(), *size}); !taken) break_off(taken.error());
  }
}

Result<void> GrpcConnection::receive(std::string_view bytes) {
  std::string decrypted;
  Result<void> intact;
  if (tls_ != nullptr) {
    intact = tls_->decrypt(bytes, decrypted);
    bytes = decrypted;
  }
  const auto* const first = reinterpret_cast<const std::uint8_t*>(bytes.data());
  if (!bytes.empty() && ::nghttp2_session_mem_recv(session_, first, bytes.size()) < 0) {
    return tl::unexpected(not_http2);
  }
  return intact;
}

bool GrpcConnection::on_data(CallId call, std::string_view bytes) {
  const auto found = calls_.find(call);
  if (found == calls_.end() || !found->second.wanted) return true;
  std::string& received = found->second.received.append(bytes);
  while (received.size() >= grpc_prefix_bytes) {
    const std::size_t size = from_big_endian({received.data() + 1, grpc_prefix_bytes - 1});
    if (received.front() != 0 || size > grpc_reply_bytes_max) return false;
    if (received.size() < grpc_prefix_bytes + size) break;
    news_.emplace_back(call, received.substr(grpc_prefix_bytes, size));
    found->second.answered = true;
    received.erase(0, grpc_prefix_bytes + size);
  }
  return true;
}

void GrpcConnection::on_end(CallId call, bool refused) {
  const auto found = calls_.find(call);
  if (found == calls_.end() || !std::exchange(found->second.wanted, false)) return;
  const Exchange& ended = found->second;
  if (refused) {
    news_.emplace_back(call,
                       fail(Code::unavailable, "the store's member is closing the connection"));
  } else if (ended.status != 0 || ended.request.stays_open || !ended.answered) {
    news_.emplace_back(
        call, tl::unexpected(error_of_status(ended.status.value_or(-1), ended.status_text)));
  }
}

void GrpcConnection::break_off(const Error& why) {
  if (!broken_) broken_ = why;
}

}  // namespace aspen::net
