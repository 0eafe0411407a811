// The one owner of a member's disk space. It knows what fills each volume, and applies
// disk_policy.h: the log, the applier, compactions and both ends of a snapshot ask it before they
// write, and give space back when it says so.
//
// Owner: the assembly. Thread: the RaftActor's; its children and the state store call only
// what is marked "any thread".
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>

#include "node/base/entry.h"
#include "node/base/time.h"
#include "node/replica/disk/disk_policy.h"

namespace aspen::replica {

// A file system that the member writes to. The functions are called from any thread.
struct Volume {
  std::function<std::uint64_t()> free_bytes{};  // null: unlimited
  std::string path{};                           // a directory on it, for messages
  std::function<bool()> lacks_inodes{};         // null: never
};

class DiskBudget {
 public:
  // What the RaftActor knows.
  struct Sizes {
    std::uint64_t state_bytes = 0;
    std::uint64_t log_bytes = 0;
    LogSpace log{};
    std::uint64_t incoming_bytes = 0;
    std::uint64_t promised_bytes = 0;
    std::uint64_t unapplied_bytes = 0;
    bool log_refused = false;
    std::uint64_t preallocated_bytes = 0;  // of entries that the log takes without free space
    bool log_is_written = false;           // no entry is on its way: preallocated_bytes is exact
    std::uint64_t quota_headroom_bytes = UINT64_MAX;
  };

  // `log`: absent if the log is on the volume of the data directory.
  DiskBudget(Volume data, std::optional<Volume> log, std::uint64_t reserve_bytes);

  // Looks at the volumes and decides again.
  DiskDecision measure(const Sizes& sizes, Instant now);
  // As of the last measurement.
  [[nodiscard]] const DiskDecision& decision() const noexcept { return decision_; }
  // Which volume is full, and what fills it; empty if none is.
  [[nodiscard]] std::string describe() const;

  // ---- the log. What it takes is deducted until the next measurement.
  // How many of the leader's entries it takes. An exhausted disk takes no more than the log has
  // preallocated: entries that free space, and a few puts that were in flight.
  [[nodiscard]] std::size_t take(std::span<const Entry> entries);
  // The same for a command of this node that frees space.
  [[nodiscard]] bool take_delete(std::uint64_t bytes);
  [[nodiscard]] static bool frees_space(const Entry& entry) noexcept;

  // The log had no space for entries that were taken. It takes no more puts until it has some.
  void log_stalled() noexcept { log_stalled_ = true; }

  // ---- the state store; any thread
  // Until the disk is full or the quota is exceeded.
  [[nodiscard]] std::uint64_t headroom_bytes() const noexcept { return headroom_bytes_; }
  void set_unflushed_bytes(std::uint64_t bytes) noexcept { unflushed_bytes_ = bytes; }
  void set_state_refused(bool refused) noexcept { state_refused_ = refused; }
  [[nodiscard]] CompactionSpace compaction_space(std::uint64_t free_bytes) const noexcept;
  // A checkpoint begins with a flush.
  [[nodiscard]] bool may_flush() const;
  // The log cannot be purged as far as it must until the state is flushed.
  void set_flush_wanted(bool wanted) noexcept { flush_wanted_ = wanted; }
  [[nodiscard]] bool flush_wanted() const noexcept { return flush_wanted_; }
  // See QuorumSpace::secured_through.
  void set_secured(Index through) noexcept { secured_ = through.value; }
  [[nodiscard]] Index secured() const noexcept { return Index(secured_.load()); }

  // ---- snapshots; any thread
  void set_checkpoint_bytes(std::uint64_t bytes) noexcept { checkpoint_bytes_ = bytes; }
  [[nodiscard]] bool is_notable(std::uint64_t bytes) const noexcept {
    return bytes > notable_bytes(reserve_bytes_);
  }
  [[nodiscard]] std::uint64_t snapshot_bytes_max() const;

  // ---- the replacement of the state
  [[nodiscard]] std::uint64_t replacement_bytes_max() const;
  // Whether a smaller state would end the exhaustion.
  [[nodiscard]] bool exhausted_by_state() const;

 private:
  const Volume data_;
  const std::optional<Volume> log_;
  const std::uint64_t reserve_bytes_;

  std::atomic<std::uint64_t> headroom_bytes_ = UINT64_MAX;
  std::atomic<bool> state_refused_ = false;
  std::atomic<bool> flush_wanted_ = false;
  std::atomic<std::uint64_t> secured_ = UINT64_MAX;
  std::atomic<std::uint64_t> unflushed_bytes_ = 0;
  std::atomic<std::uint64_t> checkpoint_bytes_ = 0;
  std::atomic<std::uint64_t> promised_bytes_ = 0;
  std::atomic<std::uint64_t> replaced_bytes_ = 0;  // by the installation of a snapshot

  DiskUsage usage_;
  DiskDecision decision_;
  Instant freed_at_;  // or was above the reserve
  bool log_stalled_ = false;
  std::uint64_t preallocated_left_bytes_ = 0;
  std::uint64_t in_flight_left_bytes_ = 0;
  std::uint64_t appendable_left_bytes_ = UINT64_MAX;
};

}  // namespace aspen::replica
