// QUIC transports on loopback, with what they listen with and what they are told.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/net/quic/quic_transport.h"
#include "node/net/tcp/tcp_transport.h"
#include "tests/support/eventually.h"

namespace aspen::net::quic {

// One node's end: a poller, a transport over it, and the streams that callers have opened.
class QuicNode final : public ListenerSink {
 public:
  explicit QuicNode(int seed, const CertificateSource* certificates = nullptr,
                    QuicOptions options = {})
      : key(NodeKey::Seed{static_cast<std::byte>(seed)}) {
    auto made = QuicTransport::create({poller->events(), key, certificates}, options);
    EXPECT_TRUE(made) << made.error().what;
    transport = std::move(*made);
  }

  // Gives host:port.
  std::string listen(const std::string& address = "127.0.0.1:0") {
    auto made = transport->listen(address, *this);
    EXPECT_TRUE(made) << made.error().what;
    listener = std::move(*made);
    return listener->address();
  }
  [[nodiscard]] std::uint16_t port() const {
    const std::string address = listener->address();
    return static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1)));
  }
  std::unique_ptr<Stream> dial(const std::string& address) {
    auto made = transport->connect(address);
    EXPECT_TRUE(made) << made.error().what;
    return std::move(*made);
  }
  void on_accept(std::unique_ptr<Stream> stream) override { accepted.push_back(std::move(stream)); }

  NodeKey key;
  std::unique_ptr<tcp::TcpTransport> poller = std::move(*tcp::TcpTransport::create());
  std::unique_ptr<QuicTransport> transport;
  std::unique_ptr<Listener> listener;
  std::vector<std::unique_ptr<Stream>> accepted;
};

// Serves all of them until `done`; false if it does not come.
[[nodiscard]] inline bool run_until(const std::vector<QuicNode*>& nodes,
                                    const std::function<bool()>& done) {
  const auto turn = [&] {
    for (QuicNode* node : nodes) node->poller->wait(std::chrono::milliseconds(1));
  };
  return support::turn_until(turn, done);
}

// Appends what has come; the error if the stream has ended.
[[nodiscard]] inline Error drain(Stream& from, std::string& into) {
  std::string space(16 * 1024, '\0');
  for (;;) {
    const auto bytes = from.read(space);
    if (!bytes) return bytes.error();
    into.append(space, 0, *bytes);
    if (*bytes < space.size()) return {};
  }
}

// Takes off what there was room for. False if the stream has ended.
[[nodiscard]] inline bool send(Stream& to, std::string_view& text) {
  const std::string_view parts[] = {text};
  const auto taken = to.write(parts);
  if (taken) text.remove_prefix(*taken);
  return taken.has_value();
}

}  // namespace aspen::net::quic
