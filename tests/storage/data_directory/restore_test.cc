// Goal: a node starts with what was restored, and a restore that fails leaves nothing. On the
// machine's files, with a snapshot of a real state.
#include "node/storage/data_directory/restore.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "node/history/revision_bump.h"
#include "node/platform/posix/entropy.h"
#include "node/platform/posix/file_system.h"
#include "node/storage/data_directory/data_directory.h"
#include "node/storage/data_directory/founding.h"
#include "node/storage/snapshot/changes_file.h"
#include "node/storage/snapshot/container.h"
#include "node/storage/snapshot/part_directory.h"
#include "tests/kv/machine.h"
#include "tests/storage/etcd_files/etcd_sample.h"
#include "tests/storage/snapshot/container_files.h"
#include "tests/support/temporary_folder.h"

namespace aspen::data_directory {
namespace {

namespace fs = std::filesystem;

class Restore : public testing::Test {
 protected:
  // Of a state with one key, which the manifest says to be `behind` entries older than it is.
  std::string save_snapshot(std::uint64_t behind) {
    const auto state = open_state(folder_.path()).value();
    kv::Machine machine(*state);
    for (const char* value : {"first", "second"}) {
      EXPECT_TRUE(machine.run(kv::put("key", value)).has_value());
    }
    const std::string checkpoint = folder_.path() + "/checkpoint";
    EXPECT_TRUE(state->checkpoint(checkpoint).has_value());
    snapshot::Manifest head;
    head.cluster = ClusterId(5);
    head.id = {Term(1), Index(machine.store().applied().index.value - behind)};
    head.revision = machine.store().revision();
    const auto manifest = snapshot::describe(files_, checkpoint, head);
    EXPECT_TRUE(manifest.has_value());
    std::string file = folder_.path() + "/backup.snap";
    EXPECT_TRUE(snapshot::save_container(files_, checkpoint, *manifest, file).has_value());
    return file;
  }
  auto restore_from(const std::string& file, std::int64_t bump = history::constant_bump) {
    return restore(files_, entropy_, request_for(file, bump));
  }
  RestoreRequest request_for(const std::string& file, std::int64_t bump) {
    Member member;
    member.name = "n1";
    member.peer_address = "host:2380";
    member.client_addresses = {"host:2379"};
    return {file, data_, member, bump};
  }
  // "key" gets the revision as its value in each, under a lease.
  std::string save_changes(std::int64_t after, std::int64_t last, ClusterId cluster = ClusterId(5),
                           std::int64_t ttl_s = 30) {
    snapshot::ChangesWriter writer(cluster, after);
    for (std::int64_t revision = after + 1; revision <= last; ++revision) {
      writer.add({revision, 0, false, "key", std::to_string(revision), 2, revision - 1, 77});
    }
    writer.leases().front().ttl_s = ttl_s;
    std::string path = folder_.path() + "/" + std::to_string(after) + ".changes";
    std::ofstream(path, std::ios::binary) << writer.finish(last, {{1, after}});
    return path;
  }
  // After a restore that keeps the revision.
  std::string value_of_key(std::int64_t revision) {
    const auto state = open_state(data_).value();
    kv::Machine machine(*state);
    EXPECT_EQ(machine.store().revision(), revision);
    const kv::KeyValue pair = machine.range(kv::get("key"))->kvs.front();
    EXPECT_EQ(pair.mod_revision, revision);
    EXPECT_EQ(pair.lease, 77);
    return pair.value;
  }

