// A store for simulations, with the faults of a cluster that is reached over a network. Requests
// are delayed and overtake each other, and one that is in flight can take effect after its sender
// has timed out or crashed. The world's seed replays a run.
//
// Owner: the test. The world outlives it. One thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <set>
#include <string>

#include "node/actors/runtime/sim_system.h"
#include "node/actors/store/memory_store.h"

namespace aspen::store {

struct SimStoreFaults {
  // Of a request, and again of its reply.
  Duration delay_min = std::chrono::microseconds(200);
  Duration delay_max = std::chrono::milliseconds(2);
  // Each of these gives the client timed_out after `timeout`.
  std::uint32_t lost_requests_percent = 0;
  std::uint32_t lost_replies_percent = 0;
  std::uint32_t late_requests_percent = 0;  // they arrive up to twice the timeout later
  Duration timeout = std::chrono::seconds(1);
  bool down = false;                   // requests fail with unavailable; leases still expire
  bool full = false;                   // puts and grants fail with no_space
  std::set<std::string> cut_off = {};  // clients whose requests and replies are all lost
};

class SimStore {
 public:
  explicit SimStore(actor::SimWorld& world);

  // A client in that system; `name` is for SimStoreFaults::cut_off.
  // Possible errors: those of System::spawn.
  [[nodiscard]] Result<StoreRef> connect(actor::System& system, std::string name = {});
  // Change them at any time.
  [[nodiscard]] SimStoreFaults& faults() noexcept;
  // For a test to inspect and change, without delay or faults.
  [[nodiscard]] MemoryStore& contents() noexcept;

 private:
  struct Server;
  class Client;
  std::shared_ptr<Server> server_;
};

}  // namespace aspen::store
