#include "tests/sim/core/watchers.h"

#include <fmt/format.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/core/replica.h"
#include "tests/sim/core/world.h"

namespace aspen::sim {

namespace {

constexpr Time read_pause = 50 * millisecond;  // mean, before a watcher takes what it was told
constexpr Time brisk_pause = 5 * millisecond;  // the same after all healed
constexpr Time slow_pause = 3 * second;
constexpr Time silence_max = 2 * second;

}  // namespace

class Watchers::Sink final : public WatchSink {
 public:
  Sink(Watchers& owner, Watcher& watcher)
      : owner_(owner), watcher_(watcher), number_(watcher.streams) {}
  void deliver(std::vector<WatchMessage>&& messages) noexcept override {
    for (const WatchMessage& message : messages) {
      if (watcher_.streams == number_) owner_.hear(watcher_, message);
    }
  }
  void end(const Error&) noexcept override {
    if (watcher_.streams == number_) watcher_.stream = 0;
  }

 private:
  Watchers& owner_;
  Watcher& watcher_;
  const std::uint64_t number_;
};

Watchers::Watchers(World& world) : world_(world), dice_(world.stream("watchers")) {}

void Watchers::start() {
  for (std::size_t i = 0; i < watchers_.size(); ++i) next_turn(i, 0);
}

void Watchers::heal() {
  healing_ = true;
  start();
}

void Watchers::next_turn(std::size_t watcher, Time after) {
  world_.schedule(world_.now() + after + 1, Task::watcher, watcher, ++watchers_[watcher].turn);
}

void Watchers::on_turn(std::size_t watcher, std::uint64_t turn) {
  if (turn != watchers_[watcher].turn) return;
  Time pause = dice_.percent(2) ? slow_pause : read_pause;
  if (healing_) pause = brisk_pause;
  next_turn(watcher, dice_.exponential(pause));
  Watcher& w = watchers_[watcher];
  if (w.stream == 0) return open(watcher);
  Replica& node = world_.replica(w.node);
  const std::uint64_t stream = w.stream;
  const bool left = leaves(w);
  if (left) {
    w.stream = 0;
    ++w.streams;
  }
  if (!node.running()) return;
  const std::size_t taken_bytes = std::exchange(w.heard_bytes, 0);
  node.ask_watches([&](replica::Watches& watches) {
    if (left) return watches.close(stream);
    watches.taken(stream, taken_bytes);
    watches.ask_progress(stream);
  });
}

bool Watchers::leaves(const Watcher& watcher) {
  if (watcher.cancelled) return true;
  if (healing_) return !world_.belongs(watcher.node);
  return world_.now() - watcher.heard_at > silence_max || dice_.percent(1);
}

void Watchers::open(std::size_t watcher) {
  Watcher& w = watchers_[watcher];
  w.node = dice_.below(world_.nodes());
  if (!world_.replica(w.node).running()) return;
  ++w.streams;
  w.cancelled = false;
  w.heard_bytes = 0;
  w.heard_at = world_.now();
  world_.record({.what = What::watched,
                 .node = static_cast<std::uint8_t>(w.node),
                 .peer = static_cast<std::uint8_t>(watcher),
                 .values = {static_cast<std::uint64_t>(w.covered) + 1}});
  world_.replica(w.node).ask_watches([&](replica::Watches& watches) {
    w.stream = watches.open(std::make_shared<Sink>(*this, w));
    WatchSpec spec;
    spec.key = "k";
    spec.range_end = "l";
    spec.start_revision = w.covered + 1;
    watches.create(w.stream, std::move(spec), Instant{});
  });
}

void Watchers::hear(Watcher& watcher, const WatchMessage& message) {
  watcher.heard_bytes += message.size_bytes();
  watcher.heard_at = world_.now();
  if (message.compact_revision != 0) return skip_compacted(watcher, message.compact_revision);
  if (message.created) return;
  const Revisions& revisions = world_.revisions();
  for (const Bytes& event : message.events) {
    const Change* change = revisions.at(watcher.next);
    if (change == nullptr || event != event_of(*change)) {
      return violate("watches: each change once and in order", watcher, message.revision);
    }
    watcher.covered = change->revision;
    ++watcher.next;
    ++world_.counters().changes_told;
  }
  const Change* next = revisions.at(watcher.next);
  if (next != nullptr && next->revision == watcher.covered) {
    return violate("watches: a revision is told as a whole", watcher, message.revision);
  }
  if (message.revision > watcher.covered) {
    violate("watches: progress is never ahead of events", watcher, message.revision);
  }
}

// What is gone this client will not learn of.
void Watchers::skip_compacted(Watcher& watcher, kv::Revision floor) {
  watcher.cancelled = true;
  ++world_.counters().watches_compacted;
  if (floor <= watcher.covered + 1) {
    return violate("watches: none ends whose history is there", watcher, floor);
  }
  watcher.covered = floor - 1;
  watcher.next = world_.revisions().place_from(floor);
}

bool Watchers::all_told() const noexcept {
  for (const Watcher& watcher : watchers_) {
    if (watcher.covered < world_.revisions().newest()) return false;
  }
  return true;
}

std::string Watchers::standing() const {
  std::string text = fmt::format("there are {} revisions", world_.revisions().newest());
  for (const Watcher& watcher : watchers_) {
    text += fmt::format("; {} are told, {} n{}", watcher.covered,
                        watcher.stream == 0 ? "lately by" : "by", watcher.node);
  }
  return text;
}

void Watchers::violate(const char* check, const Watcher& watcher, kv::Revision told) {
  world_.oracle().violate(check, fmt::format("n{} tells of revision {} who knows all up to {}",
                                             watcher.node, told, watcher.covered));
}

}  // namespace aspen::sim
