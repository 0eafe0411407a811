// What the fakes of the other tests claim, said by a real API server. real_api_server_test.py
// starts one and this program.
#include <gtest/gtest.h>
#include <signal.h>

#include <atomic>
#include <cstdlib>
#include <memory>
#include <string>
#include <thread>

#include "node/base/timestamp.h"
#include "node/platform/posix/clock.h"
#include "operator/adapter/kube/condition_sleeper.h"
#include "operator/adapter/kube/cpprest_transport.h"
#include "operator/api/aspen_cluster.h"
#include "operator/kube/caches.h"
#include "operator/kube/event_recorder.h"
#include "operator/kube/fields.h"
#include "operator/kube/kube_api.h"
#include "operator/kube/leader_elector.h"
#include "operator/kube/own_writes.h"
#include "tests/support/eventually.h"

namespace aspen::adapter::kube {
namespace {

using namespace aspen::kube;  // NOLINT: all of it is under test
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr auto patience = seconds(60);

class RealApiServer : public testing::Test {
 protected:
  void SetUp() override {
    const char* path = std::getenv("ASPEN_TEST_KUBECONFIG");
    ASSERT_NE(path, nullptr) << "real_api_server_test.py starts an API server and then this";
    const auto access = kubeconfig_access(path);
    ASSERT_TRUE(access) << access.error();
    access_ = *access;
    TransportLimits bounds;
    bounds.silence = silence_;
    transport_ = std::move(*make_kube_transport(access_, bounds));
    api_ = make_api(*transport_);
  }
  std::unique_ptr<KubeApi> make_api(KubeTransport& transport) {
    return std::make_unique<KubeApi>(KubeApi::Ports{transport, clock_, sleeper_, telemetry_});
  }
  Json config_map(const std::string& name, const std::string& value) {
    return {{"apiVersion", "v1"},
            {"kind", "ConfigMap"},
            {"metadata",
             {{"namespace", "default"},
              {"name", name},
              {"labels", {{cluster_label, "c"}, {"test", name}}}}},
            {"data", {{"key", value}}}};
  }
  static std::string version_of(const Json& object) {
    return text_field(object, {"metadata", "resourceVersion"});
  }
  static bool eventually(const std::function<bool()>& holds) {
    return support::eventually(holds, patience);
  }

