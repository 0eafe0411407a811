// Goal: a log never passes for the history of a restored state, and one that is a whole history
// stays one. With a real log on simulated files.
#include "node/storage/data_directory/first_entry.h"

#include <gtest/gtest.h>

#include "node/kv/lineage.h"
#include "node/storage/data_directory/file_identity_store.h"
#include "node/storage/data_directory/founding.h"
#include "tests/contract/log_store_samples.h"
#include "tests/contract/sim_file_system.h"
#include "tests/kv/machine.h"
#include "tests/support/temporary_folder.h"

namespace aspen::data_directory {
namespace {

constexpr LogId entry_one{Term(1), Index(1)};

struct OldMember {
  explicit OldMember(std::uint64_t entries = 5) {
    identity.cluster = ClusterId(1);
    identity.self = {NodeId(1), {1, 1}};
    identity.name = "n1";
    identity.bootstrap.members = {{identity.self, Role::voter, "n1", "n1:2380", {"n1:2379"}}};
    reopen();
    LogBatch batch{{}, HardState{Term(1), {}}, {contract::make_config(entry_one, "members")}};
    for (std::uint64_t i = 2; i <= entries; ++i) {
      batch.entries.push_back(kv::command_entry(i, kv::put("a", "1")));
    }
    EXPECT_TRUE(log->append(batch).has_value());
    log->sync([](const Result<void>& done) { EXPECT_TRUE(done.has_value()); });
    reopen();
  }
  LogId reopen() {
    log.reset();
    log = storage::wal::SegmentLog::open(files, {.directory = "log",
                                                 .cluster = identity.cluster,
                                                 .self = identity.self,
                                                 .segment_bytes = limits::log_segment_bytes_min,
                                                 .preparation = storage::wal::Preparation::in_line})
              .value();
    return log->recovered().purged;
  }
  Result<LogId> migrate(const StateStore& state) {
    NullLog sink;
    return purge_restored_entry(*log, {identity, identities, state}, sink).map([this] {
      return log->recovered().purged;
    });
  }

  contract::SimFileSystem files;
  FileIdentityStore identities{files, "data"};
  Identity identity;
  std::unique_ptr<storage::wal::SegmentLog> log;
};

struct FirstEntry : testing::Test {
  // It makes no revision. A store that is closed is durable.
  void apply_first_entry() {
    {
      kv::Machine machine(*state);
      machine.append(kv::CompactRequest{1, false});
      EXPECT_EQ(machine.apply_all().size(), 1U);
    }
    state.reset();
    state = open_state(folder.path()).value();
  }

  const support::TemporaryFolder folder;
  std::unique_ptr<StateStore> state = open_state(folder.path()).value();
};

TEST_F(FirstEntry, ASingleFounderIsProvenByItsOwnPlan) {
  OldMember old;
  EXPECT_TRUE(may_have_restored(old.identity, old.identities));
  ASSERT_TRUE(old.identities.save_plan(old.identity).has_value());
  EXPECT_FALSE(may_have_restored(old.identity, old.identities));
  old.identity.self.id = NodeId(2);
  EXPECT_TRUE(may_have_restored(old.identity, old.identities));
  old.identity.bootstrap.members.resize(3);
  EXPECT_FALSE(may_have_restored(old.identity, old.identities));
}

TEST_F(FirstEntry, AMemberThatJoinedTellsByItsState) {
  OldMember old;
  old.identity.joined = true;
  EXPECT_EQ(old.migrate(*state), LogId());
  apply_first_entry();
  EXPECT_EQ(old.migrate(*state), LogId());
  ASSERT_TRUE(kv::extend_lineage(*state, {ClusterId(), ClusterId(7)}).has_value());
  EXPECT_EQ(old.migrate(*state), entry_one);
  EXPECT_EQ(old.reopen(), entry_one);
}

TEST_F(FirstEntry, ALostStateIsReplayedOnlyOnceThePlanIsBack) {
  OldMember old;
  EXPECT_EQ(old.migrate(*state), entry_one);
  EXPECT_EQ(old.reopen(), LogId());
  ASSERT_TRUE(old.identities.save_plan(old.identity).has_value());
  EXPECT_EQ(old.migrate(*state), LogId());
}

TEST_F(FirstEntry, APowerLossAtAnyStepKeepsTheOtherEntries) {
  apply_first_entry();
  for (std::uint64_t seed = 0; seed < 80; ++seed) {
    SCOPED_TRACE(seed);
    const Index last(seed % 2 == 0 ? 1 : 5);
    OldMember old(last.value);
    old.files.crash_at(old.files.operations() + 1 + seed / 2 % 5);
    const bool recorded = old.migrate(*state).has_value();
    old.log.reset();
    Prng prng(seed);
    old.files.restart(contract::Crash::power, prng);
    EXPECT_TRUE(old.reopen() == entry_one || !recorded);
    EXPECT_EQ(old.migrate(*state), entry_one);
    EXPECT_EQ(old.reopen(), entry_one);
    EXPECT_EQ(old.log->recovered().config_at_purge, contract::make_config(entry_one, "members"));
    EXPECT_EQ(old.log->last(), last);
    EXPECT_EQ(old.log->read(Index(1), last, UINT32_MAX).error().code, Code::not_found);
    if (last == Index(1)) continue;
    EXPECT_EQ(old.log->read(Index(2), last, UINT32_MAX).value().size(), 4U);
  }
}

}  // namespace
}  // namespace aspen::data_directory
