#include "node/replica/log/disk_room.h"

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/base/size_text.h"
#include "node/kv/command.h"

namespace aspen::replica {

namespace {
// What an entry may take in the log beyond its size, and a command beyond its request.
constexpr std::uint64_t entry_overhead = 64;
}  // namespace

std::uint64_t DiskRoom::needed_bytes() const noexcept {
  return full_ ? reserve_bytes_ + reserve_bytes_ / 16 : reserve_bytes_;
}

bool DiskRoom::measured(const Found& found) noexcept {
  const bool was_full = full_;
  found_ = found;
  full_ = found.free_bytes < needed_bytes() || found.log_lacks_room;
  // Segments that were purged give the log new room.
  if (full_ && (!was_full || found.log_is_written)) log_left_bytes_ = found.log_bytes;
  if (full_ && !was_full) under_way_left_bytes_ = limits::window_bytes_max;
  return full_ != was_full;
}

// Of entries the blank ones of elections alone always pass, so that there is room for votes.
bool DiskRoom::takes(const raft::Message& message) noexcept {
  const auto* append = std::get_if<raft::Append>(&message);
  if (!full_ || append == nullptr || append->entries.empty()) return true;
  const bool election =
      append->entries.size() == 1 && append->entries.front().kind == EntryKind::blank;
  if (election) return true;
  std::uint64_t bytes = 0;
  bool makes_room = true;
  for (const Entry& entry : append->entries) {
    bytes += entry.size_bytes();
    if (!makes_room || entry.kind != EntryKind::command) continue;
    const Result<kv::Command> command = kv::decode_command(entry.payload);
    makes_room = command && kv::traits_of(command->request).frees_space;
  }
  return take(makes_room ? Entries::make_room : Entries::under_way, append->entries.size(), bytes);
}

bool DiskRoom::take(Entries what, std::size_t count, std::uint64_t bytes) noexcept {
  ASPEN_ASSERT(full_);
  bytes += count * entry_overhead;
  const bool under_way = what == Entries::under_way;
  if (bytes > log_left_bytes_ || (under_way && bytes > under_way_left_bytes_)) return false;
  log_left_bytes_ -= bytes;
  if (under_way) under_way_left_bytes_ -= bytes;
  return true;
}

std::string DiskRoom::words() const {
  if (!full_) return {};
  const std::string free = size_text(found_.free_bytes);
  if (found_.free_bytes >= needed_bytes()) {
    return "the disk is full: cannot allocate another log segment, although " + free +
           " appear free: check for a file system quota";
  }
  return "the disk is full: " + free + " are free, " + size_text(needed_bytes()) + " are needed";
}

}  // namespace aspen::replica