  Duration silence_ = seconds(5);
  platform::posix::PosixClock clock_;
  ConditionSleeper sleeper_;
  NullTelemetry telemetry_;
  NullLog log_;
  ClusterAccess access_;
  std::unique_ptr<KubeTransport> transport_;
  std::unique_ptr<KubeApi> api_;
  std::stop_token never_;
};

TEST_F(RealApiServer, ApplyTwiceIsOneWrite) {
  const auto first = api_->apply(resources::config_maps, config_map("apply", "1"), never_);
  ASSERT_TRUE(first) << to_string(first.error());
  const auto again = api_->apply(resources::config_maps, config_map("apply", "1"), never_);
  ASSERT_TRUE(again);
  EXPECT_EQ(version_of(*first), version_of(*again));
  const auto changed = api_->apply(resources::config_maps, config_map("apply", "2"), never_);
  ASSERT_TRUE(changed);
  EXPECT_GT(*parse_resource_version(version_of(*changed)),
            *parse_resource_version(version_of(*first)));
}

TEST_F(RealApiServer, ApplyWithAnotherUidMakesNothing) {
  Json intent = config_map("resurrected", "1");
  intent["metadata"]["uid"] = "00000000-0000-0000-0000-000000000001";
  const auto applied = api_->apply(resources::config_maps, intent, never_);
  ASSERT_FALSE(applied);
  EXPECT_EQ(applied.error().kind, ApiErrorKind::conflict) << to_string(applied.error());
}

// What is applied over a version that is not the present one came too late, status or not.
TEST_F(RealApiServer, AnApplyOverAnOlderVersionChangesNothing) {
  Json budget = {{"apiVersion", "policy/v1"},
                 {"kind", "PodDisruptionBudget"},
                 {"metadata", {{"namespace", "default"}, {"name", "late"}}},
                 {"spec", {{"maxUnavailable", 1}, {"selector", Json::object()}}}};
  const auto made = api_->apply(resources::disruption_budgets, budget, never_);
  ASSERT_TRUE(made) << to_string(made.error());
  Json status = {{"apiVersion", "policy/v1"},
                 {"kind", "PodDisruptionBudget"},
                 {"metadata",
                  {{"namespace", "default"},
                   {"name", "late"},
                   {"uid", text_field(*made, {"metadata", "uid"})},
                   {"resourceVersion", version_of(*made)}}},
                 {"status", {{"currentHealthy", 1}}}};
  const auto told = api_->apply_status(resources::disruption_budgets, status, never_);
  ASSERT_TRUE(told) << to_string(told.error());
  EXPECT_NE(version_of(*told), version_of(*made));
  status["status"]["currentHealthy"] = 2;
  const auto late = api_->apply_status(resources::disruption_budgets, status, never_);
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().kind, ApiErrorKind::conflict) << to_string(late.error());
  budget["metadata"]["resourceVersion"] = version_of(*made);
  budget["spec"]["maxUnavailable"] = 2;
  const auto older = api_->apply(resources::disruption_budgets, budget, never_);
  ASSERT_FALSE(older);
  EXPECT_EQ(older.error().kind, ApiErrorKind::conflict) << to_string(older.error());
  status["metadata"]["resourceVersion"] = version_of(*told);
  status["metadata"]["uid"] = "00000000-0000-0000-0000-000000000001";
  const auto other = api_->apply_status(resources::disruption_budgets, status, never_);
  ASSERT_FALSE(other);
  EXPECT_EQ(other.error().kind, ApiErrorKind::conflict) << to_string(other.error());
}

TEST_F(RealApiServer, ErrorsAreWhatTheyAreTakenFor) {
  const NamespacedName name{"default", "errors"};
  const auto absent = api_->get(resources::config_maps, name, never_);
  ASSERT_FALSE(absent);
  EXPECT_EQ(absent.error().kind, ApiErrorKind::not_found);
  const auto made = api_->create(resources::config_maps, config_map("errors", "1"), never_);
  ASSERT_TRUE(made) << to_string(made.error());
  const auto twice = api_->create(resources::config_maps, config_map("errors", "1"), never_);
  ASSERT_FALSE(twice);
  EXPECT_EQ(twice.error().kind, ApiErrorKind::already_exists);
  Json stale = *made;
  stale["metadata"]["resourceVersion"] = "1";
  const auto replaced = api_->replace(resources::config_maps, stale, never_);
  ASSERT_FALSE(replaced);
  EXPECT_EQ(replaced.error().kind, ApiErrorKind::conflict);
  const auto other = api_->remove(resources::config_maps, name,
                                  {.uid = "00000000-0000-0000-0000-000000000001"}, never_);
  ASSERT_FALSE(other);
  EXPECT_EQ(other.error().kind, ApiErrorKind::conflict);
  const auto older = api_->remove(resources::config_maps, name, {.resource_version = "1"}, never_);
  ASSERT_FALSE(older);
  EXPECT_EQ(older.error().kind, ApiErrorKind::conflict);
  const std::string uid = text_field(*made, {"metadata", "uid"});
  EXPECT_TRUE(api_->remove(resources::config_maps, name,
                           {.uid = uid, .resource_version = version_of(*made)}, never_));
  const auto wrong = api_->apply(resources::config_maps,
                                 {{"apiVersion", "v1"},
                                  {"kind", "ConfigMap"},
                                  {"metadata", {{"namespace", "default"}, {"name", "Not_A_Name"}}}},
                                 never_);
  ASSERT_FALSE(wrong);
  EXPECT_EQ(wrong.error().kind, ApiErrorKind::invalid);
  EXPECT_NE(wrong.error().message.find("metadata.name"), std::string::npos);
}

TEST_F(RealApiServer, PatchesAreTaken) {
  ASSERT_TRUE(api_->apply(resources::config_maps, config_map("patches", "1"), never_));
  const NamespacedName name{"default", "patches"};
  const auto merged = api_->patch(resources::config_maps, name,
                                  {PatchType::merge, {{"data", {{"key", "2"}}}}, ""}, never_);
  ASSERT_TRUE(merged) << to_string(merged.error());
  EXPECT_EQ(text_field(*merged, {"data", "key"}), "2");
  const Json guarded = Json::array({{{"op", "test"}, {"path", "/data/key"}, {"value", "1"}},
                                    {{"op", "remove"}, {"path", "/data"}}});
  const auto refused =
      api_->patch(resources::config_maps, name, {PatchType::json, guarded, ""}, never_);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, ApiErrorKind::invalid) << to_string(refused.error());
}

