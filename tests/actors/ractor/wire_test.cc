// The bytes: recorded frames come back as they were, and nonsense is refused with its reason.
#include "node/actors/ractor/wire.h"

#include "node/actors/ractor/arguments.h"
#include "node/actors/ractor/frame_reader.h"
#include "tests/actors/ractor/transcript.h"

namespace aspen::ractor {
namespace {

// A stream that gives some bytes at a time.
class Trickle final : public Stream {
 public:
  Trickle(std::string bytes, std::size_t piece_bytes)
      : bytes_(std::move(bytes)), piece_bytes_(piece_bytes) {}
  void set_sink(StreamSink* /*sink*/) override {}
  Result<std::size_t> read(std::span<char> space) override {
    const std::size_t count = std::min({space.size(), piece_bytes_, bytes_.size() - taken_});
    bytes_.copy(space.data(), count, taken_);
    taken_ += count;
    return count;
  }
  Result<std::size_t> write(std::span<const std::string_view> /*parts*/) override { return 0; }
  [[nodiscard]] std::string peer_address() const override { return "peer:1"; }

 private:
  std::string bytes_;
  std::size_t piece_bytes_;
  std::size_t taken_ = 0;
};

std::string fault_in(std::string_view body) {
  const Result<wire::Message> message = wire::decode(body);
  return message.has_value() ? "" : message.error().what;
}

TEST(WireTest, EveryRecordedFrameComesBackByteForByte) {
  for (const char* name : {"session", "wrong_cookie"}) {
    for (const Line& line : transcript(name)) {
      EXPECT_EQ(frame_of(line.message()), line.frame) << line.kind;
    }
  }
}

// What is left out has the value that every implementation gives it.
TEST(WireTest, ANameWithoutAVersionHasNone) {
  const Result<wire::Message> name = wire::decode("\x0a\x05\x0a\x03\x0a\x01x");
  ASSERT_TRUE(name.has_value());
  EXPECT_EQ(std::get<wire::Name>(*name).name, "x");
  EXPECT_EQ(std::get<wire::Name>(*name).flags.version, 0U);
}

TEST(WireTest, ACallSaysWhatTheRustPeerMeant) {
  const std::vector<Line> lines = transcript("session");
  const auto echo = std::ranges::find_if(lines, [](const Line& line) {
    const wire::Message message = line.message();
    const auto* call = std::get_if<wire::Call>(&message);
    return call != nullptr && call->variant == "Echo";
  });
  ASSERT_NE(echo, lines.end());
  const wire::Message message = echo->message();
  const auto& call = std::get<wire::Call>(message);
  EXPECT_EQ(call.to, 1U);
  EXPECT_EQ(call.tag, 3U);
  EXPECT_EQ(call.timeout_ms, 10'000U);
  EXPECT_FALSE(call.metadata.has_value());
  ArgumentReader arguments(call.arguments);
  EXPECT_EQ(arguments.text().size(), 16U);
  EXPECT_TRUE(arguments.done());
}

TEST(WireTest, FramesComeOutOfAStreamHoweverItIsCut) {
  const std::string large = frame_of(wire::Reply{1, 2, std::string(70'000, 'x')});
  std::string bytes = large;
  for (const Line& line : transcript("session")) bytes += line.frame;
  bytes += large + large;
  for (const std::size_t piece_bytes : {std::size_t{7}, std::size_t{5000}, SIZE_MAX}) {
    Trickle stream(bytes, piece_bytes);
    FrameReader reader(1'000'000);
    std::string seen;
    while (seen.size() < bytes.size()) {
      const auto front = reader.front();
      ASSERT_TRUE(front.has_value());
      if (!front->has_value()) {
        ASSERT_GT(reader.fill(stream)->bytes, 0U);
        continue;
      }
      wire::append_length((*front)->size(), seen);
      seen += **front;
      reader.pop();
    }
    EXPECT_TRUE(seen == bytes) << piece_bytes;
    EXPECT_TRUE(reader.empty());
  }
}

TEST(WireTest, AFrameThatClaimsTooMuchIsRefusedByItsHead) {
  std::string head;
  wire::append_length(1001, head);
  Trickle stream(head, SIZE_MAX);
  FrameReader reader(1000);
  ASSERT_TRUE(reader.fill(stream).has_value());
  const auto front = reader.front();
  ASSERT_FALSE(front.has_value());
  EXPECT_EQ(front.error(), (Error{Code::invalid_argument, "frame is too large", 1001}));
}

TEST(WireTest, NonsenseIsRefusedWithItsReason) {
  using namespace std::string_literals;
  EXPECT_EQ(fault_in("\x0a\x05\x0a"), "malformed protobuf");  // cut off
  EXPECT_EQ(fault_in("\x0b"), "malformed protobuf");          // a group
  EXPECT_EQ(fault_in("\x12\x04\x0a\x02\x0a\x00"s),
            "protobuf field has the wrong wire type");  // Cast.to
  EXPECT_EQ(fault_in("\x12\x05\x0a\x03\x1a\x01\xff"), "string is not valid UTF-8");
  std::string actors;
  for (std::size_t i = 0; i <= list_entries_max; ++i) actors += "\x0a\x00"s;
  std::string body;
  Output(body).block(3, 1 + varint_bytes(actors.size()) + actors.size());
  Output(body).block(1, actors.size());
  EXPECT_EQ(fault_in(body + actors), "list has too many entries");
}

TEST(WireTest, WhatALaterVersionSaysIsPassedOver) {
  using namespace std::string_literals;
  const auto later = wire::decode("\x1a\x03\x7a\x01x"s);  // a control message 15
  ASSERT_TRUE(later.has_value());
  EXPECT_TRUE(std::holds_alternative<std::monostate>(*later));
  const auto more = wire::decode("\x1a\x04\x4a\x02\x78\x01"s);  // Ready with a field 15
  ASSERT_TRUE(more.has_value());
  EXPECT_TRUE(std::holds_alternative<wire::Ready>(*more));
}

TEST(ArgumentsTest, AreReadAsTheyWereWrittenAndNotOtherwise) {
  const std::string bytes =
      ArgumentWriter().number(std::int16_t{-2}).text("abc").number(std::uint64_t{7}).take();
  EXPECT_EQ(bytes.substr(0, 10), std::string("\0\0\0\0\0\0\0\x02\xff\xfe", 10));
  ArgumentReader right(bytes);
  EXPECT_EQ(right.number<std::int16_t>(), -2);
  EXPECT_EQ(right.text(), "abc");
  EXPECT_FALSE(right.done());
  EXPECT_EQ(right.number<std::uint64_t>(), 7U);
  EXPECT_TRUE(right.done());
  ArgumentReader wrong(bytes);
  EXPECT_EQ(wrong.number<std::int32_t>(), 0);
  EXPECT_FALSE(wrong.done());
  ArgumentReader cut(std::string_view(bytes).substr(0, bytes.size() - 1));
  EXPECT_EQ(cut.number<std::int16_t>(), -2);
  EXPECT_EQ(cut.text(), "abc");
  EXPECT_EQ(cut.text(), "");
  EXPECT_FALSE(cut.done());
}

}  // namespace
}  // namespace aspen::ractor
