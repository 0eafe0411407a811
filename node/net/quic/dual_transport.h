// QUIC for nodes whose neighbours may speak TCP alone: it listens for both at one address and dials
// by QUIC. Where nobody answers that, because the port is closed to datagrams or they are lost for
// the time of its head start, TCP is tried too, and what carries bytes first is the stream. So a
// cluster goes from one to the other node by node.
//
// A peer that pauses also ends up on TCP, so TCP without TLS needs the user's explicit request.
// A refusal is final: who shows the wrong certificate by QUIC has no other by TCP.
//
// Owner: the assembly; it outlives all streams and listeners made of it. Thread: that of the event
// loop.
#pragma once

#include <memory>
#include <string>

#include "node/base/error.h"
#include "node/base/time.h"
#include "node/net/quic/quic_transport.h"
#include "node/net/tcp/event_loop.h"
#include "node/port/transport.h"

namespace aspen::net::quic {

// Half of what the cluster gives a link to be made.
inline constexpr Duration quic_head_start = std::chrono::seconds(1);

class DualTransport final : public Transport {
 public:
  // All outlive it. `tcp`: TCP, or TLS over it.
  DualTransport(tcp::EventLoop& events, QuicTransport& quic, Transport& tcp,
                Duration head_start = quic_head_start)
      : events_(events), quic_(quic), tcp_(tcp), head_start_(head_start) {}

  // Both get one port, also if any free one is asked for.
  [[nodiscard]] Result<std::unique_ptr<Listener>> listen(const std::string& address,
                                                         ListenerSink& sink) override;
  [[nodiscard]] Result<std::unique_ptr<Stream>> connect(const std::string& address) override;

 private:
  tcp::EventLoop& events_;
  QuicTransport& quic_;
  Transport& tcp_;
  const Duration head_start_;
};

}  // namespace aspen::net::quic
