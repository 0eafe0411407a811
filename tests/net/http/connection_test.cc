// A connection over a socket pair, with the test as the server's loop and clock.
#include "node/net/http/connection.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/net/http/page_handler.h"
#include "tests/api/manual_executor.h"
#include "tests/support/eventually.h"

namespace aspen::net::http {
namespace {

class PageRequests : public ::testing::Test, protected Router {
 protected:
  [[nodiscard]] std::unique_ptr<RequestHandler> route(const Headers&, Version,
                                                      ConnectionState& connection,
                                                      RequestHandler::Notify notify) override {
    return std::make_unique<PageHandler>(&sources, connection, std::move(notify));
  }
  bool rendered() {
    return support::eventually([this] { return executor.run() && executor.holds() == 0; });
  }

  PageSources sources{[] { return std::string(100'000, '#'); }, [] { return Health(); }, "1"};
  ManualExecutor executor;
  ServerState server{*this, executor, Mode::probes};
};

TEST_F(PageRequests, ASlowClientGetsTheEndOfItsResponse) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
  const int small = 4096;
  ASSERT_EQ(::setsockopt(ends[0], SOL_SOCKET, SO_SNDBUF, &small, sizeof(small)), 0);
  const tcp::File client(ends[1]);
  Connection::Shared shared{server};
  Instant now{1};
  Connection connection(tcp::File(ends[0]), nullptr, shared, now);
  constexpr std::string_view request = "GET /metrics HTTP/1.0\r\n\r\n";
  ASSERT_EQ(::send(client.get(), request.data(), request.size(), 0), std::ssize(request));
  std::vector<char> buffer(1'000'000);
  connection.on_readable(buffer, now);
  ASSERT_TRUE(rendered());
  std::size_t received = 0;
  while (received <= 100'000) {
    ASSERT_FALSE(connection.over()) << received;
    connection.flush(now);
    if (received == 0) {
      EXPECT_GT(server.own_bytes, 50'000U) << "unsent output counts";
    }
    now = now + std::chrono::seconds(5);
    const ssize_t bytes = ::recv(client.get(), buffer.data(), buffer.size(), 0);
    ASSERT_GT(bytes, 0);
    received += static_cast<std::size_t>(bytes);
    connection.on_time(now);
  }
}

TEST_F(PageRequests, TheRestOfALargeResponseWaitsBehindSmallOnes) {
  sources.metrics = [] { return std::string(1'000'000, '#'); };
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
  const tcp::File client(ends[1]);
  Connection::Shared shared{server};
  Connection connection(tcp::File(ends[0]), nullptr, shared, Instant{1});
  constexpr std::string_view request = "GET /metrics HTTP/1.0\r\n\r\n";
  ASSERT_EQ(::send(client.get(), request.data(), request.size(), 0), std::ssize(request));
  std::vector<char> buffer(1000);
  connection.on_readable(buffer, Instant{1});
  ASSERT_TRUE(rendered());
  EXPECT_EQ(std::exchange(shared.to_flush, {}).size(), 1U);
  connection.flush(Instant{1});
  connection.request_flush();
  EXPECT_TRUE(shared.to_flush.empty());
  EXPECT_EQ(shared.bulk.size(), 1U);
}

// As the streams of one HTTP/2 connection do whose client reads nothing.
TEST_F(PageRequests, UnreadPagesStayWithinTheBudget) {
  server.held_bytes_max = 1'000'000;
  ConnectionState connection{server, nullptr, [] {}};
  std::vector<std::unique_ptr<RequestHandler>> handlers;
  for (int i = 0; i < 100; ++i) {
    Headers headers;
    headers.add(":method", "GET");
    headers.add(":path", "/metrics");
    handlers.push_back(route(headers, Version::http2, connection, [] {}));
    handlers.back()->on_headers(std::move(headers));
    handlers.back()->on_request_end();
  }
  ASSERT_TRUE(rendered());
  EXPECT_LT(server.held_bytes->load(), 1'200'000U);
  EXPECT_EQ(handlers.front()->response()->status, 200);
  EXPECT_EQ(handlers.back()->response()->status, 429);
}

}  // namespace
}  // namespace aspen::net::http
