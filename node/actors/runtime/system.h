// A System: the actors of one node, their names, and the root of their supervision tree. Its two
// forms run the same actors: ThreadSystem on worker threads, SimSystem in one thread with a seeded
// order and virtual time.
//
// Owner: the assembly. Refs may outlive it, but no other thread may send while it is destroyed.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/actors/runtime/actor.h"
#include "node/actors/runtime/detail/groups.h"
#include "node/actors/runtime/detail/monitors.h"
#include "node/actors/runtime/detail/thread_gate.h"
#include "node/actors/runtime/detail/thread_lock.h"
#include "node/actors/runtime/detail/worker.h"
#include "node/actors/runtime/registry.h"
#include "node/base/assert.h"
#include "node/base/prng.h"

namespace aspen::actor {

// A child failed, or ended although it is permanent. It is started again after `delay`, or its
// supervisor fails with it.
enum class Directive : std::uint8_t { restart, escalate };
struct FailureEvent {
  std::string name;  // empty if unnamed
  std::string_view type;
  Error error;  // Code::ok: it stopped
  Directive action = Directive::restart;
  Duration delay{};
  [[nodiscard]] Directive directive() const noexcept { return action; }
};

// Messages that an actor had not handled when it ended for good. Their senders were told that it
// takes them, and hear nothing more; requests are answered shutting_down instead.
struct UnhandledEvent {
  // Of the actor; empty if it was gone when they arrived.
  std::string name;
  std::string_view type;
  std::string_view message;  // its type
  std::uint64_t count = 0;
};

struct SystemOptions {
  std::size_t workers = 1;  // 1 to limits::workers_max
  std::uint64_t seed = 1;   // of the actors' random numbers and of back-offs
  // The root has given up: a child of it ended more often than its options allow. The tree is
  // stopped already. Called once, on a worker's thread.
  std::function<void(Error)> on_give_up = {};
  // Called on a worker's thread; seldom, as restarts are bounded and have their back-off.
  std::function<void(const FailureEvent&)> on_failure = {};
  // An actor of that type has thrown: its failure follows. Called on a worker's thread.
  std::function<void(std::string_view type, const char* what)> on_exception = {};
  // Called on a worker's thread, once for each type of message. Context::drain() leaves none.
  std::function<void(const UnhandledEvent&)> on_unhandled = {};
};

// One line of what an operator sees; counts since the actor was spawned.
struct ActorStats {
  std::uint64_t id = 0;  // unique in the System, never used again; a child's exceeds its parent's
  std::uint64_t parent = 0;  // the supervisor's id; 0: this is the root
  std::string name;          // empty if unnamed
  std::string_view type;     // of the actor
  std::uint64_t handled = 0;
  std::uint64_t dropped = 0;       // undeliverable, at the end or after a cancelled timer
  std::uint64_t refused = 0;       // because the mailbox was full
  std::uint64_t late_answers = 0;  // came after the timeout or the restart
  std::uint64_t restarts = 0;
  std::uint32_t depth = 0;  // messages waiting
  std::uint32_t mailbox_max = 0;
  std::size_t worker = 0;  // home
  ActorState state = ActorState::starting;
  std::optional<Error> last_failure = {};  // why it was started again last, or is to be
  Load::Figures load = {};                 // measured while somebody observes, else 0
};

class System {
 public:
  explicit System(SystemOptions options);
  System(const System&) = delete;
  System& operator=(const System&) = delete;
  virtual ~System();

  // A child of the root. Any thread, at any time before the stop; it starts when the System runs.
  // Possible errors: as Context::spawn, shutting_down is told to the first request.
  template <class A, class... Args>
  [[nodiscard]] Result<Ref<ProtocolOf<A>>> spawn(ChildOptions options = {}, Args... args) {
    return ref_of<A>(spawn_at_root(make_blueprint_of<A>(std::move(options), std::move(args)...)));
  }
  template <class A, class F>
  [[nodiscard]] Result<Ref<ProtocolOf<A>>> spawn_from(ChildOptions options, F factory) {
    return ref_of<A>(spawn_at_root(make_blueprint<A>(std::move(options), std::move(factory))));
  }

  // Asks, and waits for the answer: for threads that belong to no actor, such as main's, and for
  // actors with `own_thread` in a ThreadSystem. Possible errors: those of Ref::tell, timed_out,
  // unsupported (the caller must not block; nothing was sent), and what the actor answers.
  template <class P, AcceptedBy<P> M>
  [[nodiscard]] Result<typename M::Reply> ask(const Ref<P>& target, M message,
                                              SaturatedDuration timeout = std::chrono::seconds(5));
  // The same for a durable actor (node/actors/durable).
  template <class Entity, class M, class = typename Entity::EntityType>
  [[nodiscard]] auto ask(const Entity& target, const M& message,
                         SaturatedDuration timeout = std::chrono::seconds(5)) {
    return target.ask(*this, message, timeout);
  }