TEST_F(RealApiServer, AWrongTokenAndAWrongAuthorityAreTold) {
  ClusterAccess access = access_;
  access.token.text = "wrong";
  auto transport = make_kube_transport(access);
  auto got = make_api(**transport)->get(resources::config_maps, {"default", "a"}, never_);
  ASSERT_FALSE(got);
  EXPECT_EQ(got.error().kind, ApiErrorKind::unauthenticated);
  access = access_;
  access.authorities = {};
  transport = make_kube_transport(access);
  got = make_api(**transport)->get(resources::config_maps, {"default", "a"}, never_);
  ASSERT_FALSE(got);
  EXPECT_EQ(got.error().kind, ApiErrorKind::unavailable);
  EXPECT_NE(got.error().message.find("CA"), std::string::npos);
}

class RealCaches : public RealApiServer {
 protected:
  void SetUp() override {
    RealApiServer::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    caches_ = std::make_unique<Caches>(
        Informer::Ports{*api_, clock_, sleeper_, log_, telemetry_, Prng(1)},
        std::vector<std::string>{}, [this](const Change&) { ++changes_; });
    caches_->add(resources::config_maps, {"", std::string(cluster_label) + "=c", ""});
    caches_->start();
    ASSERT_TRUE(eventually([this] { return caches_->usable(); }));
  }
  const Store& store() { return caches_->store(resources::config_maps); }

  std::atomic<int> changes_ = 0;
  std::unique_ptr<Caches> caches_;
};

TEST_F(RealCaches, FollowWhatHappens) {
  const NamespacedName name{"default", "followed"};
  const auto made = api_->apply(resources::config_maps, config_map("followed", "1"), never_);
  ASSERT_TRUE(made);
  OwnWrites writes;
  writes.wrote(store(), *made, clock_.now());
  EXPECT_TRUE(eventually([&] { return writes.shown(clock_.now()); }));
  ASSERT_TRUE(store().find(name));
  EXPECT_EQ(field(*store().find(name), {"metadata", "managedFields"}), nullptr);
  EXPECT_EQ(store().find(name)->at("kind"), "ConfigMap");
  // Out of the selection is as good as removed.
  ASSERT_TRUE(api_->patch(
      resources::config_maps, name,
      {PatchType::merge, {{"metadata", {{"labels", {{cluster_label, nullptr}}}}}}, ""}, never_));
  EXPECT_TRUE(eventually([&] { return !store().find(name); }));
  ASSERT_TRUE(api_->apply(resources::config_maps, config_map("followed", "2"), never_));
  EXPECT_TRUE(eventually([&] { return store().find(name) != nullptr; }));
  EXPECT_FALSE(store().of_cluster({"default", "c"}).empty());
  ASSERT_TRUE(api_->remove(resources::config_maps, name, {}, never_));
  EXPECT_TRUE(eventually([&] { return !store().find(name); }));
  EXPECT_TRUE(caches_->troubles().empty());
}

class RealCachesWithoutTimeout : public RealCaches {
 protected:
  RealCachesWithoutTimeout() { silence_ = std::chrono::hours(1); }
};

TEST_F(RealCachesWithoutTimeout, StopWhileTheyWatch) {
  caches_->stop();
  ASSERT_TRUE(api_->apply(resources::config_maps, config_map("unseen", "1"), never_));
  EXPECT_FALSE(store().find({"default", "unseen"}));
}

