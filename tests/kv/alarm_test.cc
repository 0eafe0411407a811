// Alarms in the state machine: who raises and ends them, and what they refuse.
#include <gtest/gtest.h>

#include "node/base/limits.h"
#include "node/kv/errors.h"
#include "node/kv/floor.h"
#include "node/kv/layout.h"
#include "tests/contract/memory_state_store.h"
#include "tests/kv/machine.h"

namespace aspen::kv {
namespace {

using Alarms = std::vector<Alarm>;

constexpr Alarm no_space{NodeId(5), AlarmKind::no_space};
constexpr Alarm corrupt{NodeId(5), AlarmKind::corrupt};

Alarm found(Alarm alarm) {
  alarm.found = true;
  return alarm;
}

class AlarmTest : public testing::Test {
 protected:
  contract::MemoryStateStore state;
  Machine machine{state};

  Alarms set(bool raise, const Alarm& alarm) {
    const auto response = machine.run_as<AlarmsResponse>(AlarmRequest{raise, alarm});
    EXPECT_TRUE(response.has_value());
    return response ? response->alarms : Alarms{};
  }
  [[nodiscard]] Alarms raised() { return machine.store().state().alarms; }
};

TEST_F(AlarmTest, AnAlarmIsRaisedOnceAndEndedOnce) {
  const Revision before = machine.store().revision();
  EXPECT_EQ(set(true, no_space), Alarms{no_space});
  EXPECT_EQ(set(true, no_space), Alarms{no_space});
  EXPECT_EQ(set(true, corrupt), Alarms{corrupt});
  EXPECT_EQ(raised(), (Alarms{no_space, corrupt}));
  EXPECT_EQ(set(false, no_space), Alarms{no_space});
  EXPECT_EQ(set(false, no_space), Alarms{});
  EXPECT_EQ(raised(), Alarms{corrupt});
  EXPECT_EQ(machine.store().revision(), before);
}

TEST_F(AlarmTest, AlarmsOutliveARestart) {
  set(true, no_space);
  set(true, found(corrupt));
  machine.open();
  EXPECT_EQ(raised(), (Alarms{no_space, found(corrupt)}));
  EXPECT_EQ(machine.snapshot().state().alarms, raised());
}

// What a client raised the leader leaves alone, also if it had found the same before.
TEST_F(AlarmTest, TheLeaderEndsOnlyWhatItFound) {
  set(true, corrupt);
  EXPECT_EQ(set(false, found(corrupt)), Alarms{});
  EXPECT_EQ(set(false, corrupt), Alarms{corrupt});
  set(true, found(corrupt));
  EXPECT_EQ(set(false, found(corrupt)), Alarms{found(corrupt)});
  set(true, found(corrupt));
  set(true, corrupt);
  EXPECT_EQ(set(false, found(corrupt)), Alarms{});
  EXPECT_EQ(raised(), Alarms{corrupt});
}

TEST_F(AlarmTest, WithoutSpaceOnlyWhatNeedsNoneIsExecuted) {
  ASSERT_TRUE(machine.run(put("a", "1")).has_value());
  ASSERT_TRUE(machine.run(put("b", "1")).has_value());
  set(true, no_space);
  TxnRequest puts;
  puts.failure.push_back({put("a", "2")});
  TxnRequest nested;
  nested.success.push_back({puts});
  TxnRequest deletes;
  deletes.success.push_back({del("b")});
  EXPECT_EQ(machine.run(put("a", "2")).error(), errors::no_space);
  EXPECT_EQ(machine.run(puts).error(), errors::no_space);
  EXPECT_EQ(machine.run(nested).error(), errors::no_space);
  EXPECT_EQ(machine.run(LeaseGrantRequest{7, 10}).error(), errors::no_space);
  EXPECT_TRUE(machine.run(deletes).has_value());
  EXPECT_TRUE(machine.run(get("a")).has_value());
  EXPECT_TRUE(machine.run(compact(2)).has_value());
  EXPECT_TRUE(machine.run(del("a")).has_value());
  set(false, no_space);
  EXPECT_TRUE(machine.run(put("a", "2")).has_value());
}

TEST_F(AlarmTest, CorruptRefusesNothingHere) {
  set(true, corrupt);
  EXPECT_TRUE(machine.run(put("a", "1")).has_value());
}

TEST_F(AlarmTest, MoreThanTheBoundAreRefused) {
  for (std::uint64_t i = 0; i < limits::alarms_max; ++i) {
    set(true, {NodeId(i), AlarmKind::corrupt});
  }
  EXPECT_EQ(machine.run(AlarmRequest{true, no_space}).error(), errors::too_many_alarms);
  EXPECT_EQ(set(true, {NodeId(0), AlarmKind::corrupt}).size(), 1U) << "it is there already";
  machine.open();
  EXPECT_EQ(raised().size(), limits::alarms_max);
}

// Releases that know no alarms can go on with a state that has none.
TEST_F(AlarmTest, TheStateIsOfTheFirstFormatAgainWhenTheLastAlarmHasEnded) {
  const auto format = [this] { return (*state.get(layout::state_row))->front(); };
  EXPECT_TRUE(machine.run(put("a", "1")).has_value());
  EXPECT_EQ(format(), layout::format_first);
  set(true, corrupt);
  EXPECT_EQ(format(), layout::format_leases);
  set(false, corrupt);
  EXPECT_EQ(format(), layout::format_first);
}

TEST_F(AlarmTest, ARestoredClusterHasNone) {
  ASSERT_TRUE(machine.run(put("a", "1")).has_value());
  set(true, no_space);
  ASSERT_TRUE(raise_revision(state, 100).has_value());
  machine.open();
  EXPECT_EQ(raised(), Alarms{});
}

}  // namespace
}  // namespace aspen::kv
