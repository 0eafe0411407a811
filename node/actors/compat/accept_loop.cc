#include "node/actors/compat/accept_loop.h"

#include <sys/epoll.h>

#include <cerrno>
#include <cstdint>
#include <utility>

namespace aspen::net::tcp {

struct AcceptLoop::Socket final : Source {
  Socket(EventLoop& events, Acceptor& socket, const Door& its_door)
      : acceptor(socket), door(its_door), key(events.add(*this)) {}
  void on_events(std::uint32_t) override {
    if (auto accepted = acceptor.next()) door.serve(std::move(accepted->file), acceptor.file());
  }
  Acceptor& acceptor;
  const Door& door;
  const std::uint64_t key;
};

Result<std::unique_ptr<AcceptLoop>> AcceptLoop::start(std::vector<Door> doors) {
  Result<std::unique_ptr<EventLoop>> events = EventLoop::create();
  if (!events) return tl::unexpected(events.error());
  std::unique_ptr<AcceptLoop> loop(new AcceptLoop(std::move(doors), std::move(*events)));
  for (Door& door : loop->doors_) {
    for (Acceptor& acceptor : door.acceptors) {
      acceptor.detect_dead_clients();
      const Socket& socket = loop->sockets_.emplace_back(*loop->events_, acceptor, door);
      if (loop->events_->watch(acceptor.file(), EPOLLIN, socket.key)) continue;
      return fail(Code::unavailable, "tcp: epoll", static_cast<std::uint64_t>(errno));
    }
  }
  loop->thread_ = std::thread([self = loop.get()] {
    while (!self->stopping_) self->events_->wait(std::chrono::hours(1));
  });
  return loop;
}

AcceptLoop::AcceptLoop(std::vector<Door> doors, std::unique_ptr<EventLoop> events)
    : doors_(std::move(doors)), events_(std::move(events)) {}

AcceptLoop::~AcceptLoop() {
  stopping_ = true;
  events_->wake();
  if (thread_.joinable()) thread_.join();
  for (const Socket& socket : sockets_) events_->remove(socket.key);
}

}  // namespace aspen::net::tcp
