// How a node divides its memory limit and its CPUs. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "node/base/limits.h"

namespace aspen {

// The state store's share of the memory limit; the rest is the log's tail, messages and clients.
// The share is smaller below 427 MiB, because the program's code does not shrink.
constexpr std::uint64_t state_memory(std::uint64_t limit) {
  constexpr std::uint64_t least = limits::memory_limit_bytes_min;
  return std::min(limit * 35 / 100, std::max(limit, least) / 2 - least / 4);
}

// Of that, what the applier remembers of recent keys.
constexpr std::uint64_t recent_keys_memory(std::uint64_t limit) {
  return std::min<std::uint64_t>(state_memory(limit) / 5, 256 * 1024 * 1024);
}

// The rest is RocksDB's, less the two copies of a request above the default size that a write
// makes.
constexpr std::uint64_t rocksdb_memory(std::uint64_t limit, std::uint64_t request_bytes_max) {
  const std::uint64_t copies =
      2 *
      (request_bytes_max - std::min<std::uint64_t>(request_bytes_max, limits::request_bytes_max));
  return std::max<std::uint64_t>(state_memory(limit) - recent_keys_memory(limit),
                                 limits::state_store_memory_bytes_min + copies) -
         copies;
}

// Log entries in memory, from the clients of all members. See replica::ReplicaOptions.
struct ReplicationMemory {
  std::uint64_t uncommitted_bytes;
  std::uint64_t apply_backlog_bytes;
  std::uint64_t tail_bytes;
  std::uint64_t window_bytes;
};
constexpr ReplicationMemory replication_memory(std::uint64_t limit) {
  return {std::min<std::uint64_t>(limit / 8, limits::uncommitted_bytes_max),
          std::min<std::uint64_t>(limit / 16, limits::apply_backlog_bytes_max),
          std::min<std::uint64_t>(limit / 32, limits::tail_bytes_max),
          std::min<std::uint64_t>(limit / 64, limits::window_bytes_max)};
}

// What connections, requests, unread answers and watch events may take together.
constexpr std::size_t client_memory(std::uint64_t limit) {
  return limit / 16 * 5;
}

// What answers may take together that are too large to be read in one step.
constexpr std::size_t large_answers_memory(std::uint64_t limit) {
  return std::max<std::size_t>(limit / 8, limits::response_bytes_max);
}

// What answers may take that their clients have not read: many usual ones, or one of any size.
constexpr std::size_t answers_memory(std::uint64_t limit) {
  constexpr std::size_t others = 16 * 1024 * 1024;
  return std::max(std::min<std::size_t>(limits::answers_in_flight_bytes_max, limit / 4),
                  large_answers_memory(limit) + others);
}

// What watch events may take that their clients have not read.
constexpr std::size_t watch_memory(std::uint64_t limit) {
  return limit / 4;
}

// The memory limit allows one client connection for each of these. One that is idle takes up to
// 46 KiB.
inline constexpr std::uint64_t client_connection_bytes = 128 * 1024;

// One for each CPU. A reader has caches and a response of its own, so memory bounds them too.
constexpr std::size_t reader_count(std::size_t cpus, std::uint64_t memory_limit) {
  constexpr std::uint64_t memory_per_reader = 256 * 1024 * 1024;
  constexpr std::uint64_t readers_max = 16;
  return std::clamp<std::uint64_t>(memory_limit / memory_per_reader, 1,
                                   std::min<std::uint64_t>(cpus, readers_max));
}

// The other CPUs are for the replica. Fewer threads gather more responses in one system call.
constexpr std::size_t client_thread_count(std::size_t cpus) {
  return std::clamp<std::size_t>(cpus / 2, 1, 8);
}

}  // namespace aspen
