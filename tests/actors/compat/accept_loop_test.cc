#include "node/actors/compat/accept_loop.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <future>
#include <utility>
#include <vector>

#include "tests/support/loopback.h"

namespace aspen::net::tcp {
namespace {

TEST(AcceptLoops, HandOverConnectionsWithKeepalive) {
  std::promise<File> accepted;
  std::vector<AcceptLoop::Door> doors(1);
  doors[0].acceptors = listen_at({"127.0.0.1", "0"}, nullptr).value();
  doors[0].serve = [&accepted](File connection, int) { accepted.set_value(std::move(connection)); };
  sockaddr_in address = support::on_loopback(doors[0].acceptors.at(0).port());
  const auto loop = AcceptLoop::start(std::move(doors));
  ASSERT_TRUE(loop);
  const File client(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  ASSERT_EQ(::connect(client.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
  const File server = accepted.get_future().get();
  int keepalive = 0;
  socklen_t size = sizeof(keepalive);
  ASSERT_EQ(::getsockopt(server.get(), SOL_SOCKET, SO_KEEPALIVE, &keepalive, &size), 0);
  EXPECT_EQ(keepalive, 1);
}

}  // namespace
}  // namespace aspen::net::tcp
