// A log store that fails as the test says, over one in memory.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "tests/contract/memory_log_store.h"

namespace aspen::replica {

struct LogFaults {
  std::uint64_t purgeable_bytes = 0;
  bool full = false;              // entries find no room; votes do
  bool open_full = false;         // nor does the first segment
  bool open_held = false;         // the previously opened log still holds the lock
  std::optional<Code> read;       // what every read ends with
  mutable std::size_t syncs = 0;  // since the last append
};

class FaultyLog final : public LogStore {
 public:
  FaultyLog(std::shared_ptr<contract::MemoryLogStore> log, const LogFaults& faults)
      : log_(std::move(log)), faults_(faults) {}

  [[nodiscard]] const LogRecovered& recovered() const override { return log_->recovered(); }
  [[nodiscard]] Result<void> append(const LogBatch& batch) override {
    if (faults_.full && !batch.entries.empty()) return fail(Code::no_space, "the disk is full");
    faults_.syncs = 0;
    return log_->append(batch);
  }
  void sync(std::function<void(Result<void>)> done) override {
    ++faults_.syncs;
    log_->sync(std::move(done));
  }
  [[nodiscard]] Result<std::vector<Entry>> read(Index lo, Index hi,
                                                std::uint64_t bytes_max) const override {
    if (faults_.read) return fail(*faults_.read, "for the test");
    return log_->read(lo, hi, bytes_max);
  }
  [[nodiscard]] Result<void> purge(Index through) override { return log_->purge(through); }
  [[nodiscard]] Index purge_for(std::uint64_t bytes_max) const override {
    return log_->purge_for(bytes_max);
  }
  [[nodiscard]] Index last() const override { return log_->last(); }
  [[nodiscard]] LogSpace space() const override {
    return {.purgeable_bytes = faults_.purgeable_bytes};
  }
  [[nodiscard]] std::uint64_t size_bytes() const override { return log_->size_bytes(); }

 private:
  std::shared_ptr<contract::MemoryLogStore> log_;
  const LogFaults& faults_;
};

}  // namespace aspen::replica
