// The exchange of the CA: when it begins, and that no step is taken before every node, and clients
// in their time, have taken what the last one made.
#include <gtest/gtest.h>

#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

using enum AuthorityStage;

constexpr std::int64_t grace = 3600;

// A healthy cluster whose CA came to this stage so long ago; all nodes use what they were given.
Sample at(AuthorityStage stage, std::int64_t seconds, int replicas = 3) {
  Sample sample = Sample::healthy(replicas);
  Facts& facts = sample.facts;
  facts.client_grace = grace;
  Authority& authority = facts.authority.emplace();
  authority.stage = stage;
  authority.since = facts.now - seconds;
  authority.not_before = facts.now - day;
  authority.not_after = facts.now + 3650 * day;
  authority.own = true;
  authority.certificate = 11;
  authority.authorities = 22;
  authority.uid = "u";
  authority.version = "9";
  for (auto& [ordinal, report] : facts.reports) {
    report.client_port = report.peer_port = {11, 22, in_use_seconds_min};
  }
  return sample;
}

// The stage that follows now; `stage` if none does.
AuthorityStage next(const Sample& sample) {
  const Plan plan = sample.decide();
  const auto* const step = as<ExchangeAuthority>(plan);
  if (step == nullptr) return sample.facts.authority->stage;
  EXPECT_EQ(step->uid + " " + step->version, "u 9") << "only as it was seen";
  return step->to;
}

TEST(Renew, BeginsWhenAThirdOfItsLifeIsLeftOrSomebodyAsks) {
  struct Case {
    const char* what;
    std::int64_t left;
    bool own;
    const char* wish;
    const char* granted;
    bool begins;
  };
  const Case cases[] = {
      {"young", 61 * day, true, "", "", false},
      {"a third left", 30 * day, true, "", "", true},
      {"ended", -day, true, "", "", true},
      {"somebody else's, who renews it", 10 * day, false, "", "", false},
      {"asked for", 61 * day, true, "now", "", true},
      {"asked for in place of somebody else's", 61 * day, false, "now", "", true},
      {"answered before", 61 * day, true, "now", "now", false},
      {"asked for again", 61 * day, true, "again", "now", true},
      {"the wish was taken away", 61 * day, true, "", "now", false},
  };
  for (const Case& each : cases) {
    Sample sample = at(single, 0);
    Authority& authority = *sample.facts.authority;
    authority.not_before = sample.facts.now + (each.left - 90 * day);
    authority.not_after = sample.facts.now + each.left;
    authority.own = each.own;
    authority.granted = each.granted;
    sample.facts.cluster.renew_ca = each.wish;
    EXPECT_EQ(next(sample), each.begins ? announced : single) << each.what;
  }
}

// Goal: an issuer decides when there is a new one, and only it is asked. Method: each way to ask.
TEST(Renew, BeginsWithWhatAnIssuerSigned) {
  Sample sample = at(single, 0);
  Authority& authority = *sample.facts.authority;
  sample.facts.cluster.spec.issuer = api::IssuerRef{"company"};
  sample.facts.cluster.renew_ca = "now";
  authority.not_after = sample.facts.now + 1;
  EXPECT_EQ(next(sample), single) << "it has not signed another one";
  authority.newer = true;
  EXPECT_EQ(next(sample), announced);
  authority.newer = false;
  authority.own = false;
  authority.issued = true;
  EXPECT_EQ(next(sample), single);
  sample.facts.cluster.spec.issuer.reset();
  sample.facts.cluster.renew_ca.clear();
  EXPECT_EQ(next(sample), announced) << "the operator signs again";
}

TEST(Renew, NothingStartsWithoutTheFirstCaOfAnIssuer) {
  Sample sample = Sample::asked_for(3);
  sample.facts.cluster.spec.issuer = api::IssuerRef{"company"};
  sample.facts.issuance = Issuance{"it is not signed yet", true, false};
  Plan plan = sample.decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  EXPECT_EQ(condition(plan, "Progressing").message, "it is not signed yet");
  EXPECT_EQ(condition(plan, "Degraded").status, api::Truth::no) << "it takes a moment";
  sample.facts.issuance->lasting = true;
  plan = sample.decide();
  EXPECT_EQ(condition(plan, "Degraded").reason, ca_not_issued);
  EXPECT_EQ(condition(plan, "Ready").message, "it is not signed yet");
  sample.facts.issuance.reset();
  EXPECT_EQ(as<Nothing>(sample.decide()), nullptr);
}

