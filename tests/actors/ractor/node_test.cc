// Two nodes that speak ractor's protocol, and strangers who do not.
#include "tests/actors/ractor/sim_nodes.h"

#include "node/net/tls/tls_transport.h"
#include "tests/actors/ractor/transcript.h"
#include "tests/contract/given_certificates.h"

namespace aspen::ractor {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Kind = Event::Kind;

std::string count_of(std::uint64_t by) {
  return ArgumentWriter().number(by).take();
}

TEST(RactorNodeTest, ActorsFindEachOtherAndAreCalledAndCastTo) {
  SimPair pair;
  pair.link();
  const std::vector<Found> found = pair.b.find({.group = {"echo"}});
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].name, "echo-a");
  EXPECT_EQ(found[0].node, "a@a");
  EXPECT_TRUE(pair.b.find({.name = "echo-a", .group = {"echo", "another scope"}}).empty());
  ASSERT_EQ(pair.a.find({.name = "echo-b"}).size(), 1U);  // the way back

  RemoteActor remote(pair.b.node, found[0].id);
  const ActorRef echo(remote);
  for (std::uint64_t i = 1; i <= 100; ++i) ASSERT_TRUE(echo.tell(Cast{"Count", count_of(i)}));
  EXPECT_EQ(pair.b.system.ask(echo, Call{"Total", ""}).value(), number_bytes(std::uint64_t{5050}));
  const std::string large(3'000'000, 'x');
  EXPECT_EQ(pair.b.system.ask(echo, Call{"Echo", ArgumentWriter().text(large).take()}).value(),
            large);
}

TEST(RactorNodeTest, WhoIsNotThereIsSaidAtOnce) {
  SimPair pair;
  pair.link();
  const ActorId id = pair.b.find({.name = "echo-a"}).at(0).id;
  const auto call = [&pair](ActorId to, const std::string& variant) {
    return pair.b.system.ask(pair.b.node, SendCall{to, {variant, ""}, seconds(2)}).error().code;
  };
  EXPECT_EQ(call({id.session, id.pid + 1}, "Total"), Code::not_found);
  EXPECT_EQ(call({id.session + 1, id.pid}, "Total"), Code::not_found);
  EXPECT_EQ(call(id, "\xff"), Code::invalid_argument);
  EXPECT_EQ(call(id, "Nothing"), Code::timed_out);  // the protocol has no word for it
}

TEST(RactorNodeTest, AnActorThatEndsIsGoneForPeersAndItsCallsFail) {
  SimPair pair;
  pair.link();
  const ActorId id = pair.b.find({.name = "echo-a"}).at(0).id;
  Result<std::string> waited;
  pair.b.node.ask_from_outside(SendCall{id, {"Wait", ""}},
                               [&waited](Result<std::string>&& answer) { waited = answer; });
  pair.world.run_for(milliseconds(50));
  EXPECT_TRUE(waited.has_value());  // nothing yet
  ASSERT_TRUE(pair.a.echo.tell(Cast{"Nothing", ""}));
  static_cast<void>(pair.a.system.ask(pair.a.echo, Call{"Stop", ""}));
  ASSERT_TRUE(pair.eventually([&] { return pair.b.find({.name = "echo-a"}).empty(); }));
  ASSERT_FALSE(waited.has_value());
  EXPECT_EQ(waited.error().code, Code::connection_lost);
}

TEST(RactorNodeTest, AnActorExposedLaterIsToldOfAndItsNameIsItsOwn) {
  SimPair pair;
  pair.link();
  const auto late = *pair.a.system.spawn<Echo>();
  EXPECT_TRUE(pair.a.system.ask(pair.a.node, Expose{{"late", late, {{"late ones"}}}}));
  EXPECT_TRUE(pair.eventually(
      [&] { return pair.b.find({.name = "late", .group = {"late ones"}}).size() == 1; }));
  EXPECT_EQ(pair.a.system.ask(pair.a.node, Expose{{"late", late}}).error().code,
            Code::already_exists);
  EXPECT_EQ(pair.a.system.ask(pair.a.node, Expose{{"", late}}).error().code,
            Code::invalid_argument);
}

// Goal: whoever is first, one session stays, and both use the same. Method: both dial, under many
// orders of events.
TEST(RactorNodeTest, WhenBothDialOneSessionStays) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    SimPair pair(seed);
    pair.a.options.peers = {"b:1"};
    pair.b.options.peers = {"a:1"};
    pair.a.start();
    if (seed % 3 != 0) pair.world.run_for(milliseconds(seed % 3) / 2);
    pair.b.start();
    pair.world.run_for(seconds(20));
    for (SimPeer* peer : {&pair.a, &pair.b}) {
      EXPECT_EQ(peer->count(Kind::ready), peer->count(Kind::lost) + 1) << "seed " << seed;
      EXPECT_LE(peer->count(Kind::ready), 2U) << "seed " << seed;
    }
    const std::vector<Found> found = pair.a.find({.group = {"echo"}});
    ASSERT_EQ(found.size(), 1U) << "seed " << seed;
    RemoteActor remote(pair.a.node, found[0].id);
    EXPECT_TRUE(pair.a.system.ask(ActorRef(remote), Call{"Total", ""})) << "seed " << seed;
  }
}

