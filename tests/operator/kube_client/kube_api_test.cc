#include "operator/kube/kube_api.h"

#include <gtest/gtest.h>

#include "tests/operator/kube_client/fakes.h"

namespace aspen::kube {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class KubeApiTest : public testing::Test {
 protected:
  const KubeRequest& last() { return world_.transport.sent.back(); }
  Json last_body() { return Json::parse(last().body); }
  World world_;
  KubeApi& api_ = world_.api;
  std::stop_token never_;
};

// The server calls it invalid, as if the intent were at fault.
TEST_F(KubeApiTest, AnApplyToAnotherObjectOfTheNameIsAConflict) {
  const auto refused = [this](const std::string& message) {
    world_.transport.answer(
        reply_of(422, {{"kind", "Status"}, {"reason", "Invalid"}, {"message", message}}));
    const Json intent = {{"metadata", {{"namespace", "blue"}, {"name", "c"}, {"uid", "u"}}}};
    return api_.apply(resources::services, intent, never_).error().kind;
  };
  EXPECT_EQ(refused("Service \"c\" is invalid: metadata.uid: Invalid value: field is immutable"),
            ApiErrorKind::conflict);
  EXPECT_EQ(refused("Service \"c\" is invalid: spec.ports: Required value"), ApiErrorKind::invalid);
}

TEST_F(KubeApiTest, ApplySendsTheIntentByForceAsOneManager) {
  world_.transport.answer(reply_of(200, object_of({.name = "c", .version = 5})));
  const Json intent = {{"apiVersion", "v1"},
                       {"kind", "Service"},
                       {"metadata", {{"namespace", "blue"}, {"name", "c-peer"}}}};
  const auto applied = api_.apply(resources::services, intent, never_);
  ASSERT_TRUE(applied);
  EXPECT_EQ(applied->at("metadata").at("resourceVersion"), "5");
  EXPECT_EQ(last().method, KubeMethod::patch);
  EXPECT_EQ(last().path, "/api/v1/namespaces/blue/services/c-peer");
  EXPECT_EQ(last().content_type, "application/apply-patch+yaml");
  EXPECT_EQ(query_of(last(), "fieldManager"), "aspen-operator");
  EXPECT_EQ(query_of(last(), "force"), "true");
  EXPECT_EQ(last_body(), intent);
}

TEST_F(KubeApiTest, StatusHasAManagerOfItsOwn) {
  world_.transport.answer(reply_of(200, object_of({.name = "c"})));
  ASSERT_TRUE(api_.apply_status(
      resources::aspen_clusters,
      object_of({.name = "c"})
          .patch(Json::array({{{"op", "remove"}, {"path", "/metadata/managedFields"}}})),
      never_));
  EXPECT_EQ(last().path, "/apis/aspen.io/v1beta1/namespaces/blue/aspenclusters/c/status");
  EXPECT_EQ(query_of(last(), "fieldManager"), "aspen-operator-status");
}

TEST_F(KubeApiTest, PatchesSayWhatTheyAre) {
  world_.transport.answer(reply_of(200));
  Patch patch{PatchType::json, Json::array({{{"op", "test"}}}), ""};
  ASSERT_TRUE(api_.patch(resources::pods, {"blue", "c-0"}, patch, never_));
  EXPECT_EQ(last().content_type, "application/json-patch+json");
  world_.transport.answer(reply_of(200));
  patch = {PatchType::merge, {{"a", 1}}, "status"};
  ASSERT_TRUE(api_.patch(resources::pods, {"blue", "c-0"}, patch, never_));
  EXPECT_EQ(last().content_type, "application/merge-patch+json");
  EXPECT_EQ(last().path, "/api/v1/namespaces/blue/pods/c-0/status");
}

TEST_F(KubeApiTest, RemovesOnlyTheObjectThatIsMeant) {
  world_.transport.answer(reply_of(200));
  ASSERT_TRUE(api_.remove(resources::pods, {"blue", "c-0"}, {.uid = "u1", .resource_version = "7"},
                          never_));
  EXPECT_EQ(last().method, KubeMethod::remove);
  EXPECT_EQ(last_body().at("preconditions"), (Json{{"uid", "u1"}, {"resourceVersion", "7"}}));
  EXPECT_EQ(last_body().at("propagationPolicy"), "Background");
  world_.transport.answer(reply_of(200));
  ASSERT_TRUE(api_.remove(resources::stateful_sets, {"blue", "c"},
                          {.propagation = Propagation::orphan}, never_));
  EXPECT_FALSE(last_body().contains("preconditions"));
  EXPECT_EQ(last_body().at("propagationPolicy"), "Orphan");
}

TEST_F(KubeApiTest, EvictsOnlyThePodThatIsMeantAndSaysWhyTheBudgetRefuses) {
  world_.transport.answer(reply_of(201, {{"kind", "Status"}, {"status", "Success"}}));
  ASSERT_TRUE(api_.evict({"blue", "c-1"}, "u1", never_));
  EXPECT_EQ(last().method, KubeMethod::post);
  EXPECT_EQ(last().path, "/api/v1/namespaces/blue/pods/c-1/eviction");
  EXPECT_EQ(last_body(), Json::parse(R"({"apiVersion": "policy/v1", "kind": "Eviction",
                            "metadata": {"name": "c-1", "namespace": "blue"},
                            "deleteOptions": {"preconditions": {"uid": "u1"}}})"));
  const Json cause = {{"reason", "DisruptionBudget"}, {"message", "c needs 2 and has 2"}};
  const auto refused = [&](int status, const Json& causes) {
    world_.transport.answer(reply_of(
        status,
        {{"kind", "Status"}, {"message", "Cannot evict pod"}, {"details", {{"causes", causes}}}}));
    return api_.evict({"blue", "c-1"}, "u1", never_).error();
  };
  EXPECT_EQ(refused(429, Json::array({cause})).kind, ApiErrorKind::over_budget);
  EXPECT_EQ(refused(429, Json::array({cause})).message, "c needs 2 and has 2");
  EXPECT_EQ(refused(403, Json::array({cause})).kind, ApiErrorKind::over_budget);
  EXPECT_EQ(refused(429, Json::array()).kind, ApiErrorKind::throttled) << "a busy server";
  EXPECT_EQ(refused(429, "nonsense").kind, ApiErrorKind::throttled);
}

TEST_F(KubeApiTest, CreatesInTheNamespaceOfTheObject) {
  world_.transport.answer(status_of(409, "AlreadyExists"));
  const auto created = api_.create(resources::leases, object_of({.name = "l"}), never_);
  ASSERT_FALSE(created);
  EXPECT_EQ(created.error().kind, ApiErrorKind::already_exists);
  EXPECT_EQ(last().path, "/apis/coordination.k8s.io/v1/namespaces/blue/leases");
  world_.transport.answer(status_of(409, "Conflict"));
  const auto replaced = api_.replace(resources::leases, object_of({.name = "l"}), never_);
  ASSERT_FALSE(replaced);
  EXPECT_EQ(replaced.error().kind, ApiErrorKind::conflict);
  EXPECT_EQ(last().method, KubeMethod::put);
}

TEST_F(KubeApiTest, ListsAllPagesOfTheNewestState) {
  world_.transport.answer(reply_of(200, list_of("9", {{{"metadata", {{"name", "a"}}}}}, "more")));
  world_.transport.answer(reply_of(200, list_of("9", {object_of({.name = "b"})})));
  const auto list = api_.list(resources::claims, {"blue", "app=aspen", ""}, never_);
  ASSERT_TRUE(list);
  EXPECT_EQ(list->resource_version, "9");
  ASSERT_EQ(list->items.size(), 2U);
  EXPECT_EQ(list->items[0].at("kind"), "PersistentVolumeClaim") << "items of lists have none";
  EXPECT_EQ(list->items[0].at("apiVersion"), "v1");
  const auto& sent = world_.transport.sent;
  EXPECT_EQ(query_of(sent[0], "limit"), "500");
  EXPECT_EQ(query_of(sent[0], "labelSelector"), "app=aspen");
  EXPECT_EQ(query_of(sent[0], "continue"), "");
  EXPECT_EQ(query_of(sent[1], "continue"), "more");
  for (const KubeRequest& request : sent) EXPECT_EQ(query_of(request, "resourceVersion"), "");
}

TEST_F(KubeApiTest, AForgottenContinuationBeginsAnewOnce) {
  world_.transport.answer(reply_of(200, list_of("9", {object_of({.name = "a"})}, "more")));
  world_.transport.answer(status_of(410, "Expired"));
  world_.transport.answer(reply_of(200, list_of("20", {object_of({.name = "b"})})));
  const auto list = api_.list(resources::pods, {}, never_);
  ASSERT_TRUE(list);
  ASSERT_EQ(list->items.size(), 1U);
  EXPECT_EQ(list->resource_version, "20");
}

// A server may filter all out that a page would have had.
TEST_F(KubeApiTest, ReadsOnBehindPagesThatAreEmpty) {
  world_.transport.answer(reply_of(200, list_of("9", {}, "more")));
  world_.transport.answer(reply_of(200, {{"metadata", {{"continue", "and more"}}}}));
  world_.transport.answer(reply_of(200, list_of("9", {object_of({.name = "b"})})));
  const auto list = api_.list(resources::pods, {}, never_);
  ASSERT_TRUE(list);
  EXPECT_EQ(list->items.size(), 1U);
  EXPECT_EQ(list->resource_version, "9");
  EXPECT_EQ(query_of(world_.transport.sent[2], "continue"), "and more");
}

TEST_F(KubeApiTest, AListThatNeverEndsIsAnError) {
  world_.transport.always = [](const KubeRequest&) {
    return reply_of(200, list_of("9", {}, "more"));
  };
  const auto list = api_.list(resources::pods, {}, never_);
  ASSERT_FALSE(list);
  EXPECT_EQ(list.error().kind, ApiErrorKind::unexpected);
  world_.transport.always = nullptr;
  world_.transport.answer(reply_of(200, Json{{"items", 7}}));
  EXPECT_FALSE(api_.list(resources::pods, {}, never_));
}

// What a failure lets one conclude differs between a read and a change.
TEST_F(KubeApiTest, FailuresSayWhatFollows) {
  struct Case {
    int status;
    std::string reason;
    ApiErrorKind read;
    ApiErrorKind change;
  };
  using enum ApiErrorKind;
  const std::vector<Case> cases{{400, "BadRequest", invalid, invalid},
                                {401, "Unauthorized", unauthenticated, unauthenticated},
                                {403, "Forbidden", forbidden, forbidden},
                                {404, "NotFound", not_found, not_found},
                                {409, "Conflict", conflict, conflict},
                                {410, "Expired", gone, gone},
                                {413, "", invalid, invalid},
                                {422, "Invalid", invalid, invalid},
                                {429, "TooManyRequests", throttled, throttled},
                                {500, "InternalError", unavailable, unknown_outcome},
                                {503, "ServiceUnavailable", unavailable, unknown_outcome},
                                {504, "Timeout", unavailable, unknown_outcome},
                                {302, "", unexpected, unexpected}};
  for (const Case& each : cases) {
    SCOPED_TRACE(each.status);
    const KubeReply reply = status_of(each.status, each.reason);
    EXPECT_EQ(error_of(KubeMethod::get, reply).kind, each.read);
    EXPECT_EQ(error_of(KubeMethod::patch, reply).kind, each.change);
    EXPECT_EQ(error_of(KubeMethod::get, reply).reason, each.reason);
  }
  KubeReply busy = status_of(503);
  busy.retry_after = seconds(3);
  EXPECT_EQ(error_of(KubeMethod::post, busy).kind, unavailable) << "it was turned away";
  EXPECT_EQ(error_of(KubeMethod::post, Error{Code::timed_out, ""}).kind, unknown_outcome);
  EXPECT_EQ(error_of(KubeMethod::get, Error{Code::timed_out, ""}).kind, unavailable);
  EXPECT_EQ(error_of(KubeMethod::post, Error{Code::unavailable, ""}).kind, unavailable);
  EXPECT_EQ(error_of(KubeMethod::post, Error{Code::cancelled, ""}).kind, unknown_outcome);
}

TEST_F(KubeApiTest, AnAnswerThatIsNoObjectIsOfUnknownOutcome) {
  KubeReply html;
  html.status = 200;
  html.body = "<html>";
  world_.transport.answer(html);
  const auto got = api_.get(resources::pods, {"blue", "a"}, never_);
  ASSERT_FALSE(got);
  EXPECT_EQ(got.error().kind, ApiErrorKind::unexpected);
  world_.transport.answer(html);
  const auto created = api_.create(resources::pods, object_of({.name = "a"}), never_);
  ASSERT_FALSE(created);
  EXPECT_EQ(created.error().kind, ApiErrorKind::unknown_outcome);
}

TEST_F(KubeApiTest, AServerThatHasTooMuchToDoIsLeftAloneAsLongAsItAsks) {
  KubeReply busy = status_of(429);
  busy.retry_after = seconds(7);
  world_.transport.answer(busy);
  EXPECT_FALSE(api_.get(resources::pods, {"blue", "a"}, never_));
  EXPECT_TRUE(world_.sleeper.slept.empty());
  world_.transport.always = [](const KubeRequest&) { return reply_of(200); };
  ASSERT_TRUE(api_.within(seconds(2)).get(resources::leases, {"blue", "a"}, never_));
  EXPECT_TRUE(world_.sleeper.slept.empty()) << "the lease does not wait";
  ASSERT_TRUE(api_.get(resources::pods, {"blue", "a"}, never_));
  EXPECT_EQ(world_.sleeper.slept, std::vector<Duration>{seconds(7)});
  ASSERT_TRUE(api_.get(resources::pods, {"blue", "a"}, never_));
  EXPECT_EQ(world_.sleeper.slept.size(), 1U);
}

TEST_F(KubeApiTest, CallsWaitForTheirTurn) {
  world_.transport.always = [](const KubeRequest&) { return reply_of(200); };
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(api_.get(resources::pods, {"blue", "a"}, never_));
  EXPECT_TRUE(world_.sleeper.slept.empty());
  ASSERT_TRUE(api_.get(resources::pods, {"blue", "a"}, never_));
  EXPECT_EQ(world_.sleeper.slept, std::vector<Duration>{milliseconds(10)});
  EXPECT_EQ(world_.telemetry.value("aspen_operator_rest_client_requests_total method=GET code=200"),
            201);
}

TEST_F(KubeApiTest, NothingIsSentAfterAStop) {
  std::stop_source source;
  source.request_stop();
  const auto got = api_.get(resources::pods, {"blue", "a"}, source.get_token());
  ASSERT_FALSE(got);
  EXPECT_EQ(got.error().kind, ApiErrorKind::cancelled);
  const auto patched =
      api_.patch(resources::pods, {"blue", "a"}, {PatchType::merge, {}, ""}, source.get_token());
  ASSERT_FALSE(patched);
  EXPECT_EQ(patched.error().kind, ApiErrorKind::cancelled) << "certainly not sent";
  EXPECT_TRUE(world_.transport.sent.empty());
}

TEST_F(KubeApiTest, TimedCallsCarryTheirLimitAndWaitForNobody) {
  world_.transport.always = [](const KubeRequest&) { return reply_of(200); };
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(api_.get(resources::pods, {"blue", "a"}, never_));
  ASSERT_TRUE(api_.within(seconds(3)).get(resources::leases, {"blue", "l"}, never_));
  EXPECT_EQ(last().timeout, Duration(seconds(3)));
  EXPECT_TRUE(world_.sleeper.slept.empty());
}

}  // namespace
}  // namespace aspen::kube