// Another CA is asked for: what there is serves on, and heals.
TEST(Renew, AnIssuerThatIsLateHoldsUpNothingElse) {
  Sample sample = at(single, 0);
  sample.facts.cluster.spec.issuer = api::IssuerRef{"company"};
  sample.facts.issuance = Issuance{"no such issuer", false, false};
  EXPECT_EQ(condition(sample.decide(), "Degraded").status, api::Truth::no);
  sample.facts.issuance->lasting = true;
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, ca_not_issued);
  EXPECT_EQ(condition(sample.decide(), "Degraded").message, "no such issuer");
  EXPECT_EQ(condition(sample.decide(), "Ready").status, api::Truth::yes);
  sample.facts.cluster.spec.replicas = 4;
  EXPECT_NE(as<SetReplicas>(sample.decide()), nullptr);
}

TEST(Renew, GoesOnOnceAllNodesAndClientsHadTheirTime) {
  EXPECT_EQ(next(at(announced, grace)), signing);
  EXPECT_EQ(next(at(signing, grace)), single);
  EXPECT_EQ(next(at(announced, grace - 1)), announced);
  EXPECT_EQ(next(at(signing, grace - 1)), signing);
}

// Goal: one port of one node is enough to wait for. Method: at both stages, each way to be late.
TEST(Renew, WaitsForEveryNode) {
  for (const AuthorityStage stage : {announced, signing}) {
    const auto waits = [stage](const auto& change) {
      Sample sample = at(stage, 100 * grace);
      change(sample, sample.facts.reports[2]);
      const Plan plan = sample.decide();
      return next(sample) == stage &&
             condition(plan, "Progressing").message.find("c-2") != std::string::npos;
    };
    using Report = api::NodeReport;
    EXPECT_TRUE(waits([](Sample&, Report& r) { r.client_port.authorities = 21; }));
    EXPECT_TRUE(waits([](Sample&, Report& r) { r.client_port.certificate = 10; }));
    EXPECT_TRUE(waits([](Sample&, Report& r) { r.peer_port.authorities = 21; }));
    EXPECT_TRUE(waits([](Sample&, Report& r) { r.peer_port.certificate = 10; }));
    EXPECT_TRUE(waits([](Sample&, Report& r) { --r.client_port.in_use_seconds; }));
    EXPECT_TRUE(waits([](Sample&, Report& r) { r = Report(); })) << "it may serve all the same";
    EXPECT_TRUE(waits([](Sample& s, Report&) { s.facts.reports.erase(2); }));
  }
}

TEST(Renew, WaitsForLearnersToo) {
  Sample sample = at(announced, grace, 4);
  EXPECT_EQ(next(sample), signing);
  sample.facts.reports[3].peer_port.authorities = 21;
  EXPECT_EQ(next(sample), announced);
}

TEST(Renew, WaitsWhileAnythingElseIsUnderWay) {
  const auto waits = [](const auto& change) {
    Sample sample = at(announced, grace);
    change(sample);
    return next(sample) == announced;
  };
  EXPECT_FALSE(waits([](Sample&) {}));
  EXPECT_TRUE(waits([](Sample& s) { s.facts.cluster.spec.paused = true; }));
  EXPECT_TRUE(waits([](Sample& s) { s.facts.cluster.spec.replicas = 5; }));
  EXPECT_TRUE(waits([](Sample& s) { s.facts.workload->update_revision = "r2"; }));
  EXPECT_TRUE(waits([](Sample& s) { s.lose_disk(1); }));
  EXPECT_TRUE(waits([](Sample& s) { s.leader().leads = false; }));
  EXPECT_TRUE(waits([](Sample& s) {
    s.under_way("Roll", "c-1", 5);
    s.facts.pods[1].ready = false;
  }));
}

// Goal: whoever waits for Ready waits for no CA.
TEST(Renew, IsToldOfAClusterThatIsReady) {
  const Plan plan = at(announced, 10).decide();
  EXPECT_EQ(condition(plan, "Ready").status, api::Truth::yes);
  EXPECT_EQ(condition(plan, "Degraded").status, api::Truth::no);
  EXPECT_EQ(condition(plan, "Progressing").status, api::Truth::yes);
  EXPECT_EQ(condition(plan, "Progressing").reason, "RenewingCA");
  EXPECT_NE(condition(plan, "Progressing").message.find("clients have until"), std::string::npos);
  EXPECT_EQ(plan.status.operation, std::nullopt);
  EXPECT_LE(plan.again_seconds, 60) << "its nodes are looked after all the while";
}

}  // namespace
}  // namespace aspen::plan