  support::TemporaryFolder folder_;
  const std::string data_ = folder_.path() + "/data";
  platform::posix::PosixFileSystem files_;
  platform::posix::PosixEntropy entropy_;
};

TEST_F(Restore, ANodeStartsWithWhatWasRestored) {
  const auto restored = restore_from(save_snapshot(0));
  ASSERT_TRUE(restored.has_value()) << restored.error().error.what;

  NullLog log;
  DataDirectory directory({files_, entropy_, log}, data_);
  ASSERT_EQ(directory.open(), nullptr);
  ASSERT_EQ(directory.load_identity("n1"), nullptr);
  const Identity& identity = directory.identity();
  EXPECT_EQ(identity.cluster, restored->cluster);
  EXPECT_NE(identity.cluster, ClusterId(5));
  EXPECT_EQ(identity.self, restored->self);
  EXPECT_FALSE(identity.started);
  ASSERT_EQ(identity.bootstrap.members.size(), 1U);
  EXPECT_EQ(identity.bootstrap.members.front().peer, identity.self);

  const auto state = open_state(data_).value();
  kv::Machine machine(*state);
  EXPECT_EQ(machine.range(kv::get("key"))->kvs.front().value, "second");
  EXPECT_EQ(machine.store().revision(), restored->revision);
  EXPECT_EQ(restored->revision, 3 + history::constant_bump);
  EXPECT_EQ(machine.store().compact_revision(), restored->revision);
  EXPECT_EQ(machine.store().config()->payload.view(), encode(identity.bootstrap));
  // By this the first start knows that the log has to begin behind the state.
  EXPECT_TRUE(
      snapshot::keeps_manifest_of(files_, directory.snapshot_directory(), restored->id).value());
}

TEST_F(Restore, RevisionsAndHistoryStayIfThatIsWished) {
  const auto restored = restore_from(save_snapshot(0), 0);
  ASSERT_TRUE(restored.has_value()) << restored.error().error.what;
  EXPECT_EQ(restored->revision, 3);
  const auto state = open_state(data_).value();
  kv::Machine machine(*state);
  kv::RangeRequest before = kv::get("key");
  before.revision = 2;
  EXPECT_EQ(machine.range(before)->kvs.front().value, "first");
}

TEST_F(Restore, ChangesLeadToAnyRevisionBehindTheSnapshot) {
  RestoreRequest request = request_for(save_snapshot(0), 0);  // at revision 3
  request.changes = {save_changes(2, 5), save_changes(4, 8, ClusterId(5), 0)};
  for (const std::int64_t last : {4, 5, 7, 8}) {
    request.last_revision = last;
    const auto restored = restore(files_, entropy_, request);
    ASSERT_TRUE(restored.has_value()) << restored.error().error.what;
    EXPECT_EQ(restored->source_revision, last);
    EXPECT_EQ(value_of_key(last), std::to_string(last));
    {
      const auto state = open_state(data_).value();
      kv::Machine machine(*state);
      const kv::Snapshot view = machine.snapshot();
      EXPECT_EQ(view.lease(77, view.state().lease_clock_ms, true)->granted_s, 30)
          << "a file that does not know the time changes none";
      kv::RangeRequest before = kv::get("key");
      before.revision = 3;
      EXPECT_EQ(machine.range(before)->kvs.front().value, "second");
    }
    fs::remove_all(data_);
  }
}

TEST_F(Restore, ChangesThatDoNotFitAreNamed) {
  RestoreRequest request = request_for(save_snapshot(0), 0);
  const std::string first = save_changes(3, 5);
  const std::string damaged = save_changes(5, 8);
  fs::resize_file(damaged, fs::file_size(damaged) - 1);
  const std::string later = save_changes(6, 9);
  const std::string foreign = save_changes(4, 9, ClusterId(6));
  const std::vector<std::pair<std::string, Code>> cases{
      {damaged, Code::corrupt},
      {later, Code::failed_precondition},
      {foreign, Code::wrong_cluster},
      {folder_.path() + "/none", Code::not_found}};
  for (const auto& [path, code] : cases) {
    SCOPED_TRACE(path);
    request.changes = {first, path};
    const auto restored = restore(files_, entropy_, request);
    ASSERT_FALSE(restored.has_value());
    EXPECT_EQ(restored.error().path, path);
    EXPECT_EQ(restored.error().error.code, code);
    EXPECT_EQ(restored.error().reached, 5);
    EXPECT_TRUE(files_.list_directories(data_).value_or(std::vector<std::string>()).empty());
  }
}

TEST_F(Restore, ABackupOfEtcdBecomesAClusterWithItsRevisions) {
  const std::string file = folder_.path() + "/etcd.db";
  std::ofstream(file, std::ios::binary) << etcd_files::etcd_sample().backup();
  const auto restored = restore_from(file, 0);
  ASSERT_TRUE(restored.has_value()) << restored.error().error.what;
  EXPECT_EQ(restored->revision, 6);
  const auto state = open_state(data_).value();
  kv::Machine machine(*state);
  EXPECT_EQ(machine.store().compact_revision(), 3);
  const kv::KeyValue b = machine.range(kv::get("b"))->kvs.front();
  EXPECT_EQ(b.value, "b6");
  EXPECT_EQ(b.create_revision, 6);
  EXPECT_EQ(b.lease, 77);
  kv::RangeRequest before = kv::get("a");
  before.revision = 5;
  EXPECT_EQ(machine.range(before)->kvs.front().value, "a3");
  EXPECT_EQ(machine.range(before)->kvs.front().version, 2);
  EXPECT_TRUE(snapshot::keeps_manifest_of(files_, data_ + "/snapshots", restored->id).value());
  // What it writes and compacts is as if it had always been here.
  ASSERT_EQ(restored->id.index, Index(2)) << "a new log must not lead to the restored state";
  for (int i = 0; i < 2; ++i) machine.append(kv::put("stands", "for the restored state"));
  ASSERT_TRUE(machine.run(kv::put("a", "new")).has_value());
  EXPECT_EQ(machine.range(kv::get("a"))->kvs.front().version, 4);
  ASSERT_TRUE(machine.run(kv::CompactRequest{7, false}).has_value());
  machine.clean_all();
  EXPECT_EQ(machine.range(kv::get("b"))->kvs.front().value, "b6");
}

TEST_F(Restore, ABackupOfEtcdThatIsDamagedIsNamedAndNothingIsMade) {
  const std::string file = folder_.path() + "/etcd.db";
  etcd_files::EtcdSample sample;
  const auto pair = etcd_files::SamplePair{"a", 2, 2, 1, "x"}.encoded();
  sample.add("key", {{etcd_files::revision_key(2), pair}, {etcd_files::revision_key(2), pair}});
  std::ofstream(file, std::ios::binary) << sample.backup();
  const auto restored = restore_from(file);
  ASSERT_FALSE(restored.has_value());
  EXPECT_EQ(restored.error().path, file);
  EXPECT_EQ(restored.error().error.code, Code::corrupt);
  EXPECT_TRUE(files_.list_directories(data_).value_or(std::vector<std::string>()).empty());
}

TEST_F(Restore, ABumpOutOfBoundsIsRefused) {
  const std::string file = save_snapshot(0);
  for (const std::int64_t bump : {std::int64_t{-1}, revision_bump_max + 1}) {
    const auto restored = restore_from(file, bump);
    ASSERT_FALSE(restored.has_value());
    EXPECT_EQ(restored.error().error.code, Code::invalid_argument);
    EXPECT_FALSE(fs::exists(data_));
  }
}

TEST_F(Restore, AFailureLeavesTheDirectoryAsItWas) {
  ASSERT_TRUE(files_.create_directory(data_ + "/lost+found").has_value());
  const auto restored = restore_from(save_snapshot(1));
  ASSERT_FALSE(restored.has_value());
  EXPECT_EQ(restored.error().path, data_);
  EXPECT_EQ(restored.error().error.code, Code::corrupt);
  EXPECT_TRUE(files_.list(data_)->empty());
  EXPECT_EQ(files_.list_directories(data_).value(), std::vector<std::string>{"lost+found"});
}

TEST_F(Restore, ADirectoryThatHoldsSomethingStaysAsItIs) {
  const std::string file = save_snapshot(0);
  for (const char* held : {"identity", "state/CURRENT"}) {
    SCOPED_TRACE(held);
    const fs::path path = fs::path(data_) / held;
    fs::create_directories(path.parent_path());
    ASSERT_TRUE(files_.open(path.string(), OpenMode::create_new).has_value());
    const auto restored = restore_from(file);
    ASSERT_FALSE(restored.has_value());
    EXPECT_EQ(restored.error().path, data_);
    EXPECT_EQ(restored.error().error.code, Code::already_exists);
    EXPECT_TRUE(fs::exists(path));
    fs::remove_all(data_);
  }
}

TEST_F(Restore, AnAttemptThatWasKilledIsBegunAnew) {
  const std::string file = save_snapshot(0);
  fs::create_directories(data_ + "/state");
  std::ofstream(data_ + "/state/CURRENT") << "half";
  {
    const auto held = files_.lock(data_ + "/restoring");
    const auto refused = restore_from(file);
    ASSERT_FALSE(refused.has_value());
    EXPECT_EQ(refused.error().error.code, Code::unavailable) << "somebody is at it";
    EXPECT_TRUE(fs::exists(data_ + "/state/CURRENT"));
  }
  EXPECT_TRUE(restore_from(file).has_value());
  EXPECT_FALSE(fs::exists(data_ + "/restoring"));
  // What has an identity may be a node's, whatever lies beside it.
  std::ofstream(data_ + "/restoring") << "";
  EXPECT_EQ(restore_from(file).error().error.code, Code::already_exists);
}

TEST_F(Restore, ADamagedFileIsNamedAndNothingIsMade) {
  const std::string file = save_snapshot(0);
  fs::resize_file(file, fs::file_size(file) / 2);
  const auto restored = restore_from(file);
  ASSERT_FALSE(restored.has_value());
  EXPECT_EQ(restored.error().path, file);
  EXPECT_EQ(restored.error().error.code, Code::corrupt);
  EXPECT_FALSE(fs::exists(data_));
}

TEST_F(Restore, AMemberThatNobodyCanReachIsRefused) {
  const auto restored = restore(files_, entropy_, {save_snapshot(0), data_, Member{}, 0});
  ASSERT_FALSE(restored.has_value());
  EXPECT_EQ(restored.error().path, "");
  EXPECT_EQ(restored.error().error.code, Code::invalid_argument);
  EXPECT_FALSE(fs::exists(data_));
}

}  // namespace
}  // namespace aspen::data_directory
