#include "tests/e2e/peer_network.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <map>
#include <optional>

#include "node/base/assert.h"
#include "tests/e2e/dialler.h"
#include "tests/support/loopback.h"
#include "tests/support/ports.h"

namespace aspen::e2e {

namespace {

constexpr std::size_t buffer_bytes = 64 * 1024;
constexpr std::size_t big_bytes = 4 * 1024;  // more than frames that a quiet cluster exchanges
constexpr int turn_ms = 5;

void reset(int fd) {
  if (fd < 0) return;
  const linger at_once{1, 0};
  ::setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
  ::close(fd);
}

}  // namespace

PeerNetwork::PeerNetwork(support::Cluster& cluster) {
  ASPEN_ASSERT(cluster.nodes().size() <= nodes_max);
  for (std::size_t i = 0; i < cluster.nodes().size(); ++i) {
    const std::uint16_t port = support::free_port();
    const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    const int on = 1;
    ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    const sockaddr_in address = support::on_loopback(port);
    ASPEN_ASSERT(::bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0);
    ASPEN_ASSERT(::listen(fd, 64) == 0);
    listeners_.push_back(fd);
    ports_.push_back(cluster.nodes()[i].peer_port);
    cluster.advertise_peer(i, port);
    relays_.push_back(relay(i, port));
  }
  thread_ = std::thread([this] { run(); });
}

std::unique_ptr<support::UdpRelay> PeerNetwork::relay(std::size_t to, std::uint16_t port) {
  using Relay = support::UdpRelay;
  // Who is dead already has no number, and what it sent is lost.
  const auto numbers = std::make_shared<std::map<std::uint16_t, std::optional<std::size_t>>>();
  const auto passes = [this, to, port, numbers](std::uint16_t caller, Relay::Way way) {
    const auto [entry, is_new] = numbers->try_emplace(caller);
    if (is_new) entry->second = dialler_of(IPPROTO_UDP, caller, port);
    if (!entry->second.has_value()) return false;
    const std::size_t from = *entry->second;
    return (way == Relay::Way::there ? ways_[from][to] : ways_[to][from]) == Way::open;
  };
  return std::make_unique<Relay>(port, ports_[to], passes, to + 1);
}

PeerNetwork::~PeerNetwork() {
  relays_.clear();
  stopping_ = true;
  thread_.join();
  for (Connection& connection : connections_) close(connection);
  for (const int fd : listeners_) ::close(fd);
}

void PeerNetwork::silence(std::size_t from, std::size_t to) {
  ways_[from][to] = Way::silent;
}

void PeerNetwork::refuse(std::size_t a, std::size_t b) {
  ways_[a][b] = Way::refused;
  ways_[b][a] = Way::refused;
}

void PeerNetwork::heal() {
  for (auto& row : ways_) {
    for (std::atomic<Way>& each : row) each = Way::open;
  }
}

void PeerNetwork::spoil_datagrams(std::uint32_t lost, std::uint32_t overtaken) {
  for (const auto& relay : relays_) {
    relay->lose(lost);
    relay->let_overtake(overtaken);
  }
}

void PeerNetwork::move_callers() {
  for (const auto& relay : relays_) relay->move_callers();
}

std::size_t PeerNetwork::datagrams() const {
  std::size_t all = 0;
  for (const auto& relay : relays_) all += relay->passed();
  return all;
}

void PeerNetwork::damage(std::size_t from, std::size_t to, std::size_t times) {
  damages_[from][to] = times;
}

std::size_t PeerNetwork::damage_left(std::size_t from, std::size_t to) const {
  return damages_[from][to];
}

void PeerNetwork::run() {
  while (!stopping_) turn();
}

void PeerNetwork::accept_one(std::size_t to) {
  sockaddr_in peer{};
  socklen_t size = sizeof(peer);
  const int fd = ::accept4(listeners_[to], reinterpret_cast<sockaddr*>(&peer), &size,
                           SOCK_CLOEXEC | SOCK_NONBLOCK);
  if (fd < 0) return;
  sockaddr_in own{};
  ::getsockname(listeners_[to], reinterpret_cast<sockaddr*>(&own), &size);
  const auto from = dialler_of(IPPROTO_TCP, ntohs(peer.sin_port), ntohs(own.sin_port));
  if (!from) return reset(fd);  // it is dead already
  Connection& made = connections_.emplace_back();
  made.there.from = made.back.to = *from;
  made.there.to = made.back.from = to;
  made.there.source = made.back.sink = fd;
}

void PeerNetwork::dial(Connection& connection) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const sockaddr_in address = support::on_loopback(ports_[connection.there.to]);
  connection.there.sink = connection.back.source = fd;
  if (::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0) {
    connection.broken = true;
    return;
  }
  // The deadline of a peer's answer is the node's affair, so this one never waits.
  ::fcntl(fd, F_SETFL, ::fcntl(fd, F_GETFL) | O_NONBLOCK);
}

