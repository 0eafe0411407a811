// The contract of KubeTransport against a real server on the loopback device that behaves badly.
#include "operator/adapter/kube/cpprest_transport.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <fstream>
#include <mutex>
#include <stop_token>
#include <thread>

#include "tests/operator/adapter/kube/loopback_server.h"
#include "tests/support/certificates.h"
#include "tests/support/code_of.h"
#include "tests/support/eventually.h"
#include "tests/support/temporary_folder.h"

namespace aspen::adapter::kube {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

std::unique_ptr<KubeTransport> transport_to(const ClusterAccess& access,
                                            const TransportLimits& bounds = {}) {
  auto transport = make_kube_transport(access, bounds);
  EXPECT_TRUE(transport);
  return std::move(*transport);
}

// Timeouts that never end a call of a test.
constexpr TransportLimits no_timeouts{.call = std::chrono::hours(1),
                                      .silence = std::chrono::hours(1)};

ClusterAccess access_to(const LoopbackServer& server) {
  ClusterAccess access;
  access.server = server.url();
  return access;
}

KubeRequest get(const std::string& path) {
  KubeRequest request;
  request.path = path;
  return request;
}

KubeRequest post(const std::string& path, const std::string& body) {
  KubeRequest request;
  request.method = KubeMethod::post;
  request.path = path;
  request.content_type = "application/json";
  request.body = body;
  return request;
}

milliseconds since(std::chrono::steady_clock::time_point began) {
  return std::chrono::duration_cast<milliseconds>(std::chrono::steady_clock::now() - began);
}

// A point that one thread reaches and another waits for.
class Signal {
 public:
  void set() {
    const std::lock_guard lock(mutex_);
    set_ = true;
    changed_.notify_all();
  }
  bool wait() {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, seconds(20), [this] { return set_; });
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  bool set_ = false;
};

// Holds an answer back until the client has gone.
Then wait_for_close(const LoopbackServer& server, Client& client) {
  while (!server.stopping() && !client.closes_within(milliseconds(50))) {
  }
  return Then::close;
}

LoopbackServer::Handler replying(int status, const std::string& body) {
  return [=](const SeenRequest&, Client& client) {
    client.reply(status, body);
    return Then::next_request;
  };
}

// A stream that says `text` and stays open.
LoopbackServer::Handler silent_after(const std::string& text, LoopbackServer* server) {
  return [=](const SeenRequest&, Client& client) {
    client.begin_stream();
    client.chunk(text);
    return wait_for_close(*server, client);
  };
}

TEST(CpprestTransport, CarriesRequestsAsTheyAre) {
  LoopbackServer server(replying(201, R"({"kind":"Pod"})"));
  ClusterAccess access = access_to(server);
  access.token.text = "secret\n";
  const auto transport = transport_to(access);
  KubeRequest request = post("/api/v1/namespaces/default/pods", R"({"a":1})");
  request.method = KubeMethod::patch;
  request.content_type = "application/apply-patch+yaml";
  request.query = {{"fieldManager", "aspen-operator"},
                   {"labelSelector", "a=b,c in (d, e)"},
                   {"continue", "x+y/z&w=%2"}};
  const auto reply = transport->send(request, {});
  ASSERT_TRUE(reply) << reply.error().what;
  EXPECT_EQ(reply->status, 201);
  EXPECT_EQ(reply->body, R"({"kind":"Pod"})");
  ASSERT_EQ(server.seen().size(), 1U);
  SeenRequest seen = server.seen()[0];
  EXPECT_EQ(seen.method, "PATCH");
  EXPECT_EQ(seen.body, R"({"a":1})");
  EXPECT_EQ(seen.headers["authorization"], "Bearer secret");
  EXPECT_EQ(seen.headers["content-type"], "application/apply-patch+yaml");
  EXPECT_EQ(seen.headers["accept"], "application/json");
  EXPECT_EQ(seen.target,
            "/api/v1/namespaces/default/pods?fieldManager=aspen-operator&"
            "labelSelector=a%3Db,c%20in%20(d,%20e)&continue=x%2By/z%26w%3D%252");
}

TEST(CpprestTransport, KeepsThePathOfTheServersAddress) {
  LoopbackServer server(replying(200, "{}"));
  ClusterAccess access = access_to(server);
  access.server += "/k8s/clusters/c-1";
  ASSERT_TRUE(transport_to(access)->send(get("/api/v1/pods"), {}));
  EXPECT_EQ(server.seen()[0].target, "/k8s/clusters/c-1/api/v1/pods");
}

TEST(CpprestTransport, AnyStatusIsAReplyWithWhatTheServerAsksFor) {
  LoopbackServer server([](const SeenRequest& request, Client& client) {
    const bool busy = request.target == "/busy";
    client.reply(busy ? 429 : 500, R"({"kind":"Status"})", busy ? "Retry-After: 7\r\n" : "");
    return Then::next_request;
  });
  const auto transport = transport_to(access_to(server));
  const auto busy = transport->send(get("/busy"), {});
  ASSERT_TRUE(busy);
  EXPECT_EQ(busy->status, 429);
  EXPECT_EQ(busy->retry_after, Duration(seconds(7)));
  const auto broken = transport->send(get("/broken"), {});
  ASSERT_TRUE(broken);
  EXPECT_EQ(broken->status, 500);
  EXPECT_EQ(broken->retry_after, Duration{0});
}

TEST(CpprestTransport, ReadsTheTokenAgainForEachRequestAndOn401) {
  const support::TemporaryFolder folder;
  const std::string file = std::string(folder.path()) + "/token";
  support::replace_file(file, "old");
  LoopbackServer server([&file](const SeenRequest& request, Client& client) {
    const bool renewed = request.headers.at("authorization") == "Bearer new";
    if (!renewed) support::replace_file(file, "new");
    client.reply(renewed ? 200 : 401, "{}");
    return Then::next_request;
  });
  ClusterAccess access = access_to(server);
  access.token.file = file;
  const auto transport = transport_to(access);
  const auto reply = transport->send(get("/a"), {});
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->status, 200);
  EXPECT_EQ(server.seen().size(), 2U);
}

