// TcpNode with its optional components: whom each transport refuses, and what a start reports. The
// package tests run the examples that use them.
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <utility>

#include "node/actors/ractor_node/ractor_node.h"
#include "node/actors/tls_node/tls_node.h"
#include "tests/actors/remote/counter.h"
#include "tests/support/certificates.h"
#include "tests/support/ports.h"
#include "tests/support/temporary_folder.h"
#ifndef ASPEN_WITHOUT_QUIC
#include "node/actors/quic_node/quic_node.h"
#endif

namespace aspen::remote::components {
namespace {

using net::TcpNode;
using net::TransportOption;

struct Components : testing::Test {
  support::TemporaryFolder folder;
  support::CertificateAuthority authority{"ours"};
  std::string address = "127.0.0.1:" + std::to_string(support::free_port());
  std::string secret;
  std::unique_ptr<TcpNode> server;

  std::string file(const std::string& name, const std::string& text) {
    std::string path = folder.path() + "/" + name;
    support::replace_file(path, text);
    return path;
  }
  net::TlsFiles issue(support::CertificateAuthority& issuer, const std::string& name) {
    const support::Issued issued = issuer.issue({.hosts = {name}, .addresses = {}});
    return {file(name + ".crt", issued.certificate), file(name + ".key", issued.key),
            file(name + ".ca", issuer.certificate() + authority.certificate())};
  }
  std::string new_key(const std::string& name) {
    return file(
        name,
        authority.issue({.hosts = {}, .addresses = {}, .key = support::KeyKind::ed25519}).key);
  }
  void serve(const TransportOption& transport) {
    server = TcpNode::start(
                 {.name = "server", .address = address, .secret = secret, .transport = transport})
                 .value();
    ASSERT_TRUE(server->expose("counter", server->system().spawn<Counter>().value()));
  }
  // The outcome of a request by a new node.
  Code ask(const TransportOption& transport, const std::string& peer) {
    const auto client = TcpNode::start(
        {.name = "client", .secret = secret, .peers = {peer}, .transport = transport});
    if (!client) return client.error().code;
    const auto sum = (*client)
                         ->find<CounterProtocol>("counter", std::chrono::seconds(20))
                         .and_then([&](const CounterRef& counter) {
                           return (*client)->system().ask(counter, Sum{});
                         });
    return sum ? Code::ok : sum.error().code;
  }
  // Whether a new node connects to the server, rather than report that it does not dial it.
  bool dials_server(net::TcpNodeOptions options) {
    options.name = "client";
    options.secret = secret;
    std::promise<bool> outcome;
    options.node.on_event = [&outcome, known = false](const NodeEvent& event) mutable {
      const bool ready = event.kind == NodeEvent::Kind::ready;
      const bool decisive = ready || event.text.find("is not dialled") != std::string::npos;
      if (event.node != "server" || !decisive) return;
      if (!std::exchange(known, true)) outcome.set_value(ready);
    };
    const auto client = TcpNode::start(std::move(options)).value();
    std::future<bool> dialled = outcome.get_future();
    const bool decided = dialled.wait_for(std::chrono::seconds(30)) == std::future_status::ready;
    EXPECT_TRUE(decided);
    return decided && dialled.get();
  }
};

// TCP on which every host is this machine.
class EveryHostIsLocal final : public Transport {
 public:
  explicit EveryHostIsLocal(Transport& tcp) : tcp_(tcp) {}
  Result<std::unique_ptr<Listener>> listen(const std::string& address,
                                           ListenerSink& sink) override {
    return tcp_.listen(local(address), sink);
  }
  Result<std::unique_ptr<Stream>> connect(const std::string& address) override {
    return tcp_.connect(local(address));
  }

