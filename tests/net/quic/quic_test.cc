// What is QUIC's own; the laws of every transport are in tests/contract.
#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include "node/base/prng.h"
#include "tests/contract/given_certificates.h"
#include "tests/net/quic/quic_node.h"
#include "tests/support/loopback.h"
#include "tests/support/ports.h"
#include "tests/support/udp_relay.h"

namespace aspen::net::quic {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using support::UdpRelay;

std::string numbers(std::size_t size_bytes) {
  std::string text;
  for (int i = 0; text.size() < size_bytes; ++i) text += std::to_string(i) + ",";
  return text;
}

// A stream from `left` to `right`, through a relay of the test's.
class QuicRelayed : public testing::Test {
 protected:
  void connect() {
    right.listen("127.0.0.1:" + std::to_string(right_port));
    caller = left.dial("127.0.0.1:" + std::to_string(relay_port));
    ASSERT_TRUE(run_until(both, [&] { return !right.accepted.empty(); }));
    called = std::move(right.accepted.front());
  }
  // Sends `text` and reads it at the other end.
  void carry(const std::string& text) {
    std::string_view rest = text;
    std::string received;
    ASSERT_TRUE(run_until(both, [&] {
      return send(*caller, rest) && drain(*called, received).code == Code::ok &&
             received.size() == text.size();
    }));
    EXPECT_TRUE(received == text);
  }
  [[nodiscard]] Error end_of(Stream& stream) {
    Error error;
    std::string received;
    EXPECT_TRUE(run_until(both, [&] {
      error = drain(stream, received);
      return error.code != Code::ok;
    }));
    return error;
  }

