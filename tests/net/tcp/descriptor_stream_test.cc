// Streams that a program has open already: what differs from a connection of TCP.
#include "node/net/tcp/descriptor_stream.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <functional>

namespace aspen::net::tcp {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

struct Ends {
  Descriptors here;
  Descriptors there;
};
Ends socket_pair() {
  int ends[2];
  EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
  return {ends[0], ends[1]};
}
Ends two_pipes() {
  int out[2];
  int back[2];
  EXPECT_EQ(::pipe(out) + ::pipe(back), 0);
  return {{back[0], out[1]}, {out[0], back[1]}};
}

struct DescriptorStreams : testing::TestWithParam<Ends (*)()> {
  struct Side final : StreamSink {
    std::unique_ptr<Stream> stream;
    std::string to_send;
    std::size_t sent = 0;
    std::string received;
    Error end;

    void on_ready() override {
      while (sent < to_send.size()) {
        const std::string_view rest = std::string_view(to_send).substr(sent);
        const std::string_view parts[] = {rest.substr(0, 10),
                                          rest.substr(std::min(10UL, rest.size()))};
        const auto taken = stream->write(parts);
        if (taken) sent += *taken;
        if (!taken || *taken < rest.size()) break;
      }
      char space[10'000];
      for (;;) {
        const auto bytes = stream->read(space);
        if (!bytes) end = bytes.error();
        if (!bytes) return;
        received.append(space, *bytes);
        if (*bytes < sizeof(space)) return;
      }
    }
  };
  std::unique_ptr<EventLoop> events = std::move(*EventLoop::create());
  Side here;
  Side there;

  void SetUp() override {
    const Ends ends = GetParam()();
    open(here, ends.here);
    open(there, ends.there);
  }
  void open(Side& side, Descriptors descriptors) {
    side.stream = std::move(*DescriptorStream::open(*events, *OpenFiles::take(descriptors)));
    side.stream->set_sink(&side);
  }
  [[nodiscard]] bool run_until(const std::function<bool()>& done) {
    const auto end = std::chrono::steady_clock::now() + seconds(30);
    while (!done() && std::chrono::steady_clock::now() < end) events->wait(milliseconds(10));
    return done();
  }
};

TEST_P(DescriptorStreams, CarryBytesInOrderBothWaysAndTellOfRoom) {
  for (int i = 0; here.to_send.size() < 3'000'000; ++i) here.to_send += std::to_string(i) + ",";
  there.to_send = std::string(500'000, 'b');
  EXPECT_TRUE(run_until([&] {
    return there.received.size() == here.to_send.size() &&
           here.received.size() == there.to_send.size();
  }));
  EXPECT_TRUE(there.received == here.to_send);
}

TEST_P(DescriptorStreams, EndAfterTheLastByteAndWithoutASignal) {
  there.to_send = "last words";
  ASSERT_TRUE(run_until([&] { return there.sent == there.to_send.size(); }));
  there.stream.reset();
  ASSERT_TRUE(run_until([&] { return here.end.code != Code::ok; }));
  EXPECT_EQ(here.received, "last words");
  EXPECT_EQ(here.end.code, Code::connection_lost);
}

TEST_P(DescriptorStreams, WritingToNobodyIsAnErrorAndNoSignal) {
  ASSERT_TRUE(run_until([&] { return events != nullptr; }));
  there.stream.reset();
  const std::string_view parts[] = {"x"};
  const auto taken = here.stream->write(parts);
  ASSERT_FALSE(taken.has_value());
  EXPECT_EQ(taken.error().code, Code::connection_lost);
}

INSTANTIATE_TEST_SUITE_P(Of, DescriptorStreams, testing::Values(&socket_pair, &two_pipes));

TEST(OpenFilesTaken, MustBeOpenAndLeadSomewhere) {
  EXPECT_EQ(OpenFiles::take(-1).error().code, Code::invalid_argument);
  const int disk = ::open("/proc/self/exe", O_RDONLY);
  ASSERT_GE(disk, 0);
  EXPECT_EQ(OpenFiles::take(disk).error().code, Code::invalid_argument);
  EXPECT_EQ(::fcntl(disk, F_GETFD), -1) << "it was taken, and is closed";
}

}  // namespace
}  // namespace aspen::net::tcp
