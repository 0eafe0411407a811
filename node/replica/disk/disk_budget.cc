#include "node/replica/disk/disk_budget.h"

#include <algorithm>
#include <utility>

#include "node/base/limits.h"
#include "node/base/size_text.h"
#include "node/kv/command.h"

namespace aspen::replica {

namespace {

// What an entry may take in the log beyond its size, and a command beyond its request.
constexpr std::uint64_t entry_overhead_bytes = 64;

std::uint64_t free_bytes_of(const Volume& volume) {
  return volume.free_bytes ? volume.free_bytes() : UINT64_MAX;
}

// ", state 5.0 MiB, log 8.0 MiB"
std::string contents_of(const DiskUsage& usage, bool of_data, bool of_log) {
  std::string text;
  const auto add = [&text](bool there, const char* name, std::uint64_t bytes) {
    if (there && bytes > 0) text += (text.empty() ? "" : ", ") + (name + size_text(bytes));
  };
  add(of_data, "state ", usage.state_bytes);
  add(of_log, "log ", usage.log_bytes);
  add(of_log, "spare log segments ", usage.log.spare_bytes);
  add(of_data, "checkpoints ", usage.checkpoint_bytes);
  add(of_data, "incoming snapshot ", usage.incoming_bytes + usage.promised_bytes);
  return text;
}

}  // namespace

DiskBudget::DiskBudget(Volume data, std::optional<Volume> log, std::uint64_t reserve_bytes)
    : data_(std::move(data)), log_(std::move(log)), reserve_bytes_(reserve_bytes) {}

DiskDecision DiskBudget::measure(const Sizes& sizes, Instant now) {
  const std::uint64_t free = free_bytes_of(data_);
  const auto log_free = log_ ? std::optional(free_bytes_of(*log_)) : std::nullopt;
  if (!decision_.below_reserve || sizes.log_bytes < usage_.log_bytes) freed_at_ = now;
  usage_.free_bytes = free;
  usage_.log_free_bytes = log_free;
  usage_.state_bytes = sizes.state_bytes;
  usage_.log_bytes = sizes.log_bytes;
  usage_.log = sizes.log;
  usage_.checkpoint_bytes = checkpoint_bytes_;
  usage_.state_refused = state_refused_;
  usage_.incoming_bytes = sizes.incoming_bytes;
  usage_.promised_bytes = sizes.promised_bytes;
  usage_.unapplied_bytes = sizes.unapplied_bytes;
  log_stalled_ = log_stalled_ && (log_free ? *log_free < log_volume_reserve(reserve_bytes_)
                                           : free < admission_floor(reserve_bytes_));
  usage_.log_refused = sizes.log_refused || log_stalled_;
  const bool was_exhausted = decision_.exhausted;
  decision_ = decide(usage_, reserve_bytes_, {decision_.full, now - freed_at_});
  headroom_bytes_ = std::min(decision_.headroom_bytes, sizes.quota_headroom_bytes);
  promised_bytes_ = usage_.promised_bytes;
  replaced_bytes_ = usage_.state_bytes + reclaimable_log_bytes(usage_);
  appendable_left_bytes_ = decision_.appendable_bytes;
  // Purged segments give the log new space.
  if (!was_exhausted || sizes.log_is_written) preallocated_left_bytes_ = sizes.preallocated_bytes;
  if (!was_exhausted) {
    in_flight_left_bytes_ = std::min<std::uint64_t>(limits::window_bytes_max, reserve_bytes_ / 8);
  }
  if (log_stalled_) in_flight_left_bytes_ = 0;
  return decision_;
}

std::string DiskBudget::describe() const {
  if (!decision_.full) return {};
  const DiskUsage& usage = usage_;
  const std::uint64_t needed = decision_.needed_bytes;
  const bool of_log = log_ && usage.log_refused;
  const Volume& volume = of_log ? *log_ : data_;
  const std::uint64_t free = of_log ? usage.log_free_bytes.value_or(0) : usage.free_bytes;
  const std::uint64_t wanted =
      of_log ? log_volume_reserve(reserve_bytes_) : needed + usage.promised_bytes;
  std::string text = "the disk is full: ";
  if (volume.lacks_inodes && volume.lacks_inodes() && free >= wanted) {
    text += "no inodes are free";
  } else if (free < wanted) {
    text += size_text(free) + " are free, " + size_text(wanted) + " are needed";
  } else {
    text += usage.log_refused ? "cannot allocate another log segment" : "cannot write the state";
    text += ", although " + size_text(free) + " appear free: check for a file system quota";
  }
  const std::string contents = contents_of(usage, !of_log, of_log || !log_);
  if (volume.path.empty()) return contents.empty() ? text : text + " (" + contents + ")";
  return text + " (volume of " + volume.path + (contents.empty() ? "" : ": ") + contents + ")";
}

bool DiskBudget::frees_space(const Entry& entry) noexcept {
  if (entry.kind != EntryKind::command) return true;
  const Result<kv::Command> command = kv::decode_command(entry.payload);
  return command && kv::traits_of(command->request).frees_space;
}

std::size_t DiskBudget::take(std::span<const Entry> entries) {
  std::size_t count = 0;
  for (; count < entries.size(); ++count) {
    const Entry& entry = entries[count];
    const std::uint64_t bytes = entry.size_bytes() + entry_overhead_bytes;
    if (!decision_.exhausted) {
      if (appendable_left_bytes_ == 0 && !frees_space(entry)) break;
      appendable_left_bytes_ -= std::min(appendable_left_bytes_, bytes);
    } else if (entry.kind != EntryKind::blank) {  // the log keeps a margin for elections
      const std::uint64_t put_bytes = frees_space(entry) ? 0 : bytes;
      if (bytes > preallocated_left_bytes_ || put_bytes > in_flight_left_bytes_) break;
      preallocated_left_bytes_ -= bytes;
      in_flight_left_bytes_ -= put_bytes;
    }
  }
  return count;
}

bool DiskBudget::take_delete(std::uint64_t bytes) {
  if (!decision_.exhausted) return true;
  if (bytes + entry_overhead_bytes > preallocated_left_bytes_) return false;
  preallocated_left_bytes_ -= bytes + entry_overhead_bytes;
  return true;
}

CompactionSpace DiskBudget::compaction_space(std::uint64_t free_bytes) const noexcept {
  return replica::compaction_space({.free_bytes = free_bytes, .promised_bytes = promised_bytes_},
                                   reserve_bytes_);
}

bool DiskBudget::may_flush() const {
  return free_bytes_of(data_) >= flush_bytes(unflushed_bytes_, reserve_bytes_);
}

std::uint64_t DiskBudget::snapshot_bytes_max() const {
  const DiskUsage usage{.free_bytes = free_bytes_of(data_), .state_bytes = replaced_bytes_};
  return replica::snapshot_bytes_max(usage, reserve_bytes_);
}

std::uint64_t DiskBudget::replacement_bytes_max() const {
  DiskUsage usage = usage_;
  usage.free_bytes = free_bytes_of(data_);
  return replica::replacement_bytes_max(usage, reserve_bytes_);
}

bool DiskBudget::exhausted_by_state() const {
  // Not by a quota or by the log's own volume: then the member would ask for snapshots for ever.
  return decision_.full && usage_.free_bytes < admission_floor(reserve_bytes_) &&
         !(log_ && usage_.log_refused);
}

}  // namespace aspen::replica
