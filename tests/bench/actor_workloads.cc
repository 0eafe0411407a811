#include "tests/bench/actor_workloads.h"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>

#include "node/actors/runtime/thread_system.h"

namespace aspen::bench {
namespace {

using namespace std::chrono_literals;
using actor::Actor;
using actor::Context;
using actor::Protocol;
using actor::Ref;
using actor::ThreadSystem;

constexpr std::uint64_t messages = 2'000'000;
constexpr Duration patience = 60s;
// Workers that look for work so long do not sleep between two messages.
constexpr Duration awake = 1ms;

// ---- messages

struct Number {
  std::uint64_t value;
};
struct Successor {
  using Reply = std::uint64_t;
  std::uint64_t of;
};
struct Go {};

using SinkProtocol = Protocol<Number, Successor>;
class Sink final : public Actor<Sink, SinkProtocol> {
 public:
  explicit Sink(Tally& tally) : tally_(tally) {}
  void on(Number number) noexcept { tally_.add(number.value); }
  std::uint64_t on(Successor successor) noexcept { return successor.of + 1; }

 private:
  Tally& tally_;
};

// Tells the numbers from 1 to `last`, some in each turn, and waits when the sink is full.
class Sender final : public Actor<Sender, Go> {
 public:
  Sender(Ref<SinkProtocol> sink, std::uint64_t last) : sink_(sink), last_(last) {}
  void on(Go, Context<Sender>& context) noexcept { send(context); }

 private:
  static constexpr int turn_messages = 64;

  void send(Context<Sender>& context) noexcept {
    for (int i = 0; i < turn_messages && next_ <= last_; ++i) {
      if (!sink_.tell(Number{next_})) return wait_for_room(context);
      ++next_;
    }
    if (next_ <= last_) static_cast<void>(context.self().tell(Go{}));
  }
  void wait_for_room(Context<Sender>& context) noexcept {
    const auto waits = context.wait_for_capacity(
        sink_, patience, [](Sender& self, Result<void>&& room, Context<Sender>& own) noexcept {
          check(room.has_value(), "waiting for room");
          self.send(own);
        });
    check(waits.has_value(), "waiting for room");
  }

  Ref<SinkProtocol> sink_;
  std::uint64_t last_;
  std::uint64_t next_ = 1;
};

// The senders take the workers in turn; the sink is on the last worker.
double tell(std::uint64_t senders, std::size_t workers) {
  const std::uint64_t each = messages / senders;
  Tally tally(senders * each);
  ThreadSystem system({.system = {.workers = workers}, .spin = workers > 1 ? awake : 0ms});
  const auto sink = system.spawn<Sink>({.worker = workers - 1}, std::ref(tally)).value();
  std::vector<Ref<Protocol<Go>>> all;
  for (std::uint64_t i = 0; i < senders; ++i) {
    all.push_back(system.spawn<Sender>({.worker = i % workers}, sink, each).value());
  }
  system.start();
  check(system.ask(sink, Successor{1}) == 2u, "the answer");
  const Stopwatch watch;
  for (const auto& sender : all) static_cast<void>(sender.tell(Go{}));
  tally.wait();
  const double result = watch.ns_per(senders * each);
  check(tally.sum() == senders * sum_up_to(each), "the sum");
  return result;
}

// ---- answers

class Asker final : public Actor<Asker, Go> {
 public:
  Asker(Ref<SinkProtocol> sink, Tally& tally, std::uint64_t count)
      : sink_(sink), tally_(tally), count_(count) {}
  void on(Go, Context<Asker>& context) noexcept { ask(context); }

 private:
  void ask(Context<Asker>& context) noexcept {
    const auto asked =
        context.ask(sink_, Successor{asked_}, patience,
                    [](Asker& self, Result<std::uint64_t>&& answer, Context<Asker>& own) noexcept {
                      self.tally_.add(answer.value());
                      if (++self.asked_ < self.count_) self.ask(own);
                    });
    check(asked.has_value(), "an ask");
  }

