// A cell: the runtime's side of one actor. It holds the instance, runs its turns, keeps its
// children and its open requests, and carries out starts, failures, restarts and stops. Users see
// it through Context and Ref only.
//
// Owner: the System that it is attached to; used again after an actor is gone. Thread: the home
// worker, except for what Endpoint allows to all.
//
//            start                fail, stop             children gone, post_stop
//   unborn ────────► running ───────────────► ending ───────────────────────────► ended
//      ▲                ▲                                                          │  │
//      │                └──────────────────────── restart ─────────────────────────┘  │
//      └───────────────────────────────────────── retire ─────────────────────────────┘
//
// The supervisor decides between restart and retire. Until then the mailbox keeps what it holds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "node/actors/runtime/detail/asks.h"
#include "node/actors/runtime/detail/endpoint.h"
#include "node/actors/runtime/detail/groups.h"
#include "node/actors/runtime/detail/load.h"
#include "node/actors/runtime/detail/supervision.h"
#include "node/actors/runtime/detail/timer_queue.h"
#include "node/actors/runtime/inspection.h"
#include "node/actors/runtime/options.h"
#include "node/actors/runtime/responder.h"
#include "node/base/error.h"
#include "node/base/prng.h"
#include "node/base/time.h"

namespace aspen::actor {

class System;

inline constexpr std::size_t senders_waiting_max = 4096;  // for room in one mailbox

// What an operator sees of an actor's life. `restarting`: it has ended, its supervisor decides, or
// its back-off runs.
enum class ActorState : std::uint8_t { starting, running, stopping, restarting };

// A child that its supervisor has given up or that ended for good.
struct ChildEnd {
  Address child;  // compare with Ref::address()
  std::optional<Error> error;
};

// What the runtime calls on an instance, made once per actor type (context.h). Hooks may be null.
struct ActorClass {
  using Handler = void (*)(Cell&, Letter&) noexcept;
  std::string_view name;
  const Handler* handlers;           // by index in the protocol; they destroy the payload
  const std::string_view* messages;  // their types, and "answers" behind the last
  std::size_t handler_count;
  const void* protocol;  // its tag
  Result<void> (*pre_start)(Cell&) noexcept;
  void (*post_start)(Cell&) noexcept;
  void (*post_stop)(Cell&) noexcept;
  void (*batch_end)(Cell&) noexcept;
  void (*child_ended)(Cell&, const ChildEnd&) noexcept;
  void (*describe)(const void* instance, Description& of);
  bool (*unfinished)(const void* instance) noexcept;
  void (*destroy)(void* instance) noexcept;
};

// What an end means for a restart, beside its error.
enum class Ending : std::uint8_t {
  ordinary,
  interrupted,  // Context::interrupt()
  abandoned,    // something below overran its stop deadline and may be running still
};

// Whether an actor was told to end for good, whatever its restart option says. It remembers that
// through restarts.
enum class Leaving : std::uint8_t {
  no,
  drains,   // nobody can send to it any more, and it ends when nothing is left to do
  drained,  // so it has ended, and its children do likewise
  now,
};

// How to make an actor, as often as it is restarted.
class Blueprint {
 public:
  Blueprint(const ActorClass& actor_class, ChildOptions child_options)
      : type(actor_class), options(std::move(child_options)) {}
  virtual ~Blueprint() = default;
  // Null if the constructor has thrown, and `cell` has failed.
  [[nodiscard]] virtual void* create(Cell& cell) noexcept = 0;

  const ActorClass& type;
  const KeptOptions options;
};

// What cells tell each other. `order` is the lane.
namespace control {
struct Start {
  static constexpr Order order = Order::signal;
  std::unique_ptr<Blueprint> blueprint;
  Address supervisor;
};
struct Retire {
  static constexpr Order order = Order::signal;
};
struct Kill {
  static constexpr Order order = Order::signal;
};
struct Stop {
  static constexpr Order order = Order::stop;
};
struct Leave {
  static constexpr Order order = Order::stop;
  Leaving how;
};
// Safety: who has ended holds nothing any more, not even what it was made of. So whatever its
// arguments own is free once its supervisor has ended or starts another.
struct Ended {
  static constexpr Order order = Order::supervision;
  Address child;
  std::unique_ptr<Blueprint> blueprint;  // for a restart
  std::optional<Error> error;
  Ending ending = Ending::ordinary;
  bool for_good = false;
};
struct Adopt {
  static constexpr Order order = Order::supervision;
  std::unique_ptr<Blueprint> blueprint;
  Address child;
};
struct RestartDue {
  static constexpr Order order = Order::supervision;
  Address child;
};
struct StopOverdue {
  static constexpr Order order = Order::supervision;
  Address child;
};
// Its sender waits until there is room.
struct AwaitRoom {
  static constexpr Order order = Order::supervision;
  Responder<void> sender;
};
struct Inspect {
  static constexpr Order order = Order::supervision;
  std::function<void(Inspection&&)> take;
};
struct AsksDue {
  static constexpr Order order = Order::urgent;
};
// These two wait, as messages do, until the actor runs.
struct Fail {
  static constexpr Order order = Order::urgent;
  Error error;
};
struct Quit {
  static constexpr Order order = Order::urgent;
};
}  // namespace control

class Cell final : public Endpoint {
 public:
  // A cell outlives its System, because refs may. While it is detached it admits no message.
  void attach(System& system, Worker& home_worker, std::size_t number) noexcept;
  // Precondition: there is no instance, and no worker of the System runs.
  void detach() noexcept;

