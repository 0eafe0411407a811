// Messages as bytes: what goes in comes out, what is malformed is refused, and the shape of a type
// tells whether two programs mean the same.
#include "node/actors/remote/codec.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "node/actors/remote/message_kind.h"

namespace aspen::remote {
namespace {

enum class Colour : std::uint8_t { red, green };
struct Point {
  int x = 0;
  int y = 0;
  friend bool operator==(const Point&, const Point&) = default;
};
struct Tree {
  int number = 0;
  std::vector<Tree> below;
  friend bool operator==(const Tree&, const Tree&) = default;
};
// Names its fields, as they are nobody's business.
class Sealed {
 public:
  Sealed() = default;
  explicit Sealed(std::string text) : text_(std::move(text)) {}
  auto fields() { return std::tie(text_, count_); }
  friend bool operator==(const Sealed&, const Sealed&) = default;

 private:
  std::string text_;
  int count_ = 7;
};
struct Everything {
  bool yes = false;
  std::int64_t number = 0;
  double real = 0;
  Colour colour = Colour::red;
  std::string text;
  Bytes bytes;
  std::vector<Point> points;
  std::optional<std::string> maybe;
  std::map<std::string, std::pair<int, Colour>> known;
  std::tuple<int, std::string> both;
  std::chrono::milliseconds time{};
  Tree tree;
  Sealed sealed;
  std::variant<int, Point> either;
  std::array<std::uint16_t, 2> two{};
  std::vector<bool> bits;
  friend bool operator==(const Everything&, const Everything&) = default;
};

Everything sample() {
  Everything all;
  all.yes = true;
  all.number = -5'000'000'000;
  all.real = 0.5;
  all.colour = Colour::green;
  all.text = "text";
  all.bytes = Bytes("some bytes");
  all.points = {{1, 2}, {3, 4}};
  all.maybe = "";
  all.known = {{"a", {1, Colour::red}}, {"b", {2, Colour::green}}};
  all.both = {9, "nine"};
  all.time = std::chrono::milliseconds(1500);
  all.tree = {1, {{2, {}}, {3, {{4, {}}}}}};
  all.sealed = Sealed("sealed");
  all.either = Point{5, 6};
  all.two = {7, 8};
  all.bits = {true, false, true};
  return all;
}

TEST(Codec, WhatGoesInComesOut) {
  const auto back = decoded<Everything>(encoded(sample()));
  ASSERT_TRUE(back.has_value());
  EXPECT_TRUE(*back == sample());
  EXPECT_TRUE(try_bytes<Everything>(encoded(sample())));
}

TEST(Codec, PrintsAMessageAsPeopleReadIt) {
  struct Put {
    std::string key;
    Point at;
  };
  EXPECT_EQ(printed(Put{"k", {1, 2}}), "Put(\"k\", Point(1, 2))");
  EXPECT_LT(printed(std::vector<int>(10'000)).size(), 300U);
}

// Each front of a message, and each message with a byte more.
TEST(Codec, BytesThatAreTooFewOrTooManyAreRefused) {
  const std::string whole = encoded(sample());
  for (std::size_t size = 0; size < whole.size(); ++size) {
    EXPECT_FALSE(decoded<Everything>(std::string_view(whole).substr(0, size))) << size;
  }
  EXPECT_FALSE(decoded<Everything>(whole + '\0'));
}

TEST(Codec, ALengthTakesNoMoreMemoryThanItsBytes) {
  std::string bytes;
  Encoder(bytes).length(std::size_t{1} << 60U);
  EXPECT_FALSE(decoded<std::vector<Point>>(bytes + "abc"));
  EXPECT_FALSE((decoded<std::map<int, int>>(bytes + "abc")));
}

TEST(Codec, StructsAreAtMostSoDeep) {
  Tree tree;
  Tree* at = &tree;
  for (int i = 1; i < depth_max; ++i) at = &at->below.emplace_back();
  EXPECT_TRUE(decoded<Tree>(encoded(tree)));
  at->below.emplace_back();
  std::string bytes;
  Encoder out(bytes);
  write(out, tree);
  EXPECT_EQ(out.refusal().code, Code::invalid_argument);
  // Bytes that go deeper: a number, and a list of one, again and again.
  std::string deep;
  for (int i = 0; i < 100'000; ++i) deep.append({'\0', '\0', '\0', '\0', '\1'});
  EXPECT_FALSE(decoded<Tree>(deep));
}

namespace first {
struct Move {
  int x;
  int y;
};
}  // namespace first
namespace same {
struct Move {
  int y;
  int x;
};
}  // namespace same
namespace other {
struct Move {
  int x;
  std::string y;
};
}  // namespace other

TEST(Codec, TheKeyIsTheNameAndTheFields) {
  EXPECT_EQ(kind_of<first::Move>.key, kind_of<same::Move>.key);
  EXPECT_EQ(name_mark_of(kind_of<first::Move>.key), name_mark_of(kind_of<other::Move>.key));
  EXPECT_NE(kind_of<first::Move>.key, kind_of<other::Move>.key);
  EXPECT_NE(name_mark_of(kind_of<Point>.key), name_mark_of(kind_of<first::Move>.key));
  EXPECT_EQ(kind_of<Point>.shape, kind_of<first::Move>.shape);
  struct Failed {
    Error error;
  };
  static_assert(!serializable<Failed>);
}

TEST(Codec, WhatCannotTravelSaysSoAtCompileTime) {
  struct Pointer {
    int* to;
  };
  struct Holder {
    std::vector<Pointer> all;
  };
  static_assert(travels<Everything>);
  static_assert(!travels<Pointer>);
  static_assert(!travels<Holder>);
  EXPECT_EQ(kind_of<Holder>.shape, 0U);
}

TEST(Codec, AnErrorKeepsItsWords) {
  const Result<int> refused = fail(Code::not_found, "no such key", 3);
  std::string bytes;
  Encoder out(bytes);
  write_answer<int>(out, &refused);
  Decoder in(bytes);
  EXPECT_EQ(read_answer<int>(in), refused);
}

}  // namespace
}  // namespace aspen::remote
