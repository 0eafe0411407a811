#include "node/net/http/probe_server.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <future>
#include <mutex>

#include "node/platform/posix/clock.h"
#include "tests/contract/clocks.h"
#include "tests/support/loopback.h"

namespace aspen::net::http {
namespace {

PageSources test_sources() {
  return {[] { return std::string(100'000, '#') + "\n"; },
          [] {
            return Health{true, true, ""};
          },
          "1.2.3"};
}

Result<std::unique_ptr<ProbeServer>> start(const std::vector<std::string>& listen,
                                           PageSources sources) {
  static const platform::posix::PosixClock clock;
  return ProbeServer::start(listen, std::move(sources), clock);
}

// Connections are to the loopback address of one family; -1 if there is none.
int connect_to(std::uint16_t port, int family = AF_INET) {
  const int fd = ::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in four = support::on_loopback(port);
  sockaddr_in6 six{};
  six.sin6_family = AF_INET6;
  six.sin6_port = htons(port);
  six.sin6_addr = in6addr_loopback;
  const bool is_four = family == AF_INET;
  const auto* address =
      is_four ? reinterpret_cast<const sockaddr*>(&four) : reinterpret_cast<const sockaddr*>(&six);
  if (::connect(fd, address, is_four ? sizeof four : sizeof six) == 0) return fd;
  ::close(fd);
  return -1;
}

std::string rest_of(int fd) {
  std::string answer;
  char part[4096];
  for (ssize_t n = ::recv(fd, part, sizeof part, 0); n > 0; n = ::recv(fd, part, sizeof part, 0)) {
    answer.append(part, static_cast<std::size_t>(n));
  }
  return answer;
}

// What a server sends to one request.
std::string answer_to(std::uint16_t port, std::string_view request, int family = AF_INET) {
  const int fd = connect_to(port, family);
  if (fd < 0) return {};
  EXPECT_EQ(::send(fd, request.data(), request.size(), 0), static_cast<ssize_t>(request.size()));
  std::string answer = rest_of(fd);
  ::close(fd);
  return answer;
}

std::string get(std::uint16_t port, const std::string& path, int family = AF_INET) {
  return answer_to(port, "GET " + path + " HTTP/1.1\r\nHost: x\r\n\r\n", family);
}

TEST(ProbePort, CarriesAPage) {
  auto server = start({"127.0.0.1:0"}, test_sources());
  ASSERT_TRUE(server) << server.error().what;
  const std::uint16_t port = (*server)->listening_ports().at(0);
  const std::string ready = get(port, "/readyz?verbose");
  EXPECT_TRUE(ready.starts_with("HTTP/1.1 200 OK\r\n")) << ready;
  EXPECT_TRUE(ready.ends_with("[+]ready ok\nok\n")) << ready;
  EXPECT_GT(get(port, "/metrics").size(), 100'000U);
  EXPECT_TRUE(get(port, "/../../etc/passwd").find("root:") == std::string::npos);
  EXPECT_TRUE(get(port, "/nothing").starts_with("HTTP/1.1 404 Not Found\r\n"));
  const std::string head = answer_to(port, "HEAD /livez HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_TRUE(head.ends_with("\r\n\r\n")) << head;
}

TEST(ProbePort, ListensOnTheFamiliesThatItsAddressMeans) {
  struct Case {
    const char* listen;
    bool four;
    bool six;
  };
  for (const Case& one : {Case{"[::]:0", true, true}, Case{":0", true, true},
                          Case{"[::1]:0", false, true}, Case{"127.0.0.1:0", true, false},
                          Case{"0.0.0.0:0", true, false}, Case{"localhost:0", true, false}}) {
    SCOPED_TRACE(one.listen);
    auto server = start({one.listen}, test_sources());
    ASSERT_TRUE(server) << server.error().what;
    const std::uint16_t port = (*server)->listening_ports().at(0);
    EXPECT_EQ(!get(port, "/livez", AF_INET).empty(), one.four);
    if (std::string_view(one.listen) == "localhost:0") continue;  // as the machine says
    EXPECT_EQ(!get(port, "/livez", AF_INET6).empty(), one.six);
  }
}

TEST(ProbePort, ARequestMayComeInPiecesAndWithABody) {
  auto server = start({"127.0.0.1:0"}, test_sources());
  ASSERT_TRUE(server);
  const int fd = connect_to((*server)->listening_ports().at(0));
  for (const std::string_view part :
       {"G", "ET /li", "vez HTTP/1.1\r", "\nContent-Length: 3\r\n\r", "\n", "abc"}) {
    EXPECT_EQ(::send(fd, part.data(), part.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(part.size()));
  }
  const std::string answer = rest_of(fd);
  ::close(fd);
  EXPECT_TRUE(answer.starts_with("HTTP/1.1 200 OK\r\n")) << answer;
  EXPECT_NE(answer.find("\r\nConnection: close\r\n"), std::string::npos) << answer;
}

TEST(ProbePort, WhatIsNoRequestIsRefusedWithItsReason) {
  auto server = start({"127.0.0.1:0"}, test_sources());
  ASSERT_TRUE(server);
  const std::uint16_t port = (*server)->listening_ports().at(0);
  EXPECT_TRUE(
      answer_to(port, "\x16\x03\x01\x02\r\n\r\n").starts_with("HTTP/1.1 400 Bad Request\r\n"));
  EXPECT_TRUE(answer_to(port, "POST /livez HTTP/1.1\r\nContent-Length: 1\r\n\r\nx")
                  .starts_with("HTTP/1.1 405 Method Not Allowed\r\n"));
  const std::string long_one =
      "GET /livez HTTP/1.1\r\nX: " + std::string(headers_bytes_max, 'x') + "\r\n\r\n";
  EXPECT_TRUE(answer_to(port, long_one).starts_with("HTTP/1.1 431 "));
}

TEST(ProbePort, SpeaksOnlyHttp1AndIsNeverCached) {
  auto server = start({"127.0.0.1:0"}, test_sources());
  ASSERT_TRUE(server);
  const std::uint16_t port = (*server)->listening_ports().at(0);
  EXPECT_NE(get(port, "/livez").find("\r\nCache-Control: no-store\r\n"), std::string::npos);
  EXPECT_TRUE(answer_to(port, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").starts_with("HTTP/1.1 400 "));
}

// As `printf 'GET /metrics HTTP/1.0\r\n\r\n' | nc -N` does. Method: the page is rendered only when
// two later probes show that the server has seen the half-close.
TEST(ProbePort, AClientMayCloseItsSideAfterItsRequest) {
  std::promise<void> closed;
  PageSources sources = test_sources();
  sources.metrics = [seen = closed.get_future().share()] {
    seen.wait();
    return std::string("aspen_x 1\n");
  };
  auto server = start({"127.0.0.1:0"}, sources);
  ASSERT_TRUE(server);
  const std::uint16_t port = (*server)->listening_ports().at(0);
  const int scrape = connect_to(port);
  constexpr std::string_view request = "GET /metrics HTTP/1.0\r\n\r\n";
  EXPECT_EQ(::send(scrape, request.data(), request.size(), 0), std::ssize(request));
  ::shutdown(scrape, SHUT_WR);
  EXPECT_NE(get(port, "/livez"), "");
  EXPECT_NE(get(port, "/livez"), "");
  closed.set_value();
  EXPECT_TRUE(rest_of(scrape).ends_with("aspen_x 1\n"));
  ::close(scrape);
}

// Method: a probe shows that the server has read the first bytes; another wakes it once time is up.
TEST(ProbePort, ARequestThatStallsGets408) {
  SteadyClock clock;
  auto server = ProbeServer::start({"127.0.0.1:0"}, test_sources(), clock);
  ASSERT_TRUE(server);
  const std::uint16_t port = (*server)->listening_ports().at(0);
  const int slow = connect_to(port);
  EXPECT_EQ(::send(slow, "GET /li", 7, 0), 7);
  EXPECT_NE(get(port, "/livez"), "");
  EXPECT_NE(get(port, "/livez"), "");
  clock.ahead = std::chrono::seconds(6);
  EXPECT_NE(get(port, "/livez"), "");
  EXPECT_TRUE(rest_of(slow).starts_with("HTTP/1.1 408 "));
  ::close(slow);
}

// A base address that ends in a slash, and a request over a proxy.
TEST(ProbePort, APathMayBeWrittenInOtherWays) {
  auto server = start({"127.0.0.1:0"}, test_sources());
  ASSERT_TRUE(server);
  const std::uint16_t port = (*server)->listening_ports().at(0);
  EXPECT_TRUE(get(port, "//livez").starts_with("HTTP/1.1 200 OK\r\n"));
  EXPECT_TRUE(
      get(port, "http://node:2381/livez?verbose").ends_with("[+]serializable_read ok\nok\n"));
}

TEST(ProbePort, APortInUseIsAnError) {
  auto first = start({"127.0.0.1:0"}, test_sources());
  ASSERT_TRUE(first);
  const auto second =
      start({"127.0.0.1:" + std::to_string((*first)->listening_ports().at(0))}, test_sources());
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Code::unavailable);
  EXPECT_FALSE(start({"nonsense"}, test_sources()));
  EXPECT_FALSE(start({}, test_sources()));
}

TEST(ProbePort, IdleConnectionsDoNotStarveAProbe) {
  ManualClock clock;  // it stands still, so no timeout ever closes an idle connection
  for (const std::size_t idle : {probe_connections_max / 2, 3 * probe_connections_max}) {
    auto server = ProbeServer::start({"127.0.0.1:0"}, test_sources(), clock);
    ASSERT_TRUE(server);
    const std::uint16_t port = (*server)->listening_ports().at(0);
    std::vector<int> connections(idle);
    for (int& fd : connections) fd = connect_to(port);
    EXPECT_TRUE(get(port, "/livez").starts_with("HTTP/1.1 200 OK\r\n")) << idle;
    for (const int fd : connections) {
      EXPECT_GE(fd, 0);
      ::close(fd);
    }
  }
}

TEST(ProbePort, SlowMetricsDelayNoProbe) {
  std::mutex mutex;
  std::condition_variable changed;
  bool asked = false;
  bool done = false;
  PageSources sources = test_sources();
  sources.metrics = [&] {
    std::unique_lock lock(mutex);
    asked = true;
    changed.notify_all();
    changed.wait(lock, [&] { return done; });
    return std::string("aspen_x 1\n");
  };
  auto server = start({"127.0.0.1:0"}, sources);
  ASSERT_TRUE(server);
  const std::uint16_t port = (*server)->listening_ports().at(0);
  const int scrape = connect_to(port);
  constexpr std::string_view request = "GET /metrics HTTP/1.1\r\n\r\n";
  EXPECT_EQ(::send(scrape, request.data(), request.size(), 0),
            static_cast<ssize_t>(request.size()));
  std::unique_lock lock(mutex);
  changed.wait(lock, [&] { return asked; });
  lock.unlock();
  EXPECT_TRUE(get(port, "/livez").starts_with("HTTP/1.1 200 OK\r\n"));
  lock.lock();
  done = true;
  lock.unlock();
  changed.notify_all();
  EXPECT_TRUE(rest_of(scrape).ends_with("aspen_x 1\n"));
  ::close(scrape);
}

TEST(ProbePort, StopsWithoutDelay) {
  ManualClock clock;  // it stands still, so no timeout ever closes an idle connection
  auto server = ProbeServer::start({"127.0.0.1:0"}, test_sources(), clock);
  ASSERT_TRUE(server);
  const std::uint16_t port = (*server)->listening_ports().at(0);
  const int idle = connect_to(port);
  EXPECT_NE(get(port, "/livez"), "");
  server->reset();
  EXPECT_EQ(rest_of(idle), "");
  ::close(idle);
}

}  // namespace
}  // namespace aspen::net::http
