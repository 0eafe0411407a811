#include "tests/sim/core/model_leases.h"

#include <algorithm>

#include "node/base/assert.h"

namespace aspen::sim {

namespace {

// Where a command of the registers has the number of its operation, which is never 0.
constexpr std::uint64_t no_operation = 0;

}  // namespace

Bytes encode(const LeaseCommand& command) {
  Writer out;
  out.u64(no_operation).u8(static_cast<std::uint8_t>(command.action)).u64(command.lease);
  out.u64(command.ttl_ms).u64(command.asked_at).u64(command.clock_ms);
  return Bytes(out.view());
}

std::optional<LeaseCommand> decode_lease_command(const Bytes& bytes) {
  Reader in(bytes.view());
  if (in.u64() != no_operation) return std::nullopt;
  LeaseCommand command;
  command.action = static_cast<LeaseAction>(in.u8());
  command.lease = in.u64();
  command.ttl_ms = in.u64();
  command.asked_at = in.u64();
  command.clock_ms = in.u64();
  return in.done() ? std::optional(command) : std::nullopt;
}

void ModelLeases::hear_time(std::uint64_t told_ms) noexcept {
  ++commands;
  clock_ms = std::max({clock_ms, told_ms, std::uint64_t{1}});
}

bool ModelLeases::grant(const LeaseCommand& command) noexcept {
  ASPEN_ASSERT(command.lease != 0 && command.ttl_ms > 0);
  const auto free = std::ranges::find(leases, 0U, &ModelLease::id);
  if (free == leases.end()) return false;
  *free = {command.lease, command.ttl_ms, clock_ms + command.ttl_ms,
           command.asked_at + command.ttl_ms * millisecond};
  return true;
}

void ModelLeases::renew(const LeaseCommand& command) noexcept {
  const auto lease = std::ranges::find(leases, command.lease, &ModelLease::id);
  if (lease == leases.end() || lease->ends_ms <= clock_ms) return;
  lease->ends_ms = clock_ms + lease->ttl_ms;
  lease->held_until = std::max(lease->held_until, command.asked_at + lease->ttl_ms * millisecond);
}

std::optional<ModelLease> ModelLeases::end_one() noexcept {
  for (ModelLease& lease : leases) {
    if (lease.id == 0 || lease.ends_ms > clock_ms) continue;
    const ModelLease ended = lease;
    lease = {};
    return ended;
  }
  return std::nullopt;
}

std::optional<std::uint64_t> ModelLeases::first_end_ms() const noexcept {
  std::optional<std::uint64_t> first;
  for (const ModelLease& lease : leases) {
    if (lease.id != 0 && (!first || lease.ends_ms < *first)) first = lease.ends_ms;
  }
  return first;
}

}  // namespace aspen::sim
