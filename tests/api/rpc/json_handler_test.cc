// What a client of HTTP/1.1 gets, without a socket: its words are texts, the time is the test's.
#include "node/net/http/http1_session.h"

#include <gtest/gtest.h>

#include "node/api/rpc/json_handler.h"
#include "node/api/services/client_services.h"
#include "node/base/prng.h"
#include "tests/api/fake_backend.h"
#include "tests/api/manual_executor.h"
#include "tests/contract/counting_telemetry.h"
#include "tests/support/eventually.h"

namespace aspen::net::http {
namespace {

std::string post(const std::string& path, const std::string& body, const std::string& fields = "") {
  return "POST " + path + " HTTP/1.1\r\nHost: a\r\n" + fields +
         "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

std::string answer(const std::string& status, const std::string& body,
                   const std::string& fields = "") {
  return "HTTP/1.1 " + status +
         "\r\nContent-Type: application/json\r\nContent-Length: " + std::to_string(body.size()) +
         "\r\n" + fields + "\r\n" + body;
}

class JsonOverHttp1 : public testing::Test {
 protected:
  static constexpr const char* header =
      R"("header":{"cluster_id":"193","member_id":"161","revision":"42","raft_term":"7"})";

  JsonOverHttp1() {
    service.node_health = {true, true, ""};
    service.on_range = [this](const kv::RangeRequest& request,
                              const pipeline::RequestContext& caller, auto done) {
      ++asked;
      token = caller.token;
      kv::RangeResponse body;
      body.kvs.push_back({request.key, 1, 1, 1, std::string(value_bytes, 'v'), lease_id});
      body.count = 1;
      done(reply(std::move(body)));
    };
    service.on_renew_lease = [](kv::LeaseId lease, const pipeline::RequestContext&, auto done) {
      done(reply(kv::LeaseRenewal{lease, 0}));
    };
    open();
  }
  ~JsonOverHttp1() override {
    session.reset();
    executor.run();
    EXPECT_EQ(executor.holds(), 0U) << "a call was not let go";
    EXPECT_EQ(state.held_bytes->load(), 0U);
  }
  void open() {
    session.emplace(ConnectionState{state, nullptr, [] {}}, now);
  }
  // What there is to say until all is quiet.
  std::string heard() {
    std::string output;
    bool more = true;
    while (more) {
      more = session->produce(output, output.size() + 10'000);
      more = executor.run() || more;
    }
    return output;
  }
  // Nobody says more than `step_bytes` at a time.
  std::string ask(std::string_view text, std::size_t step_bytes = SIZE_MAX) {
    std::string output;
    while (!text.empty()) {
      session->receive(text.substr(0, step_bytes), now);
      text.remove_prefix(std::min(step_bytes, text.size()));
      output += heard();
    }
    return output;
  }
  [[nodiscard]] std::string range_answer() const {
    return "{" + std::string(header) +
           R"(,"kvs":[{"key":"YQ==","create_revision":"1","mod_revision":"1","version":"1",)"
           R"("value":"dg=="}],"count":"1"})";
  }

  SteadyClock clock;
  CountingTelemetry telemetry;
  FakeBackend service{clock};
  const PageSources pages{[] { return std::string("up 1\n"); },
                          [this] { return service.node_health; }, "9.8.7"};
  services::ClientServices served{
      {.version = "9.8.7"},
      {.pipeline = service.pipeline, .clock = clock, .telemetry = telemetry, .pages = &pages}};
  ManualExecutor executor;
  ServerState state{served.router(), executor};
  Instant now = clock.now();
  std::size_t value_bytes = 1;
  kv::LeaseId lease_id = 0;
  int asked = 0;
  std::optional<std::string> token;
  std::optional<Http1Session> session;
};

const std::string range_post = post("/v3/kv/range", R"({"key":"YQ=="})");

TEST_F(JsonOverHttp1, ARequestIsAnsweredWhereverItsBytesAreCut) {
  for (const std::size_t step : {SIZE_MAX, std::size_t{1}, std::size_t{7}}) {
    EXPECT_EQ(ask(range_post, step), answer("200 OK", range_answer())) << step;
  }
  EXPECT_FALSE(session->over());
  const std::string chunked =
      "POST /v3beta/kv/range?a=b HTTP/1.1\r\nHost: a\r\nAuthorization: t\r\n"
      "Transfer-Encoding: chunked\r\n\r\n5\r\n{\"key\r\n9;x=y\r\n\":\"YQ==\"}\r\n0\r\n\r\n";
  EXPECT_EQ(ask(chunked, 3), answer("200 OK", range_answer()));
  EXPECT_EQ(token, "t");
  const std::string empty =
      "POST /v3/kv/range HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n";
  const std::string at_once = ask(empty);
  EXPECT_TRUE(at_once.starts_with("HTTP/1.1 ")) << at_once;
  for (std::size_t step = 1; step < 7; ++step) EXPECT_EQ(ask(empty, step), at_once) << step;
}

// A list's large values are parts of their own, in the middle of a KeyValue.
TEST_F(JsonOverHttp1, AListOfOneKeyEqualsItsGet) {
  for (const std::size_t size : {0U, 1023U, 1024U, 5000U}) {
    for (const kv::LeaseId id : {0, 7}) {
      value_bytes = size;
      lease_id = id;
      EXPECT_EQ(ask(post("/v3/kv/range", R"({"key":"YQ==","range_end":"Yg=="})")), ask(range_post));
    }
  }
}

TEST_F(JsonOverHttp1, TheRestOfARequestIsExpectedUntilItIsWhole) {
  EXPECT_FALSE(session->expects_rest());
  const std::size_t body = range_post.find('{');
  for (const std::size_t cut : {std::size_t{5}, body, body + 1}) {
    EXPECT_EQ(ask(range_post.substr(0, cut)), "");
    EXPECT_TRUE(session->expects_rest()) << cut;
    EXPECT_EQ(ask(range_post.substr(cut)), answer("200 OK", range_answer()));
    EXPECT_FALSE(session->expects_rest()) << cut;
  }
}

// Method: GET is rejected as a method where there is a route, and as a path where there is none.
TEST_F(JsonOverHttp1, EveryJsonRouteOfTheTableIsServed) {
  int routes = 0;
  for (const pipeline::Operation& row : pipeline::operations()) {
    for (const std::string_view path : row.json_routes) {
      if (path.empty()) continue;
      ++routes;
      const std::string request = "GET " + std::string(path).append(" HTTP/1.1\r\n\r\n");
      EXPECT_TRUE(ask(request).starts_with("HTTP/1.1 501 ")) << path;
    }
  }
  EXPECT_EQ(routes, 51);
}

TEST_F(JsonOverHttp1, RequestsThatComeTogetherAreAnsweredInTheirOrder) {
  EXPECT_EQ(ask(range_post + post("/v3/kv/nothing", "{}") + range_post),
            answer("200 OK", range_answer()) +
                answer("404 Not Found", R"({"error":"Not Found","code":5,"message":"Not Found"})") +
                answer("200 OK", range_answer()));
}

TEST_F(JsonOverHttp1, MistakesGetTheStatusThatEtcdGives) {
  const std::tuple<std::string, const char*, const char*> cases[] = {
      {post("/v3/kv/range", R"({"key":7})"), "400 Bad Request",
       R"({"error":"invalid value for bytes field key: 7","code":3,)"
       R"("message":"invalid value for bytes field key: 7"})"},
      {"GET /v3/kv/range HTTP/1.1\r\n\r\n", "501 Not Implemented",
       R"({"error":"Method Not Allowed","code":12,"message":"Method Not Allowed"})"},
      {post("/v3/kv/range", "{}", "Origin: http://b\r\n"), "403 Forbidden",
       R"({"error":"browser requests (with an Origin header) are not allowed","code":7,)"
       R"("message":"browser requests (with an Origin header) are not allowed"})"},
      {post("/v3/kv/range", "{}", "Grpc-Timeout: x\r\n"), "400 Bad Request",
       R"({"error":"invalid grpc-timeout: x","code":3,"message":"invalid grpc-timeout: x"})"}};
  for (const auto& [text, status, body] : cases) EXPECT_EQ(ask(text), answer(status, body));
  EXPECT_EQ(asked, 0);
  service.on_range = [](auto, auto, auto done) {
    done(refusal<kv::RangeResponse>({Code::no_leader}));
  };
  EXPECT_TRUE(ask(range_post).starts_with("HTTP/1.1 503 Service Unavailable\r\n"));
  EXPECT_FALSE(session->over());
}

TEST_F(JsonOverHttp1, WhatIsNoHttpEndsTheConnectionWithAReason) {
  for (const char* text : {"\x16\x03\x01\r\n\r\n", "GET / HTTP/1.1\r\nno colon\r\n\r\n",
                           "POST / HTTP/1.1\r\nContent-Length: x\r\n\r\n",
                           "POST / HTTP/1.1\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n"
                           "\r\n0\r\n\r\n"}) {
    open();
    const std::string heard = ask(text);
    EXPECT_TRUE(heard.starts_with("HTTP/1.1 400 Bad Request\r\n")) << text << heard;
    EXPECT_TRUE(session->over()) << text;
  }
  open();
  EXPECT_TRUE(ask("GET / HTTP/1.1\r\nA: " + std::string(headers_bytes_max, 'a'))
                  .starts_with("HTTP/1.1 431 Request Header Fields Too Large\r\n"));
  EXPECT_TRUE(session->over());
}

TEST_F(JsonOverHttp1, PagesAreThoseOfThePlainPort) {
  EXPECT_EQ(ask("GET /health HTTP/1.1\r\n\r\n"),
            answer("200 OK", "{\"health\":\"true\",\"reason\":\"\"}\n"));
  const std::string head = ask("HEAD /version HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(head.starts_with("HTTP/1.1 200 OK\r\n") && head.ends_with("\r\n\r\n")) << head;
  EXPECT_TRUE(ask("GET /nothing HTTP/1.1\r\n\r\n").starts_with("HTTP/1.1 404 Not Found\r\n"));
  // Made on another thread.
  std::string metrics = ask("GET /metrics HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(support::eventually([&] { return !(metrics += heard()).empty(); }));
  EXPECT_TRUE(metrics.ends_with("\r\nContent-Length: 5\r\n\r\nup 1\n")) << metrics;
}

TEST_F(JsonOverHttp1, AStreamIsALineForEachMessageInAChunkOfItsOwn) {
  const std::string line = R"({"result":{)" + std::string(header) + R"(,"ID":"1"}})" + "\n";
  std::ostringstream chunk;
  chunk << std::hex << line.size() << "\r\n" << line << "\r\n";
  const std::string head =
      "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n";
  EXPECT_EQ(ask(post("/v3/lease/keepalive", R"({"ID":1} {"ID":"1"})")),
            head + chunk.str() + chunk.str() + "0\r\n\r\n");
  EXPECT_EQ(ask(range_post), answer("200 OK", range_answer())) << "the connection goes on";
  EXPECT_EQ(ask(post("/v3/lease/keepalive", R"({"ID":1)")).substr(0, 24),
            "HTTP/1.1 400 Bad Request");
}

TEST_F(JsonOverHttp1, AStreamIsAnsweredWhileItsClientSpeaks) {
  const std::string part = "8\r\n{\"ID\":1}\r\n";
  const std::string first =
      ask("POST /v3/lease/keepalive HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n" + part);
  EXPECT_TRUE(first.ends_with("\"ID\":\"1\"}}\n\r\n")) << first;
  EXPECT_EQ(session->due(), Instant::never());
  EXPECT_TRUE(ask(part).ends_with("\"ID\":\"1\"}}\n\r\n"));
  EXPECT_EQ(ask("0\r\n\r\n"), "0\r\n\r\n");
  EXPECT_TRUE(session->over()) << "the client was told so in the head";
}

TEST_F(JsonOverHttp1, ALargeAnswerIsMadeAsItIsTaken) {
  value_bytes = 3'000'000;
  std::string heard = ask(range_post);
  EXPECT_TRUE(heard.ends_with("\r\n0\r\n\r\n"));
  EXPECT_GT(heard.size(), 4'000'000U);
  EXPECT_NE(heard.find("Transfer-Encoding: chunked"), std::string::npos);
  // Who cannot read chunks reads until the end.
  heard = ask("POST /v3/kv/range HTTP/1.0\r\nContent-Length: 2\r\n\r\n{}");
  EXPECT_TRUE(heard.ends_with(R"("count":"1"})")) << heard.substr(heard.size() - 50);
  EXPECT_TRUE(session->over());
}

// Method: the request is read on another thread when it is large.
TEST_F(JsonOverHttp1, ALargeRequestIsTakenAndOneBeyondTheLimitIsNot) {
  std::string heard =
      ask(post("/v3/kv/range", R"({"key":"YQ==","x":")" + std::string(1'000'000, 'x') + "\"}",
               "Expect: 100-continue\r\n"),
          100'000);
  const std::string go_on = "HTTP/1.1 100 Continue\r\n\r\n";
  ASSERT_TRUE(support::eventually([&] { return (heard += this->heard()).size() > go_on.size(); }));
  EXPECT_EQ(heard, go_on + answer("200 OK", range_answer()));
  heard = ask("POST /v3/kv/range HTTP/1.1\r\nContent-Length: 99000000\r\n\r\n" +
              std::string(rpc::json_request_bytes_max(limits::grpc_message_bytes_max) + 1, ' '));
  EXPECT_TRUE(heard.starts_with("HTTP/1.1 429 Too Many Requests\r\n")) << heard;
  EXPECT_TRUE(session->over());
}

TEST_F(JsonOverHttp1, RequestsThatAreNotWholeHaveABudget) {
  state.held_bytes_max = 100'000;
  const std::string part =
      "POST /v3/kv/range HTTP/1.1\r\nContent-Length: 99000\r\n\r\n" + std::string(80'000, ' ');
  Http1Session other(ConnectionState{state, nullptr, [] {}}, now);
  other.receive(part, now);
  EXPECT_TRUE(ask(part).starts_with("HTTP/1.1 429 Too Many Requests\r\n"));
  EXPECT_TRUE(session->over());
}

TEST_F(JsonOverHttp1, AStreamKeepsNoBufferOfALargeRequest) {
  const std::string body = R"({"ID":"1")" + std::string(500'000, ' ') + "}";
  EXPECT_FALSE(
      ask("POST /v3/lease/keepalive HTTP/1.1\r\nContent-Length: 600000\r\n\r\n" + body).empty());
  EXPECT_LT(state.held_bytes->load(), 10'000U);
}

TEST_F(JsonOverHttp1, WhoAsksOnWithoutWaitingIsNotListenedTo) {
  pipeline::Done<kv::RangeResponse> waiting;
  service.on_range = [&waiting](auto, auto, auto done) { waiting = std::move(done); };
  EXPECT_EQ(ask(range_post), "");
  EXPECT_TRUE(session->listens());
  std::string many;
  while (many.size() < 20'000) many += post("/v3/kv/range", "[]");
  EXPECT_EQ(ask(many), "");
  EXPECT_FALSE(session->listens());
  waiting(reply(kv::RangeResponse{}));
  EXPECT_FALSE(heard().empty());
  EXPECT_TRUE(session->listens());
}

TEST_F(JsonOverHttp1, ASilentClientIsLeftInTime) {
  ask(range_post.substr(0, 20));
  EXPECT_EQ(session->due(), now + std::chrono::seconds(30));
  ask(range_post.substr(20));
  EXPECT_EQ(session->due(), now + std::chrono::minutes(30));
  for (int i = 0; i < 2; ++i) {
    EXPECT_FALSE(session->over());
    now = session->due();
    session->on_time(now);
  }
  EXPECT_TRUE(session->over());
}

TEST_F(JsonOverHttp1, WhatWasAskedBeforeTheGoodbyeIsServed) {
  pipeline::Done<kv::RangeResponse> waiting;
  service.on_range = [&waiting](auto, auto, auto done) { waiting = std::move(done); };
  ask(range_post);
  session->go_away();
  EXPECT_FALSE(session->over());
  waiting(reply(kv::RangeResponse{}));
  EXPECT_EQ(heard(), answer("200 OK", "{" + std::string(header) + "}", "Connection: close\r\n"));
  EXPECT_TRUE(session->over());
  open();
  session->go_away();
  EXPECT_TRUE(session->over());
}

TEST_F(JsonOverHttp1, ACallThatIsCancelledEndsForItsClient) {
  pipeline::Done<kv::RangeResponse> waiting;
  service.on_range = [&waiting](auto, auto, auto done) { waiting = std::move(done); };
  ask(range_post);
  session->cancel_requests();
  EXPECT_TRUE(heard().starts_with("HTTP/1.1 503 "));
  waiting(reply(kv::RangeResponse{}));
}

// Method: what a client says in a few requests, with some bytes changed, left out or doubled.
TEST_F(JsonOverHttp1, DamagedBytesHurtNobodyButTheirSender) {
  const std::string said = range_post + post("/v3/lease/keepalive", R"({"ID":1}{"ID":2})") +
                           "GET /health HTTP/1.1\r\n\r\n" +
                           "POST /v3/lease/keepalive HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"
                           "8\r\n{\"ID\":1}\r\n0\r\n\r\n" +
                           range_post;
  for (std::uint64_t seed = 1; seed <= 3000; ++seed) {
    open();
    Prng random(seed);
    std::string text = said;
    for (std::uint64_t i = random.below(4); i < 4; ++i) {
      const std::size_t at = random.below(text.size());
      const std::size_t size_bytes = random.below(20);
      if (random.below(2) == 0) {
        text.erase(at, size_bytes);
      } else {
        text.insert(at, said.substr(random.below(said.size()), size_bytes));
      }
    }
    ask(text, 1 + random.below(200));
    session.reset();
    executor.run();
    ASSERT_EQ(executor.holds(), 0U) << seed;
    ASSERT_EQ(state.held_bytes->load(), 0U) << seed;
  }
}

}  // namespace
}  // namespace aspen::net::http
