// The leases of the model's state. As in the product (node/kv/batch_leases.cc), the time that comes
// with the commands decides alone what has ended, and what has goes when a leader says the time.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "node/base/bytes.h"
#include "tests/sim/core/plan.h"

namespace aspen::sim {

inline constexpr std::size_t leases_max = 8;
inline constexpr Time lease_time_max = 3 * second;

enum class LeaseAction : std::uint8_t { grant, renew, say_time };

// A command as it stands in an entry.
struct LeaseCommand {
  LeaseAction action = LeaseAction::say_time;
  std::uint64_t lease = 0;
  std::uint64_t ttl_ms = 0;
  Time asked_at = 0;           // by the holder's clock
  std::uint64_t clock_ms = 0;  // written by the leader
};

[[nodiscard]] Bytes encode(const LeaseCommand& command);
// Nothing if the bytes are no such command.
[[nodiscard]] std::optional<LeaseCommand> decode_lease_command(const Bytes& bytes);

struct ModelLease {
  std::uint64_t id = 0;  // 0: none
  std::uint64_t ttl_ms = 0;
  std::uint64_t ends_ms = 0;  // by the time of the log
  Time held_until = 0;        // by the clock of its holder, who counts on it until then
  friend bool operator==(const ModelLease&, const ModelLease&) = default;
};

struct ModelLeases {
  std::uint64_t clock_ms = 0;
  std::uint64_t commands = 0;  // there were
  std::array<ModelLease, leases_max> leases{};
  friend bool operator==(const ModelLeases&, const ModelLeases&) = default;

  void hear_time(std::uint64_t told_ms) noexcept;
  // False if there are too many.
  [[nodiscard]] bool grant(const LeaseCommand& command) noexcept;
  void renew(const LeaseCommand& command) noexcept;
  // Removes one whose time is over.
  [[nodiscard]] std::optional<ModelLease> end_one() noexcept;

  [[nodiscard]] bool none() const noexcept { return !first_end_ms(); }
  [[nodiscard]] std::optional<std::uint64_t> first_end_ms() const noexcept;
};

}  // namespace aspen::sim
