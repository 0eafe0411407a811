#include "node/net/http/send_monitor.h"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <utility>

namespace aspen::net::http {
namespace {

constexpr Duration send_check_interval = std::chrono::seconds(5);
constexpr Duration ack_timeout = std::chrono::seconds(20);
// A receiver opens its window in steps of 64 KiB or more, so slow reading shows only now and then.
constexpr Duration delivery_pause_max = std::chrono::minutes(1);

}  // namespace

SendQueue send_queue_of(int socket) {
  int bytes = 0;
  if (::ioctl(socket, SIOCOUTQ, &bytes) != 0 || bytes <= 0) return {};
  SendQueue queue{static_cast<std::uint64_t>(bytes)};
  tcp_info state{};
  socklen_t size = sizeof(state);
  if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &state, &size) != 0) return queue;  // not TCP
  // A live peer with a full buffer may drop data, but it answers each retransmission.
  const bool data = state.tcpi_unacked > 0 && state.tcpi_last_data_sent < state.tcpi_last_ack_recv;
  // Window probes are up to two minutes apart, so one lost probe must not count.
  queue.awaits_ack = data || state.tcpi_probes > 1;
  queue.since_ack = std::chrono::milliseconds(state.tcpi_last_ack_recv);
  return queue;
}

void SendMonitor::on_sent(std::size_t bytes, Instant now) {
  queued_bytes_ += bytes;
  if (due_ != Instant::never()) return;
  due_ = now + send_check_interval;
  last_delivery_ = now;
}

SendMonitor::Peer SendMonitor::check(const SendQueue& queue, Instant now) {
  due_ = queue.bytes == 0 ? Instant::never() : now + send_check_interval;
  if (std::exchange(queued_bytes_, queue.bytes) > queue.bytes) last_delivery_ = now;
  // The age of the last ACK alone proves nothing: the connection may have been idle.
  if (!queue.awaits_ack) {
    unanswered_since_.reset();
  } else if (!unanswered_since_ || queue.since_ack < now - *unanswered_since_) {
    unanswered_since_ = now;
  } else if (now - *unanswered_since_ >= ack_timeout) {
    return Peer::dead;
  }
  return now - last_delivery_ < delivery_pause_max ? Peer::reading : Peer::stalled;
}

}  // namespace aspen::net::http
