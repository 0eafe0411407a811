// A client connects again after a failed attempt, and says why an attempt has failed.
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <string>
#include <thread>
#include <vector>

#include "node/client/connect_failure.h"
#include "tests/client/fake_member.h"
#include "tests/support/eventually.h"

namespace aspen::client {
namespace {

// Leaves its first connection without an answer. On the others, it answers the client's HTTP/2
// preface and nothing more. It is no gRPC server, whose threads would serve the client's sockets.
class SilentAtFirst {
 public:
  SilentAtFirst() : listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof(address);
    EXPECT_EQ(::bind(listener_, generic, size), 0);
    EXPECT_EQ(::listen(listener_, SOMAXCONN), 0);
    EXPECT_EQ(::getsockname(listener_, generic, &size), 0);
    address_ = "127.0.0.1:" + std::to_string(ntohs(address.sin_port));
    thread_ = std::thread([this] { serve(); });
  }
  ~SilentAtFirst() {
    ::shutdown(listener_, SHUT_RDWR);
    thread_.join();
    ::close(listener_);
  }
  SilentAtFirst(const SilentAtFirst&) = delete;
  SilentAtFirst& operator=(const SilentAtFirst&) = delete;

  [[nodiscard]] const std::string& address() const { return address_; }

 private:
  void serve() const {
    constexpr std::array<char, 9> empty_settings{0, 0, 0, 4};
    std::vector<int> connections;
    for (int one = 0; (one = ::accept(listener_, nullptr, nullptr)) >= 0;) {
      connections.push_back(one);
      char first = 0;
      if (connections.size() == 1 || ::recv(one, &first, 1, 0) != 1) continue;
      ::send(one, empty_settings.data(), empty_settings.size(), MSG_NOSIGNAL);
    }
    for (const int one : connections) ::close(one);
  }

  int listener_;
  std::string address_;
  std::thread thread_;
};

TEST(Reconnect, AHandshakeCompletesWhileAllCallsFailAtOnce) {
  const SilentAtFirst server;
  // Not dns:, whose instant answers for an address would make a call wait, unlike a name's.
  const auto client = client_of_members({"ipv4:" + server.address()});
  const auto hung = client->range({});
  ASSERT_FALSE(hung);
  EXPECT_EQ(hung.error().message, "cannot connect: connection timed out");
  EXPECT_TRUE(support::eventually([&client] {
    const auto state = client->state(0, std::chrono::milliseconds(100));
    return state || state.error().conclusion != Conclusion::unreachable;
  }));
}

TEST(Reconnect, AnAttemptWithoutAnAnswerIsNotBlamedOnTheCertificate) {
  const auto why = [](const std::string& last) {
    return why_unreachable("failed to connect to all addresses; last error: UNKNOWN: " + last,
                           Security::tls, Shown::certificate);
  };
  EXPECT_EQ(why("Failed to connect to remote host: FD Shutdown"), "connection timed out");
  EXPECT_TRUE(why("Handshake read failed").starts_with("the server did not complete the TLS"));
}

}  // namespace
}  // namespace aspen::client
