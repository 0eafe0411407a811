// An informer against scripted lists and watches, step by step, on time that the test moves.
#include "operator/kube/informer.h"

#include <gtest/gtest.h>

#include "tests/operator/kube_client/fakes.h"

namespace aspen::kube {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

class InformerTest : public testing::Test {
 protected:
  InformerTest() {
    informer_ = std::make_unique<Informer>(
        Informer::Ports{world_.api, world_.clock, world_.sleeper, log_, world_.telemetry, Prng(5)},
        store_, Selection{"", "app=aspen", ""}, [this](const Change& change) {
          const char* kind = change.kind == ChangeKind::added      ? "+"
                             : change.kind == ChangeKind::modified ? "~"
                                                                   : "-";
          changes_.push_back(kind + change.object.name().name);
        });
  }
  Duration step() { return informer_->step(never_); }
  void list(const std::string& version, const std::vector<Json>& items) {
    world_.transport.answer(reply_of(200, list_of(version, items)));
  }
  void listed(const std::string& version, const std::vector<Json>& items) {
    list(version, items);
    ASSERT_EQ(step(), Duration{0});
  }
  std::string bookmark(const std::string& version) {
    return event_of("BOOKMARK", {{"kind", "Pod"}, {"metadata", {{"resourceVersion", version}}}});
  }
  std::string error_event(int code, const std::string& message = {}) {
    return event_of("ERROR", {{"kind", "Status"}, {"code", code}, {"message", message}});
  }
  std::string watched_from() {
    return query_of(world_.transport.watched.back(), "resourceVersion");
  }

