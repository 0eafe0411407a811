// What this operator wrote for one cluster, until the caches show it: no pass is made on facts that
// are older than the last write.
//
// A write is forgotten when the store has reached its version, a removal when the store has another
// uid, a deletion timestamp or nothing under that name. What a cache never shows (an object outside
// of its selector) is forgotten after limits::own_write_wait_seconds_max.
//
// Owner: the cluster's record. Thread: one at a time.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/base/time.h"
#include "operator/kube/names.h"
#include "operator/kube/store.h"

namespace aspen::kube {

class OwnWrites {
 public:
  // `object` as apply, patch, create or replace gave it.
  void wrote(const Store& store, const Json& object, Instant now);
  void removed(const Store& store, const Json& object, Instant now);
  // True if the caches show everything that was written.
  [[nodiscard]] bool shown(Instant now);
  // The version of what was last written to one store and is not shown by it yet; of a removal
  // empty.
  [[nodiscard]] std::optional<std::string> ahead(const Store& store) const;

 private:
  struct Write {
    const Store* store;
    NamespacedName object;
    std::string version;  // of what was written; empty: a removal
    std::string uid;      // of what was removed
    Instant at;
  };
  [[nodiscard]] static bool is_shown(const Write& write);
  void add(Write write);

  std::vector<Write> writes_;
};

}  // namespace aspen::kube
