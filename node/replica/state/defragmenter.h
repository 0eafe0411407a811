// Defragment requests in progress. A request waits until the compacted history is deleted from the
// store, and then until the store has given its space back.
//
// Owner: the Applier. Bound: physical_waits_max requests.
#pragma once

#include <map>
#include <vector>

#include "node/kv/store.h"
#include "node/replica/messages/client.h"

namespace aspen::replica {

class Defragmenter {
 public:
  using Responders = std::vector<actor::Responder<Defragmented>>;

  // `compacted`: the store's compact revision now. Above the bound the request fails: overloaded.
  void add(kv::Revision compacted, actor::Responder<Defragmented>&& responder);
  // Takes the next step, without blocking. Returns the requests that are complete.
  [[nodiscard]] Responders advance(const kv::Store& store, StateStore& state);
  void fail(const Error& error) noexcept;
  [[nodiscard]] bool idle() const noexcept { return cleaning_.empty() && reclaiming_.empty(); }

 private:
  std::multimap<kv::Revision, actor::Responder<Defragmented>> cleaning_;
  Responders reclaiming_;
};

}  // namespace aspen::replica
