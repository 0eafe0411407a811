// Goal: recovery holds only a part of a segment in memory, and finds the same at any position
// relative to its parts. Method: one large segment on a file system that notes the largest read.
#include <gtest/gtest.h>

#include <algorithm>

#include "node/backup/file_system_decorator.h"
#include "tests/contract/log_store_samples.h"
#include "tests/contract/sim_file_system.h"
#include "tests/storage/wal/segment_log_subject.h"

namespace aspen::storage::wal {
namespace {

class MeasuredFile final : public File {
 public:
  MeasuredFile(std::unique_ptr<File> file, std::size_t& read_bytes_max)
      : file_(std::move(file)), read_bytes_max_(read_bytes_max) {}

  Result<std::size_t> read(std::uint64_t offset, std::span<char> space) const override {
    read_bytes_max_ = std::max(read_bytes_max_, space.size());
    return file_->read(offset, space);
  }
  Result<void> write(std::uint64_t offset, std::span<const std::string_view> parts) override {
    return file_->write(offset, parts);
  }
  Result<void> sync() override { return file_->sync(); }
  Result<void> allocate_zeroed(std::uint64_t size) override { return file_->allocate_zeroed(size); }
  Result<std::uint64_t> size_bytes() const override { return file_->size_bytes(); }

 private:
  const std::unique_ptr<File> file_;
  std::size_t& read_bytes_max_;
};

class MeasuredFiles final : public backup::FileSystemDecorator {
 public:
  using FileSystemDecorator::FileSystemDecorator;

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override {
    auto file = FileSystemDecorator::open(path, mode);
    if (!file) return file;
    return std::make_unique<MeasuredFile>(std::move(*file), read_bytes_max);
  }

  std::size_t read_bytes_max = 0;
};

class SegmentLogRecovery : public testing::Test {
 protected:
  static constexpr std::size_t part_bytes = limits::log_read_bytes;
  static constexpr const char* first_segment = "log/0000000000000001.log";

  Result<std::unique_ptr<SegmentLog>> open() {
    SegmentLogOptions options = simulated_options();
    options.segment_bytes = 4 * part_bytes;
    return SegmentLog::open(files_, options);
  }
  static void add_entry(SegmentLog& log, std::size_t payload_bytes) {
    const LogId id{Term(1), log.last() + 1};
    ASSERT_TRUE(log.append({{}, {}, contract::make_entries(id, id.index, payload_bytes)}));
    log.sync([](const Result<void>& done) { ASSERT_TRUE(done.has_value()); });
  }

  contract::SimFileSystem disk_;
  MeasuredFiles files_{disk_};
};

TEST_F(SegmentLogRecovery, ASegmentIsReadInParts) {
  auto log = open().value();
  for (int i = 0; i < 70; ++i) add_entry(*log, 100'000);
  log.reset();
  files_.read_bytes_max = 0;
  EXPECT_EQ(open().value()->last(), Index(70));
  EXPECT_LE(files_.read_bytes_max, part_bytes);
}

// The second record proves that the first was synced. Its header moves across the end of a part.
TEST_F(SegmentLogRecovery, ARecordIsFoundAtTheBoundaryOfTwoParts) {
  for (std::size_t size = part_bytes - 200; size < part_bytes; size += record_alignment) {
    SCOPED_TRACE(size);
    auto log = open().value();
    add_entry(*log, size);
    add_entry(*log, 10);
    log.reset();
    EXPECT_EQ(open().value()->last(), Index(2));
    disk_.flip(first_segment, header_block_bytes, 1);
    const auto damaged = open();
    ASSERT_FALSE(damaged.has_value());
    EXPECT_EQ(damaged.error().code, Code::corrupt);
    disk_.replace(first_segment, std::nullopt);
  }
}

}  // namespace
}  // namespace aspen::storage::wal
