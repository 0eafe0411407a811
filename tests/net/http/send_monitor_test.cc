// Dead peers and slow readers, with the test as the clock.
#include "node/net/http/send_monitor.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <vector>

#include "node/net/http/connection.h"
#include "node/net/http/page_handler.h"
#include "node/net/tcp/acceptor.h"
#include "tests/api/manual_executor.h"

namespace aspen::net::http {
namespace {

Instant at_second(int second) {
  return Instant{1} + std::chrono::seconds(second);
}

TEST(SendMonitor, APeerIsDeadAfterTwentySecondsWithoutAnAck) {
  SendMonitor monitor;
  monitor.on_sent(100, at_second(0));
  const SendQueue after_idling{100, true, std::chrono::hours(1)};
  for (int second = 5; second <= 25; second += 5) {
    EXPECT_EQ(monitor.due(), at_second(second));
    const SendMonitor::Peer peer = monitor.check(after_idling, at_second(second));
    EXPECT_EQ(peer == SendMonitor::Peer::dead, second == 25);
  }
}

TEST(SendMonitor, APeerThatAnswersIsNeverDead) {
  const SendQueue full_window{100, false, std::chrono::seconds(110)};
  const SendQueue busy{100, true, std::chrono::seconds(1)};
  for (const SendQueue& queue : {full_window, busy}) {
    SendMonitor monitor;
    monitor.on_sent(100, at_second(0));
    for (int second = 5; second < 600; second += 5) {
      EXPECT_NE(monitor.check(queue, at_second(second)), SendMonitor::Peer::dead);
    }
    EXPECT_EQ(monitor.check({}, at_second(600)), SendMonitor::Peer::reading);
    EXPECT_EQ(monitor.due(), Instant::never());
  }
}

TEST(SendMonitor, TheKernelDropsNoClientForAFullWindow) {
  tcp::Acceptor acceptor(tcp::File(::socket(AF_INET, SOCK_STREAM, 0)), nullptr);
  acceptor.detect_dead_clients();
  int timeout_ms = -1;
  socklen_t size = sizeof(timeout_ms);
  ASSERT_EQ(::getsockopt(acceptor.file(), IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, &size), 0);
  EXPECT_EQ(timeout_ms, 0);
}

struct LargeVersionPage final : Router {
  [[nodiscard]] std::unique_ptr<RequestHandler> route(const Headers&, Version,
                                                      ConnectionState& connection,
                                                      RequestHandler::Notify notify) override {
    return std::make_unique<PageHandler>(&sources, connection, std::move(notify));
  }
  PageSources sources{{}, {}, std::string(1'000'000, '1')};
};

TEST(SendMonitor, AResponseLastsAsLongAsItsClientReads) {
  LargeVersionPage router;
  ManualExecutor executor;
  ServerState server{router, executor};
  Connection::Shared shared{server};
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
  const int small = 4096;
  ASSERT_EQ(::setsockopt(ends[0], SOL_SOCKET, SO_SNDBUF, &small, sizeof(small)), 0);
  const tcp::File client(ends[1]);
  Connection connection(tcp::File(ends[0]), nullptr, shared, at_second(0));
  constexpr std::string_view request = "GET /version HTTP/1.1\r\n\r\n";
  ASSERT_EQ(::send(client.get(), request.data(), request.size(), 0), std::ssize(request));
  std::vector<char> buffer(100'000);
  connection.on_readable(buffer, at_second(0));
  for (int second = 0; second < 800; second += 20) {
    if (second <= 600) connection.flush(at_second(second));  // while the socket gets writable
    if (second < 600) {
      ASSERT_GT(::recv(client.get(), buffer.data(), buffer.size(), 0), 0);
      ASSERT_GT(server.held_bytes->load(), 1'000'000U) << second;
    }
    connection.on_time(at_second(second));
  }
  EXPECT_LT(server.held_bytes->load(), 200'000U) << "only the last write is left";
  EXPECT_TRUE(connection.over());
}

}  // namespace
}  // namespace aspen::net::http
