#include "node/replica/log/boot_state.h"

#include <gtest/gtest.h>

#include "node/kv/lineage.h"
#include "tests/contract/memory_state_store.h"
#include "tests/kv/machine.h"
#include "tests/replica/pieces.h"
#include "tests/replica/sim_cluster.h"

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
  const auto booted = boot_state(begun, log_until(5), state, InitialState::empty);
  ASSERT_TRUE(booted.has_value()) << booted.error().what;
  EXPECT_EQ(booted->core.last, Index(5));
  EXPECT_EQ(booted->core.applied, Index(2));
  EXPECT_EQ(booted->core.configs.back().config, three_nodes());
  EXPECT_EQ(booted->revision, 3);
}

TEST_F(BootStateTest, ALogDoesNotPassForTheHistoryOfARestoredState) {
  contract::MemoryStateStore restored;
  kv::Machine of_restored{restored};
  of_restored.append(kv::CompactRequest{1, false});
  ASSERT_EQ(of_restored.apply_all().size(), 1U);
  ASSERT_TRUE(restored.flush().has_value());
  EXPECT_EQ(boot_state(begun, log_until(5), restored, InitialState::empty)->core.purged, LogId());

  ASSERT_TRUE(kv::extend_lineage(restored, {ClusterId(), ClusterId(7)}).has_value());
  for (const std::uint64_t last : {1U, 5U}) {
    auto booted = boot_state(begun, log_until(last), restored, InitialState::empty);
    const raft::Metrics metrics = raft::Core(std::move(booted->core)).metrics();
    EXPECT_EQ(metrics.purged, (LogId{Term(1), Index(1)}));
    EXPECT_EQ(metrics.last.index, Index(last));
  }
}

TEST_F(BootStateTest, AStateBeyondTheLogIsDamage) {
  EXPECT_EQ(boot_state(begun, log_until(1), state, InitialState::empty).error().code,
            Code::corrupt);
}

TEST_F(BootStateTest, ALostStateIsReplayedOnlyIfTheClusterBeganEmpty) {
  contract::MemoryStateStore lost;
  EXPECT_EQ(boot_state(begun, log_until(5), lost, InitialState::empty)->core.purged, LogId());
  EXPECT_FALSE(lost.damage());
  EXPECT_EQ(boot_state(begun, log_until(5), lost, InitialState::maybe_restored)->core.purged.index,
            Index(1));
  EXPECT_TRUE(lost.damage());
}

TEST(InitialStateOf, ASingleFounderIsProvenByItsOwnPlan) {
  MemoryIdentityStore store;
  Identity identity{ClusterId(1), node_member(1).peer, "n1", three_nodes()};
  EXPECT_EQ(initial_state_of(identity, store), InitialState::empty);
  identity.bootstrap.members.resize(1);
  EXPECT_EQ(initial_state_of(identity, store), InitialState::maybe_restored);
  store.plan = identity;
  EXPECT_EQ(initial_state_of(identity, store), InitialState::empty);
  identity.self = node_member(2).peer;
  EXPECT_EQ(initial_state_of(identity, store), InitialState::maybe_restored);
}

}  // namespace
}  // namespace aspen::replica
