// How a child is run and what its supervisor does when it ends. One aggregate, to be filled with
// designated initialisers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "node/base/limits.h"
#include "node/base/time.h"

namespace aspen::actor {

enum class Restart : std::uint8_t {
  permanent,  // after every end
  transient,  // after a failure, not after a stop of its own
  temporary,  // never
};

// Which children of an actor are started anew when one of them is.
enum class RestartStrategy : std::uint8_t {
  one_for_one,   // that one alone
  one_for_all,   // all: each works with the state of the others
  rest_for_one,  // and those that were started after it: they were made of it
};

// Whom a full mailbox or queue turns away. The sender of a message learns of it at once, that of a
// request by its answer: overloaded.
enum class OverflowStrategy : std::uint8_t {
  reject_new,
  // Of the lowest priority that waits; a message of a still lower one is turned away itself.
  drop_oldest,
};

// Where an actor lives, instead of the number of a worker.
inline constexpr std::size_t parent_thread = SIZE_MAX;
inline constexpr std::size_t next_worker = SIZE_MAX - 1;  // each in turn
// A thread that it shares with its children alone, unless they have a worker of their own: for an
// actor that blocks. At most limits::workers_max threads, these and the workers, are alive.
inline constexpr std::size_t own_thread = SIZE_MAX - 2;

struct ChildOptions {
  // Registered until the actor is gone for good; empty: none. At most
  // limits::actor_name_bytes_max bytes, unique in the System.
  std::string name = {};
  Restart restart = Restart::permanent;
  // At most limits::mailbox_messages_max; at least 1.
  std::size_t mailbox_capacity = limits::mailbox_messages_default;
  // With drop_oldest the mailbox keeps the newest messages. Other threads are refused
  // nevertheless while as many again wait for the actor to look at them.
  OverflowStrategy when_full = OverflowStrategy::reject_new;
  // The home worker, for the actor's whole life; taken modulo the number of workers.
  std::size_t worker = parent_thread;
  // The supervisor restarts the child up to this often within any window of this length, and fails
  // itself with the child's error when the child ends once more. At most
  // limits::restarts_in_window_max.
  std::size_t restarts_max = 5;
  Duration restart_window = std::chrono::seconds(10);
  // The first restart waits about the shorter, each further one in the window twice as long, up to
  // the longer one; drawn from the upper half of that.
  Duration backoff_min = std::chrono::milliseconds(10);
  Duration backoff_max = std::chrono::seconds(5);
  // How long an ordered stop waits for this child (and its children) before it is killed. An actor
  // that fails while a child of it overruns this is not restarted, nor is anybody above it.
  Duration stop_deadline = std::chrono::seconds(5);
  // How long a handler may take before ThreadOptions::on_hang is called. Zero: as the System says
  // for all; an actor with a thread of its own may take as long as it needs then.
  Duration hang_after = Duration::zero();
  // When its supervisor ends, the child drains (Context::drain) instead of stopping at once, for
  // stop_deadline at most. Context::stop_wanted() is true meanwhile.
  bool drain_on_stop = false;

  friend bool operator==(const ChildOptions&, const ChildOptions&) = default;
};

}  // namespace aspen::actor