// The process stands still and its sockets stay open, as those of a machine that lost its network.
TEST_F(RealCaches, SurviveAServerThatGoesSilent) {
  const char* text = std::getenv("ASPEN_TEST_API_PID");
  ASSERT_NE(text, nullptr);
  const pid_t process = std::atoi(text);
  ASSERT_GT(process, 1);
  ASSERT_TRUE(api_->apply(resources::config_maps, config_map("before", "1"), never_));
  ASSERT_TRUE(eventually([&] { return store().find({"default", "before"}) != nullptr; }));
  ASSERT_EQ(::kill(process, SIGSTOP), 0);
  const bool noticed = eventually([&] { return !caches_->troubles().empty(); });
  ASSERT_EQ(::kill(process, SIGCONT), 0);
  EXPECT_TRUE(noticed);
  EXPECT_TRUE(store().find({"default", "before"}));
  ASSERT_TRUE(eventually([&] {
    return api_->remove(resources::config_maps, {"default", "before"}, {}, never_).has_value();
  }));
  EXPECT_TRUE(eventually([&] { return !store().find({"default", "before"}); }));
  EXPECT_TRUE(eventually([&] { return caches_->troubles().empty(); }));
}

TEST_F(RealApiServer, ALeaseGoesFromHandToHand) {
  const LeaseTerms terms{seconds(15), seconds(10), milliseconds(200)};
  std::atomic<int> lost = 0;
  const auto candidate = [&](const std::string& name) {
    return std::make_unique<LeaderElector>(
        LeaderElector::Ports{*api_, clock_, sleeper_, log_, telemetry_, Prng(2)},
        LeaderElector::Candidate{{"default", "aspen-operator"}, name, terms},
        LeaderElector::Callbacks{nullptr, [&lost] { ++lost; }});
  };
  const auto one = candidate("one");
  const auto second = candidate("second");
  std::jthread first_thread([&one](const std::stop_token& stop) { one->run(stop); });
  ASSERT_TRUE(eventually([&] { return one->leads(); }));
  std::jthread second_thread([&second](const std::stop_token& stop) { second->run(stop); });
  const auto lease = api_->get(resources::leases, {"default", "aspen-operator"}, never_);
  ASSERT_TRUE(lease);
  EXPECT_TRUE(parse_time(text_field(*lease, {"spec", "renewTime"})));
  EXPECT_TRUE(eventually([&] {
    const auto now = api_->get(resources::leases, {"default", "aspen-operator"}, never_);
    return now && version_of(*now) != version_of(*lease);
  })) << "it is renewed";
  EXPECT_FALSE(second->leads());
  first_thread.request_stop();
  first_thread.join();
  one->release(never_);
  EXPECT_TRUE(eventually([&] { return second->leads(); }));
  EXPECT_EQ(lost, 0);
}

TEST_F(RealApiServer, EventsAndSeriesAreTaken) {
  EventRecorder recorder({*api_, clock_, sleeper_, log_, telemetry_, Prng(3)},
                         "aspen-operator-0_1");
  const auto about = api_->apply(resources::config_maps, config_map("about", "1"), never_);
  ASSERT_TRUE(about);
  Event event;
  event.type = EventType::warning;
  event.reason = "NodeLost";
  event.action = "Observe";
  event.note = "the node of c-1 is gone";
  event.regarding = ObjectReference::of(*about);
  recorder.record(event);
  recorder.record(event);
  EXPECT_TRUE(recorder.flush(never_));
  const auto events = api_->list(resources::events, {"default", "", ""}, never_);
  ASSERT_TRUE(events);
  std::vector<Json> ours;
  for (const Json& each : events->items) {
    if (text_field(each, {"regarding", "name"}) == "about") ours.push_back(each);
  }
  ASSERT_EQ(ours.size(), 1U);
  EXPECT_EQ(number_field(ours[0], {"series", "count"}), 2);
  EXPECT_EQ(text_field(ours[0], {"note"}), "the node of c-1 is gone");
}

}  // namespace
}  // namespace aspen::adapter::kube