  const std::uint16_t right_port = support::free_port();
  const std::uint16_t relay_port = support::free_port();
  UdpRelay relay{relay_port, right_port};
  QuicNode left{1, nullptr, {.idle_timeout = seconds(2), .keep_alive = milliseconds(200)}};
  QuicNode right{2};
  std::vector<QuicNode*> both{&left, &right};
  std::unique_ptr<Stream> caller;
  std::unique_ptr<Stream> called;
};

TEST_F(QuicRelayed, LossAndReorderingChangeNothing) {
  relay.lose(50);
  relay.let_overtake(100);
  ASSERT_NO_FATAL_FAILURE(connect());
  ASSERT_NO_FATAL_FAILURE(carry(numbers(2'000'000)));
}

TEST_F(QuicRelayed, ACallerWhoseAddressChangesGoesOn) {
  ASSERT_NO_FATAL_FAILURE(connect());
  ASSERT_NO_FATAL_FAILURE(carry(numbers(100'000)));
  relay.move_callers();
  ASSERT_NO_FATAL_FAILURE(carry(numbers(100'000)));
}

// Goal: a peer that was killed and came back is noticed at once, and not when a timeout has passed.
// Method: nothing of its end arrives; the next process at its address has the same key.
TEST_F(QuicRelayed, APeerThatWasRestartedSaysThatItKnowsNothing) {
  ASSERT_NO_FATAL_FAILURE(connect());
  relay.cut();
  called.reset();
  right.accepted.clear();
  right.listener.reset();
  right.transport.reset();
  right.transport = std::move(*QuicTransport::create({right.poller->events(), right.key}));
  right.listen("127.0.0.1:" + std::to_string(right_port));
  relay.heal();
  std::string_view word = "still there?";
  ASSERT_TRUE(send(*caller, word));
  const Error error = end_of(*caller);
  EXPECT_EQ(error.code, Code::connection_lost);
  EXPECT_NE(std::string_view(error.what).find("restarted"), std::string_view::npos) << error.what;
}

TEST_F(QuicRelayed, SilenceEndsAConnectionAndKeepAliveHoldsIt) {
  ASSERT_NO_FATAL_FAILURE(connect());
  // Longer than the idle timeout without a byte of the stream.
  const auto end = std::chrono::steady_clock::now() + milliseconds(2500);
  ASSERT_TRUE(run_until(both, [&] { return std::chrono::steady_clock::now() > end; }));
  ASSERT_NO_FATAL_FAILURE(carry("after a while"));
  relay.cut();
  const Error error = end_of(*caller);
  EXPECT_EQ(error.code, Code::connection_lost);
  EXPECT_EQ(error.detail, static_cast<std::uint64_t>(ETIMEDOUT));
}

// What was written arrives though the stream was closed at once, and the first time it was lost.
TEST_F(QuicRelayed, ClosingLosesNothing) {
  ASSERT_NO_FATAL_FAILURE(connect());
  const std::string text = numbers(100'000);
  std::string_view rest = text;
  relay.lose(200);
  ASSERT_TRUE(send(*caller, rest));
  ASSERT_TRUE(rest.empty());
  caller.reset();
  std::string received;
  Error error;
  ASSERT_TRUE(run_until(both, [&] {
    error = drain(*called, received);
    return error.code != Code::ok;
  }));
  EXPECT_TRUE(received == text);
}

// ---- identities

struct Pair {
  std::unique_ptr<Stream> caller;
  std::unique_ptr<Stream> called;
};

Pair connect(QuicNode& from, QuicNode& to, const std::string& address) {
  Pair pair;
  pair.caller = from.dial(address);
  EXPECT_TRUE(run_until({&from, &to}, [&] { return !to.accepted.empty(); }));
  if (to.accepted.empty()) return pair;
  pair.called = std::move(to.accepted.front());
  to.accepted.clear();
  return pair;
}

Error end_of(Stream& stream, const std::vector<QuicNode*>& nodes) {
  Error error;
  std::string received;
  EXPECT_TRUE(run_until(nodes, [&] {
    error = drain(stream, received);
    return error.code != Code::ok;
  }));
  return error;
}

TEST(QuicIdentity, BothEndsOfAStreamHaveOneBindingAndNoOtherStreamHasIt) {
  QuicNode left(1);
  QuicNode right(2);
  const std::string address = right.listen();
  const Pair one = connect(left, right, address);
  const Pair other = connect(left, right, address);
  ASSERT_NE(one.caller->identity(), nullptr);
  ASSERT_NE(one.called->identity(), nullptr);
  EXPECT_EQ(one.caller->identity()->binding().size(), 32U);
  EXPECT_EQ(one.caller->identity()->binding(), one.called->identity()->binding());
  EXPECT_NE(one.caller->identity()->binding(), other.caller->identity()->binding());
  EXPECT_NE(one.caller->identity()->describe().find(to_hex(right.key.public_key())),
            std::string::npos);
  EXPECT_NE(one.called->identity()->describe().find(to_hex(left.key.public_key())),
            std::string::npos);
}

TEST(QuicIdentity, AnotherKeyThanTheAddressSaysIsRefused) {
  QuicNode left(1);
  QuicNode right(2);
  const std::string address = right.listen();
  const Pair good = connect(left, right, to_hex(right.key.public_key()) + "@" + address);
  ASSERT_NE(good.called, nullptr);
  const auto bad = left.dial(to_hex(left.key.public_key()) + "@" + address);
  const Error error = end_of(*bad, {&left, &right});
  EXPECT_EQ(error.code, Code::unauthenticated);
  EXPECT_NE(std::string_view(error.what).find("does not match"), std::string_view::npos);
  EXPECT_FALSE(left.transport->connect("1234@" + address));
}

support::CertificateSpec named(const std::string& host) {
  support::CertificateSpec spec;
  spec.hosts = {host};
  return spec;
}

TEST(QuicIdentity, CertificatesNameWhomTheyAreFor) {
  support::CertificateAuthority authority("one");
  for (const support::KeyKind kind : {support::KeyKind::p256, support::KeyKind::p384,
                                      support::KeyKind::rsa2048, support::KeyKind::ed25519}) {
    support::CertificateSpec spec = named("n1");
    spec.key = kind;
    const GivenCertificates ones(authority.issue(spec), authority.certificate());
    const GivenCertificates others(authority.issue(named("n2")), authority.certificate());
    QuicNode left(1, &ones);
    QuicNode right(2, &others);
    const Pair pair = connect(left, right, right.listen());
    ASSERT_NE(pair.called, nullptr);
    EXPECT_TRUE(pair.caller->identity()->names("n2"));
    EXPECT_FALSE(pair.caller->identity()->names("n1"));
    EXPECT_TRUE(pair.called->identity()->names("n1"));
    EXPECT_EQ(pair.caller->identity()->binding(), pair.called->identity()->binding());
  }
}

// As with mutual TLS over TCP: both sides say why, whoever of them refuses.
TEST(QuicIdentity, BadCertificatesAreRefusedAndBothSidesKnowWhy) {
  support::CertificateAuthority authority("one");
  support::CertificateAuthority foreign("another");
  const std::string both = authority.certificate() + foreign.certificate();
  support::CertificateSpec expired = named("n1");
  expired.begin = std::chrono::hours(-5);
  expired.end = std::chrono::hours(-1);
  support::CertificateSpec server_alone = named("n1");
  server_alone.usage = support::Usage::server;
  const GivenCertificates good(authority.issue(named("n2")), authority.certificate());
  struct Case {
    GivenCertificates shown;
    const char* refuser_says;
    const char* refused_says;
  };
  const Case cases[] = {
      {GivenCertificates(foreign.issue(named("n1")), both), "its CA is not in --peer-tls-ca",
       "add the issuing CA"},
      {GivenCertificates(authority.issue(expired), both), "has expired",
       "certificate as expired: renew it"},
      {GivenCertificates(authority.issue(server_alone), both), "serverAuth and clientAuth",
       "rejected this node"},
  };
  for (const Case& each : cases) {
    QuicNode left(1, &each.shown);
    QuicNode right(2, &good);
    const auto caller = left.dial(right.listen());
    const Error refused = end_of(*caller, {&left, &right});
    EXPECT_EQ(refused.code, Code::unauthenticated);
    EXPECT_NE(std::string_view(refused.what).find(each.refused_says), std::string_view::npos)
        << refused.what;
    ASSERT_TRUE(run_until({&left, &right}, [&] { return !right.accepted.empty(); }));
    const Error refuser = end_of(*right.accepted.front(), {&left, &right});
    EXPECT_EQ(refuser.code, Code::unauthenticated);
    EXPECT_NE(std::string_view(refuser.what).find(each.refuser_says), std::string_view::npos)
        << refuser.what;
  }
}

TEST(QuicIdentity, ANodeWithCertificatesAndOneWithoutDoNotMeet) {
  support::CertificateAuthority authority("one");
  const GivenCertificates certificates(authority.issue(named("n1")), authority.certificate());
  QuicNode with(1, &certificates);
  QuicNode without(2);
  for (const auto& [from, to] : {std::pair(&with, &without), std::pair(&without, &with)}) {
    const auto caller = from->dial(to->listen());
    const Error error = end_of(*caller, {from, to});
    EXPECT_EQ(error.code, Code::unauthenticated);
    EXPECT_NE(std::string_view(error.what).find("--peer-tls-cert"), std::string_view::npos)
        << error.what;
  }
}

TEST(QuicNodeKey, IsTheSameAfterItWasWrittenAndRead) {
  const NodeKey key(NodeKey::Seed{std::byte{7}});
  const Result<NodeKey> read = NodeKey::parse(key.pem());
  ASSERT_TRUE(read);
  EXPECT_EQ(read->public_key(), key.public_key());
  EXPECT_EQ(read->derive("a"), key.derive("a"));
  EXPECT_NE(read->derive("a"), key.derive("b"));
  EXPECT_EQ(parse_public_key(to_hex(key.public_key())).value(), key.public_key());
  // RFC 8032, 7.1, test 1.
  const auto seed =
      parse_public_key("9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60");
  NodeKey::Seed bytes;
  for (std::size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<std::byte>((*seed)[i]);
  EXPECT_EQ(to_hex(NodeKey(bytes).public_key()),
            "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a");
  EXPECT_FALSE(NodeKey::parse("-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n"));
}

// ---- strangers

TEST(QuicStrangers, WhoCallsWhenManyDoProvesTheAddressFirst) {
  QuicNode left(1);
  QuicNode right(2, nullptr, {.handshakes_unproved_max = 0});
  const Pair pair = connect(left, right, right.listen());
  ASSERT_NE(pair.called, nullptr);
  std::string_view word = "hello";
  ASSERT_TRUE(send(*pair.caller, word));
  std::string received;
  EXPECT_TRUE(run_until({&left, &right}, [&] {
    return drain(*pair.called, received).code == Code::ok && received == "hello";
  }));
}

// Datagrams that are nothing: nobody gets back more than was sent, and the port serves on.
TEST(QuicStrangers, NonsenseIsAnsweredByLessAndHarmsNobody) {
  QuicNode left(1);
  QuicNode right(2);
  const std::string address = right.listen();
  const int file = ::socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  sockaddr_in to = support::on_loopback(right.port());
  ASSERT_EQ(::connect(file, reinterpret_cast<sockaddr*>(&to), sizeof(to)), 0);
  Prng prng(5);
  std::size_t answered_bytes = 0;
  for (int i = 0; i < 2000; ++i) {
    std::string nonsense(prng.between(1, 1400), '\0');
    for (char& byte : nonsense) byte = static_cast<char>(prng.between(0, 255));
    ASSERT_EQ(::send(file, nonsense.data(), nonsense.size(), 0),
              static_cast<ssize_t>(nonsense.size()));
    right.poller->wait(milliseconds(1));
    std::string answer(2000, '\0');
    const ssize_t got = ::recv(file, answer.data(), answer.size(), 0);
    if (got <= 0) continue;
    answered_bytes += static_cast<std::size_t>(got);
    EXPECT_LT(static_cast<std::size_t>(got), nonsense.size());
  }
  ::close(file);
  EXPECT_GT(answered_bytes, 0U);
  EXPECT_TRUE(right.accepted.empty());
  EXPECT_NE(connect(left, right, address).called, nullptr);
}

}  // namespace
}  // namespace aspen::net::quic
