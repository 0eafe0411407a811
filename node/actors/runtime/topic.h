// A topic: an actor publishes messages to all its subscribers.
//
//   struct Price { int cents; };
//   struct Subscribe { Subscriber<Price> who; };
//
//   struct Market : Actor<Market, Subscribe, Price> {
//     Topic<Price> prices;
//     void on(Subscribe request) { prices.subscribe(std::move(request.who)); }
//     void on(Price price, Context<Market>& context) { prices.publish(price, context); }
//   };
//
// A subscriber accepts Price and Missed, and calls market.tell(Subscribe{context.self()}).
//
// It gets every message in order. Messages that do not fit its mailbox wait in a queue of its own.
// When that is full too, messages are dropped, and Missed says how many at that position. Missed
// also reports the end of the topic, which a restart of its actor causes too.
//
// Owner: the publishing actor, on its thread. Bounds: subscribers_max, and
// SubscribeOptions::waiting_max messages for each.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "node/actors/runtime/actor.h"
#include "node/base/assert.h"

namespace aspen::actor {

inline constexpr std::size_t subscribers_max = 4096;

struct Missed {
  std::uint64_t count = 0;  // messages that would have come before the next one
  bool over = false;        // serialized under this name; read it by closed()
  [[nodiscard]] bool closed() const noexcept { return over; }
};

struct SubscribeOptions {
  std::size_t waiting_max = 1024;
  OverflowStrategy when_full = OverflowStrategy::drop_oldest;
};

// Any actor that accepts M and Missed. It may travel in messages.
template <class M>
class Subscriber {
 public:
  template <class P>
  Subscriber(const Ref<P>& actor, SubscribeOptions subscribe_options = {})  // NOLINT: a ref is one
      : options(subscribe_options),
        tell([actor](M& message) { return actor.tell(std::move(message)); }),
        tell_missed([actor](Missed missed) {
          // It stands where the messages are missing.
          constexpr Priority priority = priority_of<M>();
          if (!missed.over || actor.remote()) return actor.tell_as(priority, missed);
          // There is no later time for that, so it needs no room.
          const Address to = actor.address();
          if (to.endpoint == nullptr) return Result<void>();
          Letter& notice = make_notice<P>(to, missed);
          notice.order = order_of(priority);
          to.endpoint->push(notice);
          return Result<void>();
        }),
        address(actor.address()),
        target(actor.target()) {
    static_assert(AcceptedBy<M, P> && AcceptedBy<Missed, P>,
                  "a subscriber must accept M and Missed");
  }

  SubscribeOptions options;
  // Possible errors: as Ref::tell(); the message is not consumed then.
  std::function<Result<void>(M&)> tell;
  std::function<Result<void>(Missed)> tell_missed;
  Address address;  // empty on another node
  const void* target;
};

template <class M>
class Topic {
 public:
  Topic() = default;
  Topic(const Topic&) = delete;
  Topic& operator=(const Topic&) = delete;
  ~Topic() {
    for (const auto& line : lines_) line->end();
  }

  // An existing subscription continues, so an actor may subscribe whenever it starts, also after
  // a restart. Possible errors: overloaded (too many subscribers).
  Result<void> subscribe(Subscriber<M> subscriber) {
    std::erase_if(lines_, [](const auto& line) { return line->is_over(); });
    const auto line = std::ranges::find_if(lines_, [&subscriber](const auto& each) {
      return each->to.target == subscriber.target && each->to.address == subscriber.address;
    });
    if (line != lines_.end()) {
      (*line)->to.options = subscriber.options;
      return {};
    }
    if (lines_.size() >= subscribers_max)
      return fail(Code::overloaded, "too many subscribers (limit 4096)");
    lines_.push_back(std::make_shared<Line>(std::move(subscriber)));
    return {};
  }
  // It is told nothing more, and not that either.
  template <class P>
  void unsubscribe(const Ref<P>& actor) {
    std::erase_if(lines_, [&](const auto& line) {
      if (line->to.target != actor.target() || line->to.address != actor.address()) return false;
      line->ended = true;
      return true;
    });
  }
  [[nodiscard]] std::size_t subscribers() const noexcept { return lines_.size(); }

