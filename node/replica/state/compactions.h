// Holds back the response to a compaction that has been applied: for a physical one until its rows
// are deleted, and for any until it is secured (QuorumSpace::secured_through).
//
// Owner: the Applier. Bound: physical_waits_max responses.
#pragma once

#include <list>

#include "node/base/ids.h"
#include "node/base/time.h"
#include "node/replica/messages/client.h"
#include "node/replica/messages/state.h"

namespace aspen::replica {

class Compactions {
 public:
  // `to_clean`: the revision up to which rows must be deleted first, or 0.
  void add(Waiting&& waiting, CommandReply&& reply, kv::Revision to_clean, Instant now);
  void answer_complete(kv::Revision cleaned, Index secured, Instant now) noexcept;
  void answer_all() noexcept;
  void fail(const Error& error) noexcept;
  [[nodiscard]] bool empty() const noexcept { return held_.empty(); }
  [[nodiscard]] bool awaits_deletion() const noexcept;

 private:
  struct Held {
    CommandResponder responder;
    CommandReply reply;
    kv::Revision to_clean = 0;
    Index index;
    Instant secure_by;
  };
  std::list<Held> held_;
};

}  // namespace aspen::replica
