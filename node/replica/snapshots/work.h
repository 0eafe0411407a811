// What making, sending and receiving snapshots have in common.
#pragma once

#include <chrono>
#include <cstddef>
#include <string_view>

#include "node/base/time.h"

namespace aspen::replica {

inline constexpr std::string_view snapshot_component = "snapshot";  // in the log
// A broken transfer can resume for this long: the sender retains the checkpoint and the log.
inline constexpr Duration snapshot_resume_timeout = std::chrono::seconds(120);
// Read and checked before other messages have their turn.
inline constexpr std::size_t snapshot_chunks_per_step = 32;
inline constexpr std::size_t snapshot_audit_bytes_per_step = 8 * 1024 * 1024;

}  // namespace aspen::replica
