// The settings and the limits of durable actors. docs/actors/durable.md lists the error that each
// limit causes.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "node/base/limits.h"
#include "node/base/time.h"
#include "node/port/clock.h"

namespace aspen::durable {

// Exponential backoff with jitter. The defaults give up after 7 to 14 minutes.
struct RetryPolicy {
  std::uint32_t attempts = 20;  // with the first
  Duration delay_min = std::chrono::seconds(1);
  Duration delay_max = std::chrono::minutes(1);
};

struct EffectOptions {
  RetryPolicy retry = {};
  Duration timeout = std::chrono::seconds(30);  // from the start of the handler
  std::size_t concurrency = 64;                 // attempts in flight, for each type of entity
};

enum class MessageKind : std::uint8_t { post, reminder, effect };

// A message that was given up. It stays in the store until it is retried or dropped (admin.h).
struct DeadLetter {
  std::string id;
  std::string type;    // the name given to host()
  std::string entity;  // its key
  MessageKind kind = MessageKind::post;
  std::string message;  // the name of its type
  std::string text;     // the beginning of its fields, if the host could decode them
  std::string reason;
  std::uint32_t attempts = 0;
  WallTime at;
  std::optional<std::string> idempotency_key = {};  // of an effect
  std::optional<std::string> body = {};             // the whole message, for message_as<M>()
};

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
  // Reserves the entities for nodes with the same name. Without one, an application is recognized
  // by its nodes' secret and by its messages.
  std::string application = {};
  std::size_t active_bytes_max = 256 * 1024 * 1024;  // of each type; estimated from stored sizes
  RetryPolicy retry = {};                            // of posts and reminders
  // Called on the host's thread after the commit, so it must not block. It is not called if the
  // host fails in between.
  std::function<void(const DeadLetter&)> on_dead_letter = {};
  // A host warns if the store has kept more revisions since its creation or for 3 hours. 0: never.
  std::int64_t uncompacted_revisions_max = 100'000;
};

// Part of the stored format: it decides which inbox holds a message.
inline constexpr std::size_t shard_count = 128;

inline constexpr std::size_t name_bytes_max = 128;  // of a type, a reminder and a request id
inline constexpr std::size_t key_bytes_max = 512;
inline constexpr std::size_t state_bytes_max = 512 * 1024;
// A state that another release of its type has grown beyond the limit can still shrink.
inline constexpr std::size_t grown_state_bytes_max = state_bytes_max + 64 * 1024;
inline constexpr std::size_t message_bytes_max = 64 * 1024;  // and of a reply
// What one handler may post, schedule, cancel and record as effects.
inline constexpr std::size_t effects_max = 32;
inline constexpr std::size_t effects_bytes_max = 256 * 1024;
inline constexpr std::size_t reminders_max = 16;  // of an entity
// The request ids that an entity remembers, and its replies; the oldest are forgotten first.
inline constexpr std::size_t receipts_max = 1024;
inline constexpr std::size_t receipts_bytes_max = 256 * 1024;
// All receipts of an entity, with those that only recognize a router's retries.
inline constexpr std::size_t all_receipts_max = 3 * receipts_max;
inline constexpr std::size_t queued_max = 512;            // requests that wait at one entity
inline constexpr std::size_t calls_pending_max = 32'768;  // of one node to one type

// One operation of a transaction is the commit's own marker.
inline constexpr std::size_t commit_operations_max = limits::txn_operations_max - 1;
inline constexpr std::size_t commit_bytes_max = 1400 * 1024;
// With so many uncommitted changes an entity commits before it handles another message.
inline constexpr std::size_t changes_max = 36;
inline constexpr std::size_t changes_bytes_max = 64 * 1024;

static_assert(shard_count <= limits::txn_operations_max, "one transaction claims all shards");
static_assert(changes_max + 2 * effects_max + reminders_max + 8 <= commit_operations_max,
              "the changes of one entity fit into one transaction");
static_assert(grown_state_bytes_max + receipts_bytes_max + 40 * all_receipts_max +
                      changes_bytes_max + effects_bytes_max + 128 * 1024 <=
                  commit_bytes_max,
              "likewise, with their keys");
static_assert(commit_bytes_max + 128 * 1024 <= limits::request_bytes_max, "the fences fit too");

}  // namespace aspen::durable