  World world_;
  NullLog log_;
  Store store_{resources::pods};
  std::vector<std::string> changes_;
  std::unique_ptr<Informer> informer_;
  std::stop_token never_;
};

TEST_F(InformerTest, ListsAndThenWatchesFromThere) {
  EXPECT_FALSE(informer_->status().listed);
  listed("10", {object_of({.name = "a", .version = 3})});
  EXPECT_TRUE(store_.synced("blue"));
  EXPECT_TRUE(informer_->status().listed);
  world_.transport.watch({event_of("ADDED", object_of({.name = "b", .version = 11})),
                          event_of("MODIFIED", object_of({.name = "a", .version = 12})),
                          event_of("DELETED", object_of({.name = "b", .version = 13}))});
  EXPECT_EQ(step(), Duration{0}) << "a proper end after events: watch again at once";
  EXPECT_EQ(changes_, (std::vector<std::string>{"+a", "+b", "~a", "-b"}));
  const KubeRequest& watch = world_.transport.watched[0];
  EXPECT_EQ(query_of(watch, "resourceVersion"), "10");
  EXPECT_EQ(query_of(watch, "allowWatchBookmarks"), "true");
  EXPECT_EQ(query_of(watch, "labelSelector"), "app=aspen");
  const int timeout = std::stoi(query_of(watch, "timeoutSeconds"));
  EXPECT_GE(timeout, 300);
  EXPECT_LE(timeout, 600);
  world_.transport.watch({});
  step();
  EXPECT_EQ(watched_from(), "13");
  EXPECT_EQ(world_.telemetry.value("aspen_operator_cache_objects resource=pods"), 1);
  EXPECT_EQ(world_.telemetry.value("aspen_operator_watch_restarts_total resource=pods"), 2);
}

TEST_F(InformerTest, BookmarksMoveTheVersionAlone) {
  listed("10", {object_of({.name = "a", .version = 3})});
  world_.transport.watch({bookmark("50")});
  EXPECT_EQ(step(), Duration{0});
  EXPECT_EQ(changes_, std::vector<std::string>{"+a"});
  EXPECT_TRUE(store_.has_reached("blue", "50"));
  world_.transport.watch({});
  step();
  EXPECT_EQ(watched_from(), "50");
}

// Goal: no alarm over a kind of which there is no news, where the server sends no bookmarks.
TEST_F(InformerTest, AQuietWatchThatIsRenewedIsNews) {
  listed("10", {});
  const std::string gauge = "aspen_operator_watch_last_event_timestamp_seconds resource=pods";
  const auto began = world_.telemetry.value(gauge);
  world_.clock.advance(minutes(2));
  world_.transport.watch({""}, fail(Code::timed_out, "nothing came"));
  step();
  EXPECT_EQ(world_.telemetry.value(gauge), began + 120);
  world_.clock.advance(minutes(2));
  world_.transport.watch({}, fail(Code::timed_out, "nothing came"));
  step();
  EXPECT_EQ(world_.telemetry.value(gauge), began + 120) << "the server did not answer";
}

// Without it, a server that ends each watch at once would be asked without a pause.
TEST_F(InformerTest, AWatchThatEndsAtOnceAndEmptyIsNotRepeatedAtOnce) {
  listed("10", {});
  Duration waited{0};
  for (int i = 0; i < 12; ++i) {
    world_.transport.watch({});
    waited += step();
  }
  EXPECT_GT(waited, Duration(seconds(30)));
  world_.transport.streams.emplace_back(
      [this](const KubeRequest&, const ScriptedTransport::Take&) -> Result<KubeReply> {
        world_.clock.advance(minutes(5));
        return reply_of(200);
      });
  EXPECT_EQ(step(), Duration{0});
  world_.transport.watch({});
  EXPECT_LT(step(), Duration(milliseconds(800))) << "minutes of health begin anew";
}

TEST_F(InformerTest, AForgottenVersionListsAnewAndNoticesWhatWent) {
  const std::vector<Json> before{object_of({.name = "a", .version = 1}),
                                 object_of({.name = "b", .version = 2})};
  for (const bool in_stream : {true, false}) {
    SCOPED_TRACE(in_stream);
    world_.transport.sent.clear();
    listed("10", before);
    if (in_stream) {
      world_.transport.watch({bookmark("11"), error_event(410)});
    } else {
      world_.transport.watch({}, status_of(410, "Expired"));
    }
    EXPECT_LT(step(), Duration(seconds(2)));
    EXPECT_TRUE(store_.synced("blue")) << "an old cache is better than none";
    changes_.clear();
    listed("90", {object_of({.name = "b", .version = 2}), object_of({.name = "c", .version = 80})});
    EXPECT_EQ(changes_, (std::vector<std::string>{"-a", "+c"}));
    // As it was, for the other way.
    world_.transport.watch({error_event(410)});
    step();
  }
}

TEST_F(InformerTest, WaitsAsLongAsTheServerAsks) {
  KubeReply busy = status_of(429);
  busy.retry_after = seconds(20);
  world_.transport.answer(busy);
  Duration wait = step();
  EXPECT_GE(wait, Duration(seconds(18)));
  EXPECT_LE(wait, Duration(seconds(22)));
  listed("10", {});
  busy.status = 503;
  world_.transport.watch({}, busy);
  wait = step();
  EXPECT_GE(wait, Duration(seconds(18)));
  const Json status = {{"kind", "Status"}, {"code", 429}, {"details", {{"retryAfterSeconds", 40}}}};
  world_.transport.watch({event_of("ERROR", status)});
  wait = step();
  EXPECT_GE(wait, Duration(seconds(36)));
  EXPECT_LE(wait, Duration(seconds(44)));
  world_.transport.watch({});
  step();
  EXPECT_EQ(watched_from(), "10") << "none of that made a list necessary";
}

TEST_F(InformerTest, AServerBehindTheVersionIsAskedAgainSoon) {
  listed("10", {});
  world_.transport.watch({error_event(500, "Too large resource version: 10, current: 8")});
  EXPECT_EQ(step(), Duration(seconds(1)));
  world_.transport.watch({});
  step();
  EXPECT_EQ(watched_from(), "10");
}

TEST_F(InformerTest, MissingRightsAreToldAndTriedSlowly) {
  world_.transport.answer(status_of(403, "Forbidden"));
  EXPECT_GE(step(), Duration(seconds(25)));
  ASSERT_TRUE(informer_->status().error);
  EXPECT_EQ(informer_->status().error->kind, ApiErrorKind::forbidden);
  EXPECT_FALSE(store_.synced("blue"));
  listed("10", {});
  EXPECT_FALSE(informer_->status().error);
}

// A watch may be silent for a minute, in which the right would still seem to be missing.
TEST_F(InformerTest, ARightThatWasTakenAwayIsBackWithTheNextList) {
  listed("10", {});
  world_.transport.watch({}, status_of(403, "Forbidden"));
  EXPECT_GE(step(), Duration(seconds(25)));
  EXPECT_TRUE(informer_->status().error);
  listed("11", {});
  EXPECT_FALSE(informer_->status().error);
}

TEST_F(InformerTest, ABrokenConnectionGoesOnWhereItWas) {
  listed("10", {});
  for (const Code code : {Code::connection_lost, Code::timed_out, Code::unavailable}) {
    world_.transport.watch({bookmark("11")}, fail(code, "cut"));
    step();
    EXPECT_TRUE(informer_->status().error);
    EXPECT_EQ(store_.size(), 0U);
  }
  world_.transport.watch({bookmark("12")});
  step();
  EXPECT_EQ(watched_from(), "11");
  EXPECT_FALSE(informer_->status().error);
  EXPECT_EQ(world_.transport.sent.size(), 1U) << "one list was enough";
}

TEST_F(InformerTest, BackOffGrowsWhileTheServerIsAway) {
  Duration waited{0};
  for (int i = 0; i < 20; ++i) {
    world_.transport.answer(Error{Code::unavailable, "refused"});
    const Duration wait = step();
    EXPECT_LE(wait, Duration(seconds(30)));
    waited += wait;
    world_.clock.advance(wait);
  }
  EXPECT_GT(waited, Duration(minutes(2)));
}

TEST_F(InformerTest, WhatIsNoEventListsAnew) {
  listed("10", {});
  for (const char* line : {"not json", "{\"type\":\"ADDED\"}", "[1]", "{\"object\":{}}",
                           "{\"type\":\"ADDED\",\"object\":7}", "\"text\""}) {
    SCOPED_TRACE(line);
    world_.transport.watch({bookmark("11"), line, bookmark("99")});
    step();
    listed("20", {});
  }
  EXPECT_EQ(world_.telemetry.value("aspen_operator_watch_malformed_total resource=pods"), 6);
  EXPECT_FALSE(store_.has_reached("blue", "21")) << "what follows such a line is not believed";
}

TEST_F(InformerTest, EventsOutOfOrderDoNotGoBack) {
  listed("10", {object_of({.name = "a", .version = 9})});
  world_.transport.watch({event_of("MODIFIED", object_of({.name = "a", .version = 15})),
                          event_of("MODIFIED", object_of({.name = "a", .version = 12}))});
  step();
  EXPECT_EQ(changes_, (std::vector<std::string>{"+a", "~a"}));
  EXPECT_EQ(store_.find({"blue", "a"})->at("metadata").at("resourceVersion"), "15");
}

TEST_F(InformerTest, RunsUntilStopped) {
  std::stop_source source;
  list("10", {});
  world_.transport.watch({}, fail(Code::connection_lost, "cut"));
  world_.sleeper.after = [&source] { source.request_stop(); };
  informer_->run(source.get_token());
  EXPECT_EQ(world_.transport.watched.size(), 1U);
  EXPECT_EQ(world_.sleeper.slept.size(), 1U);
}

}  // namespace
}  // namespace aspen::kube