  // -- the worker's
  // Handles up to `limit` letters and calls batch_end once if there were messages among them. True
  // if there is more to do.
  [[nodiscard]] bool turn(std::size_t limit) noexcept;
  [[nodiscard]] bool rest() noexcept;
  // Around a turn, and after a rest, that is measured.
  void begin_measured_turn(Instant at) noexcept;
  void end_measured_turn(Instant at) noexcept;
  void note_rest() noexcept;
  [[nodiscard]] bool schedule() noexcept;  // false if it is scheduled already
  void set_submitted() noexcept { mailbox_.set_submitted(); }

  // -- the System's, before the address is known to anybody
  [[nodiscard]] Address open_for(const ChildOptions& options) noexcept;
  // Takes that back. Precondition: nobody has sent anything.
  void close_unused() noexcept { set_address(generation(), false); }
  // Among the System's cells.
  [[nodiscard]] std::size_t number() const noexcept { return number_; }
  // Any thread. A hint for a handler that takes long; the control that follows is what counts.
  void want_stop() noexcept { stop_wanted_.set(1); }
  [[nodiscard]] bool stop_wanted() const noexcept { return stop_wanted_.get() != 0; }
  // The System has dropped it.
  void forget_load() noexcept { load_ = nullptr; }
  // Destroys the instance without hooks, as a crash does.
  void crash() noexcept;
  // Destroys what is in the mailbox; the number of letters. Counts in `told`, if it is not null,
  // the messages whose senders do not hear of it, by their type.
  using Counts = std::map<std::string_view, std::uint64_t>;
  std::size_t drop_all(Counts* told = nullptr) noexcept;

  // -- the Context's
  [[nodiscard]] Address address() noexcept { return {this, generation()}; }
  [[nodiscard]] void* instance() noexcept { return instance_; }
  [[nodiscard]] System& system() noexcept { return *system_; }
  [[nodiscard]] Instant now() noexcept;
  [[nodiscard]] Prng& prng();
  void request_stop() noexcept { stop_requested_ = true; }
  // Precondition: not Leaving::no.
  void leave(Leaving how) noexcept;
  void fail(Error error) noexcept;
  void fail(const std::exception& thrown) noexcept;
  void interrupt(Error error) noexcept;
  // Possible errors: overloaded, already_exists, invalid_argument, shutting_down (it is ending).
  [[nodiscard]] Result<Address> spawn(std::unique_ptr<Blueprint> blueprint);
  void stop_child(const Address& child) noexcept;
  void drain_child(const Address& child) noexcept;
  void restart_children(RestartStrategy which) { cold().together = which; }
  // Takes the letter. Possible errors: overloaded.
  Result<void> watch(const Address& target, Letter& notice);
  // Possible errors: invalid_argument, overloaded.
  Result<void> join(std::string_view group);
  void leave(std::string_view group);
  [[nodiscard]] std::vector<Groups::Member> members(std::string_view group) const;
  Result<void> watch_group(std::string_view group, std::function<Letter*()> make);
  // Possible errors: overloaded.
  [[nodiscard]] Result<AskTable::Key> open_ask(Letter& continuation, const Address& asked,
                                               Duration timeout);
  [[nodiscard]] Letter* close_ask(AskTable::Key key) noexcept;
  void count_late_answer() noexcept { late_answers_.add(); }
  // Possible errors: overloaded.
  [[nodiscard]] Result<TimerId> arm(Instant at, Duration period, TimerSource source);
  [[nodiscard]] TimerQueue& timers() noexcept;
  void timer_released() noexcept;  // the TimerQueue's

  // -- what other cells and timers tell
  void on(control::Start&& start) noexcept;
  void on(control::Retire&&) noexcept;
  void on(control::Kill&&) noexcept;
  void on(control::Fail&& failure) noexcept;
  void on(control::Quit&&) noexcept { request_stop(); }
  void on(control::Stop&&) noexcept { stop_requested_ = true; }
  void on(control::Leave&& told) noexcept { leave(told.how); }
  void on(control::Ended&& ended) noexcept;
  void on(control::Adopt&& adopt) noexcept;
  void on(control::RestartDue&& due) noexcept;
  void on(control::StopOverdue&& overdue) noexcept;
  void on(control::AwaitRoom&& waits) noexcept;
  void on(control::AsksDue&&) noexcept;
  void on(control::Inspect&& look) noexcept;

