// Tells a dead peer from a slow reader while a socket has undelivered output. TCP keepalive covers
// only idle sockets, and TCP_USER_TIMEOUT also drops a live peer whose receive window is full.
//
// Owner: a Connection. Thread: the server's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "node/base/time.h"

namespace aspen::net::http {

// The kernel's view of a socket's output.
struct SendQueue {
  std::uint64_t bytes = 0;
  bool awaits_ack = false;  // for data or for window probes
  Duration since_ack{};
};

[[nodiscard]] SendQueue send_queue_of(int socket);

class SendMonitor {
 public:
  // stalled: the peer's machine answers, but its program has read nothing for a minute.
  enum class Peer : std::uint8_t { reading, stalled, dead };

  void on_sent(std::size_t bytes, Instant now);
  // When to call check() at the latest; never, once all output is delivered.
  [[nodiscard]] Instant due() const noexcept { return due_; }
  [[nodiscard]] Peer check(const SendQueue& queue, Instant now);

 private:
  std::uint64_t queued_bytes_ = 0;  // at the last check, plus those sent since
  Instant due_ = Instant::never();
  Instant last_delivery_{};
  std::optional<Instant> unanswered_since_;
};

}  // namespace aspen::net::http