 private:
  static std::string local(const std::string& address) {
    return "127.0.0.1" + address.substr(address.rfind(':'));
  }
  Transport& tcp_;
};

TEST_F(Components, AClientOnLoopbackDialsBeyondItOnlyIfItsTransportEncrypts) {
  TransportOption transport{.open = [](net::tcp::TcpTransport& tcp, net::TcpNodeOptions&) {
    return Result<std::unique_ptr<Transport>>(std::make_unique<EveryHostIsLocal>(tcp));
  }};
  secret = "0123456789abcdef";
  const std::string seed = address;
  address = "far:" + std::to_string(support::free_port());
  serve(transport);
  const auto other = TcpNode::start({"seed", seed, secret, {address}, {}, transport}).value();
  EXPECT_FALSE(dials_server({.name = {}, .peers = {seed}, .transport = transport}));
  transport.encrypts = true;
  EXPECT_TRUE(dials_server({.name = {}, .peers = {seed}, .transport = transport}));
  EXPECT_TRUE(net::mutual_tls({}).encrypts);
}

TEST_F(Components, TlsAdmitsOnlyCertificatesOfItsAuthority) {
  serve(net::mutual_tls(issue(authority, "server")));
  EXPECT_EQ(ask(net::mutual_tls(issue(authority, "client")), address), Code::ok);
  support::CertificateAuthority foreign("foreign");
  EXPECT_EQ(ask(net::mutual_tls(issue(foreign, "stranger")), address), Code::unauthenticated);
}

TEST_F(Components, TlsRefusesAServerWhoseCertificateNamesAnotherNode) {
  serve(net::mutual_tls(issue(authority, "other")));
  EXPECT_EQ(ask(net::mutual_tls(issue(authority, "client")), address), Code::unauthenticated);
}

TEST_F(Components, CertificatesDoNotCoverACustomStream) {
  const auto link = [this](TcpNode& client) {
    int ends[2];
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    return std::pair(server->accept(ends[0]), client.connect(ends[1]));
  };
  const TransportOption tls = net::mutual_tls(issue(authority, "server"));
  serve(tls);
  const auto [accepted, connected] = link(*TcpNode::start({.name = "b", .transport = tls}).value());
  ASSERT_FALSE(accepted || connected);
  EXPECT_EQ(accepted.error().code, Code::invalid_argument);
  EXPECT_EQ(connected.error().code, Code::invalid_argument);

  server.reset();
  secret = "0123456789abcdef";
  serve(tls);
  const auto client = TcpNode::start({.name = "b", .secret = secret}).value();
  const auto linked = link(*client);
  ASSERT_TRUE(linked.first && linked.second);
  EXPECT_TRUE(client->find<CounterProtocol>("counter", std::chrono::seconds(20)));
}

TEST_F(Components, ACertificateDoesNotReplaceTheSecretOfANodeThatHasOne) {
  secret = "0123456789abcdef";
  serve(net::mutual_tls(issue(authority, "server")));
  secret.clear();
  EXPECT_EQ(ask(net::mutual_tls(issue(authority, "client")), address), Code::unauthenticated);
}

TEST_F(Components, OnlyInsecurePeersLetsANodeStartWithoutACredential) {
  for (const std::string& blank : {std::string(), std::string(16, ' '), std::string(16, '\0')}) {
    secret = blank;
    EXPECT_EQ(ask({}, address), Code::invalid_argument);
    EXPECT_EQ(ask({.authenticates = true}, address), Code::invalid_argument) << "it is plain TCP";
  }
  net::TcpNodeOptions options{.name = "a", .address = address};
  options.node.insecure_peers = true;
  EXPECT_TRUE(TcpNode::start(options));
}

TEST_F(Components, ARactorCookieThatCanBeGuessedStaysOnLoopback) {
  ractor::NodeOptions options{.name = "a", .host = "a", .cookie = "short", .peers = {address}};
  EXPECT_TRUE(ractor::check_options(options));
  options.listen_address = ":7000";
  EXPECT_FALSE(ractor::check_options(options));
  options.allow_short_cookie = true;
  EXPECT_TRUE(ractor::check_options(options));
  options.cookie = std::string(16, ' ');
  EXPECT_FALSE(ractor::check_options(options));
}

TEST_F(Components, AMissingFileIsNamed) {
  net::TlsFiles files = issue(authority, "server");
  files.key += ".missing";
  const auto node = TcpNode::start({.name = "server", .transport = net::mutual_tls(files)});
  EXPECT_TRUE(std::string(node.error().what).starts_with("tls.key " + files.key))
      << node.error().what;
  EXPECT_EQ(ask(net::mutual_tls({}), address), Code::invalid_argument);
}

TEST_F(Components, RactorOptionsAndItsPortAreCheckedAtTheStart) {
  ractor::NodeOptions options{
      .name = "a", .host = "127.0.0.1", .cookie = "", .listen_address = address};
  const auto start = [&] {
    return TcpNode::start({.name = "a", .ractor = net::ractor_protocol(options)});
  };
  EXPECT_EQ(start().error().code, Code::invalid_argument);
  options.cookie = "cookie";
  server = start().value();
  EXPECT_TRUE(server->system().ask(net::ractor_node(*server), ractor::Find{}));
  EXPECT_EQ(start().error().code, Code::unavailable);
}

#ifndef ASPEN_WITHOUT_QUIC
TEST_F(Components, QuicChecksAPinnedKeyAndTheSecret) {
  EXPECT_EQ(ask(net::quic_transport(), address), Code::invalid_argument) << "a key is no secret";
  secret = "0123456789abcdef";
  const std::string key = new_key("own");
  serve(net::quic_transport({.key_file = key}));
  EXPECT_EQ(ask(net::quic_transport(), net::quic_public_key(key).value() + "@" + address),
            Code::ok);
  EXPECT_EQ(
      ask(net::quic_transport(), net::quic_public_key(new_key("other")).value() + "@" + address),
      Code::unauthenticated);
  EXPECT_EQ(ask(net::quic_transport(), "abc@" + address), Code::invalid_argument);
  secret = "fedcba9876543210";
  EXPECT_EQ(ask(net::quic_transport(), address), Code::unauthenticated);
}

TEST_F(Components, APinOnAnAliasHoldsAfterAReconnect) {
  secret = "0123456789abcdef";
  const std::string key = file(
      "own", authority.issue({.hosts = {}, .addresses = {}, .key = support::KeyKind::ed25519}).key);
  serve(net::quic_transport({.key_file = key}));
  const std::string alias = "localhost" + address.substr(address.find(':'));
  const auto client = TcpNode::start({.name = "client",
                                      .secret = secret,
                                      .peers = {net::quic_public_key(key).value() + "@" + alias},
                                      .transport = net::quic_transport()})
                          .value();
  const auto timeout = std::chrono::seconds(30);
  ASSERT_TRUE(client->find<CounterProtocol>("counter", timeout));
  server.reset();
  serve(net::quic_transport());
  ASSERT_TRUE(server->expose("impostor", server->system().spawn<Counter>().value()));
  const auto found = client->find<CounterProtocol>("impostor", timeout);
  ASSERT_FALSE(found);
  EXPECT_EQ(found.error().code, Code::unauthenticated);
}

TEST_F(Components, GossipDoesNotBypassAWrongPinOnAnAlias) {
  secret = "0123456789abcdef";
  const std::string key = new_key("own");
  serve(net::quic_transport({.key_file = key}));
  const TransportOption quic = net::quic_transport();
  const std::string seed = "127.0.0.1:" + std::to_string(support::free_port());
  const auto other = TcpNode::start({"seed", seed, secret, {address}, {}, quic}).value();
  const std::string alias = "@localhost" + address.substr(address.find(':'));
  net::TcpNodeOptions client{.name = {}, .transport = quic};
  client.peers = {seed, net::quic_public_key(key).value() + alias};
  EXPECT_TRUE(dials_server(client));
  client.peers = {seed, net::quic_public_key(new_key("other")).value() + alias};
  EXPECT_FALSE(dials_server(client));
  client.node.discovery = DiscoveryMode::transitive;
  EXPECT_TRUE(dials_server(client));
}

TEST_F(Components, QuicEncryptsUnlessItFallsBackToPlaintext) {
  EXPECT_TRUE(net::quic_transport().encrypts);
  EXPECT_FALSE(net::quic_transport({.tcp_fallback = true}).encrypts);
  EXPECT_TRUE(net::quic_transport({.tls = issue(authority, "a"), .tcp_fallback = true}).encrypts);
}

TEST_F(Components, QuicUsesTcpOnlyOnRequest) {
  secret = "0123456789abcdef";
  const TransportOption both = net::quic_transport({.tcp_fallback = true});
  const auto refused = [this](const TransportOption& transport) {
    const auto client = TcpNode::start(
        {.name = "client", .secret = secret, .peers = {address}, .transport = transport});
    return !client.value()->find<CounterProtocol>("counter", std::chrono::seconds(2));
  };
  serve({});
  EXPECT_TRUE(refused(net::quic_transport()));
  EXPECT_EQ(ask(both, address), Code::ok);
  server.reset();
  serve(both);
  EXPECT_EQ(ask({}, address), Code::ok);
  EXPECT_EQ(ask(net::quic_transport(), address), Code::ok);
  server.reset();
  serve(net::quic_transport());
  EXPECT_TRUE(refused({}));
  EXPECT_EQ(ask(both, address), Code::ok);
}

TEST_F(Components, QuicWithCertificatesFallsBackToTls) {
  serve(net::mutual_tls(issue(authority, "server")));
  const net::QuicIdentity identity{.tls = issue(authority, "client"), .tcp_fallback = true};
  EXPECT_EQ(ask(net::quic_transport(identity), address), Code::ok);
}

TEST_F(Components, QuicWithCertificatesNeedsNoSecret) {
  serve(net::quic_transport({.tls = issue(authority, "server")}));
  EXPECT_EQ(ask(net::quic_transport({.tls = issue(authority, "client")}), address), Code::ok);
}
#endif

}  // namespace
}  // namespace aspen::remote::components
