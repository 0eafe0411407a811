#include "node/replica/disk/disk_policy.h"

#include <algorithm>

#include "node/replica/mutants.h"

namespace aspen::replica {

namespace {

// Sums cannot overflow below it.
constexpr std::uint64_t unlimited_bytes = std::uint64_t{1} << 60U;
// An entry is written to the state and to the log, where it may leave as much of a segment unused.
// The rest is for entries that were logged before the measurement, and are applied after it.
constexpr std::uint64_t space_per_entry_byte = 4;
// The state store flushes by itself what exceeds its write buffer: this, or a sixth of the reserve.
constexpr std::uint64_t write_buffers_bytes = std::uint64_t{32} * 1024 * 1024;
constexpr std::uint64_t flush_margin_bytes = std::uint64_t{4} * 1024 * 1024;

std::uint64_t minus(std::uint64_t bytes, std::uint64_t taken) noexcept {
  return bytes - std::min(bytes, taken);
}

// A member that was full needs a little more, or each flush would change the answer.
std::uint64_t recovery_bytes(std::uint64_t reserve_bytes) noexcept {
  return reserve_bytes + reserve_bytes / 16;
}

bool can_reclaim(const DiskUsage& usage, std::uint64_t reserve_bytes,
                 const DiskHistory& history) noexcept {
  const std::uint64_t free =
      minus(std::min(usage.free_bytes, unlimited_bytes), usage.promised_bytes);
  const bool has_any =
      usage.checkpoint_bytes + usage.log.purgeable_bytes + usage.log.excess_spare_bytes > 0;
  return has_any && history.freed_nothing_for < reclaim_time_max &&
         free + usage.checkpoint_bytes + reclaimable_log_bytes(usage) >= reserve_bytes;
}

// `freed_bytes`: by its installation.
std::uint64_t fitting_bytes(std::uint64_t free_bytes, std::uint64_t freed_bytes,
                            std::uint64_t reserve_bytes) noexcept {
  const std::uint64_t kept =
      std::max(reserve_bytes / 8, minus(admission_floor(reserve_bytes), freed_bytes));
  return minus(free_bytes, kept);
}

}  // namespace

DiskDecision decide(const DiskUsage& usage, std::uint64_t reserve_bytes,
                    const DiskHistory& history) noexcept {
  const bool refused = usage.log_refused || usage.state_refused;
  const bool data_refused = usage.log_free_bytes ? usage.state_refused : refused;
  const std::uint64_t free =
      data_refused ? 0 : minus(std::min(usage.free_bytes, unlimited_bytes), usage.promised_bytes);
  const std::uint64_t log_free =
      usage.log_refused ? 0 : std::min(usage.log_free_bytes.value_or(free), unlimited_bytes);
  const std::uint64_t ample = reserve_bytes + reserve_bytes / 3 * 2;
  const std::uint64_t target = reserve_bytes + reserve_bytes / 8;
  const std::uint64_t log_target =
      usage.log_free_bytes ? log_volume_reserve(reserve_bytes) : target;

  DiskDecision out;
  if (free < ample) out.checkpoints = DropCheckpoints::idle;
  if (log_free < ample) out.spares = SpareSegments::needed;
  if (!mutant_active(Mutant::log_outranks_puts)) {
    out.log_bytes_max = minus(usage.log_bytes + log_free, log_target);
  }
  if (log_free + usage.log.purgeable_bytes < log_target) out.spares = SpareSegments::smallest;
  // A member that is full anyway goes on sending: the receiver may be the way out.
  const std::uint64_t purged = free + reclaimable_log_bytes(usage);
  const bool helps = purged + usage.checkpoint_bytes >= reserve_bytes || free < reserve_bytes / 2;
  if (purged < target && helps) out.checkpoints = DropCheckpoints::all;

  out.below_reserve = refused || free < reserve_bytes;
  out.exhausted = refused || free < reserve_bytes / 2;
  out.needed_bytes = recovery_bytes(reserve_bytes);
  out.full = history.was_full ? refused || free < out.needed_bytes
                              : out.below_reserve && !can_reclaim(usage, reserve_bytes, history);
  out.appendable_bytes =
      minus(free, reserve_bytes / 2 + usage.unapplied_bytes) / space_per_entry_byte;
  out.headroom_bytes = out.full ? 0 : minus(free, reserve_bytes);
  out.writable_bytes =
      out.exhausted ? 0 : minus(free, admission_floor(reserve_bytes)) / space_per_entry_byte;
  out.log_headroom_bytes = minus(log_free, reserve_bytes);
  return out;
}

std::uint64_t snapshot_bytes_max(const DiskUsage& usage, std::uint64_t reserve_bytes) noexcept {
  const std::uint64_t free = std::min(usage.free_bytes, unlimited_bytes);
  if (mutant_active(Mutant::full_follower_gets_no_snapshot)) return minus(free, reserve_bytes);
  return fitting_bytes(free, usage.state_bytes + reclaimable_log_bytes(usage), reserve_bytes);
}

std::uint64_t replacement_bytes_max(const DiskUsage& usage, std::uint64_t reserve_bytes) noexcept {
  if (mutant_active(Mutant::full_follower_gets_no_snapshot)) return 0;
  const std::uint64_t free = std::min(usage.free_bytes, unlimited_bytes);
  return fitting_bytes(free + usage.state_bytes, reclaimable_log_bytes(usage), reserve_bytes);
}

CompactionSpace compaction_space(const DiskUsage& usage, std::uint64_t reserve_bytes) noexcept {
  const std::uint64_t free = minus(usage.free_bytes, usage.promised_bytes);
  return {free, free < recovery_bytes(reserve_bytes)};
}

std::uint64_t flush_bytes(std::uint64_t unflushed_bytes, std::uint64_t reserve_bytes) noexcept {
  return std::min({2 * std::min(unflushed_bytes, unlimited_bytes), write_buffers_bytes,
                   reserve_bytes / 6}) +
         std::min(flush_margin_bytes, reserve_bytes / 8);
}

}  // namespace aspen::replica
