// Clients that watch all keys, each at one node at a time; when that ends they go on elsewhere, as
// etcd's clients do. Some read slowly. What they are told is compared with the history: each change
// once, in order, whole revisions, nothing invented, and progress never ahead of events.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "node/api/pipeline/watch_session.h"
#include "node/port/watch.h"
#include "tests/sim/node/history.h"
#include "tests/sim/node/plan.h"

namespace aspen::sim::node {

class World;

class Watchers {
 public:
  explicit Watchers(World& world);
  ~Watchers();

  void start();
  // From now on nobody is slow.
  void heal() noexcept { healing_ = true; }
  void on_node_end(std::size_t node);
  // No stream is opened any more, and none is open.
  void stop();
  // Each was told all that has happened.
  [[nodiscard]] bool all_told();
  // The sum of how far each was told; it only grows.
  [[nodiscard]] Revision told() const noexcept;
  // How far each was told, for people.
  [[nodiscard]] std::string describe() const;

 private:
  class Sink;
  struct Told {
    std::string key;
    AttemptId attempt = 0;  // 0: deleted
    friend bool operator==(const Told&, const Told&) = default;
  };
  struct Watcher {
    std::size_t node = 0;
    std::uint64_t turn = 0;  // of its streams: what a former one says is not heard
    std::shared_ptr<pipeline::WatchSession> stream{};
    Revision through = kv::revision_initial;  // told and compared
    Revision covered = kv::revision_initial;  // all up to here was told
    std::map<Revision, std::vector<Told>> told{};
  };

  void open_later(std::size_t watcher);
  void open(std::size_t watcher);
  void lose(std::size_t watcher);
  void hear(std::size_t watcher, std::uint64_t turn, const WatchMessage& message);
  void take(Watcher& watcher, const WatchMessage& message);
  void compare(Watcher& watcher);

  World& world_;
  std::vector<Watcher> watchers_;
  std::uint64_t draws_ = 0;
  bool healing_ = false;
  bool stopped_ = false;
};

}  // namespace aspen::sim::node
