// What implements a store. One actor in the program's System checks the requests of store.h and
// passes them to a Backend in a uniform shape.
//
// Owner: that actor. Thread: the actor's, but a backend may answer from any thread until close().
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <variant>
#include <vector>

#include "node/actors/runtime/responder.h"
#include "node/actors/runtime/system.h"
#include "node/actors/store/store.h"
#include "node/base/error.h"

namespace aspen::store {

using Request = std::variant<Txn, Grant, Renew, Revoke, Watch>;
// Each request fills its own fields.
struct Response {
  bool succeeded = false;
  Revision revision = 0;
  std::vector<Range> ranges = {};
  Lease lease = {};
  std::vector<Event> events = {};
};
using Done = actor::Responder<Response>;

inline constexpr Error lease_not_found{Code::not_found, "the lease has expired or was revoked"};
inline constexpr Error revision_compacted{Code::compacted,
                                          "the store has compacted the watched revision"};
inline constexpr Duration backend_tick = std::chrono::milliseconds(50);

class Backend {
 public:
  virtual ~Backend() = default;
  virtual void submit(Request request, Done done) = 0;
  // After each batch of requests, and every backend_tick if the backend asks for that.
  virtual void flush() {}
  [[nodiscard]] virtual bool needs_ticks() const noexcept { return false; }
  // Answers or drops every request. Nothing is submitted afterwards.
  virtual void close() noexcept = 0;
};

// Possible errors: those of System::spawn.
[[nodiscard]] Result<StoreRef> spawn_store(actor::System& system, std::shared_ptr<Backend> backend,
                                           std::size_t worker = actor::parent_thread);

// Whether either branch has an operation of that kind.
template <class Kind>
[[nodiscard]] bool contains(const Txn& txn) noexcept {
  for (const auto* branch : {&txn.then, &txn.otherwise}) {
    for (const Operation& operation : *branch) {
      if (std::holds_alternative<Kind>(operation)) return true;
    }
  }
  return false;
}
[[nodiscard]] inline bool writes(const Txn& txn) noexcept {
  return contains<Put>(txn) || contains<Delete>(txn);
}
// Its keys and values, and an allowance for their framing.
[[nodiscard]] std::size_t size_bytes(const Operation& operation) noexcept;

}  // namespace aspen::store