  template <class A>
  void publish(const M& message, Context<A>& context) {
    std::erase_if(lines_, [](const auto& line) { return line->is_over(); });
    ASPEN_ASSERT(lines_.size() <= subscribers_max);
    for (const auto& line : lines_) {
      if (!line->take(message) && !line->awaits_room) go_on(line, context);
    }
  }

 private:
  struct Waiting {
    std::uint64_t missed;  // left out before it
    M message;
  };
  // What is on its way to one subscriber.
  struct Line {
    explicit Line(Subscriber<M>&& subscriber) : to(std::move(subscriber)) {}

    // Its subscriber has ended, or was removed.
    [[nodiscard]] bool is_over() noexcept {
      const Address& who = to.address;
      ended = ended || (who.endpoint != nullptr && !who.endpoint->open(who.generation));
      return ended;
    }
    // True if it needs nothing more than that.
    [[nodiscard]] bool take(const M& message) {
      if (waiting.empty() && missed == 0) {
        M copy(message);
        const Result<void> told = to.tell(copy);
        ended = !told && told.error().code != Code::overloaded;
        if (told || ended) return true;
      }
      if (waiting.size() >= to.options.waiting_max) {
        if (to.options.when_full == OverflowStrategy::reject_new || waiting.empty()) {
          ++missed;
          return false;
        }
        const std::uint64_t left_out = waiting.front().missed + 1;
        waiting.pop_front();
        (waiting.empty() ? missed : waiting.front().missed) += left_out;
      }
      waiting.push_back({std::exchange(missed, 0), message});
      ASPEN_ASSERT(waiting.size() <= to.options.waiting_max);
      return false;
    }
    // Possible errors: as Ref::tell().
    [[nodiscard]] Result<void> deliver() {
      ASPEN_ASSERT(!ended);
      while (!waiting.empty()) {
        Waiting& next = waiting.front();
        Result<void> told = tell_missed(next.missed);
        if (told) told = to.tell(next.message);
        if (!told) return told;
        waiting.pop_front();
      }
      return tell_missed(missed);
    }
    [[nodiscard]] Result<void> tell_missed(std::uint64_t& count) {
      if (count == 0) return {};
      const Result<void> told = to.tell_missed(Missed{count});
      if (told) count = 0;
      return told;
    }
    void end() {
      if (std::exchange(ended, true)) return;
      ASPEN_ASSERT(to.tell_missed != nullptr);
      std::uint64_t lost = missed + waiting.size();
      for (const Waiting& each : waiting) lost += each.missed;
      ASPEN_MAYBE(to.tell_missed(Missed{lost, true}).has_value());
    }

    Subscriber<M> to;
    std::deque<Waiting> waiting;
    std::uint64_t missed = 0;  // left out behind all that waits
    bool awaits_room = false;
    bool ended = false;
  };

  template <class A>
  static void go_on(const std::shared_ptr<Line>& line, Context<A>& context) {
    ASPEN_ASSERT(!line->awaits_room);
    ASPEN_ASSERT(!line->ended);
    const Result<void> told = line->deliver();
    if (told) return;
    if (told.error().code != Code::overloaded) {
      line->ended = true;
      return;
    }
    // If that is refused, the next message tries again.
    const Result<void> waits =
        context.wait_for_capacity(Ref<Protocol<>>(line->to.address), std::chrono::hours(1),
                                  [line](A&, Result<void>&&, Context<A>& own) {
                                    line->awaits_room = false;
                                    if (!line->ended) go_on(line, own);
                                  });
    line->awaits_room = waits.has_value();
  }

  std::vector<std::shared_ptr<Line>> lines_;
};

}  // namespace aspen::actor
