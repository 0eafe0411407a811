// The law: who has a state and repeats what changed behind it has the later state, with its
// history, its leases, and what a compaction leaves of it.
#include "node/kv/state_copy.h"

#include <gtest/gtest.h>

#include "node/kv/audit.h"
#include "node/kv/history.h"
#include "tests/contract/memory_state_store.h"
#include "tests/kv/machine.h"
#include "tests/kv/random_requests.h"

namespace aspen::kv {
namespace {

using contract::MemoryStateStore;

constexpr LeaseId lease = 5;

// As a watch of all keys would tell it. Every change has its number in the revision.
Result<void> repeat(Machine& from, Revision behind, StateStore& to) {
  auto copy = StateCopy::behind(to);
  if (!copy) return tl::unexpected(copy.error());
  const Revision last = from.store().revision();
  layout::ChangeId id;
  for (Revision next = behind + 1; next <= last;) {
    const auto history = read_history(from.state(), {next, last}, 1000);
    if (!history) return tl::unexpected(history.error());
    const auto events = events_of(*history);
    if (!events) return tl::unexpected(events.error());
    for (const Event& event : *events) {
      id = {event.meta.mod, event.meta.mod == id.revision ? id.sub + 1 : 0};
      const auto added = copy->add({id, event.erased, event.key, event.meta, event.value});
      if (!added) return added;
    }
    next = history->last + 1;
  }
  return copy->finish();
}

// All but the state row, which names the applied entry.
MemoryStateStore::Rows data_rows(const MemoryStateStore& store) {
  MemoryStateStore::Rows rows = store.rows();
  rows.erase(std::string(layout::state_row));
  return rows;
}

class StateCopyTest : public testing::TestWithParam<std::uint64_t> {
 protected:
  MemoryStateStore state_, copied_;
  Machine machine_{state_};
  Machine copy_{copied_};

  void run_in_both(const Request& request) {
    EXPECT_EQ(machine_.run(request).has_value(), copy_.run(request).has_value());
  }
  void expect_equal(const char* when) {
    const auto one = machine_.snapshot().hash();
    const auto other = copy_.snapshot().hash();
    ASSERT_TRUE(one.has_value() && other.has_value());
    EXPECT_EQ(one->hash, other->hash) << when;
    EXPECT_EQ(one->revision, other->revision) << when;
    EXPECT_EQ(data_rows(copied_), data_rows(state_)) << when;
    EXPECT_TRUE(audit(copied_).has_value()) << when;
  }
};

TEST_P(StateCopyTest, GoesOnBehindAState) {
  RandomRequests random{Prng(GetParam())};
  run_in_both(LeaseGrantRequest{lease, 100});
  for (int i = 0; i < 60; ++i) {
    random.around(machine_.store().compact_revision(), machine_.store().revision());
    run_in_both(random.any());
  }
  const Revision behind = machine_.store().revision();
  for (int i = 0; i < 120; ++i) {
    const Request request = i % 10 == 9 ? Request(random.replacing_txn()) : random.any();
    if (!std::holds_alternative<CompactRequest>(request)) static_cast<void>(machine_.run(request));
  }
  const auto repeated = repeat(machine_, behind, copied_);
  ASSERT_TRUE(repeated.has_value()) << repeated.error().what;
  copy_.open();
  expect_equal("as it is");
  run_in_both(LeaseRevokeRequest{lease});
  expect_equal("without the keys of the lease");
  run_in_both(CompactRequest{machine_.store().revision(), false});
  machine_.clean_all();
  copy_.clean_all();
  expect_equal("compacted");
}

INSTANTIATE_TEST_SUITE_P(Seeds, StateCopyTest, testing::Range<std::uint64_t>(1, 40));

TEST(StateCopy, ALeaseThatIsAddedHoldsItsKeys) {
  MemoryStateStore state;
  {
    Machine machine(state);
    ASSERT_TRUE(machine.run(put("a", "1")).has_value());
  }
  auto copy = StateCopy::behind(state);
  ASSERT_TRUE(copy.has_value());
  EXPECT_FALSE(copy->has_lease(lease).value());
  ASSERT_TRUE(copy->add_lease(lease, 30).has_value());
  EXPECT_TRUE(copy->has_lease(lease).value());
  EXPECT_FALSE(copy->add({{2, 0}, false, "b", {2, 2, 1, lease}, "x"}).has_value()) << "it is past";
  ASSERT_TRUE(copy->add({{3, 0}, false, "b", {3, 3, 1, lease}, "x"}).has_value());
  ASSERT_TRUE(copy->finish().has_value());
  Machine machine(state);
  const auto view =
      machine.snapshot().lease(lease, machine.snapshot().state().lease_clock_ms, true);
  ASSERT_TRUE(view.has_value());
  EXPECT_EQ(view->granted_s, 30);
  EXPECT_EQ(view->keys, std::vector<std::string>{"b"});
}

TEST(StateCopy, AKeyIsChangedTwiceInARevisionThatIsLargerThanABatch) {
  MemoryStateStore state;
  StateCopy copy(state, StateCopy::Floor{});
  const std::string large(5 * 1024 * 1024, 'x');
  ASSERT_TRUE(copy.add({{2, 0}, false, "a", {2, 2, 1, 0}, "1"}).has_value());
  ASSERT_TRUE(copy.add({{3, 0}, true, "a", {}, ""}).has_value());
  ASSERT_TRUE(copy.add({{3, 1}, false, "large", {3, 3, 1, 0}, large}).has_value());
  ASSERT_TRUE(copy.add({{3, 2}, false, "a", {3, 3, 1, 0}, "2"}).has_value());
  ASSERT_TRUE(copy.finish().has_value());
  EXPECT_TRUE(audit(state).has_value());
  Machine machine(state);
  ASSERT_TRUE(machine.run(compact(3)).has_value());
  machine.clean_all();
  EXPECT_EQ(machine.range(get("a")).value().kvs, (std::vector<KeyValue>{{"a", 3, 3, 1, "2", 0}}));
}

TEST(StateCopy, OldVersionsNameALeaseThatHasEndedAndLiveKeysDoNot) {
  MemoryStateStore state;
  StateCopy copy(state, StateCopy::Floor{});
  ASSERT_TRUE(copy.add({{2, 0}, false, "ended", {2, 2, 1, lease}, "1"}).has_value());
  ASSERT_TRUE(copy.add({{2, 1}, false, "orphan", {2, 2, 1, lease}, "2"}).has_value());
  ASSERT_TRUE(copy.add({{3, 0}, true, "ended", {}, ""}).has_value());
  ASSERT_TRUE(copy.finish().has_value());
  EXPECT_TRUE(audit(state).has_value());
  Machine machine(state);
  RangeRequest past = get("a", "z");
  past.revision = 2;
  const KeyValue orphan{"orphan", 2, 2, 1, "2", 0};
  EXPECT_EQ(machine.range(past).value().kvs,
            (std::vector<KeyValue>{{"ended", 2, 2, 1, "1", lease}, orphan}));
  ASSERT_TRUE(machine.run(LeaseGrantRequest{lease, 100}).has_value());
  ASSERT_TRUE(machine.run(LeaseRevokeRequest{lease}).has_value());
  EXPECT_EQ(machine.range(get("a", "z")).value().kvs, std::vector<KeyValue>{orphan});
}

}  // namespace
}  // namespace aspen::kv