TEST(RactorNodeTest, AnotherCookieGetsNowhere) {
  SimPair pair;
  pair.b.options.cookie = "another cookie of 16 bytes";
  pair.b.options.peers = {"a:1"};
  pair.a.start();
  pair.b.start();
  pair.world.run_for(seconds(10));
  EXPECT_EQ(pair.a.count(Kind::ready) + pair.b.count(Kind::ready), 0U);
  ASSERT_GT(pair.a.count(Kind::refused), 1U);
  EXPECT_EQ(pair.a.events[0].error.code, Code::unauthenticated);
  ASSERT_GT(pair.b.count(Kind::refused), 1U);
  EXPECT_EQ(pair.b.events[0].error.code, Code::connection_lost);
}

TEST(RactorNodeTest, ASilentPeerIsLetGoAndDialledAgain) {
  SimPair pair;
  pair.link();
  const ActorId former = pair.b.find({.name = "echo-a"}).at(0).id;
  Result<std::string> lost;
  pair.b.node.ask_from_outside(SendCall{former, {"Wait", ""}, seconds(60)},
                               [&lost](Result<std::string>&& answer) { lost = answer; });
  pair.network.block("a", "b");
  pair.network.block("b", "a");
  const Instant start = pair.world.now();
  const auto both_lost = [&] {
    return pair.a.count(Kind::lost) == 1 && pair.b.count(Kind::lost) == 1;
  };
  ASSERT_TRUE(pair.eventually(both_lost));
  EXPECT_LE(pair.world.now() - start, pair.b.options.silence_max + seconds(1));
  ASSERT_FALSE(lost.has_value());
  EXPECT_EQ(lost.error().code, Code::connection_lost);

  pair.network.open_all();
  ASSERT_TRUE(pair.eventually([&] { return pair.b.count(Kind::ready) == 2; }));
  EXPECT_EQ(pair.b.system.ask(pair.b.node, SendCall{former, {"Total", ""}}).error().code,
            Code::not_found);
}

// Goal: who sends faster than an actor reads loses nothing. Method: casts without end to an actor
// with room for two.
TEST(RactorNodeTest, AFloodWaitsForTheActorThatItIsFor) {
  SimPair pair;
  pair.b.options.peers = {"a:1"};
  pair.a.start(2);
  pair.b.start();
  ASSERT_TRUE(pair.eventually([&] { return pair.b.count(Kind::ready) == 1; }));
  RemoteActor remote(pair.b.node, pair.b.find({.name = "echo-a"}).at(0).id);
  const ActorRef echo(remote);
  for (std::uint64_t i = 0; i < 5000; ++i) {
    if (!echo.tell(Cast{"Count", count_of(1)})) {
      pair.world.run_until_idle();
      ASSERT_TRUE(echo.tell(Cast{"Count", count_of(1)}));
    }
  }
  EXPECT_EQ(pair.b.system.ask(echo, Call{"Total", ""}, seconds(30)).value(),
            number_bytes(std::uint64_t{5000}));
}

TEST(RactorNodeTest, TheyMeetOverTlsToo) {
  const GivenCertificates certificates(std::vector<std::string>{"a", "b"});
  SimPair pair;
  pair.a.carrier = *net::tls::TlsTransport::create(pair.network.host("a"), certificates);
  pair.b.carrier = *net::tls::TlsTransport::create(pair.network.host("b"), certificates);
  pair.link();
  EXPECT_EQ(pair.b.find({.name = "echo-a"}).size(), 1U);
}

// ---- strangers

class Raw final : public StreamSink {
 public:
  explicit Raw(std::unique_ptr<Stream> stream) : stream_(std::move(stream)) {
    stream_->set_sink(this);
  }
  void on_ready() override {
    char space[4096];
    while (!deaf) {
      const auto bytes = stream_->read(space);
      ended = ended || !bytes.has_value();
      if (!bytes || *bytes == 0) break;
      heard.append(space, *bytes);
    }
    if (!ended) flush();
  }
  void say(std::string_view text) {
    said_ += text;
    flush();
  }
  // The last frame that was heard.
  [[nodiscard]] wire::Message last() const {
    std::string_view rest = heard;
    std::string_view body;
    while (rest.size() >= wire::frame_head_bytes) {
      const auto length = *number_of<std::uint64_t>(rest.substr(0, wire::frame_head_bytes));
      body = rest.substr(wire::frame_head_bytes, length);
      rest.remove_prefix(wire::frame_head_bytes + length);
    }
    return wire::decode(body).value_or(wire::Message());
  }

