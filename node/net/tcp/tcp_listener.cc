#include "node/net/tcp/tcp_listener.h"

#include <sys/epoll.h>

#include <cerrno>
#include <utility>

#include "node/base/assert.h"
#include "node/net/tcp/acceptor.h"
#include "node/net/tcp/tcp_stream.h"

namespace aspen::net::tcp {

class TcpListener::Socket final : public Source {
 public:
  Socket(TcpTransport& transport, Acceptor acceptor, ListenerSink& sink)
      : transport_(transport),
        key_(transport.events().add(*this)),
        acceptor_(std::move(acceptor)),
        sink_(sink) {}
  ~Socket() override { transport_.events().remove(key_); }
  // Level-triggered: what one turn leaves is found by the next.
  [[nodiscard]] bool watch() { return transport_.events().watch(acceptor_.file(), EPOLLIN, key_); }

  void on_events(std::uint32_t) override {
    for (int i = 0; i < accepts_per_wait_max; ++i) {
      std::optional<Connection> one = acceptor_.next();
      if (!one) return;
      sink_.on_accept(std::make_unique<TcpStream>(transport_, one->file.release(), one->peer));
    }
  }

 private:
  TcpTransport& transport_;
  std::uint64_t key_;
  Acceptor acceptor_;
  ListenerSink& sink_;
};

TcpListener::TcpListener() = default;
TcpListener::~TcpListener() = default;

Result<std::unique_ptr<Listener>> TcpListener::open(TcpTransport& transport,
                                                    const HostPort& address, ListenerSink& sink) {
  Result<std::vector<Acceptor>> acceptors = listen_at(address, transport.admission_);
  if (!acceptors) return tl::unexpected(acceptors.error());
  std::unique_ptr<TcpListener> listener(new TcpListener());
  listener->address_ = join_address({address.host, std::to_string(acceptors->front().port())});
  for (Acceptor& acceptor : *acceptors) {
    auto socket = std::make_unique<Socket>(transport, std::move(acceptor), sink);
    if (!socket->watch()) {
      return fail(Code::unavailable, "listen: cannot poll the socket",
                  static_cast<std::uint64_t>(errno));
    }
    listener->sockets_.push_back(std::move(socket));
  }
  return listener;
}

}  // namespace aspen::net::tcp
