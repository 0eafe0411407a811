// Clients that ask for nothing, or for too much: each is refused soon, within bounded memory.
#include <array>

#include "node/base/limits.h"
#include "tests/api/rpc/frames.h"
#include "tests/api/rpc/session_fixture.h"

namespace aspen::net::http {
namespace {

using std::chrono::seconds;

constexpr std::uint32_t open_stream = 1;

class HostileClientTest : public SessionFixture {
 protected:
  // A client of bytes alone, which has one call open.
  void begin() {
    open();
    session->receive(std::string(client_preface) + frame({NGHTTP2_SETTINGS}) +
                         frame({NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS, open_stream},
                               request_fields(renew_path)),
                     now);
    hear();
    ASSERT_FALSE(session->over());
  }
  // What the server says to it, in bytes.
  std::size_t hear() {
    executor.run();
    std::string said;
    while (session->produce(said, SIZE_MAX)) executor.run();
    return said.size();
  }
  [[nodiscard]] bool over_after(const std::string& bytes) {
    session->receive(bytes, now);
    hear();
    return session->over();
  }
  static std::string repeated(const std::string& text, std::size_t times) {
    std::string all;
    while (times-- > 0) all += text;
    return all;
  }
};

TEST_F(HostileClientTest, FramesWithoutEndThatAskForNothingEndTheConnection) {
  struct Flood {
    const char* name;
    std::string frame;
  };
  const std::string opening = big_endian(1, 4);
  const Flood floods[] = {
      {"settings", frame({NGHTTP2_SETTINGS})},
      {"answers to pings", frame({NGHTTP2_PING, NGHTTP2_FLAG_ACK}, "12345678")},
      {"windows of the connection", frame({NGHTTP2_WINDOW_UPDATE}, opening)},
      {"windows of a call", frame({NGHTTP2_WINDOW_UPDATE, 0, open_stream}, opening)},
      {"priorities", frame({NGHTTP2_PRIORITY, 0, open_stream}, big_endian(0, 5))},
      {"farewells", frame({NGHTTP2_GOAWAY}, big_endian(0, 8))},
      {"empty bodies", frame({NGHTTP2_DATA, 0, open_stream})},
  };
  for (const Flood& flood : floods) {
    begin();
    EXPECT_FALSE(over_after(repeated(flood.frame, 500))) << flood.name;
    EXPECT_TRUE(over_after(repeated(flood.frame, 1000))) << flood.name;
  }
}

// Goal: a client that takes a burst of messages may open a window for each.
TEST_F(HostileClientTest, WhoIsToldMuchMayOpenManyWindows) {
  begin();
  constexpr std::uint32_t calls_answered = 3000;
  for (std::uint32_t i = 1; i <= calls_answered; ++i) {
    const std::uint32_t stream = open_stream + 2 * i;
    session->receive(
        frame({NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS, stream}, request_fields(range_path)) +
            frame({NGHTTP2_DATA, NGHTTP2_FLAG_END_STREAM, stream}, range_request("k")),
        now);
    hear();
  }
  EXPECT_FALSE(
      over_after(repeated(frame({NGHTTP2_WINDOW_UPDATE}, big_endian(1, 4)), 2 * calls_answered)));
}

TEST_F(HostileClientTest, AHeadWithoutEndEndsTheConnection) {
  begin();
  const std::string part = repeated(field("name", "value"), 1000);
  std::size_t sent_bytes = 0;
  bool over = over_after(frame({NGHTTP2_HEADERS, 0, 3}, request_fields(range_path)));
  while (!over && sent_bytes < 1'000'000) {
    over = over_after(frame({NGHTTP2_CONTINUATION, 0, 3}, part));
    sent_bytes += part.size();
  }
  EXPECT_TRUE(over) << "after " << sent_bytes << " bytes";
}

// Goal: what follows a malformed head is passed over, and the other calls go on.
TEST_F(HostileClientTest, AMalformedHeadEndsItsCallAlone) {
  client->ask(range_path, range_request("k"), true, {{"connection", "close"}});
  client->ask(range_path, range_request("k"), true, {{":path", ""}});
  const std::int32_t good = client->ask(range_path, range_request("k"));
  exchange();
  EXPECT_EQ(answer(1).reset, NGHTTP2_PROTOCOL_ERROR);
  EXPECT_EQ(answer(3).reset, NGHTTP2_PROTOCOL_ERROR);
  EXPECT_EQ(answer(good).status(), "0");
  EXPECT_EQ(keys.size(), 1U);
}

TEST_F(HostileClientTest, AFrameMayBeCutAnywhere) {
  const std::string whole =
      std::string(client_preface) + frame({NGHTTP2_SETTINGS}) +
      frame({NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS, open_stream}, request_fields(range_path)) +
      frame({NGHTTP2_DATA, NGHTTP2_FLAG_END_STREAM, open_stream}, range_request("k"));
  for (std::size_t at = 0; at <= whole.size(); ++at) {
    open();
    session->receive(std::string_view(whole).substr(0, at), now);
    hear();
    EXPECT_FALSE(session->over()) << at;
    session->receive(std::string_view(whole).substr(at), now);
    hear();
  }
  EXPECT_EQ(keys.size(), whole.size() + 1);
}

// Method: each head is a few bytes, as it names one that was sent before.
TEST_F(HostileClientTest, CallsThatNeverBeginAreRefusedWhenTheyTakeTooMuch) {
  state.held_bytes_max = 1'000'000;
  begin();
  const std::string large_field =
      "\x40\x01x" + std::string("\x7f\xa1\x1e", 3) + std::string(4000, 'v');  // kept for later
  session->receive(frame({NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS, 3},
                         request_fields(range_path) + large_field),
                   now);
  for (std::uint32_t stream = 5; stream < 20'000 && !session->over(); stream += 2) {
    session->receive(frame({NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS, stream},
                           request_fields(range_path) + "\xbe\xbe\xbe"),
                     now);
    hear();
    ASSERT_LT(state.held_bytes->load(), state.held_bytes_max + 50'000) << stream;
  }
  EXPECT_GT(state.held_bytes->load(), state.held_bytes_max / 2) << "the heads were not kept";
  // Another connection notices nothing.
  Http2Session other({state, nullptr, [] {}}, now);
  WireClient neighbour;
  const std::int32_t stream = neighbour.ask(range_path, range_request("k"));
  for (int turn = 0; turn < 3; ++turn) {
    other.receive(neighbour.produce(), now);
    executor.run();
    std::string said;
    static_cast<void>(other.produce(said, SIZE_MAX));
    neighbour.receive(said);
  }
  EXPECT_EQ(neighbour.answers[stream].status(), "0");
}

TEST_F(HostileClientTest, AnswersThatNobodyTakesAreBounded) {
  open(0, false);
  value_bytes = 50'000;
  state.held_bytes_max = 1'000'000;
  for (int i = 0; i < 100; ++i) client->ask(range_path, range_request("k"));
  exchange();
  EXPECT_EQ(keys.size(), 100U) << "they are asked at once";
  EXPECT_LT(state.held_bytes->load(), state.held_bytes_max + 60'000);
  EXPECT_EQ(answer(199).status(), "8");
  EXPECT_GT(executor.holds(), 10U) << "those that fit are kept";
}

TEST_F(HostileClientTest, AnAnswerThatIsNotTakenIsGivenUp) {
  open(10'000, false);
  value_bytes = 50'000;
  const std::int32_t stream = client->ask(range_path, range_request("k"));
  exchange();
  ASSERT_LE(session->due(), now + seconds(30));
  for (int look = 0; look < 2; ++look) {
    EXPECT_FALSE(answer(stream).reset);
    now = now + seconds(30);
    session->on_time(now);
    exchange();
  }
  EXPECT_EQ(answer(stream).reset, NGHTTP2_CANCEL);
  EXPECT_EQ(state.held_bytes->load(), 0U);
}

TEST_F(HostileClientTest, AnAnswerThatIsTakenSlowlyArrives) {
  open(10'000, false);
  value_bytes = 50'000;
  const std::int32_t stream = client->ask(range_path, range_request("k"));
  exchange();
  while (!answer(stream).ended && !answer(stream).reset) {
    now = now + seconds(30);
    session->on_time(now);
    ::nghttp2_submit_window_update(client->http, NGHTTP2_FLAG_NONE, stream, 1000);
    exchange();
  }
  EXPECT_EQ(key_in(answer(stream)), "k");
}

TEST_F(HostileClientTest, ARequestThatDoesNotGoOnIsGivenUp) {
  const std::int32_t part = client->ask(range_path, range_request("k").substr(0, 3), false);
  const std::int32_t waiting = client->ask(renew_path, renewal(1), false);
  exchange();
  for (int look = 0; look < 2; ++look) {
    now = now + seconds(30);
    session->on_time(now);
    exchange();
  }
  EXPECT_EQ(answer(part).reset, NGHTTP2_CANCEL);
  EXPECT_FALSE(answer(waiting).reset) << "a stream may be silent";
}

}  // namespace
}  // namespace aspen::net::http