  Ref<SinkProtocol> sink_;
  Tally& tally_;
  std::uint64_t count_;
  std::uint64_t asked_ = 0;
};

double ask(std::size_t workers) {
  constexpr std::uint64_t count = 300'000;
  Tally tally(count);
  ThreadSystem system({.system = {.workers = workers}, .spin = workers > 1 ? awake : 0ms});
  const auto sink = system.spawn<Sink>({.worker = workers - 1}, std::ref(tally)).value();
  const auto asker =
      system.spawn<Asker>({.worker = 0}, sink, std::ref(tally), std::uint64_t{count}).value();
  system.start();
  check(system.ask(sink, Successor{1}) == 2u, "the answer");
  const Stopwatch watch;
  static_cast<void>(asker.tell(Go{}));
  tally.wait();
  const double result = watch.ns_per(count);
  check(tally.sum() == sum_up_to(count), "the sum");
  return result;
}

// This thread sleeps until it has the answer, and the worker until it is asked.
double ask_outside() {
  constexpr std::uint64_t count = 10'000;
  Tally tally(count);
  ThreadSystem system({.system = {.workers = 1}});
  const auto sink = system.spawn<Sink>({}, std::ref(tally)).value();
  system.start();
  const Stopwatch watch;
  for (std::uint64_t i = 0; i < count; ++i) {
    check(system.ask(sink, Successor{i}) == i + 1, "the answer");
  }
  return watch.ns_per(count);
}

double ask_outside_awake() {
  constexpr std::uint64_t count = 100'000;
  Tally tally(count);
  ThreadSystem system({.system = {.workers = 1}, .spin = awake});
  const auto sink = system.spawn<Sink>({}, std::ref(tally)).value();
  system.start();
  std::atomic<std::uint64_t> answered{0};
  const Stopwatch watch;
  for (std::uint64_t i = 0; i < count; ++i) {
    sink.ask_from_outside(Successor{i}, [&](Result<std::uint64_t>&& answer) {
      answered.store(answer.value(), std::memory_order_release);
    });
    while (answered.load(std::memory_order_acquire) != i + 1) {
    }
  }
  return watch.ns_per(count);
}

// ---- there and back

struct Ball {
  std::uint64_t left;
};
struct Partner;
using PlayerProtocol = Protocol<Ball, Partner>;
struct Partner {
  Ref<PlayerProtocol> ref;
};
class Player final : public Actor<Player, PlayerProtocol> {
 public:
  explicit Player(Tally& tally) : tally_(tally) {}
  void on(Partner partner) noexcept { partner_ = partner.ref; }
  void on(Ball ball) noexcept {
    if (ball.left == 0) return tally_.add(0);
    const Result<void> told = partner_.tell(Ball{ball.left - 1});
    check(told.has_value(), "a tell");
  }

 private:
  Tally& tally_;
  Ref<PlayerProtocol> partner_;
};

double self_send() {
  Tally tally(1);
  ThreadSystem system({.system = {.workers = 1}});
  const auto player = system.spawn<Player>({}, std::ref(tally)).value();
  static_cast<void>(player.tell(Partner{player}));
  system.start();
  const Stopwatch watch;
  static_cast<void>(player.tell(Ball{messages}));
  tally.wait();
  return watch.ns_per(messages);
}

double ping_pong(std::size_t workers) {
  const std::uint64_t rounds = workers == 1 ? messages / 2 : 300'000;
  Tally tally(1);
  ThreadSystem system({.system = {.workers = workers}, .spin = workers > 1 ? awake : 0ms});
  const auto one = system.spawn<Player>({.worker = 0}, std::ref(tally)).value();
  const auto other = system.spawn<Player>({.worker = workers - 1}, std::ref(tally)).value();
  static_cast<void>(one.tell(Partner{other}));
  static_cast<void>(other.tell(Partner{one}));
  system.start();
  const Stopwatch watch;
  static_cast<void>(one.tell(Ball{2 * rounds}));
  tally.wait();
  return watch.ns_per(rounds);
}

// ---- life

class Branch final : public Actor<Branch, Go> {
 public:
  Branch(Crowd& crowd, std::uint64_t number) : crowd_(crowd), number_(number) {}
  ~Branch() { crowd_.gone.add(1); }
  void pre_start(Context<Branch>& context) noexcept {
    const std::uint64_t end = crowd_.children_end(number_);
    for (std::uint64_t i = crowd_.first_child(number_); i < end; ++i) {
      context.spawn<Branch>({}, std::ref(crowd_), i);
    }
    crowd_.started.add(1);
  }
  void on(Go, Context<Branch>& context) noexcept { context.stop(); }