void PeerNetwork::pull(Flow& flow, Flow& opposite, Connection& connection) {
  if (flow.ended || !flow.waiting.empty() || flow.source < 0 || !passes(flow)) return;
  flow.waiting.resize(buffer_bytes);
  const ssize_t got = ::recv(flow.source, flow.waiting.data(), flow.waiting.size(), 0);
  flow.waiting.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
  if (got == 0) flow.ended = true;
  if (got < 0 && errno != EAGAIN) connection.broken = true;
  // A source that went away while nothing of it passed is told of now that something does.
  if (opposite.sink_gone) connection.broken = true;
  std::atomic<std::size_t>& damages = damages_[flow.from][flow.to];
  if (flow.waiting.size() < big_bytes || damages == 0) return;
  --damages;
  flow.waiting[flow.waiting.size() / 2] ^= 1;
}

void PeerNetwork::push(Flow& flow, Flow& opposite, Connection& connection) {
  if (flow.sink_gone) flow.waiting.clear();
  if (flow.sink < 0 || !passes(flow)) return;
  if (!flow.waiting.empty()) {
    const ssize_t sent =
        ::send(flow.sink, flow.waiting.data(), flow.waiting.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent > 0) flow.waiting.erase(flow.waiting.begin(), flow.waiting.begin() + sent);
    // Its end may not be told to the source while nothing of it passes.
    if (sent < 0 && errno != EAGAIN) (passes(opposite) ? connection.broken : flow.sink_gone) = true;
  }
  if (flow.ended && !flow.told && flow.waiting.empty()) {
    ::shutdown(flow.sink, SHUT_WR);
    flow.told = true;
  }
}

void PeerNetwork::close(Connection& connection) {
  for (const int fd : {connection.there.source, connection.there.sink}) {
    if (connection.broken) {
      reset(fd);
    } else if (fd >= 0) {
      ::close(fd);
    }
  }
}

void PeerNetwork::turn() {
  std::vector<pollfd> waits;
  for (const int fd : listeners_) waits.push_back({fd, POLLIN, 0});
  for (Connection& connection : connections_) {
    for (const Flow* flow : {&connection.there, &connection.back}) {
      if (!passes(*flow)) continue;
      if (!flow->ended && flow->waiting.empty()) waits.push_back({flow->source, POLLIN, 0});
      if (!flow->waiting.empty()) waits.push_back({flow->sink, POLLOUT, 0});
    }
  }
  ::poll(waits.data(), waits.size(), turn_ms);
  for (std::size_t to = 0; to < listeners_.size(); ++to) accept_one(to);
  for (Connection& connection : connections_) {
    Flow& there = connection.there;
    Flow& back = connection.back;
    if (way(there.from, there.to) == Way::refused) connection.broken = true;
    if (connection.broken) continue;
    if (there.sink < 0 && passes(there)) dial(connection);
    for (Flow* flow : {&there, &back}) {
      Flow& opposite = flow == &there ? back : there;
      pull(*flow, opposite, connection);
      push(*flow, opposite, connection);
    }
  }
  connections_.remove_if([](Connection& connection) {
    const bool over = connection.broken || (connection.there.told && connection.back.told);
    if (over) close(connection);
    return over;
  });
}

}  // namespace aspen::e2e