TEST(CpprestTransport, A401OfTheNewTokenIsAReply) {
  LoopbackServer server(replying(401, "{}"));
  ClusterAccess access = access_to(server);
  access.token.text = "wrong";
  const auto reply = transport_to(access)->send(get("/a"), {});
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->status, 401);
  EXPECT_EQ(server.seen().size(), 2U);
}

TEST(CpprestTransport, WithoutATokenNothingIsSent) {
  LoopbackServer server([](const SeenRequest&, Client&) { return Then::close; });
  ClusterAccess access = access_to(server);
  access.token.file = "/nowhere/token";
  const auto reply = transport_to(access)->send(get("/a"), {});
  EXPECT_EQ(support::code_of(reply), Code::unauthenticated);
  EXPECT_TRUE(server.seen().empty());
}

TEST(CpprestTransport, NobodyListeningIsCertainlyNotSent) {
  int port = 0;
  {
    const LoopbackServer gone([](const SeenRequest&, Client&) { return Then::close; });
    port = gone.port();
  }
  ClusterAccess access;
  access.server = "http://127.0.0.1:" + std::to_string(port);
  const auto refused = transport_to(access)->send(post("/a", "{}"), {});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::unavailable) << refused.error().what;
  access.server = "http://name.invalid:1";
  const auto nameless = transport_to(access)->send(post("/a", "{}"), {});
  ASSERT_FALSE(nameless);
  EXPECT_EQ(nameless.error().code, Code::unavailable) << nameless.error().what;
}

TEST(CpprestTransport, AnAnswerThatDoesNotComeLeavesTheOutcomeUnknown) {
  LoopbackServer server(
      [&server](const SeenRequest&, Client& client) { return wait_for_close(server, client); });
  const auto transport = transport_to(access_to(server), no_timeouts);
  KubeRequest request = post("/a", "{}");
  request.timeout = milliseconds(300);
  const auto began = std::chrono::steady_clock::now();
  const auto reply = transport->send(request, {});
  EXPECT_EQ(support::code_of(reply), Code::timed_out);
  EXPECT_GE(since(began), milliseconds(300));
}

// The library's own timer starts again with each byte, which a slow body would use for ever.
TEST(CpprestTransport, ASlowBodyEndsAtTheDeadline) {
  LoopbackServer server([&server](const SeenRequest&, Client& client) {
    client.begin_stream();
    while (!server.stopping() && !client.closes_within(milliseconds(20))) client.chunk("x");
    return Then::close;
  });
  TransportLimits bounds;
  bounds.call = milliseconds(500);
  const auto reply = transport_to(access_to(server), bounds)->send(get("/a"), {});
  EXPECT_EQ(support::code_of(reply), Code::timed_out);
}

TEST(CpprestTransport, ACutAnswerIsNoAnswer) {
  LoopbackServer server([](const SeenRequest&, Client& client) {
    client.write("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{\"half");
    return Then::close;
  });
  const auto transport = transport_to(access_to(server));
  const auto reply = transport->send(post("/a", "{}"), {});
  ASSERT_FALSE(reply);
  EXPECT_EQ(reply.error().code, Code::connection_lost) << reply.error().what;
}

