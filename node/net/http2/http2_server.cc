#include "node/net/http2/http2_server.h"

#include <unistd.h>

#include <string>
#include <utility>

#include "node/api/services/client_services.h"
#include "node/net/http2/doors.h"
#include "node/net/http2/methods.h"
#include "node/net/http2/refusal_log.h"
#include "node/net/http2/server_loop.h"
#include "node/net/http2/tls_door.h"
#include "node/net/tcp/accept_loop.h"

namespace aspen::net {
namespace {

using http2::ServerLoop;

// From the drain of the node until its clients go elsewhere: by then, those who send new ones know
// from /readyz that others are to have them.
constexpr Duration drained_time = std::chrono::seconds(10);

class Http2Server final : public ClientPort {
 public:
  Http2Server(const ClientPortOptions& options, const ClientPortParts& parts)
      : served_(
            {options.version, options.answers_bytes_max, options.reflection},
            {parts.service, parts.clock, parts.telemetry, parts.actors, parts.certificates,
             parts.peer_certificates, [this] { loop_->dismiss_all(drained_time); }, parts.disk}),
        methods_(served_.methods(), parts.pages) {
    if (parts.log != nullptr) log_ = std::make_unique<RefusalLog>(*parts.log, "http2");
  }
  ~Http2Server() override { close(Duration::zero()); }
  Http2Server(const Http2Server&) = delete;
  Http2Server& operator=(const Http2Server&) = delete;

  Result<void> open(const ClientPortOptions& options, const ClientPortParts& parts) {
    if (parts.certificates != nullptr) {
      auto tls = http2::TlsDoor::make(*parts.certificates, parts.log);
      if (!tls) return tl::unexpected(tls.error());
      tls_ = std::move(*tls);
    }
    Result<Doors> doors = open_doors(options, parts.admission);
    if (!doors) return tl::unexpected(doors.error());
    ports_ = doors->ports;
    control_socket_ = options.control_socket;
    const std::size_t bytes_max = options.memory_bytes == 0 ? SIZE_MAX : options.memory_bytes;
    auto loop = ServerLoop::start({methods_, parts.clock, tls_.get(), log_.get(), bytes_max});
    if (!loop) return tl::unexpected(loop.error());
    loop_ = std::move(*loop);
    for (std::size_t i = 0; i < doors->all.size(); ++i) {
      const auto wire = i == 0 ? ServerLoop::Wire::as_port : ServerLoop::Wire::plain;
      doors->all[i].serve = [to = loop_.get(), wire](tcp::File connection, int) {
        to->serve(std::move(connection), wire);
      };
    }
    auto accepting = tcp::AcceptLoop::start(std::move(doors->all));
    if (!accepting) return tl::unexpected(accepting.error());
    accepting_ = std::move(*accepting);
    return {};
  }

  void stop(Duration drain) override { close(drain); }
  [[nodiscard]] const std::vector<std::uint16_t>& listening_ports() const override {
    return ports_;
  }

 private:
  void close(Duration drain) {
    if (accepting_ == nullptr) return;
    accepting_.reset();
    served_.stop();
    if (!control_socket_.empty()) ::unlink(control_socket_.c_str());
    loop_->stop(drain);
  }

  std::unique_ptr<RefusalLog> log_;
  std::unique_ptr<http2::TlsDoor> tls_;
  services::ClientServices served_;
  const http2::Methods methods_;
  std::vector<std::uint16_t> ports_;
  std::string control_socket_;  // its path, once it is there
  std::unique_ptr<ServerLoop> loop_;
  std::unique_ptr<tcp::AcceptLoop> accepting_;  // last: it hands connections to the loop
};

}  // namespace

Result<std::unique_ptr<ClientPort>> start_http2_server(const ClientPortOptions& options,
                                                       const ClientPortParts& parts) {
  auto server = std::make_unique<Http2Server>(options, parts);
  if (const Result<void> opened = server->open(options, parts); !opened) {
    return tl::unexpected(opened.error());
  }
  return server;
}

}  // namespace aspen::net
