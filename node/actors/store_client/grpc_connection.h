// gRPC calls on one HTTP/2 connection, by nghttp2. It only collects what arrives; its owner takes
// the news after each wait of the poller.
//
// Owner: the client. Thread: the poller's. Bound: grpc_reply_bytes_max for each message.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/actors/store_client/client_tls.h"
#include "node/actors/store_client/etcd_messages.h"
#include "node/base/error.h"
#include "node/port/transport.h"

struct nghttp2_session;

namespace aspen::net {

inline constexpr std::size_t grpc_reply_bytes_max = 256 * 1024 * 1024;

class GrpcConnection final : public StreamSink {
 public:
  using CallId = std::int32_t;
  // A message of a call, or the error with which the call has ended.
  using News = std::vector<std::pair<CallId, Result<std::string>>>;

  // `tls` may be null.
  GrpcConnection(std::unique_ptr<Stream> stream, std::unique_ptr<ClientTls> tls,
                 std::string authority);
  GrpcConnection(const GrpcConnection&) = delete;
  GrpcConnection& operator=(const GrpcConnection&) = delete;
  ~GrpcConnection() override;

  // The server has spoken HTTP/2.
  [[nodiscard]] bool established() const noexcept { return established_; }
  // Neither broken nor told to go away.
  [[nodiscard]] bool usable() const noexcept;
  [[nodiscard]] const std::optional<Error>& broken() const noexcept { return broken_; }

  // Precondition: usable. If the call cannot start, the connection is broken.
  [[nodiscard]] CallId start(GrpcRequest request, const std::string& token);
  // No more news come of the call. Resets its stream if `cancel`.
  void forget(CallId call, bool cancel);
  void flush();
  [[nodiscard]] News take_news() { return std::exchange(news_, {}); }

  void on_ready() override;

 private:
  struct Callbacks;
  struct Exchange {
    GrpcRequest request;
    std::size_t sent = 0;
    std::string received = {};
    std::optional<int> status = {};
    std::string status_text = {};
    bool answered = false;
    bool wanted = true;
  };

  [[nodiscard]] Result<void> receive(std::string_view bytes);
  [[nodiscard]] bool on_data(CallId call, std::string_view bytes);
  void on_end(CallId call, bool refused);
  void break_off(const Error& why);

  std::unique_ptr<Stream> stream_;
  std::unique_ptr<ClientTls> tls_;
  std::string authority_;
  nghttp2_session* session_ = nullptr;
  std::map<CallId, Exchange> calls_;
  std::string plain_;  // waits for the handshake
  std::string unsent_;
  News news_;
  bool established_ = false;
  std::optional<Error> broken_;
};

}  // namespace aspen::net
