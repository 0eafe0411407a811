// Programs that declare their messages differently, as during a rolling upgrade.
#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/actors/remote/node.h"
#include "tests/actors/remote/sim_nodes.h"

namespace aspen::remote::evolution {

using actor::Protocol;

struct Deposit {
  struct Request {
    int cents;
  };
};
struct Withdraw {
  struct Request {
    int cents;
  };
};
namespace credit {
struct Entry {
  int cents;
};
}  // namespace credit
namespace debit {
struct Entry {
  int cents;
};
}  // namespace debit
namespace v1 {
struct Party {
  std::string name;
};
struct Move {
  int from;
  int to;
};
struct Pay {
  using Reply = Party;
  std::vector<Party> parties;
  int cents;
};
}  // namespace v1
namespace v2 {
struct Party {
  std::string name;
  std::optional<std::map<int, std::string>> notes = {};
};
struct Move {
  int to;
  int from;
};
struct Pay {
  using Reply = Party;
  std::vector<Party> parties;
  int cents;
  std::optional<std::string> why = {};
};
}  // namespace v2
namespace v3 {
struct Move {
  int source;
  int to;
};
struct Pay {
  using Reply = v1::Party;
  std::vector<v1::Party> parties;
  int cents;
  std::optional<int> why = {};
};
}  // namespace v3
struct Unsendable {
  int* number = nullptr;
};

namespace {

// Writes each message that it handles, with its full type name, into a list.
template <class... M>
struct Recorder : actor::Actor<Recorder<M...>, M...> {
  explicit Recorder(std::vector<std::string>& list) : handled(list) {}
  std::vector<std::string>& handled;
  template <class One>
  void record(const One& message) {
    const std::string_view name = actor::type_name<One>();
    handled.push_back(std::string(name.substr(name.find("evolution::") + 11)) + " " +
                      printed(message));
  }
  void on(const Deposit::Request& message) { record(message); }
  void on(const Withdraw::Request& message) { record(message); }
  void on(const credit::Entry& message) { record(message); }
  void on(const debit::Entry& message) { record(message); }
  void on(const v1::Move& message) { record(message); }
  v1::Party on(const v1::Pay& message) {
    record(message);
    return message.parties.at(0);
  }
  v2::Party on(const v2::Pay& message) {
    record(message);
    return {"payee", {{{1, "note"}}}};
  }
};

struct Evolution : testing::Test {
  using Lines = std::vector<std::string>;
  Lines handled;
  SimPrograms programs{1};
  SimProgram& a = programs["a"];
  SimProgram& b = programs["b"];

