#include "operator/kube/event_recorder.h"

#include <gtest/gtest.h>

#include <string>

#include "node/base/limits.h"
#include "tests/operator/kube_client/fakes.h"

namespace aspen::kube {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;

class EventRecorderTest : public testing::Test {
 protected:
  EventRecorderTest() {
    world_.transport.always = [this](const KubeRequest& request) -> Result<KubeReply> {
      if (away_) return fail(Code::unavailable, "refused");
      return request.method == KubeMethod::post ? reply_of(create_status_)
                                                : reply_of(patch_status_);
    };
  }
  Event event(const std::string& note, const std::string& uid = "u1") {
    Event out;
    out.reason = "MemberAdded";
    out.action = "AddMember";
    out.note = note;
    out.regarding = ObjectReference::of(object_of({.name = "c", .version = 7, .uid = uid}));
    return out;
  }
  const std::vector<KubeRequest>& sent() { return world_.transport.sent; }
  double dropped() { return world_.telemetry.value("aspen_operator_events_dropped_total"); }

  World world_;
  NullLog log_;
  bool away_ = false;
  int create_status_ = 201;
  int patch_status_ = 200;
  EventRecorder recorder_{EventRecorder::Ports{world_.api, world_.clock, world_.sleeper, log_,
                                               world_.telemetry, Prng(9)},
                          "aspen-operator-0_1234"};
  std::stop_token never_;
};

TEST_F(EventRecorderTest, WritesWhatTheApiWants) {
  recorder_.record(event("c-1 was added"));
  EXPECT_TRUE(sent().empty()) << "nobody waits for it";
  EXPECT_TRUE(recorder_.flush(never_));
  ASSERT_EQ(sent().size(), 1U);
  EXPECT_EQ(sent()[0].path, "/apis/events.k8s.io/v1/namespaces/blue/events");
  const Json body = Json::parse(sent()[0].body);
  EXPECT_EQ(body.at("type"), "Normal");
  EXPECT_EQ(body.at("reason"), "MemberAdded");
  EXPECT_EQ(body.at("action"), "AddMember");
  EXPECT_EQ(body.at("note"), "c-1 was added");
  EXPECT_EQ(body.at("reportingController"), "aspen.io/operator");
  EXPECT_EQ(body.at("reportingInstance"), "aspen-operator-0_1234");
  EXPECT_EQ(body.at("regarding"), (Json{{"apiVersion", "v1"},
                                        {"kind", "Pod"},
                                        {"namespace", "blue"},
                                        {"name", "c"},
                                        {"uid", "u1"},
                                        {"resourceVersion", "7"}}));
  EXPECT_EQ(body.at("eventTime").get<std::string>().size(),
            std::string("2026-11-25T10:05:05.123456Z").size());
  EXPECT_TRUE(body.at("metadata").at("name").get<std::string>().starts_with("c."));
}

TEST_F(EventRecorderTest, TheSameAgainBecomesASeries) {
  for (int i = 0; i < 5; ++i) {
    recorder_.record(event("same"));
    world_.clock.advance(seconds(10));
  }
  recorder_.flush(never_);
  ASSERT_EQ(sent().size(), 2U) << "one event, and the second occurrence";
  EXPECT_EQ(sent()[1].method, KubeMethod::patch);
  EXPECT_EQ(Json::parse(sent()[1].body).at("series").at("count"), 2);
  world_.clock.advance(minutes(7));
  recorder_.flush(never_);
  ASSERT_EQ(sent().size(), 3U) << "quiet for six minutes: the last count";
  EXPECT_EQ(Json::parse(sent()[2].body).at("series").at("count"), 5);
  recorder_.record(event("same"));
  recorder_.flush(never_);
  ASSERT_EQ(sent().size(), 4U);
  EXPECT_EQ(sent()[3].method, KubeMethod::post) << "the series has ended";
}

TEST_F(EventRecorderTest, ALongSeriesIsRefreshedNowAndThen) {
  for (int i = 0; i < 40; ++i) {
    recorder_.record(event("same"));
    recorder_.flush(never_);
    world_.clock.advance(minutes(1));
  }
  EXPECT_EQ(sent().size(), 3U) << "created, second occurrence, one refresh in 40 minutes";
}

TEST_F(EventRecorderTest, OneObjectMayNotFloodTheServer) {
  for (int i = 0; i < 150; ++i) recorder_.record(event("number " + std::to_string(i)));
  recorder_.record(event("another object", "u2"));
  Event warning = event("what matters");
  warning.type = EventType::warning;
  recorder_.record(warning);
  recorder_.flush(never_);
  // What waits for its turn lets time pass, in which one more is admitted now and then.
  EXPECT_NEAR(static_cast<double>(sent().size()), 102, 2);
  EXPECT_NEAR(dropped(), 50, 2);
  EXPECT_NE(sent().back().body.find("what matters"), std::string::npos);
  const std::size_t before = sent().size();
  world_.clock.advance(std::chrono::seconds(11));
  recorder_.record(event("later"));
  recorder_.flush(never_);
  EXPECT_EQ(sent().size(), before + 1);
}

TEST_F(EventRecorderTest, WhatDoesNotReachTheServerIsKept) {
  away_ = true;
  recorder_.record(event("first"));
  recorder_.record(event("second"));
  EXPECT_FALSE(recorder_.flush(never_));
  EXPECT_EQ(sent().size(), 1U) << "the others would fail as well";
  const std::string name = Json::parse(sent()[0].body).at("metadata").at("name");
  for (int i = 0; i < 30; ++i) EXPECT_FALSE(recorder_.flush(never_));
  EXPECT_EQ(dropped(), 0) << "a failed try is no part of a burst";
  world_.transport.sent.clear();
  away_ = false;
  EXPECT_TRUE(recorder_.flush(never_));
  ASSERT_EQ(sent().size(), 2U);
  EXPECT_EQ(Json::parse(sent()[0].body).at("metadata").at("name"), name)
      << "a second try makes no second event";
  EXPECT_EQ(dropped(), 0);
}

TEST_F(EventRecorderTest, WhatExistsAlreadyWasWritten) {
  create_status_ = 409;
  world_.transport.always = [](const KubeRequest&) { return status_of(409, "AlreadyExists"); };
  recorder_.record(event("first"));
  EXPECT_TRUE(recorder_.flush(never_));
  EXPECT_EQ(dropped(), 0);
}

TEST_F(EventRecorderTest, WhatTheServerRefusesIsDropped) {
  create_status_ = 403;
  recorder_.record(event("first"));
  EXPECT_TRUE(recorder_.flush(never_));
  EXPECT_TRUE(recorder_.flush(never_));
  EXPECT_EQ(sent().size(), 1U);
  EXPECT_EQ(dropped(), 1);
}

// Events live for an hour on the server.
TEST_F(EventRecorderTest, AnEventThatIsGoneBeginsAnew) {
  recorder_.record(event("same"));
  recorder_.flush(never_);
  patch_status_ = 404;
  recorder_.record(event("same"));
  recorder_.flush(never_);
  EXPECT_EQ(dropped(), 1);
  recorder_.record(event("same"));
  recorder_.flush(never_);
  EXPECT_EQ(sent().back().method, KubeMethod::post);
}

TEST_F(EventRecorderTest, TheQueueIsBounded) {
  away_ = true;
  for (std::size_t i = 0; i < limits::events_queued_max + 50; ++i) {
    recorder_.record(event(std::to_string(i), std::to_string(i)));
  }
  EXPECT_EQ(dropped(), 50);
  recorder_.flush(never_);
  recorder_.record(event("one more", "u9"));
  EXPECT_EQ(dropped(), 51);
}

TEST_F(EventRecorderTest, ALongNoteIsCutBetweenCharacters) {
  recorder_.record(event(std::string(1023, 'x') + "\xC3\xA9"));
  recorder_.flush(never_);
  EXPECT_EQ(Json::parse(sent()[0].body).at("note"), std::string(1023, 'x'));
}

}  // namespace
}  // namespace aspen::kube
