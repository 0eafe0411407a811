// The segment log as a subject of the contract, over any file system.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <utility>

#include "node/storage/wal/segment_log.h"
#include "tests/contract/log_store_contract.h"

namespace aspen::storage::wal {

class SegmentLogSubject : public contract::LogStoreSubject {
 public:
  SegmentLogSubject(FileSystem& files, SegmentLogOptions options)
      : files_(files), options_(std::move(options)) {
    SegmentLogSubject::reopen();
  }
  [[nodiscard]] LogStore& store() override { return *log_; }
  void reopen() override {
    log_.reset();
    LogDamage damage;
    auto opened = SegmentLog::open(files_, options_, &damage);
    ASSERT_TRUE(opened.has_value()) << opened.error().what << "; " << describe(damage);
    log_ = std::move(*opened);
  }

 private:
  FileSystem& files_;
  SegmentLogOptions options_;
  std::unique_ptr<SegmentLog> log_;
};

[[nodiscard]] inline SegmentLogOptions small_options(std::string directory) {
  SegmentLogOptions options;
  options.directory = std::move(directory);
  options.cluster = ClusterId(0xc1);
  options.self = {NodeId(0xa1), {0x1234, 0x5678}};
  options.segment_bytes = limits::log_segment_bytes_min;
  return options;
}
// For a simulated file system, on which nothing runs beside the test unless it asks for it.
[[nodiscard]] inline SegmentLogOptions simulated_options(
    Preparation preparation = Preparation::in_line) {
  SegmentLogOptions options = small_options("log");
  options.preparation = preparation;
  return options;
}
// The log in it, which must be without damage; null if it is not, and the test fails.
[[nodiscard]] inline std::unique_ptr<SegmentLog> open_sound(FileSystem& files) {
  LogDamage damage;
  auto opened = SegmentLog::open(files, simulated_options(), &damage);
  if (opened) return std::move(*opened);
  ADD_FAILURE() << opened.error().what << "; " << describe(damage);
  return nullptr;
}

}  // namespace aspen::storage::wal