TEST(CpprestTransport, AReadIsTriedOnceMoreOnANewConnection) {
  std::atomic<int> calls = 0;
  LoopbackServer server([&calls](const SeenRequest&, Client& client) {
    if (++calls == 1) {
      client.write("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{\"half");
      return Then::reset;
    }
    client.reply(200, "{}");
    return Then::next_request;
  });
  const auto reply = transport_to(access_to(server))->send(get("/a"), {});
  ASSERT_TRUE(reply) << reply.error().what;
  EXPECT_EQ(reply->body, "{}");
}

TEST(CpprestTransport, AnAnswerBeyondTheLimitIsRefused) {
  LoopbackServer server([&server](const SeenRequest&, Client& client) {
    client.begin_stream();
    const std::string block(256 * 1024, 'x');
    for (int i = 0; i < 64 && !server.stopping(); ++i) client.chunk(block);
    return Then::close;
  });
  TransportLimits bounds;
  bounds.body_bytes = 1024 * 1024;
  const auto reply = transport_to(access_to(server), bounds)->send(get("/a"), {});
  EXPECT_EQ(support::code_of(reply), Code::overloaded);
}

TEST(CpprestTransport, AStopEndsACall) {
  Signal arrived;
  LoopbackServer server([&server, &arrived](const SeenRequest&, Client& client) {
    arrived.set();
    return wait_for_close(server, client);
  });
  const auto transport = transport_to(access_to(server), no_timeouts);
  std::stop_source source;
  std::jthread stopper([&arrived, &source] {
    arrived.wait();
    source.request_stop();
  });
  const auto reply = transport->send(get("/a"), source.get_token());
  EXPECT_EQ(support::code_of(reply), Code::cancelled);
}

// ---- watches

struct Lines {
  std::vector<std::string> taken;
  bool accepted = false;  // an empty line came first
  std::function<bool(std::string_view)> sink() {
    return [this](std::string_view line) {
      accepted = accepted || (line.empty() && taken.empty());
      if (!line.empty()) taken.emplace_back(line);
      return true;
    };
  }
};

TEST(CpprestTransport, LinesComeWholeWhateverTheChunksAre) {
  const std::string large(300'000, 'y');
  LoopbackServer server([&large](const SeenRequest&, Client& client) {
    client.begin_stream();
    client.chunk("{\"a\":");
    client.chunk("1}\n{\"b\":2}\n{\"c\"");
    client.chunk(":3}\n");
    client.chunk(large);
    client.chunk("\n");
    client.end_stream();
    return Then::next_request;
  });
  Lines lines;
  const auto reply = transport_to(access_to(server))->stream(get("/w"), {}, lines.sink());
  ASSERT_TRUE(reply) << reply.error().what;
  EXPECT_EQ(reply->status, 200);
  EXPECT_EQ(lines.taken, (std::vector<std::string>{"{\"a\":1}", "{\"b\":2}", "{\"c\":3}", large}));
  EXPECT_TRUE(lines.accepted);
}

// The event is seen while the stream stands still, or a watch would be as late as the next event.
TEST(CpprestTransport, ALineIsTakenWhenItHasCome) {
  Signal taken;
  LoopbackServer server([&taken](const SeenRequest&, Client& client) {
    client.begin_stream();
    client.chunk("first\n");
    const bool seen = taken.wait();
    client.chunk(seen ? "seen\n" : "missed\n");
    client.end_stream();
    return Then::next_request;
  });
  std::vector<std::string> lines;
  const auto reply = transport_to(access_to(server))
                         ->stream(get("/w"), {}, [&lines, &taken](std::string_view line) {
                           if (line.empty()) return true;
                           lines.emplace_back(line);
                           taken.set();
                           return true;
                         });
  ASSERT_TRUE(reply);
  EXPECT_EQ(lines, (std::vector<std::string>{"first", "seen"}));
}

TEST(CpprestTransport, AStreamThatIsCutIsNoProperEnd) {
  for (const Then then : {Then::close, Then::reset}) {
    LoopbackServer server([then](const SeenRequest&, Client& client) {
      client.begin_stream();
      client.chunk("one\n");
      return then;
    });
    Lines lines;
    const auto reply = transport_to(access_to(server))->stream(get("/w"), {}, lines.sink());
    EXPECT_EQ(support::code_of(reply), Code::connection_lost);
  }
}

TEST(CpprestTransport, AnotherStatusThanSuccessIsAReplyWithItsBody) {
  LoopbackServer server(replying(410, R"({"reason":"Expired"})"));
  Lines lines;
  const auto reply = transport_to(access_to(server))->stream(get("/w"), {}, lines.sink());
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->status, 410);
  EXPECT_EQ(reply->body, R"({"reason":"Expired"})");
  EXPECT_TRUE(lines.taken.empty() && !lines.accepted);
}

