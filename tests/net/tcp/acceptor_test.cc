#include "node/net/tcp/acceptor.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <vector>

#include "node/net/tcp/resolver.h"
#include "tests/contract/clocks.h"
#include "tests/contract/counting_telemetry.h"
#include "tests/contract/kept_log.h"
#include "tests/support/temporary_folder.h"

namespace aspen::net::tcp {
namespace {

class AcceptorTest : public testing::Test {
 protected:
  File call(std::uint16_t port) {
    const auto address = resolve_numeric({"127.0.0.1", std::to_string(port)}).at(0);
    File file(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    EXPECT_EQ(::connect(file.get(), address.get(), address.size_bytes), 0);
    return file;
  }
  // Whether the other side has closed.
  static bool closed(const File& file) {
    char byte = 0;
    return ::recv(file.get(), &byte, 1, 0) <= 0;
  }

  ManualClock clock;
  KeptLog log;
  CountingTelemetry telemetry;
};

// Goal: what is taken by connections can be told by their numbers, and the rest stays free.
TEST_F(AcceptorTest, AConnectionThatOthersNeedTheFileOfIsClosedAndCounted) {
  const File next_number(::dup(0));
  const int first = next_number.get();
  Admission admission({"client", first + 10}, {clock, log, telemetry});
  auto acceptors = listen_at({"127.0.0.1", "0"}, &admission);
  ASSERT_TRUE(acceptors) << acceptors.error().what;
  Acceptor& acceptor = acceptors->front();
  std::vector<File> callers;
  std::vector<Connection> kept;
  for (int i = 0; i < 20; ++i) {
    callers.push_back(call(acceptor.port()));
    while (auto one = acceptor.next()) kept.push_back(std::move(*one));
  }
  EXPECT_GT(kept.size(), 0U);
  EXPECT_LT(kept.size(), 10U);
  for (const Connection& one : kept) EXPECT_LT(one.file.get(), first + 10);
  EXPECT_TRUE(closed(callers.back()));
  EXPECT_EQ(telemetry.value("aspen_connections_refused_total port=client"),
            static_cast<double>(20 - kept.size()));
  EXPECT_EQ(log.count(), 1U) << "one line a minute";
  clock.advance(std::chrono::minutes(1));
  admission.turned_away();
  EXPECT_EQ(log.count(), 2U);

  // Those who leave make room.
  callers.clear();
  kept.clear();
  const File late = call(acceptor.port());
  EXPECT_TRUE(acceptor.next());
}

TEST_F(AcceptorTest, OutOfFilesItTurnsCallersAwayAndGoesOn) {
  auto acceptors = listen_at({"127.0.0.1", "0"}, nullptr);
  ASSERT_TRUE(acceptors);
  Acceptor& acceptor = acceptors->front();
  const File caller = call(acceptor.port());
  const File second = call(acceptor.port());
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const File next_number(::dup(0));
  const rlimit none{static_cast<rlim_t>(next_number.get()) + 1, before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  const bool accepted = acceptor.next().has_value();
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
  EXPECT_FALSE(accepted);
  EXPECT_TRUE(closed(caller));
  EXPECT_TRUE(closed(second));
  const File late = call(acceptor.port());
  EXPECT_TRUE(acceptor.next());
}

TEST_F(AcceptorTest, ASocketInTheFileSystemIsItsOwnersAloneFromTheBeginning) {
  const support::TemporaryFolder folder;
  const std::string path = folder.path() + "/control.sock";
  for (int start = 0; start < 2; ++start) {  // the second finds what the first has left
    const auto acceptor = listen_at_path(path, nullptr);
    ASSERT_TRUE(acceptor) << acceptor.error().what;
    struct stat found {};
    ASSERT_EQ(::stat(path.c_str(), &found), 0);
    EXPECT_EQ(found.st_mode & 0777U, 0600U);
  }
  EXPECT_FALSE(listen_at_path(folder.path() + "/absent/control.sock", nullptr));
  EXPECT_FALSE(listen_at_path(std::string(200, 'x'), nullptr));
}

}  // namespace
}  // namespace aspen::net::tcp
