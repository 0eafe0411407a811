// What only real sockets show about the client port.
#include "node/api/client_port.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <fstream>
#include <future>
#include <mutex>
#include <set>
#include <thread>

#include "node/net/tcp/file.h"
#include "tests/api/fake_backend.h"
#include "tests/api/rpc/wire_client.h"
#include "tests/contract/clocks.h"
#include "tests/contract/counting_telemetry.h"
#include "tests/support/eventually.h"
#include "tests/support/loopback.h"

namespace aspen::net::http {
namespace {

class SocketsTest : public testing::Test {
 protected:
  void SetUp() override {
    api::ClientPort::Options options{{"127.0.0.1:0"}, services::Reflection::off, ""};
    options.threads = 3;
    auto started = api::ClientPort::start(options, {service.pipeline, clock, telemetry});
    ASSERT_TRUE(started) << started.error().what;
    server = std::move(*started);
  }
  [[nodiscard]] tcp::File connect() const {
    tcp::File file(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_in address = support::on_loopback(server->listening_ports().at(0));
    EXPECT_EQ(::connect(file.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
    return file;
  }
  static void write(const tcp::File& file, const std::string& bytes) {
    EXPECT_EQ(::send(file.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(bytes.size()));
  }
  // What comes next; empty at the end.
  static std::string read(const tcp::File& file) {
    std::string bytes(64 * 1024, '\0');
    const ssize_t n = ::recv(file.get(), bytes.data(), bytes.size(), 0);
    bytes.resize(n > 0 ? static_cast<std::size_t>(n) : 0);
    return bytes;
  }
  static std::size_t resident_bytes() {
    std::ifstream statistics("/proc/self/statm");
    std::size_t total = 0;
    std::size_t resident = 0;
    statistics >> total >> resident;
    return resident * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  }
  // Talks until the stream has ended.
  static void talk(const tcp::File& file, WireClient& client, std::int32_t stream) {
    while (!client.answers[stream].ended) {
      write(file, client.produce());
      const std::string bytes = read(file);
      ASSERT_FALSE(bytes.empty());
      client.receive(bytes);
    }
  }

  SteadyClock clock;
  CountingTelemetry telemetry;
  FakeBackend service{clock};
  std::unique_ptr<api::ClientPort> server;
};

// Method: each connects, asks once and stays.
TEST_F(SocketsTest, AnIdleConnectionCostsLessThan16KiB) {
#ifdef ASPEN_SANITIZED
  GTEST_SKIP() << "sanitizers need memory of their own";
#endif
  constexpr std::size_t connections = 800;
  std::vector<tcp::File> files;
  const auto add = [&] {
    WireClient client;
    files.push_back(connect());
    talk(files.back(), client, client.ask("/etcdserverpb.KV/Range", framed("")));
  };
  for (std::size_t i = 0; i < 50; ++i) add();
  const std::size_t before = resident_bytes();
  for (std::size_t i = 0; i < connections; ++i) add();
  EXPECT_LT((resident_bytes() - before) / connections, 16U * 1024);
}

TEST_F(SocketsTest, ConnectionsAreSpreadOverTheThreads) {
  std::mutex mutex;
  std::set<std::thread::id> threads;
  service.on_range = [&](const auto&, const auto&, const auto& done) {
    const std::lock_guard lock(mutex);
    threads.insert(std::this_thread::get_id());
    done(reply(kv::RangeResponse{}));
  };
  std::vector<tcp::File> files;
  for (int i = 0; i < 6; ++i) {
    WireClient client;
    files.push_back(connect());
    talk(files.back(), client, client.ask("/etcdserverpb.KV/Range", framed("\x0a\x01k")));
  }
  server->stop(Duration::zero());
  EXPECT_EQ(threads.size(), 3U);
}

// Goal: no signal ends the process, and nobody else notices.
TEST_F(SocketsTest, AClientMayGoInTheMiddleOfItsAnswer) {
  std::promise<pipeline::Done<kv::RangeResponse>> asked;
  service.on_range = [&asked](auto, auto, auto done) { asked.set_value(std::move(done)); };
  {
    const tcp::File file = connect();
    WireClient client;
    client.ask("/etcdserverpb.KV/Range", framed(""));
    write(file, client.produce());
    const auto done = asked.get_future().get();
    kv::RangeResponse body;
    body.kvs.push_back({"k", 1, 1, 1, std::string(60'000, 'v'), 0});
    done(reply(std::move(body)));
  }
  const tcp::File file = connect();
  WireClient client;
  const std::int32_t stream = client.ask("/etcdserverpb.KV/Put", framed(""));
  talk(file, client, stream);
  EXPECT_EQ(client.answers[stream].status(), "12");
}

// Method: when the time has passed, somebody else wakes the server.
TEST_F(SocketsTest, WhoIsConnectedWhenTheNodeIsDrainedGoesElsewhereSoon) {
  service.on_drain = [](auto, auto done) { done(reply(pipeline::DrainResult{})); };
  const tcp::File file = connect();
  WireClient client;
  const std::int32_t drain = client.ask("/aspen.v1.Cluster/Drain", framed(""));
  talk(file, client, drain);
  EXPECT_EQ(client.answers[drain].status(), "0");
  EXPECT_TRUE(client.farewells.empty());
  clock.ahead = std::chrono::seconds(10);
  const tcp::File other = connect();
  WireClient waker;
  talk(other, waker, waker.ask("/etcdserverpb.KV/Put", framed("")));
  while (client.farewells.empty()) {
    const std::string bytes = read(file);
    ASSERT_FALSE(bytes.empty());
    client.receive(bytes);
  }
  EXPECT_EQ(client.farewells.back().code, NGHTTP2_NO_ERROR);
}

// Method: its windows are open, so that the answers fill its socket.
TEST_F(SocketsTest, WhoTakesNothingFromItsSocketKeepsNobodyWaiting) {
  std::atomic<int> asked{0};
  service.on_range = [&asked](auto, auto, auto done) {
    ++asked;
    kv::RangeResponse body;
    body.kvs.push_back({"k", 1, 1, 1, std::string(1'000'000, 'v'), 0});
    done(reply(std::move(body)));
  };
  const tcp::File file = connect();
  WireClient client(1'000'000'000);
  ::nghttp2_submit_window_update(client.http, NGHTTP2_FLAG_NONE, 0, 1'000'000'000);
  constexpr int calls = 40;
  for (int i = 0; i < calls; ++i) client.ask("/etcdserverpb.KV/Range", framed(""));
  write(file, client.produce());
  ASSERT_TRUE(support::eventually([&asked] { return asked == calls; }));
  const tcp::File other = connect();
  WireClient reader;
  const std::int32_t stream = reader.ask("/etcdserverpb.KV/Put", framed(""));
  talk(other, reader, stream);
  EXPECT_EQ(reader.answers[stream].status(), "12");
}

}  // namespace
}  // namespace aspen::net::http
