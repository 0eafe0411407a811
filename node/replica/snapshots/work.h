// What making, sending and receiving snapshots have in common.
#pragma once

#include <cstddef>
#include <string_view>

namespace aspen::replica {

inline constexpr std::string_view snapshot_component = "snapshot";  // in the log
// Read and checked before other messages have their turn.
inline constexpr std::size_t snapshot_chunks_per_step = 32;
inline constexpr std::size_t snapshot_audit_bytes_per_step = 8 * 1024 * 1024;

}  // namespace aspen::replica
