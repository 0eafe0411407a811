// The settings and the limits of durable actors. docs/actors/durable.md lists the error that each
// limit causes.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>

#include "node/base/limits.h"
#include "node/base/time.h"
#include "node/port/clock.h"

namespace aspen::durable {

struct DurableOptions {
  // Of all keys in the store. The same on all nodes of an application.
  std::string prefix = "/durable/";
  // The entities of a node that died move to the others after this time.
  std::chrono::seconds lease = std::chrono::seconds(10);
  // An entity leaves memory when it is idle for so long, or earlier to keep within `active_max`.
  Duration idle_after = std::chrono::minutes(1);
  std::size_t active_max = 100'000;  // of each type
  // How long an entity remembers a request. The same on all nodes, whose clocks must differ by much
  // less.
  Duration dedup_window = std::chrono::minutes(10);
  const Clock* clock = nullptr;  // null: the machine's
};

// Part of the stored format: it decides which inbox holds a message.
inline constexpr std::size_t shard_count = 128;

inline constexpr std::size_t name_bytes_max = 128;  // of a type, a reminder and a request id
inline constexpr std::size_t key_bytes_max = 512;
inline constexpr std::size_t state_bytes_max = 512 * 1024;
inline constexpr std::size_t message_bytes_max = 64 * 1024;  // and of a reply
// What one handler may post, schedule and cancel.
inline constexpr std::size_t effects_max = 32;
inline constexpr std::size_t effects_bytes_max = 256 * 1024;
inline constexpr std::size_t reminders_max = 16;  // of an entity
// The requests that an entity remembers; the oldest are forgotten first.
inline constexpr std::size_t receipts_max = 1024;
inline constexpr std::size_t receipts_bytes_max = 256 * 1024;
inline constexpr std::size_t queued_max = 512;            // requests that wait at one entity
inline constexpr std::size_t calls_pending_max = 32'768;  // of one node to one type

// One operation of a transaction is the commit's own marker.
inline constexpr std::size_t commit_operations_max = limits::txn_operations_max - 1;
inline constexpr std::size_t commit_bytes_max = 1400 * 1024;
// With so many uncommitted changes an entity commits before it handles another message.
inline constexpr std::size_t changes_max = 40;
inline constexpr std::size_t changes_bytes_max = 128 * 1024;

static_assert(shard_count <= limits::txn_operations_max, "one transaction claims all shards");
static_assert(changes_max + 2 * effects_max + reminders_max + 4 <= commit_operations_max,
              "the changes of one entity fit into one transaction");
static_assert(state_bytes_max + receipts_bytes_max + changes_bytes_max + effects_bytes_max +
                      128 * 1024 <=
                  commit_bytes_max,
              "likewise, with their keys");
static_assert(commit_bytes_max + 128 * 1024 <= limits::request_bytes_max, "the fences fit too");

}  // namespace aspen::durable
