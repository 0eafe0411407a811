// Clients that hold leases: each asks for one, renews it for a while, and forgets it. No lease may
// end before its holder counts it as over, and none may live for ever.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "node/raft/core.h"
#include "tests/sim/dice.h"
#include "tests/sim/core/plan.h"
#include "tests/sim/core/revisions.h"

namespace aspen::sim {

class World;

class Holders {
 public:
  explicit Holders(World& world);

  // Commands of leases are told from what others ask for.
  [[nodiscard]] static bool is_own(raft::RequestId request) noexcept {
    return request.value >= first_request;
  }
  // For a leader that lets the log hear the time: nobody waits for an answer.
  [[nodiscard]] raft::RequestId request_of_nobody();

  void start();
  // A holder's turn: it asks for something, or has waited for an answer in vain.
  void on_turn(std::size_t holder, std::uint64_t turn);
  // From now on nobody asks for a lease, nor renews one.
  void heal() noexcept { healing_ = true; }

  // ---- what a node says
  void completed(const raft::Completion& completion);
  // A replica has made changes that none had made before.
  void changed(Changes changes);

 private:
  static constexpr std::uint64_t first_request = std::uint64_t{1} << 41U;
  static constexpr std::size_t none = SIZE_MAX;

  struct Holder {
    std::uint64_t lease = 0;  // 0: none
    std::uint64_t ttl_ms = 0;
    std::uint64_t renewals = 0;  // left
    bool granted = false;
    raft::RequestId request{};  // under way, 0 if none
    std::size_t node = 0;       // whom it asks
    std::uint64_t turn = 0;
  };

  void next_turn(std::size_t holder, Time after);
  void ask(std::size_t holder);
  [[nodiscard]] raft::RequestId request_of(std::size_t holder);

  World& world_;
  Dice dice_;
  std::array<Holder, 2> holders_{};
  std::vector<std::size_t> requests_;  // whose they are, in their order
  std::uint64_t leases_ = 0;
  bool healing_ = false;
};

}  // namespace aspen::sim
