// Requests about a whole type of entity, for the actor that admin<E>(node) gives on a host or
// proxy:
//
//   system.ask(admin<Account>(node), durable::ListDeadLetters{});
//
// They read the store, so they see all hosts and activate no entity. Possible errors: those of the
// store (store.h), invalid_argument (a limit or key), failed_precondition (the keys belong to
// another application), not_found (this node does not know the type).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/actors/durable/options.h"
#include "node/actors/durable/reflection.h"
#include "node/actors/runtime/protocol.h"
#include "node/actors/runtime/ref.h"

namespace aspen::durable {

inline constexpr std::size_t page_items_max = 1000;

// It may have fewer items than the limit, or none, although more follow.
template <class T>
struct Page {
  std::vector<T> items = {};
  std::optional<std::string> next = {};  // `from` of the next request; none: this is the last page
};

// The keys of the entities that have a stored state, in byte order.
struct ListKeys {
  using Reply = Page<std::string>;
  std::string from = {};
  std::size_t limit = page_items_max;
};
struct Exists {
  using Reply = bool;
  std::string key;
};
// Deletes an entity's state, its reminders and the posts that wait for it, without running a
// handler. It works on a state that cannot be decoded, and in a full store. After an error, a part
// of the posts may be gone.
struct Purge {
  using Reply = void;
  std::string key;
};

// Oldest first.
struct ListDeadLetters {
  using Reply = Page<DeadLetter>;
  std::string from = {};
  std::size_t limit = page_items_max;
};
// Queues the message again, behind those that wait, with a new count of attempts. A reminder
// becomes a post. Further error: not_found (it was already retried or dropped).
struct RetryDeadLetter {
  using Reply = void;
  std::string id;
};
// Further error: likewise.
struct DropDeadLetter {
  using Reply = void;
  std::string id;
};

// An effect without a result.
struct PendingEffect {
  std::string entity;
  std::string idempotency_key;
  std::string message;  // the name of its type
  std::uint32_t failed_attempts = 0;
  bool in_flight = false;  // an attempt was sent to its actor
  std::optional<WallTime> retry_at = {};
  std::optional<std::string> body = {};  // for message_as<M>()
};
// In no particular order. An effect that is retried between two pages may be on both.
struct ListEffects {
  using Reply = Page<PendingEffect>;
  std::string from = {};
  std::size_t limit = page_items_max;
};
// No further attempt starts. With `notify`, the entity gets EffectFailed, or the reply if a running
// attempt succeeds within its timeout. Without, it gets nothing, which works in a full store too.
// Further error: not_found (the effect is not pending).
struct CancelEffect {
  using Reply = void;
  std::string entity;
  std::string idempotency_key;
  bool notify = true;
};

[[nodiscard]] Result<std::string> payload_of(const std::optional<std::string>& body,
                                             const Schema& schema);
// The whole message of a DeadLetter or PendingEffect. Possible errors: invalid_argument (it is no
// M), failed_precondition (it was stored with other fields, or is damaged).
template <class M, class Listed>
[[nodiscard]] Result<M> message_as(const Listed& listed) {
  const Result<std::string> payload = payload_of(listed.body, schema_of<M>());
  if (!payload) return tl::unexpected(payload.error());
  auto message = M();
  const std::string why = read_stored(*payload, message, schema_of<M>());
  if (!why.empty()) return fail(Code::failed_precondition, why);
  return message;
}

// Of this node's host; the counters start with it. All are 0 on a proxy.
struct HostMetrics {
  std::uint64_t shards = 0;
  std::uint64_t active_entities = 0;
  std::uint64_t active_bytes = 0;
  std::uint64_t activations = 0;
  std::uint64_t commits = 0;
  std::uint64_t committed_bytes = 0;
  std::uint64_t failed_attempts = 0;
  std::uint64_t leases_lost = 0;
};
struct Metrics {
  std::string type;
  // In the store, for all hosts.
  std::uint64_t backlog = 0;    // posts, and reminders that are due
  std::uint64_t reminders = 0;  // that are not due yet
  std::uint64_t effects = 0;    // without a result
  std::uint64_t dead_letters = 0;
  HostMetrics host = {};
};
struct GetMetrics {
  using Reply = Metrics;
};
// In Prometheus' text format, for the program's /metrics endpoint.
[[nodiscard]] std::string prometheus_text(const std::vector<Metrics>& types);

using AdminProtocol = actor::Protocol<ListKeys, Exists, Purge, ListDeadLetters, RetryDeadLetter,
                                      DropDeadLetter, GetMetrics, ListEffects, CancelEffect>;
using AdminRef = actor::Ref<AdminProtocol>;

}  // namespace aspen::durable
