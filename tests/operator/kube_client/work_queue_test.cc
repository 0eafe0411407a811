// Threads at the queue, by real time.
#include "operator/kube/work_queue.h"

#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <chrono>
#include <map>
#include <thread>
#include <vector>

#include "tests/contract/clocks.h"
#include "tests/operator/kube_client/fakes.h"

namespace aspen::kube {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

const WorkKey cluster_key{WorkKind::cluster, {"blue", "a"}};

// Leaves the key waiting for that long.
void requeue(WorkQueue& queue, Duration after) {
  queue.add(cluster_key);
  ASSERT_TRUE(queue.try_take());
  queue.done(cluster_key, {false, after});
}

TEST(WorkQueue, TakeWaitsForAKey) {
  const SteadyClock clock;
  CountingTelemetry telemetry;
  WorkQueue queue(clock, telemetry, Prng(1));
  std::jthread adder([&queue] { queue.add(cluster_key); });
  const auto taken = queue.take({});
  ASSERT_TRUE(taken);
  EXPECT_EQ(taken->name, cluster_key.name);
  queue.done(cluster_key, {});
  EXPECT_EQ(telemetry.value("aspen_operator_workqueue_adds_total"), 1);
  EXPECT_EQ(telemetry.value("aspen_operator_workqueue_work_duration_seconds"), 1);
  EXPECT_EQ(telemetry.value("aspen_operator_workqueue_depth"), 0);
}

TEST(WorkQueue, TakeWakesForAKeyThatIsDueEarlier) {
  const SteadyClock clock;
  CountingTelemetry telemetry;
  WorkQueue queue(clock, telemetry, Prng(1));
  requeue(queue, seconds(600));
  queue.add(cluster_key);
  ASSERT_TRUE(queue.try_take());
  std::jthread worker([&queue] { queue.done(cluster_key, {false, milliseconds(20)}); });
  ASSERT_TRUE(queue.take({}));
}

// take() also polls once a second. Without the wake-up, the rounds outlast the test's timeout.
TEST(WorkQueue, AStopWakesAtOnce) {
  const SteadyClock clock;
  CountingTelemetry telemetry;
  WorkQueue queue(clock, telemetry, Prng(1));
  requeue(queue, seconds(600));
  for (int i = 0; i < 1000; ++i) {
    std::stop_source source;
    std::jthread stopper([&source] { source.request_stop(); });
    EXPECT_FALSE(queue.take(source.get_token()));
  }
}

TEST(WorkQueue, WorkersNeverShareAKey) {
  const SteadyClock clock;
  CountingTelemetry telemetry;
  WorkQueue queue(clock, telemetry, Prng(1));
  constexpr int keys = 4;
  std::array<std::atomic<int>, keys> busy{};
  std::atomic<int> turns = 0;
  std::atomic<bool> shared = false;
  std::vector<std::jthread> workers;
  workers.reserve(3);
  for (int i = 0; i < 3; ++i) {
    workers.emplace_back([&](const std::stop_token& stop) {
      while (const auto key = queue.take(stop)) {
        std::atomic<int>& mine = busy.at(static_cast<std::size_t>(key->name.name[0] - '0'));
        if (++mine != 1) shared = true;
        ++turns;
        --mine;
        queue.done(*key, {});
      }
    });
  }
  for (int i = 0; i < 20'000; ++i)
    queue.add({WorkKind::cluster, {"blue", std::to_string(i % keys)}});
  while (telemetry.value("aspen_operator_workqueue_depth") > 0) std::this_thread::yield();
  workers.clear();
  EXPECT_FALSE(shared);
  EXPECT_GE(turns.load(), keys);
}

TEST(WorkQueue, ReportsTheLongestRunningReconcile) {
  World world;
  WorkQueue queue(world.clock, world.telemetry, Prng(1));
  EXPECT_EQ(queue.longest_running(), Duration{0});
  queue.add(cluster_key);
  ASSERT_TRUE(queue.try_take());
  world.clock.advance(seconds(3));
  EXPECT_EQ(queue.longest_running(), Duration(seconds(3)));
  EXPECT_EQ(world.telemetry.value("aspen_operator_workqueue_longest_running_seconds"), 3);
  queue.done(cluster_key, {});
  EXPECT_EQ(queue.longest_running(), Duration{0});
}

constexpr std::array other_kinds{WorkKind::backups, WorkKind::clients, WorkKind::migration,
                                 WorkKind::volume_jobs, WorkKind::standby};

TEST(WorkQueue, NoKindTakesTheWorkersOfAnother) {
  World world;
  WorkQueue queue(world.clock, world.telemetry, Prng(1));
  for (int i = 0; i < 20; ++i) {
    queue.add({WorkKind::cluster, {"blue", std::to_string(i)}});
    for (const WorkKind kind : other_kinds) queue.add({kind, {"blue", std::to_string(i)}});
  }
  std::map<WorkKind, std::size_t> running;
  for (std::size_t i = 0; i < queue.workers(); ++i) ++running[queue.try_take().value().kind];
  EXPECT_FALSE(queue.try_take());
  EXPECT_EQ(running[WorkKind::cluster], WorkQueue::workers_of(WorkKind::cluster));
  for (const WorkKind kind : other_kinds) EXPECT_EQ(running[kind], WorkQueue::workers_of(kind));
  queue.done({WorkKind::clients, {"blue", "0"}}, {});
  EXPECT_EQ(queue.try_take().value().kind, WorkKind::clients);
}

TEST(WorkQueue, ABackupKeyBacksOffNoLongerThanItsLimit) {
  World world;
  WorkQueue queue(world.clock, world.telemetry, Prng(1));
  queue.add({WorkKind::backups, {}});
  for (int i = 0; i < 20; ++i) {
    const auto key = queue.try_take();
    ASSERT_TRUE(key) << "after " << i << " failures";
    queue.done(*key, {true, seconds(1)});
    world.clock.advance(milliseconds(999));
    EXPECT_FALSE(queue.try_take());
    world.clock.advance(WorkQueue::short_backoff_max - milliseconds(999));
  }
}

TEST(WorkQueue, AnUrgentKeyGoesFirstUntilItsReconcileHasEnded) {
  World world;
  WorkQueue queue(world.clock, world.telemetry, Prng(1));
  for (const char* name : {"x", "y", "z", "a"}) queue.add({WorkKind::cluster, {"blue", name}});
  const auto next = [&queue](const ReconcileResult& result) {
    const WorkKey key = queue.try_take().value();
    queue.done(key, result);
    return key.name.name;
  };
  queue.add({WorkKind::cluster, {"blue", "z"}}, Priority::resumed);
  queue.add(cluster_key, Priority::urgent);
  EXPECT_EQ(next(ReconcileResult::suspend()), "a");
  queue.add(cluster_key);
  EXPECT_EQ(next({}), "a");
  queue.add(cluster_key);
  for (const char* name : {"z", "x", "y", "a"}) EXPECT_EQ(next({}), name);
}

TEST(WorkQueue, ASuspendedReconcileKeepsItsBackOff) {
  World world;
  WorkQueue queue(world.clock, world.telemetry, Prng(1));
  for (int i = 0; i < 20; ++i) {
    for (const ReconcileResult& result : {ReconcileResult::suspend(), ReconcileResult{true}}) {
      world.clock.advance(seconds(200));
      queue.add(cluster_key);
      queue.done(queue.try_take().value(), result);
    }
  }
  world.clock.advance(seconds(10));
  EXPECT_FALSE(queue.try_take());
}

TEST(WorkQueue, MetricsAndLivenessCountOnlyClusters) {
  World world;
  WorkQueue queue(world.clock, world.telemetry, Prng(1));
  const auto metric = [&world](const std::string& name) {
    return world.telemetry.value("aspen_operator_workqueue_" + name);
  };
  for (const WorkKind kind : other_kinds) {
    for (const char* name : {"a", "b", "c"}) queue.add({kind, {"blue", name}});
    queue.done(queue.try_take().value(), {true, {}});
    queue.done(queue.try_take().value(), {false, seconds(1)});
    ASSERT_TRUE(queue.try_take());
  }
  world.clock.advance(seconds(3));
  EXPECT_EQ(queue.longest_running(), Duration{0});
  for (const char* name : {"depth", "adds_total", "retries_total", "longest_running_seconds",
                           "queue_duration_seconds", "work_duration_seconds"}) {
    EXPECT_EQ(metric(name), 0) << name;
  }
  requeue(queue, seconds(1));
  EXPECT_EQ(metric("adds_total"), 2);
  queue.add(cluster_key);
  EXPECT_EQ(metric("depth"), 1);
  queue.done(queue.try_take().value(), {true, {}});
  EXPECT_EQ(metric("retries_total"), 1);
}

}  // namespace
}  // namespace aspen::kube
