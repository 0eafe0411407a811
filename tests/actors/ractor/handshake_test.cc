// Both ends of the handshake against what Rust nodes said, and what does not end well.
#include "node/actors/ractor/handshake.h"

#include "node/actors/ractor/election.h"
#include "tests/actors/ractor/transcript.h"

namespace aspen::ractor {
namespace {

using Phase = Handshake::Phase;

// Setups of the two who were recorded.
HandshakeSetup recorded_dialler(const std::vector<Line>& lines) {
  const wire::Message first = lines.at(0).message();
  const wire::Message reply = lines.at(3).message();
  const auto& name = std::get<wire::Name>(first);
  return {.role = Role::dialler,
          .self = {std::string(name.name), std::string(name.address)},
          .cookie = "cookie",
          .challenge = std::get<wire::ChallengeReply>(reply).challenge,
          .connection = name.connection};
}
HandshakeSetup recorded_acceptor(const std::vector<Line>& lines) {
  const wire::Message asked = lines.at(2).message();
  const auto& challenge = std::get<wire::Challenge>(asked);
  return {.self = {std::string(challenge.name), std::string(challenge.address)},
          .cookie = "cookie",
          .challenge = challenge.challenge};
}

// Goal: Rust cannot tell this node from its own. Method: what the other end said in the transcript
// is answered with the recorded bytes.
TEST(RactorHandshakeTest, TheDiallerSaysWhatRustSaid) {
  const std::vector<Line> lines = transcript("session");
  Handshake dialler(recorded_dialler(lines));
  std::string said;
  dialler.start(said);
  EXPECT_EQ(said, lines.at(0).frame);
  said.clear();
  dialler.on_message(lines.at(1).message(), said);
  dialler.on_message(lines.at(2).message(), said);
  EXPECT_EQ(said, lines.at(3).frame);
  dialler.on_message(lines.at(4).message(), said);
  EXPECT_EQ(dialler.phase(), Phase::proven);
  EXPECT_EQ(dialler.peer().name, "a@127.0.0.1");
}

TEST(RactorHandshakeTest, TheAcceptorSaysWhatRustSaid) {
  const std::vector<Line> lines = transcript("session");
  Handshake acceptor(recorded_acceptor(lines));
  std::string said;
  acceptor.on_message(lines.at(0).message(), said);
  ASSERT_EQ(acceptor.phase(), Phase::verdict);
  acceptor.admit(wire::Status::ok, said);
  EXPECT_EQ(said, lines.at(1).frame + lines.at(2).frame);
  said.clear();
  acceptor.on_message(lines.at(3).message(), said);
  EXPECT_EQ(said, lines.at(4).frame);
  EXPECT_EQ(acceptor.phase(), Phase::proven);
  EXPECT_EQ(acceptor.peer().address, "127.0.0.1:39613");
  EXPECT_NE(acceptor.connection(), 0U);
}

TEST(RactorHandshakeTest, AnotherCookieIsRefusedWithoutAWord) {
  const std::vector<Line> lines = transcript("wrong_cookie");
  Handshake acceptor(recorded_acceptor(lines));
  std::string said;
  acceptor.on_message(lines.at(0).message(), said);
  acceptor.admit(wire::Status::ok, said);
  said.clear();
  acceptor.on_message(lines.at(3).message(), said);
  EXPECT_EQ(acceptor.phase(), Phase::refused);
  EXPECT_EQ(acceptor.error().code, Code::unauthenticated);
  EXPECT_EQ(said, "");

  const std::vector<Line> good = transcript("session");
  HandshakeSetup setup = recorded_dialler(good);
  setup.cookie = "wrong";
  Handshake dialler(setup);
  for (const std::size_t line : {1U, 2U, 4U}) dialler.on_message(good.at(line).message(), said);
  EXPECT_EQ(dialler.phase(), Phase::refused);
  EXPECT_EQ(dialler.error().code, Code::unauthenticated);
}

TEST(RactorHandshakeTest, AnythingOutOfOrderEndsIt) {
  const std::vector<Line> lines = transcript("session");
  for (std::size_t expected = 0; expected < 5; ++expected) {
    for (std::size_t got = 0; got < lines.size(); ++got) {
      const bool dials = !lines.at(expected).from_dialler;
      Handshake one(dials ? recorded_dialler(lines) : recorded_acceptor(lines));
      std::string said;
      for (std::size_t before = 0; before < expected; ++before) {
        if (lines.at(before).from_dialler == dials) continue;
        one.on_message(lines.at(before).message(), said);
        if (one.phase() == Phase::verdict) one.admit(wire::Status::ok, said);
      }
      if (got == expected) continue;
      one.on_message(lines.at(got).message(), said);
      ASSERT_EQ(one.phase(), Phase::refused) << lines.at(got).kind << " at " << expected;
      EXPECT_NE(one.error().code, Code::ok);
    }
  }
}

TEST(RactorHandshakeTest, ANodeThatIsThisOneIsRefused) {
  const std::vector<Line> lines = transcript("session");
  HandshakeSetup same_name = recorded_acceptor(lines);
  same_name.self.name = "b@127.0.0.1";
  HandshakeSetup same_address = recorded_acceptor(lines);
  same_address.self.address = "127.0.0.1:39613";
  for (const HandshakeSetup& setup : {same_name, same_address}) {
    Handshake acceptor(setup);
    std::string said;
    acceptor.on_message(lines.at(0).message(), said);
    EXPECT_EQ(acceptor.phase(), Phase::refused);
  }
}

// Goal: never none and never two, whatever each end numbers the sessions. Method: every set of up
// to four connections between two nodes, seen from both ends.
TEST(ElectionTest, BothEndsKeepTheSameSession) {
  for (unsigned directions = 0; directions < 16; ++directions) {
    for (std::size_t count = 1; count <= 4; ++count) {
      std::vector<Candidate> of_a;
      std::vector<Candidate> of_b;
      for (std::size_t i = 0; i < count; ++i) {
        const bool a_dials = (directions >> i & 1U) != 0;
        const std::uint64_t connection = 100 + (i * 7) % 4;
        of_a.push_back({i + 1, a_dials ? Role::dialler : Role::acceptor, connection});
        of_b.push_back({9 - i, a_dials ? Role::acceptor : Role::dialler, connection});
      }
      const auto kept_by_a = elect("a@host", "b@host", of_a);
      const auto kept_by_b = elect("b@host", "a@host", of_b);
      ASSERT_EQ(kept_by_a.size(), 1U);
      ASSERT_EQ(kept_by_b.size(), 1U);
      EXPECT_EQ(kept_by_a[0].connection, kept_by_b[0].connection);
      EXPECT_NE(kept_by_a[0].role, kept_by_b[0].role);
    }
  }
}

}  // namespace
}  // namespace aspen::ractor
