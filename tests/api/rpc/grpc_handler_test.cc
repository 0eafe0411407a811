// What a connection may do and what it gets, without a socket.
#include <zlib.h>

#include <algorithm>

#include "node/auth/errors.h"
#include "node/base/limits.h"
#include "node/base/prng.h"
#include "node/replica/errors.h"
#include "tests/api/rpc/session_fixture.h"

namespace aspen::net::http {
namespace {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;

std::string gzip(const std::string& text) {
  z_stream stream{};
  ::deflateInit2(&stream, Z_BEST_COMPRESSION, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY);
  std::string packed(::deflateBound(&stream, text.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  EXPECT_EQ(::deflate(&stream, Z_FINISH), Z_STREAM_END);
  packed.resize(stream.total_out);
  ::deflateEnd(&stream);
  return packed;
}

class SessionTest : public SessionFixture {};

// ---- calls

TEST_F(SessionTest, ACallIsAnsweredWhereverItsBytesAreCut) {
  for (const std::size_t step : {SIZE_MAX, std::size_t{1}, std::size_t{7}}) {
    const std::int32_t stream = client->ask(range_path, range_request("k"));
    exchange(step);
    EXPECT_EQ(key_in(answer(stream)), "k") << step;
    EXPECT_EQ(answer(stream).field(":status"), "200");
    EXPECT_EQ(answer(stream).field("content-type"), "application/grpc");
    EXPECT_EQ(answer(stream).status(), "0");
    EXPECT_TRUE(answer(stream).ended);
  }
  EXPECT_EQ(keys.size(), 3U);
}

TEST_F(SessionTest, AnUnavailableMemberResetsTheRangeStreamOfAGoClient) {
  const auto refused_by = [this](const Error& error, const std::string& agent) {
    service.on_range_part = [error](const auto&, const auto&, const auto& done) {
      done(refusal<kv::RangeResponse>(error));
    };
    const std::int32_t stream = client->ask("/etcdserverpb.KV/RangeStream", range_request("k"),
                                            true, {{"user-agent", agent}});
    exchange();
    return answer(stream);
  };
  EXPECT_EQ(refused_by(replica::error_no_leader, "grpc-go/1.85.0").reset, NGHTTP2_REFUSED_STREAM);
  EXPECT_EQ(refused_by(replica::error_no_leader, "grpc-go/1.85.0").status(), "14") << "its retry";
  for (const Error& error :
       {replica::error_disk_lost, replica::error_no_leader, replica::error_stale}) {
    EXPECT_EQ(refused_by(error, "grpc-go/1.85.0").reset, NGHTTP2_REFUSED_STREAM) << error.what;
    EXPECT_EQ(refused_by(error, "grpc-java/1.70.0").status(), "14") << error.what;
  }
  EXPECT_EQ(refused_by(auth::errors::permission_denied, "grpc-go/1.85.0").status(), "7");
}

TEST_F(SessionTest, ARefusalIsOneHeadWithItsTextEscaped) {
  service.on_range = [](auto, auto, auto done) {
    done(refusal<kv::RangeResponse>({Code::invalid_argument, "etcdserver: 100% wr\xc3\xb6ng"}));
  };
  const std::int32_t stream = client->ask(range_path, range_request("k"));
  exchange();
  EXPECT_EQ(answer(stream).status(), "3");
  EXPECT_EQ(answer(stream).field("grpc-message"), "etcdserver: 100%25 wr%C3%B6ng");
  EXPECT_EQ(answer(stream).field("aspen-code"), "invalid_argument");
  EXPECT_EQ(answer(stream).body, "");
}

TEST_F(SessionTest, ARefusalCarriesItsReason) {
  service.on_range = [](auto, auto, auto done) {
    done(refusal<kv::RangeResponse>(auth::errors::user_empty));
  };
  const std::int32_t stream = client->ask(range_path, range_request("k"));
  exchange();
  EXPECT_EQ(answer(stream).field("aspen-reason"), "login_required");
}

TEST_F(SessionTest, WhatNobodyServesIsUnimplemented) {
  const std::int32_t unknown = client->ask("/etcdserverpb.KV/Nothing", range_request("k"));
  const std::int32_t twice = client->ask(range_path, range_request("a") + range_request("b"));
  const std::int32_t none = client->ask(range_path, "");
  exchange();
  for (const std::int32_t stream : {unknown, twice, none}) {
    EXPECT_EQ(answer(stream).status(), "12") << stream;
  }
}

TEST_F(SessionTest, WhoDoesNotSpeakGrpcIsAnsweredInHttp) {
  const FieldMap json{{"content-type", "application/json"}};
  const std::int32_t good = client->ask("/v3/kv/range", R"({"key":"aw=="})", true, json);
  const std::int32_t renewals =
      client->ask("/v3/lease/keepalive", R"({"ID":1}{"ID":2})", true, json);
  const std::int32_t unknown = client->ask(range_path, "{}", true, json);
  const std::int32_t get = client->ask("/", "", true, {{":method", "GET"}});
  exchange(5);
  EXPECT_EQ(answer(good).field(":status"), "200");
  EXPECT_EQ(answer(good).field("content-length"), std::to_string(answer(good).body.size()));
  EXPECT_NE(answer(good).body.find(R"("kvs":[{"key":"aw==")"), std::string::npos);
  EXPECT_EQ(renewed, (std::vector<kv::LeaseId>{1, 2}));
  EXPECT_EQ(std::ranges::count(answer(renewals).body, '\n'), 2);
  EXPECT_EQ(answer(unknown).field(":status"), "404");
  EXPECT_EQ(answer(get).field(":status"), "404");
  for (const std::int32_t stream : {good, renewals, unknown, get}) {
    EXPECT_TRUE(answer(stream).ended) << stream;
  }
}

TEST_F(SessionTest, ALargeAnswerInJsonWaitsForItsReader) {
  open(65'535, false);
  value_bytes = 300'000;
  const std::int32_t stream = client->ask("/v3/kv/range", R"({"key":"aw=="})", true,
                                          {{"content-type", "application/json"}});
  exchange();
  EXPECT_EQ(answer(stream).body.size(), 65'535U);
  ::nghttp2_submit_window_update(client->http, NGHTTP2_FLAG_NONE, stream, 500'000);
  exchange();
  EXPECT_TRUE(answer(stream).body.ends_with("}]}"));
  EXPECT_TRUE(answer(stream).ended);
}

// Goal: nothing of its request or of its answer stays for ever.
TEST_F(SessionTest, WhoLeavesOffInTheMiddleOfJsonIsGivenUp) {
  const FieldMap json{{"content-type", "application/json"}};
  open(65'535, false);
  value_bytes = 300'000;
  const std::int32_t unread = client->ask("/v3/kv/range", R"({"key":"aw=="})", true, json);
  const std::int32_t unsaid = client->ask("/v3/kv/range", "{", false, json);
  exchange();
  for (int i = 0; i < 2; ++i) {
    now = now + minutes(1);
    session->on_time(now);
    exchange();
  }
  for (const std::int32_t stream : {unread, unsaid}) {
    EXPECT_EQ(answer(stream).reset, NGHTTP2_CANCEL) << stream;
  }
}

TEST_F(SessionTest, MessagesMayBePackedByGzipAlone) {
  const std::string packed =
      framed(gzip(range_request("k").substr(rpc::message_prefix_bytes)), true);
  const std::int32_t good = client->ask(range_path, packed, true, {{"grpc-encoding", "gzip"}});
  const std::int32_t unknown = client->ask(range_path, packed, true, {{"grpc-encoding", "zstd"}});
  const std::int32_t unsaid = client->ask(range_path, packed);
  const std::int32_t damaged =
      client->ask(range_path, framed("no gzip", true), true, {{"grpc-encoding", "gzip"}});
  exchange();
  EXPECT_EQ(key_in(answer(good)), "k");
  EXPECT_EQ(answer(unknown).status(), "12");
  EXPECT_EQ(answer(unknown).field("grpc-accept-encoding"), "identity,gzip");
  EXPECT_EQ(answer(unsaid).status(), "13");
  EXPECT_EQ(answer(damaged).status(), "13");
}

TEST_F(SessionTest, AGzipMessageIsAllOfItsMembers) {
  const std::string key(10'000, 'k');
  const std::string plain = range_request(key).substr(rpc::message_prefix_bytes);
  const auto send = [this](const std::string& packed) {
    return client->ask(range_path, framed(packed, true), true, {{"grpc-encoding", "gzip"}});
  };
  const std::string rest = gzip(plain.substr(4096));
  const std::int32_t split = send(gzip("") + gzip(plain.substr(0, 4096)) + rest + gzip(""));
  const std::int32_t junk = send(gzip(plain) + "junk");
  const std::int32_t cut = send(gzip(plain) + rest.substr(0, rest.size() - 1));
  const std::string half = gzip(std::string(limits::grpc_message_bytes_max / 2 + 1, '\0'));
  const std::int32_t large = send(half + half);
  exchange();
  EXPECT_EQ(key_in(answer(split)), key);
  EXPECT_EQ(answer(junk).status(), "13");
  EXPECT_EQ(answer(cut).status(), "13");
  EXPECT_EQ(answer(large).status(), "8");
}

TEST_F(SessionTest, AMessageBeyondTheLimitIsRefusedBeforeItIsThere) {
  std::string length = framed(std::string(limits::grpc_message_bytes_max + 1, 'x'));
  const std::int32_t large = client->ask(range_path, length.substr(0, 9), false);
  const std::string zeros(limits::grpc_message_bytes_max + 1, '\0');
  const std::int32_t unpacked =
      client->ask(range_path, framed(gzip(zeros), true), true, {{"grpc-encoding", "gzip"}});
  exchange();
  EXPECT_EQ(answer(large).status(), "8");
  EXPECT_EQ(answer(large).reset, NGHTTP2_NO_ERROR) << "the client should send no more";
  EXPECT_EQ(answer(unpacked).status(), "8");
}

TEST_F(SessionTest, MetadataIsBounded) {
  const std::int32_t stream = client->ask(range_path, range_request("k"), true,
                                          {{"token", std::string(headers_bytes_max, 't')}});
  exchange();
  EXPECT_EQ(answer(stream).status(), "8");
  EXPECT_TRUE(keys.empty());
}

TEST_F(SessionTest, RequestsThatAreNotWholeHaveABudget) {
  state.held_bytes_max = 150'000;
  const std::string part = framed(std::string(90'000, 'x')).substr(0, 80'000);
  const std::int32_t first = client->ask(range_path, part, false);
  exchange();
  const std::int32_t second = client->ask(range_path, part, false);
  exchange();
  EXPECT_FALSE(answer(first).ended);
  EXPECT_EQ(answer(second).status(), "8");
  const std::int32_t small = client->ask(range_path, range_request("k"));
  exchange();
  EXPECT_EQ(answer(small).status(), "0");
}

TEST_F(SessionTest, AShortageOfMemoryEndsNoWatchForGood) {
  constexpr const char* watch_path = "/etcdserverpb.Watch/Watch";
  pipeline::Done<std::shared_ptr<WatchStream>> opening;
  service.on_watch = [&opening](const auto&, auto done) { opening = std::move(done); };
  const std::int32_t open = client->ask(watch_path, "", false);
  client->ask(range_path, framed(std::string(90'000, 'x')).substr(0, 80'000), false);
  exchange();
  state.held_bytes_max = 50'000;
  etcdserverpb::WatchRequest progress;
  progress.mutable_progress_request();
  client->say(open, framed(progress.SerializeAsString()));
  const std::int32_t late = client->ask(watch_path, "", false);
  exchange();
  EXPECT_FALSE(answer(open).ended);
  EXPECT_EQ(answer(late).status(), "14");
  state.held_bytes_max = SIZE_MAX;
  opening(refusal<std::shared_ptr<WatchStream>>({Code::overloaded}));
  exchange();
  EXPECT_EQ(answer(open).status(), "14");
}

TEST_F(SessionTest, RenewalsGoOnWhileTheMemberIsBehind) {
  service.on_watch = [](const auto&, const auto& done) {
    done(refusal<std::shared_ptr<WatchStream>>(replica::error_fallen_behind));
  };
  const std::int32_t stream = client->ask(renew_path, renewal(1), false, {{"hasleader", "true"}});
  exchange();
  EXPECT_FALSE(answer(stream).ended);
  EXPECT_EQ(renewed, std::vector<kv::LeaseId>{1});
}

// ---- time

TEST_F(SessionTest, TheClientsTimeBoundsTheCall) {
  const std::int32_t good =
      client->ask(range_path, range_request("k"), true, {{"grpc-timeout", "1500m"}});
  const std::int32_t odd =
      client->ask(range_path, range_request("k"), true, {{"grpc-timeout", "soon"}});
  exchange();
  EXPECT_EQ(answer(good).status(), "0");
  EXPECT_LT(deadline, clock.now() + seconds(2));
  EXPECT_EQ(answer(odd).status(), "13");
}

TEST_F(SessionTest, ACallEndsWithItsTimeThoughNobodyEndsIt) {
  pipeline::Done<kv::RangeResponse> waiting;
  service.on_range = [&waiting](auto, auto, auto done) { waiting = std::move(done); };
  const std::int32_t stream =
      client->ask(range_path, range_request("k"), true, {{"grpc-timeout", "5S"}});
  exchange();
  EXPECT_EQ(session->due(), now + seconds(6));
  now = now + seconds(6);
  session->on_time(now);
  exchange();
  EXPECT_EQ(answer(stream).reset, NGHTTP2_CANCEL);
  EXPECT_EQ(executor.holds(), 0U);
  waiting(reply(kv::RangeResponse{}));
}

TEST_F(SessionTest, AnIdleClientIsSentElsewhereAfterHalfAnHour) {
  client->ask(range_path, range_request("k"));
  exchange();
  now = now + minutes(30);
  ASSERT_LE(session->due(), now);
  session->on_time(now);
  exchange();
  // With nothing to ask, this client hears the first farewell alone.
  ASSERT_EQ(client->farewells.size(), 1U);
  EXPECT_EQ(client->farewells.back().code, NGHTTP2_NO_ERROR);
  EXPECT_TRUE(session->over());
}

TEST_F(SessionTest, AClientThatAnswersNoPingIsGivenUp) {
  client->ask(renew_path, renewal(1), false);
  exchange();
  now = now + hours(2);
  session->on_time(now);
  EXPECT_FALSE(session->over());
  EXPECT_EQ(session->due(), now + seconds(20));
  now = now + seconds(20);
  session->on_time(now);
  EXPECT_TRUE(session->over());
}

// ---- cancellation

TEST_F(SessionTest, AnAnswerForWhoHasGoneIsDropped) {
  pipeline::Done<kv::RangeResponse> waiting;
  service.on_range = [&waiting](auto, auto, auto done) { waiting = std::move(done); };
  const std::int32_t stream = client->ask(range_path, range_request("k"));
  exchange();
  client->cancel(stream);
  exchange();
  EXPECT_EQ(executor.holds(), 0U);
  waiting(reply(kv::RangeResponse{}));
  EXPECT_TRUE(executor.idle());
}

// ---- streams and windows

TEST_F(SessionTest, AStreamIsAnsweredInOrderAndEndsWithItsClient) {
  const std::int32_t stream = client->ask(renew_path, renewal(1) + renewal(2), false);
  exchange(3);
  client->say(stream, renewal(3), true);
  exchange(3);
  EXPECT_EQ(renewed, (std::vector<kv::LeaseId>{1, 2, 3}));
  EXPECT_EQ(answer(stream).status(), "0");
}

TEST_F(SessionTest, WhatAServiceHasNotAskedForFillsTheClientsWindow) {
  std::vector<pipeline::Done<kv::LeaseRenewal>> waiting;
  service.on_renew_lease = [&waiting](auto, auto, auto done) {
    waiting.push_back(std::move(done));
  };
  std::string many;
  while (many.size() < 3'000'000) many += renewal(1);
  client->ask(renew_path, many, false);
  exchange();
  const std::size_t held = state.held_bytes->load();
  const std::size_t of_renewals = 512 * waiting.size();
  EXPECT_GT(held, of_renewals + 500'000U);
  EXPECT_LE(held, of_renewals + 1'100'000U);
  while (state.held_bytes->load() > 10'000) {
    ASSERT_FALSE(waiting.empty());
    for (const auto& done : std::exchange(waiting, {})) done(reply(kv::LeaseRenewal{}));
    exchange();
  }
}

// Method: its windows stay full, as nobody reads what came.
TEST_F(SessionTest, WhoDoesNotReadBlocksItselfAlone) {
  open(65'535, false);
  value_bytes = 300'000;
  const std::int32_t large = client->ask(range_path, range_request("large"));
  exchange();
  EXPECT_EQ(answer(large).body.size(), 65'535U);
  value_bytes = 1;
  const std::int32_t small = client->ask(range_path, range_request("small"));
  exchange();
  EXPECT_EQ(answer(small).status(), "0");
  EXPECT_FALSE(answer(large).ended);
  ::nghttp2_submit_window_update(client->http, NGHTTP2_FLAG_NONE, large, 300'000);
  exchange();
  EXPECT_EQ(key_in(answer(large)), "large");
}

// ---- those who ask too much

TEST_F(SessionTest, WhoPingsTooOftenIsSentAway) {
  for (int i = 0; i < 3; ++i) {
    client->ping();
    exchange();
    EXPECT_TRUE(client->farewells.empty()) << i;
  }
  client->ping();
  exchange();
  EXPECT_TRUE(sent_away_for("too_many_pings"));
  EXPECT_TRUE(session->over());
}

TEST_F(SessionTest, PingsOfACallEveryFiveSecondsAreWelcome) {
  client->ask(renew_path, renewal(1), false);
  for (int i = 0; i < 20; ++i) {
    now = now + seconds(5);
    client->ping();
    exchange();
  }
  EXPECT_TRUE(client->farewells.empty());
}

TEST_F(SessionTest, WhoFloodsWithFramesThatAskForNothingIsSentAway) {
  exchange();
  for (int i = 0; i < 1100 && !session->over(); ++i) {
    ::nghttp2_submit_settings(client->http, NGHTTP2_FLAG_NONE, nullptr, 0);
    exchange();
  }
  EXPECT_TRUE(sent_away_for("too_many_idle_frames"));
}

TEST_F(SessionTest, WhoTakesBackCallsWithoutEndIsSentAway) {
  service.on_range = [](auto, auto, auto done) {
    done(refusal<kv::RangeResponse>({Code::overloaded}));
  };
  for (int i = 0; i < 20'000 && !session->over(); ++i) {
    const std::int32_t stream = client->ask(range_path, "", false);
    const std::string head = client->produce();
    client->cancel(stream);
    session->receive(head + client->produce(), now);
    std::string answered;
    static_cast<void>(session->produce(answered, SIZE_MAX));
  }
  EXPECT_TRUE(session->over());
}

TEST_F(SessionTest, NonsenseEndsTheConnection) {
  session->receive("GET / HTTP/1.1\r\nHost: a\r\n\r\n", now);
  EXPECT_TRUE(session->over());
  open();
  exchange();
  session->receive(std::string(100, '\xff'), now);
  std::string answered;
  static_cast<void>(session->produce(answered, SIZE_MAX));
  EXPECT_TRUE(session->over());
}

// Method: what a client says in a few calls, with some bytes changed, left out or doubled.
TEST_F(SessionTest, DamagedBytesHurtNobodyButTheirSender) {
  constexpr std::uint64_t rounds = 3000;
  for (std::uint64_t seed = 1; seed <= rounds; ++seed) {
    open();
    client->ask(range_path, range_request("k"));
    const std::int32_t stream =
        client->ask(renew_path, renewal(1), false, {{"grpc-timeout", "1S"}});
    const std::int32_t packed =
        client->ask(range_path, framed(gzip("k"), true), false, {{"grpc-encoding", "gzip"}});
    std::string said = client->produce();
    client->say(stream, renewal(2), true);
    client->cancel(packed);
    said += client->produce();
    Prng random(seed);
    constexpr std::size_t preface_bytes = 24;
    for (std::uint64_t i = random.below(4); i < 4; ++i) {
      const std::size_t at = preface_bytes + random.below(said.size() - preface_bytes);
      const std::size_t size_bytes = std::min<std::size_t>(random.below(20), said.size() - at);
      switch (random.below(3)) {
        case 0:
          said[at] = static_cast<char>(random.below(256));
          break;
        case 1:
          said.erase(at, size_bytes);
          break;
        default:
          said.insert(at, said.substr(at, size_bytes));
      }
    }
    for (std::size_t at = 0; at < said.size();) {
      const std::size_t step = 1 + random.below(200);
      session->receive(std::string_view(said).substr(at, step), now);
      at += step;
      executor.run();
      std::string answered;
      static_cast<void>(session->produce(answered, SIZE_MAX));
    }
    session.reset();
    executor.run();
    ASSERT_EQ(executor.holds(), 0U) << seed;
    ASSERT_EQ(state.held_bytes->load(), 0U) << seed;
  }
}

// ---- the end

TEST_F(SessionTest, WhatWasAskedBeforeTheGoodbyeIsServed) {
  pipeline::Done<kv::RangeResponse> waiting;
  service.on_range = [&waiting](auto, auto, auto done) { waiting = std::move(done); };
  const std::int32_t stream = client->ask(range_path, range_request("k"));
  exchange();
  session->go_away();
  exchange();
  EXPECT_EQ(client->farewells.size(), 2U) << "one before it can know, one when it does";
  EXPECT_FALSE(session->over());
  waiting(reply(kv::RangeResponse{}));
  exchange();
  EXPECT_EQ(answer(stream).status(), "0");
  EXPECT_TRUE(session->over());
}

TEST_F(SessionTest, WhoIsRefusedForGoodIsSentElsewhere) {
  service.on_range = [](auto, auto, auto done) {
    done(refusal<kv::RangeResponse>({Code::no_leader}));
  };
  client->ask(range_path, range_request("k"));
  exchange();
  EXPECT_TRUE(client->farewells.empty()) << "a leader may come";
  service.on_range = [](auto, auto, auto done) {
    done(refusal<kv::RangeResponse>({Code::shutting_down, "etcdserver: it was removed"}));
  };
  const std::int32_t stream = client->ask(range_path, range_request("k"));
  exchange();
  EXPECT_EQ(answer(stream).field("grpc-message"), "etcdserver: it was removed");
  EXPECT_FALSE(client->farewells.empty());
}

// Goal: a client that sleeps does not hold up the stop.
TEST_F(SessionTest, WhoDoesNotAnswerTheGoodbyeIsLeftAfterASecond) {
  exchange();
  session->go_away();
  std::string unread;
  static_cast<void>(session->produce(unread, SIZE_MAX));
  EXPECT_FALSE(session->over());
  now = now + seconds(1);
  ASSERT_LE(session->due(), now);
  session->on_time(now);
  static_cast<void>(session->produce(unread, SIZE_MAX));
  EXPECT_TRUE(session->over());
}

TEST_F(SessionTest, CallsThatAreCancelledEndForTheirClients) {
  pipeline::Done<kv::RangeResponse> waiting;
  service.on_range = [&waiting](auto, auto, auto done) { waiting = std::move(done); };
  const std::int32_t whole = client->ask(range_path, range_request("k"));
  const std::int32_t part = client->ask(range_path, "", false);
  const std::int32_t stream = client->ask(renew_path, "", false);
  exchange();
  session->cancel_requests();
  exchange();
  for (const std::int32_t each : {whole, part, stream}) {
    EXPECT_TRUE(answer(each).ended) << each;
    EXPECT_NE(answer(each).status(), "0") << each;
  }
  waiting(reply(kv::RangeResponse{}));
}

}  // namespace
}  // namespace aspen::net::http
