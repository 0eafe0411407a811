// A look at the actors of this node, and a hand on them for those who test that the tree heals.
//
// Owner: the assembly. Thread: any; nothing blocks.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <variant>
#include <vector>

#include "node/actors/runtime/system.h"
#include "node/api/services/actor_observer.h"
#include "node/base/error.h"

namespace aspen::services {

using actor::ActorState;
using ActorLine = actor::ActorStats;
using ActorKey = std::variant<std::uint64_t, std::string>;  // id or name

// How an actor is ended; its supervisor decides what follows.
enum class EndAs : std::uint8_t {
  stopped,  // of its own accord, after the message in hand, children first
  failed,   // as if its handler had failed
};

class Actors {
 public:
  template <class T>
  using Done = std::function<void(Result<T>&&)>;  // called once, from any thread

  virtual ~Actors() = default;
  // Parents before children. `root` 0: all.
  // Possible errors: not_found.
  [[nodiscard]] virtual Result<std::vector<ActorLine>> tree(std::uint64_t root) const = 0;
  // The line is of before its end. Possible errors: not_found, failed_precondition (the root).
  [[nodiscard]] virtual Result<ActorLine> end(const ActorKey& key, EndAs how) = 0;
  // Those that did most within an interval from now on, which is longer than 0.
  virtual void top(const TopOptions& options, Done<std::vector<ActorWork>> done) = 0;
  // Asks the actor itself. Possible errors: not_found.
  virtual void inspect(const ActorKey& key, Done<ActorDetail> done) = 0;
};

class SystemActors final : public Actors {
 public:
  // `system` outlives it.
  explicit SystemActors(actor::System& system) : system_(system) {}
  [[nodiscard]] Result<std::vector<ActorLine>> tree(std::uint64_t root) const override;
  [[nodiscard]] Result<ActorLine> end(const ActorKey& key, EndAs how) override;
  void top(const TopOptions& options, Done<std::vector<ActorWork>> done) override;
  void inspect(const ActorKey& key, Done<ActorDetail> done) override;
  // The oldest `limit` with all that they say. Blocks for as long as an actor may take to answer:
  // not for a server's thread. Possible errors: unavailable (the node stops).
  [[nodiscard]] Result<std::vector<ActorDetail>> look(std::size_t limit);

 private:
  [[nodiscard]] Result<ActorLine> find(const ActorKey& key) const;
  // Starts it when somebody looks first.
  [[nodiscard]] Result<actor::RefTo<ActorObserver>> observer();

  actor::System& system_;
};

}  // namespace aspen::services
