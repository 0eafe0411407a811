// Goal: a backup of etcd gives every change in order, or says that it is damaged.
#include "node/storage/etcd_files/etcd_backup.h"

#include <gtest/gtest.h>

#include "node/actors/sim/sim_entropy.h"
#include "node/base/protobuf.h"
#include "node/storage/etcd_files/replay.h"
#include "tests/contract/memory_state_store.h"
#include "tests/contract/sim_file_system.h"
#include "tests/storage/etcd_files/etcd_sample.h"
#include "tests/storage/etcd_files/wal_sample.h"

namespace aspen::etcd_files {
namespace {

using Lines = std::vector<std::string>;

Result<Lines> changes_of(const std::string& file) {
  contract::SimFileSystem files;
  files.replace("backup", file);
  const auto backup = EtcdBackup::open(files, "backup");
  if (!backup) return tl::unexpected(backup.error());
  Lines lines;
  const auto walked = backup->walk([&lines](const EtcdBackup::Change& change) {
    lines.push_back(std::to_string(change.revision) + "." + std::to_string(change.number) + " " +
                    std::string(change.key) + (change.deletes ? " deleted" : "=") +
                    std::string(change.value.substr(0, 3)));
    return Result<void>();
  });
  if (!walked) return tl::unexpected(walked.error());
  return lines;
}

const Lines all{"3.0 a=a3", "4.0 b=b4", "5.0 b deleted", "6.0 a=aaa", "6.1 b=b6"};

TEST(EtcdBackup, GivesEveryChangeInTheOrderOfRevisions) {
  EXPECT_EQ(changes_of(etcd_sample().backup()), all);
  EXPECT_EQ(changes_of(etcd_sample().database()), all) << "without a sum, as a member has it";
}

TEST(EtcdBackup, HasTheLeasesAndTheFloor) {
  contract::SimFileSystem files;
  files.replace("backup", etcd_sample().backup());
  EXPECT_TRUE(EtcdBackup::is_one(files, "backup").value());
  const auto backup = EtcdBackup::open(files, "backup");
  ASSERT_TRUE(backup.has_value());
  ASSERT_EQ(backup->leases().size(), 1U);
  EXPECT_EQ(backup->leases()[0].id, 77);
  EXPECT_EQ(backup->leases()[0].ttl_s, 60);
  EXPECT_EQ(backup->compacted(), 3);
  files.replace("other", "no backup");
  EXPECT_FALSE(EtcdBackup::is_one(files, "other").value());
}

TEST(EtcdBackup, TheNewestWholeMetaPageCounts) {
  std::string torn = etcd_sample().database();
  torn[20] ^= 1;
  EXPECT_EQ(changes_of(torn), all);
  std::string newer = etcd_sample().database();
  newer.replace(0, sample_page_bytes, EtcdSample::meta(999'999, 5));
  EXPECT_EQ(changes_of(newer), all);
  newer.replace(0, sample_page_bytes, EtcdSample::meta(999'999, 8));
  EXPECT_EQ(changes_of(newer).error().code, Code::corrupt);
}

TEST(EtcdBackup, ADamagedOrCutFileIsRefused) {
  const std::string whole = etcd_sample().backup();
  for (const std::size_t at : {whole.size() - 1, whole.size() / 2, std::size_t{8192}}) {
    std::string damaged = whole;
    damaged[at] ^= 1;
    EXPECT_EQ(changes_of(damaged).error().code, Code::corrupt) << at;
  }
  EXPECT_EQ(changes_of(whole.substr(0, whole.size() - 7)).error().code, Code::corrupt);
  EXPECT_EQ(changes_of(whole.substr(0, 3 * sample_page_bytes)).error().code, Code::corrupt);
}

TEST(EtcdBackup, ATreeThatLeadsBackEnds) {
  std::string looped = etcd_sample().database();
  for (std::size_t page = 2; page * sample_page_bytes < looped.size(); ++page) {
    const std::size_t at = page * sample_page_bytes;
    if (looped[at + 8] == 1) looped[at + 16 + 8] = static_cast<char>(page);
  }
  EXPECT_EQ(changes_of(looped).error().code, Code::corrupt);
}

TEST(EtcdBackup, TheEmptyEntryOfABumpedRevisionIsNoChange) {
  EtcdSample sample;
  sample.add("key", {{revision_key(2), SamplePair{"a", 2, 2, 1, "1"}.encoded()},
                     {revision_key(1002), ""},
                     {revision_key(1003), SamplePair{"b", 1003, 1003, 1, "2"}.encoded()}});
  sample.add("meta", {{"scheduledCompactRev", revision_key(1002)}});
  EXPECT_EQ(changes_of(sample.backup()), (Lines{"2.0 a=1", "1003.0 b=2"}));
}

// What a restore gets of a WAL whose entries from 3 on the database lacks: "REQUESTS" or
// "REQUESTS: why some may be missing".
std::string replayed(const std::vector<std::string>& entries, const char* member = "7",
                     const std::string& tail = "") {
  EtcdSample sample;
  sample.add("meta", {{"consistent_index", be64(2)}});
  sample.add("members", {{member, "{}"}});
  WalSample wal;
  wal.entry(1, 1).entry(1, 2, "applied already");
  for (std::size_t i = 0; i < entries.size(); ++i) wal.entry(1, 3 + i, entries[i]);
  contract::SimFileSystem files;
  files.replace("db", sample.database());
  EXPECT_TRUE(files.create_directory("wal"));
  if (!entries.empty()) files.replace("wal/0-0.wal", wal.take() + std::string(512, '\0') + tail);
  contract::MemoryStateStore state;
  sim::SimEntropy entropy(Prng(1));
  const Replayed done = replay_available(EtcdBackup::open(files, "db").value(),
                                         WalReader::open(files, "wal"), state, entropy)
                            .value();
  return std::to_string(done.requests) + (done.gap == nullptr ? "" : std::string(": ") + done.gap);
}

TEST(EtcdBackup, ARestoreReplaysWhatItCanOfTheWal) {
  const std::string put = ProtoWriter().bytes(4, ProtoWriter().bytes(1, "key").view()).take();
  EXPECT_EQ(replayed({put, put}), "2");
  EXPECT_EQ(replayed({""}), "0") << "a new leader's empty entry is no write";
  EXPECT_EQ(replayed({"\x08\x01\x12\x04QGET"}), "0") << "nor is a request to the v2 store";
  EXPECT_EQ(replayed({}), "0: its WAL could not be read");
  EXPECT_EQ(replayed({put}, "8"), "0: the WAL beside it does not belong to it");
  EXPECT_EQ(replayed({put}, "7", "records behind a lost sector"), "1: its WAL is damaged");
  EXPECT_EQ(replayed({put, "\xff", put}), "1: its WAL is damaged");
  EXPECT_EQ(replayed({put, ProtoWriter().bytes(77, "").take(), put}),
            "1: its WAL has a request that only etcd can apply");
}

}  // namespace
}  // namespace aspen::etcd_files
