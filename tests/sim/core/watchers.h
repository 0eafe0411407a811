// Clients that watch all keys, each at one node at a time; when that one ends or falls silent they
// go on at another. What they are told is compared with what the revisions changed: each change
// once, in order, whole revisions, nothing invented, and progress never ahead of events.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "node/port/watch.h"
#include "tests/sim/dice.h"
#include "tests/sim/core/plan.h"
#include "tests/sim/core/revisions.h"

namespace aspen::sim {

class World;

class Watchers {
 public:
  explicit Watchers(World& world);

  void start();
  // A watcher's turn: it takes what it was told, or looks for a node.
  void on_turn(std::size_t watcher, std::uint64_t turn);
  // From now on nobody is slow, and whoever is well has to tell all.
  void heal();
  // Each was told all that has happened.
  [[nodiscard]] bool all_told() const noexcept;
  // How far each is, for people.
  [[nodiscard]] std::string standing() const;

 private:
  class Sink;
  struct Watcher {
    std::size_t node = 0;
    std::uint64_t stream = 0;   // there; 0: none is open
    std::uint64_t streams = 0;  // there were: what a former one says is not heard
    std::uint64_t turn = 0;
    bool cancelled = false;
    std::size_t heard_bytes = 0;  // and not taken yet
    Time heard_at = 0;
    kv::Revision covered = kv::revision_initial;  // all up to here was told
    std::size_t next = 0;                         // the place of the change behind it
  };

  void next_turn(std::size_t watcher, Time after);
  void open(std::size_t watcher);
  // Whether it looks for another node.
  [[nodiscard]] bool leaves(const Watcher& watcher);
  void hear(Watcher& watcher, const WatchMessage& message);
  void skip_compacted(Watcher& watcher, kv::Revision floor);
  void violate(const char* check, const Watcher& watcher, kv::Revision told);

  World& world_;
  Dice dice_;
  std::array<Watcher, 2> watchers_{};
  bool healing_ = false;
};

}  // namespace aspen::sim
