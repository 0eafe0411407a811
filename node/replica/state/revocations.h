// Holds back the response to a lease revocation until the lease's last key is deleted. A lease with
// very many keys loses them in several commands (kv::Store::revoking).
//
// Owner: the Applier. Bound: physical_waits_max responses.
#pragma once

#include <cstdint>
#include <map>

#include "node/kv/store.h"
#include "node/replica/messages/client.h"
#include "node/replica/messages/state.h"

namespace aspen::replica {

class Revocations {
 public:
  void add(kv::LeaseId lease, CommandResponder&& responder);
  // After each batch: answers those that are complete, with the revision of `header`.
  void applied(const kv::Store& store, const ReplyHeader& header) noexcept;
  // Fails all when nothing has been applied for long, as after a loss of the quorum.
  void tick() noexcept;
  void fail(const Error& error) noexcept;
  [[nodiscard]] bool empty() const noexcept { return waiting_.empty(); }

 private:
  std::multimap<kv::LeaseId, CommandResponder> waiting_;
  std::uint64_t idle_ticks_ = 0;
};

}  // namespace aspen::replica
