#include "tests/sim/node/watchers.h"

#include <fmt/format.h>

#include <iterator>
#include <utility>

#include "node/base/assert.h"
#include "tests/sim/dice.h"
#include "tests/sim/node/world.h"
#include "tests/support/watch_event.h"

namespace aspen::sim::node {

namespace {
constexpr std::size_t count = 3;
constexpr Time reopen_pause = 200 * millisecond;  // mean delay before reopening a stream
constexpr Time read_time = 2 * millisecond;
constexpr Time slow_read_time = 3 * second;
}  // namespace

// Gives what a node says to a watcher, in the node's turn.
class Watchers::Sink final : public WatchSink {
 public:
  Sink(Watchers& owner, std::size_t watcher, std::uint64_t turn)
      : owner_(owner), watcher_(watcher), turn_(turn) {}
  void deliver(std::vector<WatchMessage>&& messages) noexcept override {
    for (const WatchMessage& message : messages) owner_.hear(watcher_, turn_, message);
  }
  void end(const Error&) noexcept override {
    owner_.world_.after(1, [&owner = owner_, watcher = watcher_, turn = turn_] {
      if (owner.watchers_[watcher].turn == turn) owner.lose(watcher);
    });
  }

 private:
  Watchers& owner_;
  const std::size_t watcher_;
  const std::uint64_t turn_;
};

Watchers::Watchers(World& world) : world_(world), watchers_(count) {}
Watchers::~Watchers() = default;

void Watchers::start() {
  for (std::size_t i = 0; i < watchers_.size(); ++i) open_later(i);
}

void Watchers::stop() {
  stopped_ = true;
  for (Watcher& watcher : watchers_) {
    ++watcher.turn;
    watcher.stream.reset();
  }
}

void Watchers::open_later(std::size_t watcher) {
  Dice dice(world_.stream("watchers", ++draws_));
  watchers_[watcher].node = dice.below(world_.nodes());
  const std::uint64_t turn = ++watchers_[watcher].turn;
  world_.after(dice.exponential(reopen_pause) + 1, [this, watcher, turn] {
    if (watchers_[watcher].turn == turn && !stopped_) open(watcher);
  });
}

void Watchers::open(std::size_t watcher) {
  Watcher& w = watchers_[watcher];
  Host& host = world_.host(w.node);
  const bool useless = healing_ && !world_.in_core(w.node);
  if (!host.serves() || useless) return open_later(watcher);
  const std::uint64_t turn = w.turn;
  host.pipeline().submit(
      pipeline::OpenWatchSession{
          std::make_shared<Sink>(*this, watcher, turn),
          watcher == 0 ? pipeline::LeaderNeeded::yes : pipeline::LeaderNeeded::no},
      {},
      [this, watcher,
       turn](Result<pipeline::Reply<std::shared_ptr<pipeline::WatchSession>>>&& opened) {
        Watcher& own = watchers_[watcher];
        if (own.turn != turn || stopped_) return;
        if (!opened) return open_later(watcher);
        own.stream = std::move(opened->body);
        WatchSpec spec;
        spec.key = "key";  // and those of leases
        spec.range_end = "m";
        spec.start_revision = own.covered + 1;
        spec.previous = true;
        ASPEN_ASSERT(
            world_.host(own.node).pipeline().create_watch(*own.stream, spec, {}).has_value());
        world_.trace(own.node,
                     fmt::format("watcher {} watches from {}", watcher, spec.start_revision));
      });
}

void Watchers::lose(std::size_t watcher) {
  Watcher& w = watchers_[watcher];
  w.stream.reset();
  // What came of a revision that is not known to be whole comes again.
  w.told.erase(w.told.upper_bound(w.covered), w.told.end());
  if (!stopped_) open_later(watcher);
}

void Watchers::on_node_end(std::size_t node) {
  for (std::size_t i = 0; i < watchers_.size(); ++i) {
    if (watchers_[i].node == node && watchers_[i].stream != nullptr) lose(i);
  }
}

void Watchers::hear(std::size_t watcher, std::uint64_t turn, const WatchMessage& message) {
  Watcher& w = watchers_[watcher];
  if (w.turn != turn || world_.violated()) return;
  take(w, message);
  Dice dice(world_.stream("watchers", ++draws_));
  const bool slow = !healing_ && dice.percent(3);
  const bool ends = message.cancelled;
  const std::size_t bytes = message.size_bytes();
  world_.after(dice.exponential(slow ? slow_read_time : read_time) + 1,
               [this, watcher, turn, bytes, ends] {
                 Watcher& own = watchers_[watcher];
                 if (own.turn != turn || own.stream == nullptr) return;
                 if (ends) return lose(watcher);
                 own.stream->taken(bytes);
                 if (world_.stream("watchers", ++draws_).chance(1, 8)) own.stream->ask_progress();
               });
}

void Watchers::take(Watcher& watcher, const WatchMessage& message) {
  if (message.compact_revision != 0) {
    if (message.compact_revision <= watcher.covered + 1) {
      return world_.violate("watches", "a watch ends although its history is there");
    }
    // All below is gone, and this client will not learn of it.
    watcher.covered = message.compact_revision - 1;
    watcher.through = watcher.covered;
    watcher.told.clear();
    return;
  }
  for (const Bytes& bytes : message.events) {
    const auto events = decode_watch_events(bytes);
    if (!events) return world_.violate("watches", "an event does not decode");
    for (const WatchEvent& event : *events) {
      if (event.mod_revision <= watcher.covered) {
        return world_.violate(
            "watches", fmt::format("revision {} is told again, or late", event.mod_revision));
      }
      watcher.told[event.mod_revision].push_back(
          {event.key, event.erased ? 0 : attempt_of(event.value)});
    }
  }
  if (!message.events.empty()) watcher.covered = watcher.told.rbegin()->first;
  const bool progress = message.events.empty() && message.id == watch_id_none;
  if (progress) watcher.covered = std::max(watcher.covered, message.revision);
  compare(watcher);
}

// What the history knows already; the rest later.
void Watchers::compare(Watcher& watcher) {
  const History& history = world_.history();
  const Revision last = std::min(watcher.covered, history.newest());
  for (; watcher.through < last; ++watcher.through) {
    const Revision revision = watcher.through + 1;
    std::vector<Told> changed;
    history.for_each_change(revision, [&changed](const std::string& key, AttemptId attempt) {
      changed.push_back({key, attempt});
    });
    const auto told = watcher.told.find(revision);
    const std::vector<Told> heard = told == watcher.told.end() ? std::vector<Told>() : told->second;
    if (heard != changed) {
      return world_.violate("watches", fmt::format("revision {} changed {} keys, {} were told, or "
                                                   "others",
                                                   revision, changed.size(), heard.size()));
    }
    if (told != watcher.told.end()) watcher.told.erase(told);
  }
}

bool Watchers::all_told() {
  for (std::size_t i = 0; i < watchers_.size(); ++i) {
    Watcher& watcher = watchers_[i];
    compare(watcher);
    if (watcher.through < world_.history().newest()) {
      // Whom nobody hears any more tells nothing new: the client looks for another one.
      if (watcher.stream != nullptr && !world_.in_core(watcher.node)) lose(i);
      if (watcher.stream != nullptr) watcher.stream->ask_progress();
      return false;
    }
  }
  return true;
}

Revision Watchers::told() const noexcept {
  Revision sum = 0;
  for (const Watcher& watcher : watchers_) sum += watcher.through;
  return sum;
}

std::string Watchers::describe() const {
  std::string text = fmt::format("of {} revisions", world_.history().newest());
  for (const Watcher& watcher : watchers_) {
    fmt::format_to(std::back_inserter(text), "{} {} at node {}",
                   &watcher == &watchers_.front() ? "" : ",", watcher.through, watcher.node + 1);
  }
  return text;
}

}  // namespace aspen::sim::node
