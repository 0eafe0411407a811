#include "tests/support/udp_relay.h"

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <utility>

#include "node/base/assert.h"
#include "tests/support/loopback.h"

namespace aspen::support {

namespace {

constexpr int wait_ms = 2;
constexpr int buffer_bytes = 4 * 1024 * 1024;

int make_socket() {
  const int file = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  ASPEN_ASSERT(file >= 0);
  // A lack of room here would lose what the test has not asked for.
  ::setsockopt(file, SOL_SOCKET, SO_RCVBUF, &buffer_bytes, sizeof(buffer_bytes));
  return file;
}

}  // namespace

UdpRelay::UdpRelay(std::uint16_t port, std::uint16_t target, Passes passes, std::uint64_t seed)
    : target_(target), passes_(std::move(passes)), port_(make_socket()), prng_(seed) {
  const sockaddr_in address = on_loopback(port);
  const int bound = ::bind(port_, reinterpret_cast<const sockaddr*>(&address), sizeof(address));
  ASPEN_ASSERT(bound == 0);
  thread_ = std::thread([this] { run(); });
}

UdpRelay::~UdpRelay() {
  stopping_ = true;
  thread_.join();
  forget_callers();
  ::close(port_);
}

void UdpRelay::run() {
  while (!stopping_) {
    turn();
    ++turns_;
  }
}

// The second turn from now begins behind this call, and reads all that has come.
void UdpRelay::heal() {
  const std::uint64_t now = turns_;
  while (turns_ < now + 2) std::this_thread::yield();
  cut_ = false;
}

void UdpRelay::forget_callers() {
  for (const auto& [caller, way] : callers_) ::close(way.first);
  callers_.clear();
  held_.clear();
}

int UdpRelay::file_of(const sockaddr_in& caller) {
  const auto found = callers_.find(caller.sin_port);
  if (found != callers_.end()) return found->second.first;
  const int file = make_socket();
  const sockaddr_in target = on_loopback(target_);
  ASPEN_ASSERT(::connect(file, reinterpret_cast<const sockaddr*>(&target), sizeof(target)) == 0);
  callers_[caller.sin_port] = {file, caller};
  return file;
}

void UdpRelay::send(const Datagram& datagram) {
  ++passed_;
  // Nobody may be there: lost, as everything else.
  if (datagram.to != port_) {
    static_cast<void>(::send(datagram.to, datagram.bytes.data(), datagram.bytes.size(), 0));
    return;
  }
  static_cast<void>(::sendto(port_, datagram.bytes.data(), datagram.bytes.size(), 0,
                             reinterpret_cast<const sockaddr*>(&datagram.caller),
                             sizeof(datagram.caller)));
}

void UdpRelay::pass(Datagram datagram) {
  if (cut_ || prng_.between(0, 999) < lost_) return;
  if (held_.size() < held_max && prng_.between(0, 999) < overtaken_) {
    held_.push_back(std::move(datagram));
    return;
  }
  send(datagram);
  if (held_.empty() || prng_.between(0, 2) != 0) return;
  send(held_.front());
  held_.pop_front();
}

void UdpRelay::read_port() {
  std::array<char, 65536> space;
  for (;;) {
    sockaddr_in caller{};
    socklen_t size = sizeof(caller);
    const ssize_t got = ::recvfrom(port_, space.data(), space.size(), 0,
                                   reinterpret_cast<sockaddr*>(&caller), &size);
    if (got < 0) return;
    if (passes_ && !passes_(ntohs(caller.sin_port), Way::there)) continue;
    pass({std::string(space.data(), static_cast<std::size_t>(got)), file_of(caller), {}});
  }
}

void UdpRelay::read_caller(std::uint16_t caller, int file) {
  std::array<char, 65536> space;
  for (;;) {
    const ssize_t got = ::recv(file, space.data(), space.size(), 0);
    if (got < 0) return;
    if (passes_ && !passes_(ntohs(caller), Way::back)) continue;
    pass(
        {std::string(space.data(), static_cast<std::size_t>(got)), port_, callers_[caller].second});
  }
}

void UdpRelay::turn() {
  if (moves_.exchange(false)) forget_callers();
  std::vector<pollfd> waits{{port_, POLLIN, 0}};
  for (const auto& [caller, way] : callers_) waits.push_back({way.first, POLLIN, 0});
  const int ready = ::poll(waits.data(), waits.size(), wait_ms);
  if (ready <= 0) {
    // Nothing comes that could overtake them.
    while (!held_.empty()) {
      send(held_.front());
      held_.pop_front();
    }
    return;
  }
  const auto known = callers_;
  read_port();
  for (const auto& [caller, way] : known) read_caller(caller, way.first);
}

}  // namespace aspen::support