  // Ends an actor for good, whatever its restart option says, and waits until it has ended: for
  // the same callers as ask(). The second has it drain first (Context::drain).
  // Possible errors: timed_out (it is told nevertheless), unsupported (it is on another node, or
  // the caller must not block), and those of spawn().
  template <class P>
  Result<void> stop_and_wait(const Ref<P>& actor,
                             SaturatedDuration timeout = std::chrono::seconds(5)) {
    return end_and_wait(actor.any(), Leaving::now, timeout);
  }
  template <class P>
  Result<void> drain_and_wait(const Ref<P>& actor,
                              SaturatedDuration timeout = std::chrono::seconds(5)) {
    return end_and_wait(actor.any(), Leaving::drains, timeout);
  }

  // The same for who only waits. Possible errors: likewise.
  template <class P>
  Result<void> await_end(const Ref<P>& actor, SaturatedDuration timeout = std::chrono::seconds(5)) {
    return end_and_wait(actor.any(), Leaving::no, timeout);
  }

  [[nodiscard]] Registry& registry() noexcept { return registry_; }
  [[nodiscard]] virtual Instant now() const noexcept = 0;
  // Any thread. One line per live actor, the root left out.
  [[nodiscard]] std::vector<ActorStats> snapshot() const;
  // Any thread. The same with the root, parents before their children. The longest turn is that of
  // the last `recent`, of Load::seconds_remembered at most.
  [[nodiscard]] std::vector<ActorStats> tree(
      SaturatedDuration recent = std::chrono::seconds(10)) const;
  // Any thread. From now on, and for so long, it is measured what each actor does, which costs two
  // looks at the clock a turn.
  void observe(SaturatedDuration how_long) noexcept;
  // Any thread. Asks the actor itself: `take` is called on its worker's thread, between two of its
  // messages. It never is if the actor hangs or ends. Possible errors: not_found.
  [[nodiscard]] Result<void> inspect(std::uint64_t id, std::function<void(Inspection&&)> take);
  // Any thread. The actor fails, as if a handler of it had said so, or stops, as if one had called
  // Context::stop(): for those who test that the tree heals. The supervisor decides what follows.
  // Possible errors: not_found; failed_precondition (the root: stop the System).
  [[nodiscard]] Result<void> fail_actor(std::uint64_t id, const Error& error);
  [[nodiscard]] Result<void> stop_actor(std::uint64_t id);

  // Any thread. See Context.
  template <class P>
  [[nodiscard]] std::vector<Ref<P>> members(std::string_view group) const {
    return refs_to<P>(members(group));
  }

  [[nodiscard]] std::vector<std::string> groups(std::string_view scope = {}) const;

  // ---- the runtime's
  // See Context.
  Result<void> watch(const Address& target, const Notice& notice);
  Result<void> join(std::string_view group, const Groups::Member& member);
  void leave(std::string_view group, const AnyRef& member);
  [[nodiscard]] std::vector<Groups::Member> members(std::string_view group) const;
  Result<void> watch_group(std::string_view group, Groups::Watcher watcher);
  // The instance that asked has ended.
  void forget_watches(const Address& watcher) noexcept;
  // Any thread. An endpoint for a new actor, its name taken. `parent` is a cell's number.
  // Possible errors: see Context::spawn.
  [[nodiscard]] Result<Address> create(const Blueprint& blueprint, const Worker& home,
                                       std::size_t parent);
  // The actor is gone; on its worker's thread.
  void release(Cell& cell) noexcept;
  // A supervisor has decided; on its worker's thread. `note` lacks the child's names.
  void note_failure(const Address& child, FailureEvent note) noexcept;
  // On its worker's thread.
  void note_exception(const Cell& cell, const char* what) noexcept;
  // On its worker's thread. `cell`: whose they were; null if that is not known any more.
  void note_unhandled(const Cell* cell, const Cell::Counts& messages) noexcept;
  // The root has ended; on its worker's thread.
  void root_ended(const std::optional<Error>& error) noexcept;
  // When a timer that is due at `at`, and then with this period, fires first.
  [[nodiscard]] virtual Instant first_firing(Instant at, Duration /*period*/) const noexcept {
    return at;
  }
  // On a worker's thread, at each turn.
  [[nodiscard]] bool observed() noexcept { return observed_until_.get() != 0 && still_observed(); }
  [[nodiscard]] Instant observed_since() const noexcept {
    return Instant{static_cast<std::int64_t>(observed_since_.get())};
  }
  // What is measured of an actor that has its first turn while somebody looks; until release().
  [[nodiscard]] Load& measure(const Cell& cell, std::size_t kinds);
  // 0 for those that are gone, and for an empty address.
  [[nodiscard]] std::vector<std::uint64_t> ids_of(const std::vector<Address>& actors) noexcept;
  // The actor's own stream of random numbers.
  [[nodiscard]] Prng split_prng(const Cell& cell) const;

