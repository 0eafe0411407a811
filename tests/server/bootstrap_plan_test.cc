#include "node/server/bootstrap_plan.h"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

namespace aspen {
namespace {

// Members b, a and c, which all answer and have no cluster.
struct Candidates {
  config::InitialCluster initial{{{"b", "b:1"}, {"a", "a:1"}, {"c", "c:1"}}};
  std::vector<std::optional<wire::ProbeReply>> replies{3};

  void answer(std::size_t member, const config::InitialCluster& with, ClusterId cluster = {}) {
    replies[member] = {cluster, {}, initial.members[member].name, {}, candidacy_of(with)};
  }
  void answer_all() {
    for (std::size_t i = 0; i < replies.size(); ++i) answer(i, initial);
  }
  void answer_with_etcd_log(std::size_t member, std::uint64_t term, std::uint64_t index) {
    initial.etcd = {ClusterId(7), {Term(term), Index(index)}};
    answer(member, initial);
  }
  // The names of those that do not wait.
  [[nodiscard]] std::string acting() const {
    std::string names;
    for (std::size_t i = 0; i < replies.size(); ++i) {
      if (!replies[i]) continue;
      const BootstrapStep step = next_bootstrap_step(initial, i, replies);
      if (step.kind != BootstrapStep::Kind::wait) names += initial.members[i].name;
    }
    return names;
  }
};

TEST(BootstrapPlan, TheFirstByNameFoundsOnceAllAnswer) {
  Candidates all;
  all.answer_all();
  EXPECT_EQ(all.acting(), "a");
  all.replies[2].reset();
  EXPECT_EQ(all.acting(), "");
}

TEST(BootstrapPlan, AllNeedTheSameListAndTokenInAnyOrder) {
  Candidates all;
  all.answer_all();
  config::InitialCluster other = all.initial;
  std::swap(other.members[0], other.members[1]);
  all.answer(2, other);
  EXPECT_EQ(all.acting(), "a");
  other.token = "other";
  all.answer(2, other);
  EXPECT_EQ(all.acting(), "");
}

TEST(BootstrapPlan, TheNewestEtcdLogIsConvertedByTermThenIndex) {
  Candidates all;
  all.answer_with_etcd_log(0, 3, 10);
  all.answer_with_etcd_log(1, 2, 99);
  all.answer_with_etcd_log(2, 3, 9);
  EXPECT_EQ(all.acting(), "b");
  all.answer_with_etcd_log(2, 3, 10);
  EXPECT_EQ(all.acting(), "c");
}

TEST(BootstrapPlan, AConversionNeedsAMajorityOfLogsAndNoCluster) {
  Candidates all;
  all.answer_with_etcd_log(0, 3, 10);
  all.answer_with_etcd_log(1, 3, 9);
  all.answer(2, {});
  EXPECT_EQ(all.acting(), "b");
  all.answer(2, {}, ClusterId(7));
  EXPECT_EQ(all.acting(), "");
  all.answer(1, {});
  all.answer(2, {});
  EXPECT_EQ(all.acting(), "");
}

TEST(BootstrapPlan, AMemberJoinsOnlyAConversionThatHasItsLog) {
  Candidates all;
  all.answer_with_etcd_log(0, 3, 10);
  const LogId older{Term(2), Index(99)};
  wire::Assign assign{ClusterId(7), {}, {}, true, older};
  EXPECT_NE(join_refusal(all.initial, assign, {}), "");
  assign.entry = {Term(3), Index(10)};
  EXPECT_EQ(join_refusal(all.initial, assign, {}), "");
  // Entries that the converted cluster has logged itself prove nothing.
  all.replies[1] = {ClusterId(7), {}, "a", {}, origin_announcement(older)};
  EXPECT_NE(join_refusal(all.initial, assign, announced_origin(all.initial, all.replies)), "");
  assign.cluster = ClusterId(8);
  EXPECT_NE(join_refusal(all.initial, assign, {}), "");
}

}  // namespace
}  // namespace aspen
