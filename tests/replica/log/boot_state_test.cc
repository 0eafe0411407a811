#include "node/replica/log/boot_state.h"

#include <gtest/gtest.h>

#include "tests/contract/memory_state_store.h"
#include "tests/kv/machine.h"
#include "tests/replica/pieces.h"

namespace aspen::replica {
namespace {

struct BootStateTest : testing::Test {
  BootStateTest() {
    begun.self = node_member(1).peer;
    begun.seed = 7;
    machine.append(kv::put("a", "1"));
    machine.append(kv::put("b", "2"));
    EXPECT_EQ(machine.apply_all().size(), 2U);
  }
  static LogRecovered log_until(std::uint64_t last) {
    LogRecovered log;
    log.last = Index(last);
    log.hard_state.term = Term(1);
    log.runs = {{Index(1), Term(1)}};
    const Bytes config(encode(three_nodes()));
    log.config_entries = {{LogId{Term(1), Index(1)}, EntryKind::config, config}};
    return log;
  }

  contract::MemoryStateStore state;
  kv::Machine machine{state};
  raft::BootState begun;
};

TEST_F(BootStateTest, TheCoreBeginsWhereLogAndStateAre) {
  const auto booted = boot_state(begun, log_until(5), state);
  ASSERT_TRUE(booted.has_value()) << booted.error().what;
  EXPECT_EQ(booted->core.last, Index(5));
  EXPECT_EQ(booted->core.applied, Index(2));
  EXPECT_EQ(booted->core.configs.back().config, three_nodes());
  EXPECT_EQ(booted->revision, 3);
}

TEST_F(BootStateTest, AStateBeyondTheLogIsDamage) {
  EXPECT_EQ(boot_state(begun, log_until(1), state).error().code, Code::corrupt);
}

TEST_F(BootStateTest, ALostStateIsReplayedOnlyFromAWholeLog) {
  contract::MemoryStateStore lost;
  LogRecovered log = log_until(5);
  EXPECT_EQ(boot_state(begun, log, lost)->core.purged, LogId());
  EXPECT_FALSE(lost.damage());
  log.purged = {Term(1), Index(1)};
  log.runs = {{Index(2), Term(1)}};
  EXPECT_EQ(boot_state(begun, log, lost)->core.applied, Index(1));
  EXPECT_TRUE(lost.damage());
}

}  // namespace
}  // namespace aspen::replica
