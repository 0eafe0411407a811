// Where a node keeps its identity, and the plan of its Init.
//
// Owner: the assembly. Thread: before the actors run, main; then the consensus worker (the node's
// actor gives the node its place, the replica marks its log as begun). Calls may block on the disk
// for a moment.
#pragma once

#include "node/base/error.h"
#include "node/base/identity.h"

namespace aspen {

class IdentityStore {
 public:
  virtual ~IdentityStore() = default;
  // Possible errors: not_found (a new directory), corrupt, unsupported, io_error.
  [[nodiscard]] virtual Result<Identity> load() = 0;
  // Durable when it returns; the former content stays if it fails. Possible errors: no_space,
  // io_error.
  [[nodiscard]] virtual Result<void> save(const Identity& identity) = 0;
  // What an Init of this node intends to assign, so that the same Init after a crash goes on with
  // the same ids. Errors as above.
  [[nodiscard]] virtual Result<Identity> load_plan() = 0;
  [[nodiscard]] virtual Result<void> save_plan(const Identity& plan) = 0;
};

}  // namespace aspen