 private:
  Crowd& crowd_;
  std::uint64_t number_;
};

[[nodiscard]] Ref<Protocol<Go>> spawn_top(ThreadSystem& system, Crowd& crowd) {
  return system
      .spawn<Branch>({.restart = actor::Restart::temporary}, std::ref(crowd), std::uint64_t{0})
      .value();
}

double spawn() {
  Crowd crowd(100'000, 50'000);
  ThreadSystem system({.system = {.workers = 1}});
  system.start();
  const Stopwatch watch;
  static_cast<void>(spawn_top(system, crowd));
  crowd.started.wait();
  return watch.ns_per(crowd.size);
}

double memory() {
  Crowd crowd(200'000, 50'000);
  ThreadSystem system({.system = {.workers = 1}});
  system.start();
  const std::uint64_t before = resident_bytes();
  static_cast<void>(spawn_top(system, crowd));
  crowd.started.wait();
  return static_cast<double>(resident_bytes() - before) / static_cast<double>(crowd.size);
}

double tree_stop() {
  Crowd crowd(100'000, 100);
  ThreadSystem system({.system = {.workers = 1}});
  system.start();
  const auto top = spawn_top(system, crowd);
  crowd.started.wait();
  const Stopwatch watch;
  static_cast<void>(top.tell(Go{}));
  crowd.gone.wait();
  return watch.ns_per(crowd.size);
}

// ---- timers and groups

class Armer final : public Actor<Armer, Go> {
 public:
  explicit Armer(Tally& tally) : tally_(tally) {}
  void on(Go, Context<Armer>& context) noexcept {
    std::vector<actor::TimerHandle> armed;
    armed.reserve(batch);
    for (std::uint64_t i = 0; i < batches; ++i) {
      for (std::uint64_t k = 0; k < batch; ++k) armed.push_back(context.after(60s, Go{}));
      armed.clear();
    }
    tally_.add(1);
  }
  static constexpr std::uint64_t batch = 250;
  static constexpr std::uint64_t batches = 4000;

 private:
  Tally& tally_;
};

double timer() {
  Tally tally(1);
  ThreadSystem system({.system = {.workers = 1}});
  const auto armer = system.spawn<Armer>({}, std::ref(tally)).value();
  system.start();
  const Stopwatch watch;
  static_cast<void>(armer.tell(Go{}));
  tally.wait();
  return watch.ns_per(Armer::batch * Armer::batches);
}

constexpr const char* listeners_name = "listeners";
class Listener final : public Actor<Listener, Protocol<Number>> {
 public:
  Listener(Tally& joined, Tally& tally) : joined_(joined), tally_(tally) {}
  void pre_start(Context<Listener>& context) noexcept {
    check(context.join(listeners_name).has_value(), "joining");
    joined_.add(1);
  }
  void on(Number number) noexcept { tally_.add(number.value); }

 private:
  Tally& joined_;
  Tally& tally_;
};

// Tells each number from 1 to `last` to all members.
class Speaker final : public Actor<Speaker, Go> {
 public:
  explicit Speaker(std::uint64_t last) : last_(last) {}
  void on(Go, Context<Speaker>& context) noexcept {
    for (const auto& member : context.members<Protocol<Number>>(listeners_name)) {
      const Result<void> told = member.tell(Number{next_});
      check(told.has_value(), "a tell");
    }
    if (++next_ <= last_) static_cast<void>(context.self().tell(Go{}));
  }

 private:
  std::uint64_t last_;
  std::uint64_t next_ = 1;
};

double group() {
  constexpr std::uint64_t members = 100;
  constexpr std::uint64_t numbers = 10'000;
  Tally joined(members);
  Tally tally(members * numbers);
  ThreadSystem system({.system = {.workers = 1}});
  for (std::uint64_t i = 0; i < members; ++i) {
    const auto listener = system.spawn<Listener>({}, std::ref(joined), std::ref(tally));
    check(listener.has_value(), "a spawn");
  }
  const auto speaker = system.spawn<Speaker>({}, std::uint64_t{numbers}).value();
  system.start();
  joined.wait();
  const Stopwatch watch;
  static_cast<void>(speaker.tell(Go{}));
  tally.wait();
  const double result = watch.ns_per(members * numbers);
  check(tally.sum() == members * sum_up_to(numbers), "the sum");
  return result;
}

}  // namespace

std::vector<Workload> actor_workloads() {
  return {
      {"self_send", &self_send},
      {"tell_same", [] { return tell(1, 1); }},
      {"tell_cross", [] { return tell(1, 2); }},
      {"many_to_one", [] { return tell(8, 2); }},
      {"ask_same", [] { return ask(1); }},
      {"ask_cross", [] { return ask(2); }},
      {"ask_outside", &ask_outside},
      {"ask_outside_awake", &ask_outside_awake},
      {"ping_pong_same", [] { return ping_pong(1); }},
      {"ping_pong_cross", [] { return ping_pong(2); }},
      {"spawn", &spawn},
      {"memory", &memory, Figure::bytes_per_actor},
      {"tree_stop", &tree_stop},
      {"timer", &timer},
      {"group", &group},
  };
}

}  // namespace aspen::bench
