#include "operator/control/pass_metrics.h"

#include <gtest/gtest.h>

#include <sstream>

namespace aspen::control {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;

class SumTelemetry final : public Telemetry {
 public:
  struct Cell final : Counter, Gauge, Histogram {
    void add(double amount) noexcept override { value += amount; }
    void set(double to) noexcept override { value = to; }
    void observe(double seen) noexcept override { value += seen; }
    double value = 0;
  };
  Counter& counter(const MetricSpec& spec) override { return cells[text_of(spec)]; }
  Gauge& gauge(const MetricSpec& spec) override { return cells[text_of(spec)]; }
  Histogram& histogram(const MetricSpec& spec, Buckets) override { return cells[text_of(spec)]; }
  void forget(const MetricSpec& spec) override { cells.erase(text_of(spec)); }

  static std::string text_of(const MetricSpec& spec) {
    std::string text = spec.name;
    for (const auto& [name, value] : spec.labels) text += " " + name + "=" + value;
    return text;
  }
  // -1: there is no such series.
  double value(const std::string& name) {
    const auto found = cells.find("aspen_operator_" + name);
    return found == cells.end() ? -1 : found->second.value;
  }
  std::map<std::string, Cell> cells;
};

TEST(PassMetrics, WhatIsKnownBeginsWithZero) {
  SumTelemetry telemetry;
  const PassMetrics metrics(telemetry);
  for (const char* name :
       {"reconcile_total result=success", "reconcile_total result=error", "reconcile_errors_total",
        "operations_total type=Replace result=success", "gate_deferred_total gate=CatchingUp",
        "operations_total type=ScaleDown result=error"}) {
    EXPECT_EQ(telemetry.value(name), 0) << name;
  }
}

TEST(PassMetrics, PassesOperationsAndGatesAreCounted) {
  SumTelemetry telemetry;
  PassMetrics metrics(telemetry);
  metrics.passed(PassResult::success, milliseconds(500));
  metrics.passed(PassResult::error, milliseconds(250));
  EXPECT_EQ(telemetry.value("reconcile_total result=success"), 1);
  EXPECT_EQ(telemetry.value("reconcile_errors_total"), 1);
  EXPECT_EQ(telemetry.value("reconcile_time_seconds"), 0.75);
  metrics.operation_done("ScaleUp", minutes(1));
  metrics.step_failed("ScaleUp");
  metrics.deferred("Soaking");
  EXPECT_EQ(telemetry.value("operations_total type=ScaleUp result=success"), 1);
  EXPECT_EQ(telemetry.value("operations_total type=ScaleUp result=error"), 1);
  EXPECT_EQ(telemetry.value("operation_duration_seconds type=ScaleUp"), 60);
  EXPECT_EQ(telemetry.value("gate_deferred_total gate=Soaking"), 1);
}

// Goal: no alert misses anybody of a cluster that sleeps as it was asked to.
TEST(PassMetrics, AClusterThatSleepsIsAsItWasAskedFor) {
  SumTelemetry telemetry;
  PassMetrics metrics(telemetry);
  plan::Facts facts;
  api::Status status;
  status.members = {{"c-0", "", "", "Voter", "", false, ""}};
  status.conditions = {{"Hibernated", api::Truth::yes, "AllPodsEnded", "", 0, 0}};
  for (const bool hibernated : {true, false}) {
    facts.cluster.spec.hibernated = hibernated;
    metrics.saw({"prod", "c"}, facts, status);
    EXPECT_EQ(telemetry.value("cluster_members role=voter namespace=prod name=c"),
              hibernated ? 0 : 1);
    EXPECT_EQ(telemetry.value("cluster_ready namespace=prod name=c"), hibernated ? 1 : 0);
    status.conditions.clear();
  }
}

TEST(PassMetrics, WordsThatAreNotKnownMakeNoSeries) {
  SumTelemetry telemetry;
  PassMetrics metrics(telemetry);
  const std::size_t before = telemetry.cells.size();
  for (int i = 0; i < 100; ++i) {
    metrics.deferred("gate" + std::to_string(i));
    metrics.step_failed("type" + std::to_string(i));
  }
  EXPECT_EQ(telemetry.cells.size(), before);
  EXPECT_EQ(telemetry.value("gate_deferred_total gate=other"), 100);
  EXPECT_EQ(telemetry.value("operations_total type=other result=error"), 100);
}

TEST(PassMetrics, SeriesOfAClusterEndWithIt) {
  SumTelemetry telemetry;
  PassMetrics metrics(telemetry);
  const std::size_t before = telemetry.cells.size();
  const NamespacedName cluster{"prod", "c"};
  metrics.set_cluster(cluster, {true, 3, 1, false, 1'800'000'000});
  EXPECT_EQ(telemetry.value("cluster_ready namespace=prod name=c"), 1);
  EXPECT_EQ(telemetry.value("cluster_members role=voter namespace=prod name=c"), 3);
  EXPECT_EQ(telemetry.value("cluster_members role=learner namespace=prod name=c"), 1);
  EXPECT_EQ(telemetry.value("cluster_paused namespace=prod name=c"), 0);
  EXPECT_EQ(telemetry.value("certificate_expiry_timestamp_seconds namespace=prod name=c"),
            1'800'000'000);
  metrics.set_cluster(cluster, {false, 3, 0, true, 0});
  EXPECT_EQ(telemetry.value("cluster_paused namespace=prod name=c"), 1);
  EXPECT_EQ(telemetry.value("cluster_ready namespace=prod name=c"), 0);
  metrics.forget_cluster({"prod", "other"});
  EXPECT_EQ(telemetry.cells.size(), before + 6);
  metrics.forget_cluster(cluster);
  EXPECT_EQ(telemetry.cells.size(), before);
}

}  // namespace
}  // namespace aspen::control
