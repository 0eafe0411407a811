// A key-value store with etcd's data model, as an actor: ask it like any other.
//
//   context.ask(store, store::Get{"color"}, 5s, continuation);     in a handler
//   system.ask(store, store::Put{"color", "blue"});                in main
//
// All requests are linearizable. Requests that are in flight together may run in any order.
//
// Possible errors of every request:
//   not applied  invalid_argument, no_space, overloaded, unavailable, unauthenticated,
//                permission_denied, not_found (the lease), io_error (an embedded store is broken)
//   unknown      timed_out, connection_lost: guard a write with a Compare before you repeat it
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "node/actors/runtime/protocol.h"
#include "node/actors/runtime/ref.h"
#include "node/base/key_prefix.h"
#include "node/base/time.h"

namespace aspen::store {

using Revision = std::int64_t;
using LeaseId = std::int64_t;

struct KeyValue {
  std::string key;
  std::string value;
  Revision create_revision = 0;
  Revision mod_revision = 0;
  std::int64_t version = 0;
  LeaseId lease = 0;
};

// The `end` of the range of all keys that begin with `prefix`.
using aspen::prefix_end;

// ---- keys. A range is [key, end). An empty `end` means the one key, and "\0" means no bound.

struct Range {
  std::vector<KeyValue> items;             // sorted by key
  bool more = false;                       // the limit has cut it short
  Revision revision = 0;                   // of the store
  std::optional<std::int64_t> count = {};  // of the keys, for `count_only`
};
struct Get {
  using Reply = Range;
  std::string key;
  std::string end = {};
  std::int64_t limit = 0;  // 0: none
  // Reads the past. Further errors: compacted, future_revision. Only a cluster keeps past values.
  std::optional<Revision> revision = {};
  std::optional<bool> count_only = {};
};
struct Put {
  using Reply = Revision;
  std::string key;
  std::string value;
  LeaseId lease = 0;  // the key is deleted when this lease ends
};
struct Delete {
  using Reply = Revision;
  std::string key;
  std::string end = {};
};

// ---- transactions

// The numbers of a missing key are 0, and every comparison of its value is false.
struct Compare {
  enum class Target : std::uint8_t { version, create_revision, mod_revision, value, lease };
  enum class Relation : std::uint8_t { equal, greater, less, not_equal };
  std::string key;
  Target target = Target::mod_revision;
  std::int64_t number = 0;
  std::string value = {};
  Relation relation = Relation::equal;
};
using Operation = std::variant<Get, Put, Delete>;
struct TxnResult {
  bool succeeded = false;
  Revision revision = 0;
  std::vector<Range> ranges;  // one for each Get of the branch that ran
};
// Atomic. Each list has at most 128 entries, and a branch may not put a key that it also puts
// elsewhere or deletes.
struct Txn {
  using Reply = TxnResult;
  std::vector<Compare> when = {};
  std::vector<Operation> then = {};
  std::vector<Operation> otherwise = {};
};

// ---- leases

struct Lease {
  LeaseId id = 0;
  std::chrono::seconds ttl = {};  // a cluster may raise it to its minimum
};
struct Grant {
  using Reply = Lease;
  std::chrono::seconds ttl = {};
};
struct Renew {
  using Reply = void;
  LeaseId lease = 0;
};
struct Revoke {
  using Reply = void;
  LeaseId lease = 0;
};

// ---- watches

struct Event {
  bool deleted = false;
  KeyValue item;  // of a deletion only the key and mod_revision
};
struct Changes {
  std::vector<Event> events;  // in order, and whole revisions
  Revision revision = 0;      // the `after` of the next Watch
};
// A long poll: answers as soon as the range has changes later than `after`, or with none when
// `wait` is over. Ask with a timeout longer than `wait`. Further error: compacted (the store no
// longer has these changes: Get the range, and watch from its revision).
struct Watch {
  using Reply = Changes;
  std::string key;
  std::string end = {};
  Revision after = 0;
  Duration wait = std::chrono::seconds(2);
};

using StoreProtocol = actor::Protocol<Get, Put, Delete, Txn, Grant, Renew, Revoke, Watch>;
using StoreRef = actor::Ref<StoreProtocol>;

}  // namespace aspen::store
