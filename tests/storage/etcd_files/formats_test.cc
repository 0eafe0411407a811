// The cases that a real etcd does not produce on demand. tests/server/etcd has the others.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "node/storage/etcd_files/bolt_file.h"
#include "node/storage/etcd_files/bolt_writer.h"
#include "node/storage/etcd_files/errors.h"
#include "tests/contract/sim_file_system.h"
#include "tests/storage/etcd_files/wal_sample.h"

namespace aspen::etcd_files {
namespace {

class EtcdWal : public testing::Test {
 protected:
  Result<WalReader> open(const std::vector<std::string>& contents) {
    const std::string folder = "wal" + std::to_string(++folders_);
    EXPECT_TRUE(files_.create_directory(folder));
    for (std::size_t i = 0; i < contents.size(); ++i) {
      files_.replace(folder + "/" + std::to_string(i) + ".wal", contents[i]);
    }
    return WalReader::open(files_, folder);
  }
  // "TERM/INDEX" of the last entry, or the error's text.
  std::string end_of(const std::vector<std::string>& contents) {
    const auto wal = open(contents);
    if (!wal) return wal.error().what;
    return std::to_string(wal->last().term.value) + "/" + std::to_string(wal->last().index.value);
  }

 private:
  contract::SimFileSystem files_;
  int folders_ = 0;
};

TEST_F(EtcdWal, UsesTheCastagnoliCrc) {
  EXPECT_EQ(crc32c(0, "123456789"), 0xE3069283U);
}

TEST_F(EtcdWal, ALaterEntryReplacesTheTail) {
  const auto wal =
      open({WalSample().entry(1, 1).entry(1, 2, "old").entry(1, 3).entry(2, 2, "new").take()});
  ASSERT_TRUE(wal);
  EXPECT_EQ(wal->last(), (LogId{Term(2), Index(2)}));
  EXPECT_EQ(wal->read(Index(2)).value().data, "new");
}

TEST_F(EtcdWal, ASnapshotReplacesTheLogOnceItIsCommitted) {
  EXPECT_EQ(end_of({WalSample().entry(1, 1).snapshot(3, 50).take()}), "1/1");
  EXPECT_EQ(end_of({WalSample().entry(1, 1).snapshot(3, 50).commit(50).take()}), "3/50");
  EXPECT_EQ(end_of({WalSample().entry(1, 1).entry(1, 2).commit(1).snapshot(1, 1).take()}), "1/2");
}

TEST_F(EtcdWal, ATornWriteEndsOnlyTheLastFile) {
  WalSample sample;
  std::string torn = sample.entry(1, 1).entry(1, 2, std::string(2000, 'x')).take();
  torn.replace(1024, 512, 512, '\0');
  EXPECT_EQ(end_of({torn}), "1/1");
  EXPECT_EQ(end_of({torn, sample.begin_file().take()}), errors::damaged_wal.what);
}

TEST_F(EtcdWal, RefusesDamageAndGaps) {
  WalSample sample;
  const std::string first = sample.entry(1, 1, "payload").take();
  const std::string second = sample.begin_file().entry(1, 2).take();
  const std::string third = sample.begin_file().entry(1, 3).take();
  EXPECT_EQ(end_of({first, second, third}), "1/3");
  EXPECT_EQ(end_of({second, third}), "1/3");
  std::string flipped = first;
  flipped[flipped.find("payload")] = 'q';
  const std::string damaged = errors::damaged_wal.what;
  EXPECT_EQ(end_of({flipped}), damaged);
  EXPECT_EQ(end_of({first, third}), damaged);
  EXPECT_EQ(end_of({WalSample().entry(1, 1).entry(1, 3).take()}), damaged);
  EXPECT_EQ(end_of({WalSample().entry(1, 1).commit(2).take()}), damaged);
}

// Two pairs fill a leaf, so the sizes lie around the first split of a branch page.
TEST(BoltWriter, TheReaderFindsEveryPair) {
  for (const int count : {0, 1, 3, 242, 243, 245, 600}) {
    std::map<std::string, std::string> written;
    for (int i = 0; i < count; ++i) written[std::to_string(i)].assign(i == 2 ? 20000 : 1500, 'v');
    BoltWriter writer;
    for (const auto& [key, value] : written) writer.add(key, value);
    writer.end_bucket("pairs");
    writer.end_bucket("empty");
    writer.finish();
    contract::SimFileSystem files;
    files.replace("db", BoltWriter::head(writer.pages()) + writer.take());
    const auto file = files.open("db", OpenMode::existing);
    ASSERT_TRUE(file);
    const auto bolt = BoltFile::open(**file, writer.pages() * BoltWriter::page_bytes);
    ASSERT_TRUE(bolt);
    std::map<std::string, std::string> found;
    EXPECT_TRUE(bolt->walk("pairs", [&found](std::string_view key, std::string_view value) {
      found.emplace(key, value);
      return Result<void>();
    }));
    EXPECT_TRUE(found == written) << count;
  }
}

}  // namespace
}  // namespace aspen::etcd_files
