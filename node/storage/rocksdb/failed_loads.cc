#include "node/storage/rocksdb/failed_loads.h"

namespace aspen::storage::rocksdb {
namespace {

thread_local std::uint64_t failed_loads = 0;

class FailedLoads final : public ::rocksdb::Statistics {
 public:
  FailedLoads() { set_stats_level(::rocksdb::kExceptHistogramOrTimers); }

  void recordTick(std::uint32_t ticker, std::uint64_t count) override {
    if (ticker == ::rocksdb::BLOCK_CACHE_MISS || ticker == ::rocksdb::NO_FILE_ERRORS) {
      failed_loads += count;
    } else if (ticker == ::rocksdb::BLOCK_CACHE_ADD) {
      failed_loads -= count;
    }
  }

  // Nothing else is kept.
  std::uint64_t getTickerCount(std::uint32_t) const override { return 0; }
  std::uint64_t getAndResetTickerCount(std::uint32_t) override { return 0; }
  void setTickerCount(std::uint32_t, std::uint64_t) override {}
  void histogramData(std::uint32_t, ::rocksdb::HistogramData* data) const override { *data = {}; }
  void recordInHistogram(std::uint32_t, std::uint64_t) override {}
  bool HistEnabledForType(std::uint32_t) const override { return false; }
};

}  // namespace

std::shared_ptr<::rocksdb::Statistics> count_failed_loads() {
  return iterators_drop_errors ? std::make_shared<FailedLoads>() : nullptr;
}

std::uint64_t failed_loads_of_thread() noexcept {
  return failed_loads;
}

}  // namespace aspen::storage::rocksdb
