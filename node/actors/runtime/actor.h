// The header for those who write actors.
//
//   struct Add { int by; };
//   struct Sum { using Reply = int; };
//
//   struct Counter : Actor<Counter, Add, Sum> {
//     int sum = 0;
//     void on(Add add) { sum += add.by; }
//     int on(Sum) { return sum; }
//   };
//
// The accepted messages are listed once, one by one or as a Protocol that others can name before
// the actor. For each there is one overload of `on`, and none that takes anything:
//   void on(M), void on(M, Context<A>&)         a message
//   Reply on(M), Reply on(M, Context<A>&)       a request that is answered at once; a Result<Reply>
//                                               may be an error
//   void on(M, Responder<Reply>, Context<A>&)   one that is answered now or later, by whomever
// M may be a value, M&& or const M&.
//
// A handler never blocks (options.h: own_thread) and runs to completion; what it waits for is an
// answer, a timer or a message that comes later. The actor fails by context.fail(), and when a
// handler, a continuation, a hook or its constructor throws a std::exception; other exceptions, and
// those of post_stop, end the process. Aspen's own actors throw nothing and say noexcept.
//
// Optional hooks, each called on the actor's thread:
//   Result<void> pre_start(Context<A>&)   first of all, in every incarnation; an error is a
//                                         failure. It may return void
//   void post_start(Context<A>&)          right after pre_start succeeded
//   void batch_end(Context<A>&)           at the end of each turn in which messages (answers and
//                                         timers among them) were handled, once; not after fail()
//   void child_ended(const ChildEnd&, Context<A>&)   a child is gone for good, and this actor lives
//   bool unfinished() const               while it drains: true, and it goes on although nothing
//                                         waits; asked after each turn
//   void post_stop(Context<A>&)           after all children have ended, if pre_start had
//                                         succeeded: before a restart and at the end; not when
//                                         killed
//
// Life: the instance is made, started, and ended on its home worker; one handler at a time. While a
// failed actor waits for its restart the mailbox takes and keeps messages. The next instance is
// made only after the former is destroyed, under the same ref. The former's timers and open asks
// end with it, its children are stopped.
//
// An actor supervises its children, each by its ChildOptions (options.h). When a child ends too
// often, the actor fails with the child's error; the System's root, which supervises what was
// spawned from outside, reports on_give_up.
#pragma once

#include "node/actors/runtime/context.h"
#include "node/actors/runtime/detail/context_members.h"
#include "node/actors/runtime/detail/handlers.h"
#include "node/actors/runtime/options.h"
#include "node/actors/runtime/protocol.h"
#include "node/actors/runtime/ref.h"
#include "node/actors/runtime/responder.h"
#include "node/actors/runtime/timer.h"

namespace aspen::actor {

template <class... M>
struct ProtocolFrom {
  using Type = Protocol<M...>;
};
template <class... M>
struct ProtocolFrom<Protocol<M...>> {
  using Type = Protocol<M...>;
};

template <class Self, class... M>
class Actor {
 public:
  using ProtocolType = typename ProtocolFrom<M...>::Type;
  Actor(const Actor&) = delete;
  Actor& operator=(const Actor&) = delete;

 protected:
  Actor() = default;
  ~Actor() = default;
};

}  // namespace aspen::actor
