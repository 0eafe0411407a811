// Goal: what a lost cluster accepted goes on in the new one, and no node ever starts on a directory
// that is half of each. On the machine's files, with a real log and a real state.
#include "node/storage/data_directory/recover.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "node/history/revision_bump.h"
#include "node/kv/layout.h"
#include "node/platform/posix/entropy.h"
#include "node/platform/posix/file_system.h"
#include "node/storage/data_directory/data_directory.h"
#include "node/storage/data_directory/founding.h"
#include "node/storage/data_directory/restore.h"
#include "node/storage/snapshot/part_directory.h"
#include "node/storage/wal/segment_log.h"
#include "tests/kv/machine.h"
#include "tests/storage/data_directory/dying_files.h"
#include "tests/support/temporary_folder.h"

namespace aspen::data_directory {
namespace {

using storage::wal::SegmentLog;

constexpr ClusterId lost_cluster{5};
constexpr ClusterId new_cluster{6};
constexpr std::uint64_t entries = 20;  // a configuration, and a new value of one key each
constexpr std::uint64_t applied = 7;   // of them

Member member(std::uint64_t id, const std::string& name) {
  Member out;
  out.peer = {NodeId(id), {id, id}};
  out.name = name;
  out.peer_address = name + ":2380";
  out.client_addresses = {name + ":2379"};
  return out;
}

class Recover : public testing::Test {
 protected:
  // As member n2 of three has left it: its log goes on behind its state.
  std::string leave_directory(const std::string& name, const Config& members) {
    const std::string directory = folder_.path() + "/" + name;
    EXPECT_TRUE(files_.create_directory(directory).has_value());
    Identity identity;
    identity.cluster = lost_cluster;
    identity.self = {NodeId(2), {2, 2}};
    identity.name = "n2";
    identity.bootstrap = members;
    identity.started = true;
    EXPECT_TRUE(FileIdentityStore(files_, directory).save(identity).has_value());
    std::vector<Entry> log{{{Term(1), Index(1)}, EntryKind::config, Bytes(encode(members))}};
    for (std::uint64_t at = 2; at <= entries; ++at) {
      log.push_back(kv::command_entry(at, kv::put("key", std::to_string(at))));
      log.back().id.term = Term(3);
    }
    write_log(directory, identity, log);
    const auto state = open_state(directory).value();
    auto store = kv::Store::open(*state);
    EXPECT_TRUE(store->apply(std::span(log).first(applied)).has_value());
    return directory;
  }

  void write_log(const std::string& directory, const Identity& of, const std::vector<Entry>& log,
                 const std::optional<LogReset>& reset = std::nullopt) {
    storage::wal::SegmentLogOptions options;
    options.directory = directory + "/log";
    options.cluster = of.cluster;
    options.self = of.self;
    options.segment_bytes = limits::log_segment_bytes_min;
    options.preparation = storage::wal::Preparation::in_line;
    const auto opened = SegmentLog::open(files_, options);
    ASSERT_TRUE(opened.has_value()) << opened.error().what;
    LogBatch batch;
    batch.hard_state = HardState{Term(4), std::nullopt};
    batch.entries = log;
    batch.reset = reset;
    ASSERT_TRUE((*opened)->append(batch).has_value());
    (*opened)->sync([](Result<void> done) { EXPECT_TRUE(done.has_value()); });
  }

  // Goes on as n2 of a cluster of its own, with all that the log had.
  void expect_recovered(const std::string& directory, const Recovered& recovered) {
    DataDirectory found({files_, entropy_, log_}, directory);
    ASSERT_EQ(found.open(), nullptr);
    ASSERT_EQ(found.load_identity("n2"), nullptr);
    const Identity& identity = found.identity();
    EXPECT_EQ(identity.cluster, new_cluster);
    EXPECT_EQ(identity.self, recovered.self);
    EXPECT_FALSE(identity.started);
    ASSERT_EQ(identity.bootstrap.members.size(), 1U);
    EXPECT_EQ(identity.bootstrap.members.front().peer, identity.self);
    EXPECT_EQ(identity.bootstrap.members.front().peer_address, "n2:2380");
    const auto state = open_state(directory).value();
    kv::Machine machine(*state);
    EXPECT_EQ(machine.range(kv::get("key"))->kvs.front().value, std::to_string(entries));
    EXPECT_EQ(machine.store().config()->payload.view(), encode(identity.bootstrap));
    EXPECT_GT(recovered.revision, history::constant_bump);
    EXPECT_EQ(machine.store().compact_revision(), recovered.revision);
    const LogId last{Term(3), Index(entries)};
    EXPECT_EQ(recovered.last, last);
    EXPECT_TRUE(snapshot::keeps_manifest_of(files_, directory + "/snapshots", last).value());
    EXPECT_FALSE(std::filesystem::exists(directory + "/log"));
  }

