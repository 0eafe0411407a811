// Goal: a backup of etcd gives every change in order, or says that it is damaged.
#include "node/storage/etcd_files/etcd_backup.h"

#include <gtest/gtest.h>

#include "tests/contract/sim_file_system.h"
#include "tests/storage/etcd_files/etcd_sample.h"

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

// One frame of etcd's WAL with a log entry.
std::string wal_entry(std::uint64_t index, std::string_view request) {
  Writer entry;
  entry.u8(0x10).varint(2).u8(0x18).varint(index);
  if (!request.empty()) entry.u8(0x22).bytes(request);
  Writer record;
  record.u8(0x08).varint(2).u8(0x10).varint(77).u8(0x1a).bytes(entry.view());
  const std::uint64_t padding = (8 - record.size() % 8) % 8;
  Writer frame;
  frame.u64(record.size() | (padding == 0 ? 0 : (0x80U | padding) << 56U));
  frame.raw(record.view()).raw(std::string(padding, '\0'));
  return frame.take();
}

TEST(EtcdBackup, ADatabaseIsComparedWithItsWal) {
  using Completeness = EtcdBackup::Completeness;
  EtcdSample sample;
  sample.add("meta", {{"consistent_index", be64(8)}});
  contract::SimFileSystem files;
  files.replace("saved", etcd_sample().backup());
  files.replace("db", sample.database());
  const auto of = [&files](const char* file) {
    return EtcdBackup::completeness(files, file, "wal").value();
  };
  EXPECT_EQ(of("saved"), Completeness::complete);
  EXPECT_EQ(of("db"), Completeness::unknown);

  ASSERT_TRUE(files.create_directory("wal").has_value());
  const std::string applied = wal_entry(7, "put") + wal_entry(8, "a longer put");
  const std::string unused(64, '\0');
  files.replace("wal/0-0.wal", applied + wal_entry(9, "") + unused);
  EXPECT_EQ(of("db"), Completeness::complete) << "a new leader's empty entry is no write";
  files.replace("wal/0-0.wal", applied + wal_entry(9, "\x08\x01\x12\x04QGET") + unused);
  EXPECT_EQ(of("db"), Completeness::complete) << "nor is a request to the v2 store";
  files.replace("wal/0-0.wal", applied + wal_entry(9, "put") + unused);
  EXPECT_EQ(of("db"), Completeness::behind_wal);
  files.replace("wal/1-a.wal", unused);
  EXPECT_EQ(of("db"), Completeness::behind_wal) << "the newest file has no entry yet";
  files.replace("wal/1-a.wal", wal_entry(10, "put").substr(0, 12));
  EXPECT_EQ(of("db"), Completeness::unknown);
}

}  // namespace
}  // namespace aspen::etcd_files