TEST(CpprestTransport, ASilentStreamIsTakenForDead) {
  LoopbackServer server(silent_after("one\n", &server));
  TransportLimits bounds = no_timeouts;
  bounds.silence = milliseconds(400);
  // Repeats if a busy machine delays the first line beyond the limit.
  EXPECT_TRUE(support::eventually([&] {
    Lines lines;
    const auto reply = transport_to(access_to(server), bounds)->stream(get("/w"), {}, lines.sink());
    EXPECT_TRUE(!reply && reply.error().code == Code::timed_out);
    return lines.accepted && lines.taken == std::vector<std::string>{"one"};
  }));
}

TEST(CpprestTransport, AStreamLivesLongerThanItsSilence) {
  LoopbackServer server([](const SeenRequest&, Client& client) {
    client.begin_stream();
    for (int i = 0; i < 8; ++i) {
      client.closes_within(milliseconds(100));
      client.chunk("line\n");
    }
    client.end_stream();
    return Then::next_request;
  });
  TransportLimits bounds = no_timeouts;
  bounds.silence = milliseconds(400);
  // Repeats if a busy machine stretches a pause beyond the limit.
  EXPECT_TRUE(support::eventually([&] {
    Lines lines;
    const auto reply = transport_to(access_to(server), bounds)->stream(get("/w"), {}, lines.sink());
    return reply.has_value() && lines.taken.size() == 8;
  }));
}

TEST(CpprestTransport, AStopEndsAStream) {
  LoopbackServer server(silent_after("one\n", &server));
  const auto transport = transport_to(access_to(server), no_timeouts);
  std::stop_source source;
  Signal taken;
  std::jthread stopper([&taken, &source] {
    taken.wait();
    source.request_stop();
  });
  const auto reply = transport->stream(get("/w"), source.get_token(), [&taken](std::string_view) {
    taken.set();
    return true;
  });
  EXPECT_EQ(support::code_of(reply), Code::cancelled);
}

TEST(CpprestTransport, TheTakerEndsAStream) {
  LoopbackServer server(silent_after("one\ntwo\n", &server));
  int taken = 0;
  const auto reply =
      transport_to(access_to(server))->stream(get("/w"), {}, [&taken](std::string_view) {
        ++taken;
        return false;
      });
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->status, 200);
  EXPECT_EQ(taken, 1);
}

TEST(CpprestTransport, ALineBeyondTheLimitIsRefused) {
  LoopbackServer server([&server](const SeenRequest&, Client& client) {
    client.begin_stream();
    const std::string block(64 * 1024, 'x');
    for (int i = 0; i < 64 && !server.stopping(); ++i) client.chunk(block);
    return Then::close;
  });
  TransportLimits bounds;
  bounds.line_bytes = 128 * 1024;
  Lines lines;
  const auto reply = transport_to(access_to(server), bounds)->stream(get("/w"), {}, lines.sink());
  EXPECT_EQ(support::code_of(reply), Code::overloaded);
  EXPECT_TRUE(lines.taken.empty());
}

// ---- TLS

class CpprestTransportTls : public testing::Test {
 protected:
  LoopbackServer::Tls server_tls(support::CertificateAuthority& authority) {
    support::CertificateSpec spec;
    spec.addresses = {"127.0.0.1"};
    spec.hosts = {"kubernetes.default.svc"};
    const support::Issued issued = authority.issue(spec);
    return {issued.certificate, issued.key, {}};
  }
  static Then hello(const SeenRequest&, Client& client) {
    client.reply(200, "{}");
    return Then::next_request;
  }
  support::CertificateAuthority authority_{"cluster"};
  support::CertificateAuthority stranger_{"stranger"};
};

TEST_F(CpprestTransportTls, TrustsTheClustersAuthorityAlone) {
  const LoopbackServer server(hello, server_tls(authority_));
  ClusterAccess access = access_to(server);
  access.authorities.text = authority_.certificate();
  const auto reply = transport_to(access)->send(get("/a"), {});
  ASSERT_TRUE(reply) << reply.error().what;
  access.authorities.text = stranger_.certificate();
  const auto refused = transport_to(access)->send(post("/a", "{}"), {});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::unavailable) << refused.error().what;
  access.authorities.text.clear();
  EXPECT_FALSE(transport_to(access)->send(get("/a"), {})) << "the system's do not know it";
}