  // -- any thread
  [[nodiscard]] std::uint64_t handled() const noexcept { return handled_.get(); }
  [[nodiscard]] std::uint64_t dropped() const noexcept { return dropped_.get(); }
  [[nodiscard]] std::uint64_t refused() const noexcept { return refused_.get(); }
  [[nodiscard]] std::uint64_t late_answers() const noexcept { return late_answers_.get(); }
  [[nodiscard]] std::uint64_t restarts() const noexcept { return restarts_.get(); }
  [[nodiscard]] std::uint32_t depth() const noexcept { return mailbox_.depth(); }
  [[nodiscard]] std::uint32_t mailbox_max() const noexcept { return mailbox_.capacity(); }
  [[nodiscard]] ActorState state() const noexcept { return ActorState(shown_state_.get()); }

 private:
  // As ActorState.
  enum class Phase : std::uint8_t { unborn, running, ending, ended };
  enum class ChildState : std::uint8_t { running, backing_off, stopping };
  struct Child {
    Address address;
    KeptOptions options;
    RestartWindow window;
    RestartWindow interruptions = {};
    ChildState state = ChildState::running;
    TimerId timer = {};                      // of the back-off or of the stop deadline
    bool rejoins = false;                    // is started again together with others
    std::unique_ptr<Blueprint> blueprint{};  // while it backs off
  };
  // What many actors never need.
  struct Cold {
    std::vector<Child> children;  // in the order of their start
    RestartStrategy together = RestartStrategy::one_for_one;
    AskTable asks;
    TimerId asks_timer = {};
    Instant asks_timer_at = Instant::never();
    std::vector<Responder<void>> senders;  // that wait for room
    std::optional<Prng> prng;
    std::uint64_t backoffs = 0;
  };

  [[nodiscard]] Cold& cold();
  [[nodiscard]] Letter* next_letter(std::size_t taken) noexcept;
  void run(Letter& letter) noexcept;
  void end_batch() noexcept;
  [[nodiscard]] bool has_room() const noexcept { return 2 * depth() <= mailbox_max(); }
  void let_senders_go_on() noexcept;
  [[nodiscard]] Order last_order() const noexcept;
  template <class C>
  [[nodiscard]] TimerId arm_control(Instant at, C what);
  void enter(Phase phase) noexcept {
    phase_ = phase;
    shown_state_.set(static_cast<std::uint64_t>(phase));
  }
  [[nodiscard]] bool end_wanted() const noexcept { return stop_requested_ || failure_.has_value(); }
  [[nodiscard]] bool ends_for_good() const noexcept { return leaving_ >= Leaving::drained; }
  [[nodiscard]] bool has_work_left() const noexcept;

  void begin_end() noexcept;
  void stop_next_child() noexcept;
  void send_stop(Child& child) noexcept;
  void finish_end() noexcept;
  void destroy_instance() noexcept;
  void retire() noexcept;
  // Forgets the last actor.
  void reset() noexcept;
  void restart_child(Child& child, control::Ended&& ended) noexcept;
  void gather_others(const Address& child) noexcept;
  void hold(Child& child, control::Ended&& ended) noexcept;
  void start_together() noexcept;
  // Retires it, or kills it if it has not ended.
  enum class Parting : std::uint8_t { retire, kill };
  void part_with(const Address& child, Parting parting, std::optional<Error> error) noexcept;
  [[nodiscard]] Child* find_child(const Address& address) noexcept;

  System* system_ = nullptr;
  std::unique_ptr<Blueprint> blueprint_;
  void* instance_ = nullptr;
  std::unique_ptr<Cold> cold_;
  Address supervisor_;
  std::optional<Error> failure_;
  std::uint32_t number_ = 0;
  Phase phase_ = Phase::unborn;
  Ending ending_ = Ending::ordinary;
  Leaving leaving_ = Leaving::no;
  bool started_ = false;  // pre_start succeeded
  bool stop_requested_ = false;
  bool retire_when_ended_ = false;
  bool batch_open_ = false;  // something was handled since the last batch_end
  bool senders_wait_ = false;
  bool watches_ = false;  // the System has notices for this instance
  std::uint16_t timers_ = 0;
  Tally handled_;
  Tally dropped_;
  Tally late_answers_;
  Tally restarts_;
  Tally shown_state_;
  Tally stop_wanted_;
  Load* load_ = nullptr;  // the System's; null if it had no turn while somebody looked
};

// A control as a letter.
template <class C>
struct Control {
  static void run(Cell& cell, Letter& letter) noexcept {
    C& what = payload<C>(letter);
    cell.on(std::move(what));
    std::destroy_at(&what);
  }
  static void drop(Letter& letter, Code) noexcept { std::destroy_at(&payload<C>(letter)); }
  static constexpr MessageType type{&run, &drop};
};

// Any thread. Does nothing if the address is empty; a stale one drops it on arrival.
template <class C>
void send_control(const Address& to, C&& what) noexcept {
  using Kind = std::remove_cvref_t<C>;
  if (to.endpoint == nullptr) return;
  Letter& letter = make_letter(Control<Kind>::type, std::forward<C>(what));
  letter.generation = to.generation;
  letter.order = Kind::order;
  to.endpoint->push(letter);
}

}  // namespace aspen::actor