 protected:
  // The workers of the options come first; behind them are threads that actors have of their own.
  // To be asked only while nobody spawns.
  [[nodiscard]] Worker& worker(std::size_t number) noexcept { return *workers_[number]; }
  [[nodiscard]] std::size_t workers() const noexcept { return workers_.size(); }
  // Those that are not one actor's own.
  [[nodiscard]] std::size_t shared_workers() const noexcept { return options_.workers; }
  // Any thread. One more worker, for an actor with a thread of its own.
  virtual void on_worker_made(Worker& made) = 0;
  // True once the gate is open; false if it is not after that time.
  [[nodiscard]] virtual bool wait(ThreadGate& gate, Duration timeout) = 0;
  void stop_root() noexcept;
  // Any thread. Whose turn that is, and its ChildOptions::hang_after; none if it has ended.
  struct Resident {
    std::string name;
    std::string_view type;
    Duration hang_after;
  };
  [[nodiscard]] std::optional<Resident> resident(std::size_t cell) const;
  // Ends every actor at once, without hooks. No worker may be running.
  void crash_all() noexcept;
  virtual void on_root_ended() noexcept = 0;

 private:
  // Cells begin at a cache line: each on the heap by itself would waste most of another one.
  static constexpr std::size_t cells_of_a_room = 16;
  using CellRoom = std::array<Cell, cells_of_a_room>;
  // The cells of destroyed Systems, kept for later ones: refs may still point to them.
  struct SpareCells;
  struct Entry {
    Cell* cell = nullptr;
    const ActorClass* type = nullptr;  // null: free
    Address address = {};
    std::string name;
    std::size_t worker = 0;
    std::uint64_t spawn_number = 0;
    std::uint64_t parent_id = 0;
    std::optional<Error> last_failure = {};
    std::unique_ptr<Load> load = {};
    bool related = false;  // monitors_ or groups_ know it
    std::uint32_t hang_after_ms = 0;
    // The first spawn is the root's.
    [[nodiscard]] std::uint64_t id() const noexcept { return spawn_number + 1; }
  };
  template <class A>
  [[nodiscard]] static Result<Ref<ProtocolOf<A>>> ref_of(const Result<Address>& address) {
    if (!address) return tl::unexpected<Error>(address.error());
    return Ref<ProtocolOf<A>>(*address);
  }
  [[nodiscard]] Result<Address> spawn_at_root(std::unique_ptr<Blueprint> blueprint);
  // Whether the calling thread may wait for that actor. Possible errors: unsupported.
  [[nodiscard]] static Result<void> check_blocking(const Address& awaited) noexcept;
  Result<void> end_and_wait(const AnyRef& actor, Leaving how, Duration timeout);
  [[nodiscard]] Result<Entry*> take_entry(const Blueprint& blueprint, const Worker& home,
                                          std::size_t parent);
  // Under the lock. Possible errors: overloaded (too many threads).
  [[nodiscard]] Result<std::size_t> place(std::size_t wanted, const Worker& home);
  void free_entry(Entry& entry) noexcept;
  void show_hangs(Instant at, std::vector<ActorStats>& lines) const;
  [[nodiscard]] Result<Address> find_actor(std::uint64_t id) const;
  // Possible errors: not_found, failed_precondition (the root).
  [[nodiscard]] Result<Address> find_mortal(std::uint64_t id) const;
  [[nodiscard]] bool still_observed() noexcept;
  // Null if it has ended for good.
  [[nodiscard]] Entry* find_entry(const Address& actor) noexcept;
  static void push(const std::vector<Notice>& notices) noexcept;

  SystemOptions options_;
  std::vector<std::unique_ptr<Worker>> workers_;  // never reallocated
  Registry registry_;
  Prng prng_;
  Address root_;
  mutable ThreadLock lock_;  // of all below
  std::vector<std::unique_ptr<CellRoom>> rooms_;
  std::deque<Entry> entries_;
  struct Homes {
    std::vector<std::size_t> free;  // entries
    std::size_t taken = 0;
  };
  std::vector<Homes> homes_;  // by worker
  std::size_t next_worker_ = 0;
  Monitors monitors_;
  Groups groups_;
  bool crashed_ = false;
  std::uint64_t spawned_ = 0;
  // Nanoseconds of now(), written under the lock.
  Tally observed_since_;
  Tally observed_until_;  // 0: nobody looks
};

template <class P, AcceptedBy<P> M>
Result<typename M::Reply> System::ask(const Ref<P>& target, M message, SaturatedDuration timeout) {
  using Answered = Result<typename M::Reply>;
  ASPEN_ASSERT(timeout >= Duration::zero());
  const Result<void> may_block = check_blocking(target.address());
  if (!may_block) return tl::unexpected<Error>(may_block.error());
  struct Waiting {
    ThreadGate gate;
    std::optional<Answered> answer;
  };
  const auto waiting = std::make_shared<Waiting>();  // the answer may come too late
  target.ask_from_outside(std::move(message), [waiting](Answered&& answer) noexcept {
    waiting->answer.emplace(std::move(answer));
    waiting->gate.open();
  });
  if (!wait(waiting->gate, timeout)) return fail(Code::timed_out, "no answer in time");
  return *std::move(waiting->answer);
}

template <class A>
std::vector<std::string> Context<A>::groups(std::string_view scope) const {
  return cell_.system().groups(scope);
}

template <class A>
Registry& Context<A>::registry() const noexcept {
  return cell_.system().registry();
}

}  // namespace aspen::actor