  support::TemporaryFolder folder_;
  platform::posix::PosixFileSystem files_;
  platform::posix::PosixEntropy entropy_;
  NullLog log_;
  const Config three_{{member(1, "n1"), member(2, "n2"), member(3, "n3")}};
};

TEST_F(Recover, TheNewClusterHasAllThatTheLogHas) {
  const std::string directory = leave_directory("n2", three_);
  const auto recovered = recover(files_, entropy_, {directory, lost_cluster, new_cluster});
  ASSERT_TRUE(recovered.has_value()) << recovered.error().what;
  expect_recovered(directory, *recovered);
  const auto again = recover(files_, entropy_, {directory, lost_cluster, new_cluster});
  ASSERT_TRUE(again.has_value()) << again.error().what;
  EXPECT_EQ(again->self, recovered->self);
  EXPECT_EQ(again->revision, recovered->revision) << "asking again changes nothing";
}

TEST_F(Recover, LookingShowsHowFarTheLogGoesAndChangesNothing) {
  const std::string directory = leave_directory("n2", three_);
  for (int i = 0; i < 2; ++i) {
    const auto remains = look_at_remains(files_, directory);
    ASSERT_TRUE(remains.has_value()) << remains.error().what;
    EXPECT_EQ(remains->cluster, lost_cluster);
    EXPECT_EQ(remains->name, "n2");
    EXPECT_EQ(remains->last, (LogId{Term(3), Index(entries)}));
    EXPECT_EQ(remains->members, three_);
  }
  DataDirectory found({files_, entropy_, log_}, directory);
  ASSERT_EQ(found.open(), nullptr);
  ASSERT_EQ(found.load_identity("n2"), nullptr);
  EXPECT_EQ(found.identity().cluster, lost_cluster);
  EXPECT_EQ(look_at_remains(files_, directory).error().code, Code::unavailable);
}

TEST_F(Recover, ADamagedStateIsRefusedBeforeAnythingChanges) {
  const std::string directory = leave_directory("n2", three_);
  StateBatch batch;
  batch.put(kv::layout::key_row("no version"), kv::layout::encode(kv::layout::Meta{2, 2, 1, 0}));
  ASSERT_TRUE(open_state(directory).value()->write(batch).has_value());
  const auto recovered = recover(files_, entropy_, {directory, lost_cluster, new_cluster});
  ASSERT_FALSE(recovered.has_value());
  EXPECT_EQ(recovered.error().code, Code::corrupt);
  EXPECT_TRUE(std::filesystem::exists(directory + "/identity"));
}

TEST_F(Recover, ALostStateIsRebuiltOnlyIfTheClusterBeganEmpty) {
  const std::string directory = leave_directory("n2", Config{{member(2, "n2")}});
  std::filesystem::remove_all(directory + "/state");
  const auto refused = recover(files_, entropy_, {directory, lost_cluster, new_cluster});
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().code, Code::corrupt);
  FileIdentityStore identities(files_, directory);
  ASSERT_TRUE(identities.save_plan(identities.load().value()).has_value());
  expect_recovered(directory,
                   recover(files_, entropy_, {directory, lost_cluster, new_cluster}).value());
}

TEST_F(Recover, AMissingFileIsNamedAndCanBePutBack) {
  const std::string directory = leave_directory("n2", three_);
  std::filesystem::create_directory(directory + "/snapshots");
  const std::filesystem::path root(directory);
  const std::string elsewhere = folder_.path() + "/elsewhere";
  for (const char* name : {"log/", "state/db/CURRENT"}) {
    std::filesystem::rename(root / name, elsewhere);
    const auto refused = recover(files_, entropy_, {directory, lost_cluster, new_cluster});
    ASSERT_FALSE(refused.has_value()) << name;
    const std::string text = refused.error().what + explain_damage(files_, directory);
    EXPECT_NE(text.find(name), std::string::npos) << text;
    std::filesystem::rename(elsewhere, root / name);
  }
  expect_recovered(directory,
                   recover(files_, entropy_, {directory, lost_cluster, new_cluster}).value());
}

TEST_F(Recover, AStateThatEndsBeforeTheLogIsRecoveredOnlyAsACopyWithoutIt) {
  const std::string directory = leave_directory("n2", three_);
  std::filesystem::remove_all(directory + "/log");
  const Identity identity = FileIdentityStore(files_, directory).load().value();
  write_log(directory, identity, {}, LogReset{{Term(3), Index(applied + 1)}, std::nullopt});
  EXPECT_FALSE(recover(files_, entropy_, {directory, lost_cluster, new_cluster}).has_value());
  std::filesystem::remove_all(directory + "/log");
  EXPECT_EQ(recover(files_, entropy_, {directory, lost_cluster, new_cluster}).value().last.index,
            Index(applied));
}

TEST_F(Recover, AnInterruptedRecoveryStillNeedsTheLog) {
  const std::string directory = leave_directory("n2", three_);
  std::filesystem::create_directory(directory + "/snapshots");
  std::filesystem::rename(directory + "/identity", directory + "/recovering");
  std::filesystem::remove_all(directory + "/log");
  EXPECT_FALSE(recover(files_, entropy_, {directory, lost_cluster, new_cluster}).has_value());
}

TEST_F(Recover, ADirectoryWithoutDataIsNotSealed) {
  const std::string directory = leave_directory("n2", three_);
  for (const char* name : {"/log", "/state"}) std::filesystem::remove_all(directory + name);
  EXPECT_FALSE(recover(files_, entropy_, {directory, lost_cluster, new_cluster}).has_value());
  EXPECT_TRUE(std::filesystem::exists(directory + "/identity"));
}

// Method: the process is killed at its first change, then at its second, and so on.
TEST_F(Recover, WhatWasCutShortStartsNoNodeAndIsFinishedByTheNextAttempt) {
  int cut_short = 0;
  for (int changes = 0;; ++changes) {
    SCOPED_TRACE("after " + std::to_string(changes) + " changes");
    const std::string directory = leave_directory(std::to_string(changes), three_);
    DyingFiles dying(files_, changes);
    ASSERT_LT(changes, 100);
    const auto first = recover(dying, entropy_, {directory, lost_cluster, new_cluster});
    if (!first) {
      ++cut_short;
      DataDirectory found({files_, entropy_, log_}, directory);
      ASSERT_EQ(found.open(), nullptr);
      const auto refused = found.load_identity("n2");
      if (refused != nullptr) {
        EXPECT_NE(refused->text.find("aspenctl recover"), std::string::npos) << refused->text;
      } else {
        // Nothing had begun, or nothing was left to do.
        const bool begun = std::filesystem::exists(directory + "/recovering");
        EXPECT_EQ(found.identity().cluster, begun ? new_cluster : lost_cluster);
      }
    }
    const auto recovered = recover(files_, entropy_, {directory, lost_cluster, new_cluster});
    ASSERT_TRUE(recovered.has_value()) << recovered.error().what;
    expect_recovered(directory, *recovered);
    if (!dying.died()) break;
  }
  EXPECT_GE(cut_short, 5);
}

TEST_F(Recover, WhatIsNotMeantIsLeftAlone) {
  const std::string directory = leave_directory("n2", three_);
  const auto code_of = [this](const std::string& path, ClusterId given_up) {
    return recover(files_, entropy_, {path, given_up, new_cluster}).error().code;
  };
  EXPECT_EQ(code_of(directory, ClusterId(9)), Code::failed_precondition);
  EXPECT_EQ(code_of(folder_.path(), lost_cluster), Code::not_found);
  const std::string removed = leave_directory("removed", Config{{three_.members[0]}});
  EXPECT_EQ(code_of(removed, lost_cluster), Code::failed_precondition);
  for (const std::string& each : {directory, removed}) {
    EXPECT_EQ(look_at_remains(files_, each)->cluster, lost_cluster);
  }
}

}  // namespace
}  // namespace aspen::data_directory
