// What becomes of an old state when a new cluster begins at a higher revision.
#include "node/kv/floor.h"

#include <gtest/gtest.h>

#include <limits>

#include "node/kv/errors.h"
#include "tests/kv/machine.h"

namespace aspen::kv {
namespace {

class FloorTest : public MachineTest {
 protected:
  void SetUp() override {
    ASSERT_TRUE(machine.run(put("a", "1")).has_value());  // 2
    ASSERT_TRUE(machine.run(put("a", "2")).has_value());  // 3
    ASSERT_TRUE(machine.run(put("b", "1")).has_value());  // 4
    ASSERT_TRUE(machine.run(del("b")).has_value());       // 5
  }
  [[nodiscard]] Result<RangeResponse> all_at(Revision revision) {
    RangeRequest request = get("a", "z");
    request.revision = revision;
    return machine.range(request);
  }
};

TEST_F(FloorTest, PairsStayAndWhatIsBelowIsCompacted) {
  const auto before = all_at(0)->kvs;
  ASSERT_EQ(raise_revision(state, 1000).value(), 1005);
  machine.open();
  EXPECT_EQ(machine.store().revision(), 1005);
  EXPECT_EQ(machine.store().compact_revision(), 1005);
  EXPECT_EQ(all_at(0)->kvs, before);
  EXPECT_EQ(all_at(1005)->kvs, before);
  for (const Revision lost : {1, 5, 6, 1004}) {
    EXPECT_EQ(all_at(lost).error(), errors::compacted) << lost;
  }
  ASSERT_TRUE(machine.run(put("a", "3")).has_value());
  EXPECT_EQ(all_at(0)->kvs.front().mod_revision, 1006);
  EXPECT_EQ(all_at(0)->kvs.front().version, 3);
}

TEST_F(FloorTest, LeasesKeepTheirTimeAndTheirKeys) {
  ASSERT_TRUE(machine.run(LeaseGrantRequest{7, 60}).has_value());
  PutRequest leased = put("leased", "1");
  leased.lease = 7;
  ASSERT_TRUE(machine.run(leased).has_value());
  const LeaseView before = machine.snapshot().lease(7, 2000, true).value();
  ASSERT_TRUE(raise_revision(state, 1000).has_value());
  machine.open();
  EXPECT_EQ(machine.snapshot().lease(7, 2000, true).value(), before);
  EXPECT_EQ(before.keys, std::vector<std::string>{"leased"});
  EXPECT_EQ(machine.store().leases(), 1U);
}

TEST_F(FloorTest, HistoryGoesWhereverDeletionStood) {
  ASSERT_TRUE(machine.run(compact(3)).has_value());
  ASSERT_TRUE(machine.store().clean(1).has_value());
  ASSERT_TRUE(raise_revision(state, 1000).has_value());
  machine.open();
  const auto hash = machine.hash();
  machine.clean_all(1);
  EXPECT_EQ(machine.hash(), hash);
  EXPECT_EQ(rows('r'), 0U);
  EXPECT_EQ(rows('v'), 1U) << "the newest of a";
}

TEST_F(FloorTest, RevisionsThatWouldRunOutAreRefused) {
  const auto refused = raise_revision(state, std::numeric_limits<Revision>::max());
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().code, Code::invalid_argument);
  machine.open();
  EXPECT_EQ(machine.store().revision(), 5);
}

}  // namespace
}  // namespace aspen::kv
