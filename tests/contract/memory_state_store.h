// A StateStore in memory for simulators and tests, with the crash of a real one: what was written
// since the last flush survives as a prefix of whole batches, as long as the caller chooses.
// One thread; a snapshot may be read on another (it shares immutable memory).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/port/file_system.h"
#include "node/port/state_store.h"

namespace aspen::contract {

// However small split_checkpoints() says that they should be.
inline constexpr std::size_t checkpoint_files_max = 40;

class MemoryStateStore : public StateStore {
 public:
  using Rows = std::map<std::string, std::string, std::less<>>;
  // Shared with views.
  struct Rot {
    std::optional<std::string> prefix;
    std::optional<std::string> found;

    [[nodiscard]] Result<void> read(std::string_view key);
  };

  MemoryStateStore();
  // Checkpoints are directories there, with one file unless split_checkpoints() was called. It
  // outlives the store.
  explicit MemoryStateStore(FileSystem& files);

  Result<std::optional<std::string>> get(std::string_view key) const override;
  std::unique_ptr<StateIterator> iterator(std::string_view lower,
                                          std::string_view upper) const override;
  std::vector<std::string> files() const override;
  Result<void> verify_file(const std::string& name) const override;
  std::optional<std::string> damage() const override { return rot_->found; }
  void mark_damaged(std::string_view what) const override;
  void discard() override;
  Result<void> write(const StateBatch& batch) override;
  std::unique_ptr<StateView> snapshot() const override;
  Result<std::optional<std::string>> get_durable(std::string_view key) const override;
  // Durable at once.
  Result<void> flush() override;
  StateSizes sizes() const override;
  Result<void> checkpoint(const std::string& directory) override;
  Result<std::unique_ptr<StateView>> view_checkpoint(const std::string& directory) const override;
  Result<void> install(const std::string& directory) override;
  std::uint64_t unverified_copy() const override { return verified_ == installs_ ? 0 : installs_; }
  void verify_copy(std::uint64_t copy) override {
    if (copy == installs_) verified_ = copy;
  }

  // ---- for tests
  // Batches since the last flush.
  [[nodiscard]] std::size_t unflushed() const noexcept { return unflushed_.size(); }
  // The process dies: the first `batches` of the unflushed ones survive.
  // Precondition: batches <= unflushed().
  void crash(std::size_t batches);
  // Makes the first `batches` of the unflushed ones durable, as a background flush may.
  // Precondition: batches <= unflushed().
  void flush_some(std::size_t batches);
  // From now on checkpoints have a file for each `file_bytes`, though not more than a few dozen.
  // Equal states give equal files. Precondition: file_bytes > 0.
  void split_checkpoints(std::uint64_t file_bytes) { file_bytes_ = file_bytes; }
  // From now on the state takes space of its file system (SimFileSystem::share_with_state):
  // writes fail when that is full, and files() has those of the last checkpoint that it still
  // fills.
  // It flushes by itself whenever it has taken `buffer_bytes`.
  void take_disk_space(std::uint64_t buffer_bytes) noexcept { buffer_bytes_ = buffer_bytes; }
  [[nodiscard]] std::uint64_t disk_bytes() const;
  // Called when a copy was installed; empty: nobody is told.
  void on_install(std::function<void()> told) { installed_told_ = std::move(told); }
  // Every write fails with it until it is reset; reads go on.
  void set_write_error(std::optional<Error> error) { write_error_ = error; }
  // Every read fails with it until it is reset.
  void set_read_error(std::optional<Error> error) { read_error_ = error; }
  // The rows whose keys begin with `prefix` are damaged until the next install(), as by a flipped
  // bit under a checksum: reads that meet one fail, and a checkpoint is no sound copy.
  void rot(std::string prefix) { rot_->prefix = std::move(prefix); }
  [[nodiscard]] bool rotten() const noexcept { return rot_->prefix.has_value(); }
  [[nodiscard]] const Rows& rows() const noexcept { return *rows_; }
  [[nodiscard]] std::uint64_t writes() const noexcept { return writes_; }

 private:
  // A row as it was before a write; without a value: not there.
  struct Former {
    std::string key;
    std::optional<std::string> value;
  };
  using Undo = std::vector<Former>;  // of a batch, in its order

  // To be written to.
  [[nodiscard]] Rows& own_rows();
  [[nodiscard]] Result<Rows> read_rows(const std::string& directory) const;
  [[nodiscard]] Result<std::string> read_files(const std::string& directory) const;

  // Shared with snapshots; copied before a write while one is alive.
  std::shared_ptr<Rows> rows_;
  std::shared_ptr<Rot> rot_ = std::make_shared<Rot>();
  std::uint64_t installs_ = 0;
  std::uint64_t verified_ = 0;
  std::deque<Undo> unflushed_;  // what makes the durable rows of them
  std::optional<Error> write_error_;
  std::optional<Error> read_error_;
  std::uint64_t writes_ = 0;
  std::optional<std::uint64_t> buffer_bytes_;  // absent: it takes no disk space
  std::uint64_t buffered_bytes_ = 0;
  mutable std::optional<std::uint64_t> disk_bytes_;            // absent: to be counted
  std::vector<std::pair<std::string, std::uint64_t>> linked_;  // files of the last checkpoint
  FileSystem* files_ = nullptr;
  std::function<void()> installed_told_;
  std::uint64_t file_bytes_ = UINT64_MAX;  // of a checkpoint
};

}  // namespace aspen::contract