  std::string heard;
  bool ended = false;
  bool deaf = false;

 private:
  void flush() {
    const std::string_view parts[] = {std::string_view(said_).substr(taken_)};
    taken_ += stream_->write(parts).value_or(0);
  }
  std::unique_ptr<Stream> stream_;
  std::string said_;
  std::size_t taken_ = 0;
};

TEST(RactorNodeTest, StrangersAreLetGoInTimeAndAtTheFirstNonsense) {
  using namespace std::string_literals;
  const std::string name = transcript("session").at(0).frame;
  const std::string call = transcript("session").at(11).frame;
  const std::string endless = "\0\0\0\0\0\1\0\0"s + std::string(100, 'x');
  for (const std::string& text :
       {""s, "GET / HTTP/1.1\r\n\r\n"s, endless, call, name + call, name}) {
    SimPair pair;
    pair.a.start();
    Raw raw(std::move(*pair.network.host("c").connect("a:1")));
    raw.say(text);
    const bool patient = text.empty() || text == name;
    pair.world.run_for(seconds(1));
    EXPECT_EQ(raw.ended, !patient) << text.substr(0, 20);
    pair.world.run_for(pair.a.options.handshake_timeout);
    EXPECT_TRUE(raw.ended);
    EXPECT_EQ(pair.a.count(Kind::refused), 1U);
  }
}

// Goal: answers to one who does not take them have a bound. Method: a peer that knows the cookie
// asks whether anybody is there, again and again, with a text that has to come back.
TEST(RactorNodeTest, WhoTakesNoAnswersIsLetGo) {
  SimPair pair;
  pair.a.start();
  Raw raw(std::move(*pair.network.host("c").connect("a:1")));
  Handshake handshake({Role::dialler, {"c@c", "c:1"}, pair.a.options.cookie, 1, 2});
  std::string said;
  handshake.start(said);
  raw.say(said);
  for (std::size_t seen = 0; handshake.phase() != Handshake::Phase::proven;) {
    ASSERT_TRUE(pair.eventually([&] { return raw.heard.size() >= seen + wire::frame_head_bytes; }));
    const std::string_view rest = std::string_view(raw.heard).substr(seen);
    const auto length = *number_of<std::uint64_t>(rest.substr(0, wire::frame_head_bytes));
    ASSERT_TRUE(pair.eventually([&] { return raw.heard.size() >= seen + 8 + length; }));
    said.clear();
    handshake.on_message(*wire::decode(std::string_view(raw.heard).substr(seen + 8, length)), said);
    raw.say(said);
    seen += 8 + length;
  }
  raw.deaf = true;
  std::string pings = frame_of(wire::Ready{});
  const std::string text(1'000'000, 'x');
  for (int i = 0; i < 100; ++i) append_frame(wire::Ping{text}, pings);
  raw.say(pings);
  ASSERT_TRUE(pair.eventually([&] { return pair.a.count(Kind::lost) == 1; }, seconds(9)));
  EXPECT_EQ(pair.a.events.back().error.code, Code::overloaded);
}

// Goal: a node does not prove itself to one who only repeats its own challenge. Method: someone who
// is dialled calls back, is asked, and asks the same.
TEST(RactorNodeTest, AChallengeOfItsOwnIsNotAnswered) {
  struct Evil final : ListenerSink {
    std::unique_ptr<Raw> dialled;
    void on_accept(std::unique_ptr<Stream> stream) override {
      dialled = std::make_unique<Raw>(std::move(stream));
    }
  } evil;
  SimPair pair;
  const auto listener = pair.network.host("c").listen("c:1", evil);
  pair.a.options.peers = {"c:1"};
  pair.a.start();
  ASSERT_TRUE(pair.eventually([&] { return evil.dialled != nullptr; }));
  Raw calling(std::move(*pair.network.host("c").connect("a:1")));
  const std::string name = frame_of(wire::Name{"c@c", {}, "c:1", 7});
  calling.say(name);
  ASSERT_TRUE(pair.eventually(
      [&] { return std::holds_alternative<wire::Challenge>(calling.last()); }, seconds(1)));
  const wire::Message last = calling.last();
  const auto challenge = std::get<wire::Challenge>(last).challenge;
  const std::string repeated =
      frame_of(wire::ServerStatus{0}) + frame_of(wire::Challenge{"c@c", {}, challenge, "c:1"});
  evil.dialled->say(repeated);
  ASSERT_TRUE(pair.eventually([&] { return evil.dialled->ended; }, seconds(1)));
  EXPECT_TRUE(std::holds_alternative<wire::Name>(evil.dialled->last()));
  EXPECT_EQ(pair.a.events.at(0).error.code, Code::unauthenticated);
}

}  // namespace
}  // namespace aspen::ractor