TEST_F(CpprestTransportTls, TheNameCounts) {
  support::CertificateSpec spec;
  spec.hosts = {"kubernetes.default.svc"};
  const support::Issued issued = authority_.issue(spec);
  const LoopbackServer server(hello, LoopbackServer::Tls{issued.certificate, issued.key, {}});
  ClusterAccess access = access_to(server);
  access.authorities.text = authority_.certificate();
  const auto refused = transport_to(access)->send(get("/a"), {});
  EXPECT_EQ(support::code_of(refused), Code::unavailable);
  access.server_name = "kubernetes.default.svc";
  EXPECT_TRUE(transport_to(access)->send(get("/a"), {}));
  access.server_name.clear();
  access.trust = ServerTrust::anyone;
  EXPECT_TRUE(transport_to(access)->send(get("/a"), {}));
}

TEST_F(CpprestTransportTls, ShowsItsCertificate) {
  LoopbackServer::Tls tls = server_tls(authority_);
  tls.client_authority = authority_.certificate();
  const LoopbackServer server(hello, tls);
  ClusterAccess access = access_to(server);
  access.authorities.text = authority_.certificate();
  EXPECT_FALSE(transport_to(access)->send(get("/a"), {}));
  const support::Issued issued = authority_.issue({});
  access.certificate.text = issued.certificate;
  access.key.text = issued.key;
  const auto reply = transport_to(access)->send(get("/a"), {});
  ASSERT_TRUE(reply) << reply.error().what;
}

// Loading the system's CAs costs 100 ms of CPU per connection.
TEST_F(CpprestTransportTls, CanSkipLoadingTheSystemAuthorities) {
  const support::TemporaryFolder folder;
  const std::string bundle = folder.path() + "/system.pem";
  std::ofstream(bundle) << authority_.certificate();
  ASSERT_EQ(::setenv("SSL_CERT_FILE", bundle.c_str(), 1), 0);
  const LoopbackServer server(hello, server_tls(authority_));
  ClusterAccess access = access_to(server);
  EXPECT_TRUE(transport_to(access)->send(get("/a"), {}));
  do_without_system_authorities();
  EXPECT_FALSE(transport_to(access)->send(get("/a"), {}));
  access.authorities.text = authority_.certificate();
  EXPECT_TRUE(transport_to(access)->send(get("/a"), {}));
}

// Each handshake costs a busy machine more than the call. A call that begins before the connection
// of the last one is back makes another.
TEST_F(CpprestTransportTls, CallsInTurnShareAConnection) {
  const LoopbackServer server(hello, server_tls(authority_));
  ClusterAccess access = access_to(server);
  access.authorities.text = authority_.certificate();
  const auto transport = transport_to(access);
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(transport->send(get("/a"), {}));
  EXPECT_LE(server.seen().back().connection, 20);
}

// The file is replaced while the process runs, and counts for the next connection.
TEST_F(CpprestTransportTls, ReadsTheAuthoritiesForEachConnection) {
  const support::TemporaryFolder folder;
  const std::string file = std::string(folder.path()) + "/ca.crt";
  support::replace_file(file, stranger_.certificate());
  const LoopbackServer server(hello, server_tls(authority_));
  ClusterAccess access = access_to(server);
  access.authorities.file = file;
  const auto transport = transport_to(access);
  ASSERT_FALSE(transport->send(get("/a"), {}));
  support::replace_file(file, stranger_.certificate() + authority_.certificate());
  const auto reply = transport->send(get("/a"), {});
  ASSERT_TRUE(reply) << reply.error().what;
}

TEST_F(CpprestTransportTls, AStreamThatIsCutUnderTlsIsNoProperEnd) {
  const LoopbackServer server(
      [](const SeenRequest&, Client& client) {
        client.begin_stream();
        client.chunk("one\n");
        return Then::close;
      },
      server_tls(authority_));
  ClusterAccess access = access_to(server);
  access.authorities.text = authority_.certificate();
  Lines lines;
  const auto reply = transport_to(access)->stream(get("/w"), {}, lines.sink());
  EXPECT_EQ(support::code_of(reply), Code::connection_lost);
}

TEST(CpprestTransport, RefusesAnAddressThatIsNone) {
  ClusterAccess access;
  access.server = "https://bad host:1";
  const auto transport = make_kube_transport(access);
  EXPECT_EQ(support::code_of(transport), Code::invalid_argument);
}

}  // namespace
}  // namespace aspen::adapter::kube