  // Node b accepts M..., and node a knows that actor by protocol P.
  template <class P, class... M>
  actor::Ref<P> connect() {
    programs.start();
    EXPECT_TRUE(
        b.node().expose("it", b.system().spawn<Recorder<M...>>({}, std::ref(handled)).value()));
    return a.node().find<P>("it").value();
  }
  Lines settle() {
    programs.world.run_for(1s);
    return handled;
  }
};

TEST_F(Evolution, MessagesOfTheSameNameReachTheirOwnHandlers) {
  using All = Protocol<Deposit::Request, Withdraw::Request, credit::Entry, debit::Entry>;
  const auto it = connect<All, Deposit::Request, Withdraw::Request, credit::Entry, debit::Entry>();
  ASSERT_TRUE(it.tell(Withdraw::Request{1}) && it.tell(Deposit::Request{2}));
  ASSERT_TRUE(it.tell(debit::Entry{3}) && it.tell(credit::Entry{4}));
  ASSERT_TRUE(a.node().find<Protocol<debit::Entry>>("it")->tell(debit::Entry{5}));
  EXPECT_EQ(settle(),
            (Lines{"Withdraw::Request Request(1)", "Deposit::Request Request(2)",
                   "debit::Entry Entry(3)", "credit::Entry Entry(4)", "debit::Entry Entry(5)"}));
}

TEST_F(Evolution, ANamesakeThatTheReceiverLacksIsRejected) {
  const auto it = connect<Protocol<Withdraw::Request, credit::Entry, debit::Entry>,
                          Deposit::Request, credit::Entry>();
  ASSERT_TRUE(it.tell(Withdraw::Request{1}) && it.tell(debit::Entry{2}) &&
              it.tell(credit::Entry{3}));
  EXPECT_EQ(settle(), Lines{"credit::Entry Entry(3)"});
  EXPECT_EQ(a.undelivered.size(), 2U);
}

TEST_F(Evolution, FieldsAreMatchedByName) {
  ASSERT_TRUE((connect<Protocol<v2::Move>, v1::Move>().tell(v2::Move{.to = 2, .from = 1})));
  EXPECT_EQ(settle(), Lines{"v1::Move Move(1, 2)"});
  EXPECT_EQ(a.node().find<Protocol<v3::Move>>("it").error().code, Code::failed_precondition)
      << "a field was renamed";
}

TEST_F(Evolution, AnOlderReceiverSkipsOptionalFields) {
  const auto it = connect<Protocol<v2::Pay>, v1::Pay>();
  const auto reply = a.system().ask(it, v2::Pay{{{"x", {{{1, "y"}}}}, {"z"}}, 5, "rent"});
  ASSERT_TRUE(reply);
  EXPECT_EQ(printed(*reply), R"(Party("x", nothing))");
  EXPECT_EQ(settle(), Lines{R"(v1::Pay Pay([Party("x"), Party("z")], 5))"});
}

TEST_F(Evolution, ANewerReceiverSeesOptionalFieldsEmpty) {
  const auto it = connect<Protocol<v1::Pay>, v2::Pay>();
  EXPECT_EQ(a.system().ask(it, v1::Pay{{{"x"}}, 5}).value().name, "payee");
  const auto same = a.node().find<Protocol<v2::Pay>>("it").value();
  EXPECT_EQ(printed(a.system().ask(same, v2::Pay{{}, 6, "rent"}).value()),
            R"(Party("payee", {1: "note"}))");
  EXPECT_EQ(settle(), (Lines{R"(v2::Pay Pay([Party("x", nothing)], 5, nothing))",
                             R"(v2::Pay Pay([], 6, "rent"))"}));
}

TEST_F(Evolution, AnOptionalFieldOfAnotherTypeIsAnError) {
  const auto it = connect<Protocol<v3::Pay>, v2::Pay>();
  EXPECT_EQ(a.system().ask(it, v3::Pay{{}, 5, 0x03020103}).error().code, Code::invalid_argument);
  EXPECT_EQ(settle(), Lines());
}

// ---- the encodings

// Notices use it.
TEST(PositionalFormat, BytesAreFixed) {
  EXPECT_EQ(encoded(v2::Pay{{{"x"}}, 5, "y"}), std::string("\1\1x\0\5\0\0\0\1\1y", 11));
}

TEST(NamedFormat, TheIncarnationMarksIt) {
  EXPECT_EQ(with_format({1, 1}), (Incarnation{0x61737065'6e666d02, 1}));
  EXPECT_TRUE(has_named_format(with_format({1, 1})));
  EXPECT_FALSE(has_named_format({0x0123456789abcd02, 1}));
}

// Any compiler must give the same, or programs built with different ones could not talk.
TEST(NamedFormat, KeysAndBytesAreFixed) {
  EXPECT_EQ(kind_of<v1::Move>.key, 0x7f2c2a343630f9eeU);
  EXPECT_EQ(encoded(v2::Move{.to = 2, .from = 1}, nullptr, Format::named),
            std::string("\2\0\0\0\1\0\0\0\0", 9));
  EXPECT_EQ(without_namespaces("a::b::Outer<x::Y>::Inner<int, Z::w>"),
            "Outer<x::Y>::Inner<int, Z::w>");
  EXPECT_EQ(without_namespaces("Suite::Body()::Local"), "Local");
  EXPECT_EQ(without_namespaces("(anonymous namespace)::add"), "add");
}

// ---- types that cannot be sent

struct Unreachable : actor::Actor<Unreachable, Unsendable> {
  void on(const Unsendable&) {}
};

TEST_F(Evolution, ATypeThatIsNotSerializableIsNamedAtOnce) {
  static_assert(!serializable<Unsendable> && serializable<v2::Pay>);
  const auto it = connect<Protocol<v1::Move, Unsendable>, v1::Move>();
  const Instant before = programs.world.now();
  for (const Error& error :
       {it.tell(Unsendable{}).error(), a.node().find<Protocol<Unsendable>>("anything").error(),
        a.node().share<Protocol<Unsendable>>("group").error(),
        a.node().expose("name", a.system().spawn<Unreachable>().value()).error()}) {
    EXPECT_EQ(error.code, Code::unsupported);
    EXPECT_TRUE(std::string(error.what).starts_with("Unsendable is not serializable"))
        << error.what;
  }
  EXPECT_LT(programs.world.now() - before, 10ms);
}

}  // namespace
}  // namespace aspen::remote::evolution
