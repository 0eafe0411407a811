// Neighbours that speak QUIC, TCP or both.
#include "node/net/quic/dual_transport.h"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/net/quic/quic_node.h"
#include "tests/support/loopback.h"

namespace aspen::net::quic {
namespace {

// What a node of `--peer-transport quic-or-tcp` has. By default it never gives up on a silent port.
struct DualNode {
  explicit DualNode(int seed, Duration head_start = std::chrono::hours(1))
      : node(seed), transport(node.poller->events(), *node.transport, *node.poller, head_start) {}
  QuicNode node;
  DualTransport transport;
};

// Dials `address` and sends a word, which `to` reads. Gives the stream.
std::unique_ptr<Stream> greet(DualNode& from, QuicNode& to, const std::string& address) {
  auto stream = std::move(*from.transport.connect(address));
  std::string_view word = "hello";
  std::string received;
  EXPECT_TRUE(run_until({&from.node, &to}, [&] {
    EXPECT_TRUE(send(*stream, word));
    if (!to.accepted.empty()) static_cast<void>(drain(*to.accepted.front(), received));
    return received == "hello";
  }));
  return stream;
}

TEST(DualTransport, SpeaksQuicWithWhoeverDoes) {
  DualNode from(1);
  DualNode to(2);
  const auto listener = std::move(*to.transport.listen("127.0.0.1:0", to.node));
  EXPECT_NE(greet(from, to.node, listener->address())->identity(), nullptr);
}

TEST(DualTransport, SpeaksTcpWithWhoeverDoesNot) {
  DualNode from(1);
  QuicNode to(2);
  const auto listener = std::move(*to.poller->listen("127.0.0.1:0", to));
  EXPECT_EQ(greet(from, to, listener->address())->identity(), nullptr);
}

// A port that takes datagrams and says nothing, as behind a network that loses them.
TEST(DualTransport, SilenceIsGivenUpForTcp) {
  DualNode from(1, quic_head_start);
  QuicNode to(2);
  const auto listener = std::move(*to.poller->listen("127.0.0.1:0", to));
  const std::string address = listener->address();
  const int silent = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  sockaddr_in at = support::on_loopback(
      static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))));
  ASSERT_EQ(::bind(silent, reinterpret_cast<sockaddr*>(&at), sizeof(at)), 0);
  EXPECT_EQ(greet(from, to, address)->identity(), nullptr);
  ::close(silent);
}

// Who dials by TCP is accepted by a node that would dial by QUIC.
TEST(DualTransport, IsReachedByTcp) {
  QuicNode from(1);
  DualNode to(2);
  const auto listener = std::move(*to.transport.listen("127.0.0.1:0", to.node));
  const auto stream = std::move(*from.poller->connect(listener->address()));
  EXPECT_TRUE(run_until({&from, &to.node}, [&] { return !to.node.accepted.empty(); }));
}

TEST(DualTransport, NobodyThereIsSaidOnce) {
  DualNode from(1);
  const auto stream = std::move(*from.transport.connect("127.0.0.1:1"));
  Error error;
  std::string received;
  EXPECT_TRUE(run_until({&from.node}, [&] {
    error = drain(*stream, received);
    return error.code != Code::ok;
  }));
  EXPECT_EQ(error.code, Code::unavailable);
  EXPECT_EQ(error.detail, static_cast<std::uint64_t>(ECONNREFUSED));
}

}  // namespace
}  // namespace aspen::net::quic
