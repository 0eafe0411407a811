// TCP by epoll: the transport and the poller that serves it in one object. Sinks are called from
// wait() alone. Sockets do not block, send small writes at once and never raise SIGPIPE. A turn of
// wait() takes at most accepts_per_wait_max new streams.
//
// Owner: the assembly; it outlives all listeners and streams made of it, and those are used on the
// thread that calls wait(). wake() is for any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "node/base/error.h"
#include "node/net/tcp/admission.h"
#include "node/net/tcp/dialled_names.h"
#include "node/net/tcp/event_loop.h"
#include "node/port/poller.h"
#include "node/port/transport.h"

namespace aspen::net::tcp {

inline constexpr int accepts_per_wait_max = 16;

class TcpStream;
class TcpListener;

class TcpTransport final : public Transport, public Poller {
 public:
  // `admission`, if any, decides who may connect to its listeners. Possible errors: unavailable
  // (out of files; detail: errno).
  [[nodiscard]] static Result<std::unique_ptr<TcpTransport>> create(Admission* admission = nullptr);
  ~TcpTransport() override;
  TcpTransport(const TcpTransport&) = delete;
  TcpTransport& operator=(const TcpTransport&) = delete;

  [[nodiscard]] Result<std::unique_ptr<Listener>> listen(const std::string& address,
                                                         ListenerSink& sink) override;
  [[nodiscard]] Result<std::unique_ptr<Stream>> connect(const std::string& address) override;

  void wait(Duration longest) override { events_->wait(longest); }
  void wake() noexcept override { events_->wake(); }
  // For other transports that are served by the same wait.
  [[nodiscard]] EventLoop& events() noexcept { return *events_; }

 private:
  friend class TcpStream;
  friend class TcpListener;

  TcpTransport(std::unique_ptr<EventLoop> events, Admission* admission);

  std::unique_ptr<EventLoop> events_;
  Admission* admission_;  // may be null
  DialledNames names_;
};

}  // namespace aspen::net::tcp
