// Looks at the actors of its System for those who ask: what they do within an interval, and what
// each says of itself. It has a thread of its own, so that it also sees a System that hangs.
//
// Owner: SystemActors. Bound: looks_max at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "node/actors/runtime/actor.h"
#include "node/actors/runtime/inspection.h"
#include "node/actors/runtime/system.h"

namespace aspen::services {

inline constexpr std::size_t looks_max = 64;

enum class ActorOrder : std::uint8_t { busy, messages, mailbox, restarts };

struct TopOptions {
  ActorOrder by = ActorOrder::busy;
  std::size_t limit = 20;
  Duration interval = std::chrono::seconds(1);
};

// What one actor did within an interval.
struct ActorWork {
  actor::ActorStats line;  // at its end
  std::uint64_t messages = 0;
  Duration busy{};
};

struct ActorDetail {
  actor::ActorStats line;
  // Absent: it did not answer in time. It hangs, or another one on its worker does.
  std::optional<actor::Inspection> says;
};

// The first in that order.
struct FindBusiest {
  using Reply = std::vector<ActorWork>;
  TopOptions options;
};
// Those with these ids that live, in the order of their ids; without any: the oldest `limit`.
struct LookAt {
  using Reply = std::vector<ActorDetail>;
  std::vector<std::uint64_t> ids;
  std::size_t limit = 1;
};
// Its own.
struct LookEnds {
  std::uint64_t number;
};
struct ActorSays {
  std::uint64_t number;
  std::uint64_t id;
  actor::Inspection inspection;
};

class ActorObserver final
    : public actor::Actor<ActorObserver, FindBusiest, LookAt, LookEnds, ActorSays> {
 public:
  using Context = actor::Context<ActorObserver>;
  explicit ActorObserver(actor::System& system) : system_(system) {}

  void on(FindBusiest&& message, actor::Responder<FindBusiest::Reply>&& responder,
          Context& context);
  void on(LookAt&& message, actor::Responder<LookAt::Reply>&& responder, Context& context);
  void on(LookEnds&& message, Context& context);
  void on(ActorSays&& message, Context& context);

 private:
  struct Measuring {
    TopOptions options;
    std::map<std::uint64_t, actor::ActorStats> before;
    actor::Responder<FindBusiest::Reply> responder;
    actor::TimerHandle end;
  };
  struct Asking {
    std::map<std::uint64_t, ActorDetail> seen;
    std::size_t silent = 0;
    actor::Responder<LookAt::Reply> responder;
    actor::TimerHandle end;
  };
  [[nodiscard]] bool full() const noexcept {
    return measuring_.size() + asking_.size() >= looks_max;
  }
  void answer(std::uint64_t number);

  actor::System& system_;
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, Measuring> measuring_;
  std::map<std::uint64_t, Asking> asking_;
};

}  // namespace aspen::services
