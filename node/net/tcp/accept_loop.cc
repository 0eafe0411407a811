#include "node/net/tcp/accept_loop.h"

#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <utility>

#include "node/base/assert.h"
#include "node/port/thread_name.h"

namespace aspen::net::tcp {

namespace {

constexpr int accepts_per_turn_max = 64;

// The system asks a silent client after a minute whether it is still there, and gives it up when
// nothing is answered, or what was sent is not taken, for 20 s.
constexpr int idle_seconds = 60;
constexpr int probe_seconds = 10;
constexpr int unanswered_ms_max = 20'000;

// Connections inherit it. A unix socket needs none of it.
void watch_over_clients(int listening) {
  const int on = 1;
  static_cast<void>(::setsockopt(listening, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on)));
  const std::pair<int, int> options[] = {{TCP_KEEPIDLE, idle_seconds},
                                         {TCP_KEEPINTVL, probe_seconds},
                                         {TCP_USER_TIMEOUT, unanswered_ms_max},
                                         {TCP_NODELAY, on}};
  for (const auto& [option, value] : options) {
    static_cast<void>(::setsockopt(listening, IPPROTO_TCP, option, &value, sizeof(value)));
  }
}

void accept_some(Acceptor& acceptor, const AcceptLoop::Door& door) {
  for (int i = 0; i < accepts_per_turn_max; ++i) {
    std::optional<Connection> accepted = acceptor.next();
    if (!accepted) return;
    door.serve(std::move(accepted->file), acceptor.file());
  }
}

}  // namespace

Result<std::unique_ptr<AcceptLoop>> AcceptLoop::start(std::vector<Door> doors) {
  File event(::eventfd(0, EFD_CLOEXEC));
  if (!event.open()) {
    return fail(Code::unavailable, "tcp: eventfd", static_cast<std::uint64_t>(errno));
  }
  return std::unique_ptr<AcceptLoop>(new AcceptLoop(std::move(doors), std::move(event)));
}

AcceptLoop::AcceptLoop(std::vector<Door> doors, File event)
    : doors_(std::move(doors)), event_(std::move(event)), thread_([this] { run(); }) {}

AcceptLoop::~AcceptLoop() {
  const std::uint64_t one = 1;
  const ssize_t written = ::write(event_.get(), &one, sizeof(one));
  ASPEN_ASSERT(written == sizeof(one));
  thread_.join();
}

void AcceptLoop::run() {
  name_this_thread("accept");
  std::vector<std::pair<Acceptor*, const Door*>> sockets;
  std::vector<pollfd> polled{{event_.get(), POLLIN, 0}};
  for (Door& door : doors_) {
    for (Acceptor& acceptor : door.acceptors) {
      watch_over_clients(acceptor.file());
      sockets.emplace_back(&acceptor, &door);
      polled.push_back({acceptor.file(), POLLIN, 0});
    }
  }
  while (polled[0].revents == 0) {
    const int told = ::poll(polled.data(), polled.size(), -1);
    ASPEN_ASSERT(told >= 0 || errno == EINTR || errno == ENOMEM);
    for (std::size_t i = 0; told > 0 && i < sockets.size(); ++i) {
      if (polled[i + 1].revents != 0) accept_some(*sockets[i].first, *sockets[i].second);
    }
  }
}

}  // namespace aspen::net::tcp
