#include "node/actors/runtime/detail/cell.h"

#include "node/actors/runtime/detail/due.h"
#include "node/actors/runtime/detail/worker.h"
#include "node/actors/runtime/system.h"
#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::actor {

void Cell::attach(System& system, Worker& home_worker, std::size_t number) noexcept {
  ASPEN_ASSERT(system_ == nullptr);
  system_ = &system;
  number_ = static_cast<std::uint32_t>(number);
  set_home(home_worker);
  // Replies to an actor of an earlier System may have arrived.
  while (!mailbox_.try_rest()) drop_all();
  dropped_.set(0);
}

void Cell::detach() noexcept {
  ASPEN_ASSERT(instance_ == nullptr);
  set_address(generation(), false);
  leave_home();
  drop_all();
  reset();
  scheduled_ = false;
  load_ = nullptr;
  system_ = nullptr;
}

// ---- turns

bool Cell::schedule() noexcept {
  return !std::exchange(scheduled_, true);
}

bool Cell::rest() noexcept {
  ASPEN_ASSERT(scheduled_);
  scheduled_ = !mailbox_.try_rest();
  return !scheduled_;
}

void Cell::begin_measured_turn(Instant at) noexcept {
  ASPEN_ASSERT(at_home());
  if (load_ == nullptr && blueprint_ != nullptr) {
    load_ = &system_->measure(*this, blueprint_->type.handler_count);
  }
  if (load_ != nullptr) load_->begin_turn(at, system_->observed_since());
}

void Cell::end_measured_turn(Instant at) noexcept {
  // The actor may be gone, and its load with it.
  if (load_ != nullptr) load_->end_turn(at);
}

void Cell::note_rest() noexcept {
  ASPEN_ASSERT(!scheduled_);
  if (load_ != nullptr && depth() == 0) load_->rest();
}

void Cell::on(control::Inspect&& look) noexcept {
  ASPEN_ASSERT(at_home());
  Inspection seen;
  if (blueprint_ != nullptr) {
    const ActorClass& type = blueprint_->type;
    for (std::size_t i = 0; load_ != nullptr && i < load_->handled().size(); ++i) {
      seen.handled.push_back({type.messages[i], load_->handled()[i].get()});
    }
    if (instance_ != nullptr && type.describe != nullptr) {
      type.describe(instance_, seen.description);
    }
  }
  seen.bounds.push_back({"messages", depth(), mailbox_max()});
  seen.bounds.push_back({"timers", timers_, limits::actor_timers_max});
  const std::size_t open = cold_ == nullptr ? 0 : cold_->asks.pending();
  seen.bounds.push_back({"requests", open, limits::asks_pending_max});
  if (open > 0) seen.waits_for = system_->ids_of(cold_->asks.asked());
  look.take(std::move(seen));
}

Order Cell::last_order() const noexcept {
  switch (phase_) {
    case Phase::running:
      return Order::low;
    case Phase::unborn:
      // Messages wait for the start; without an actor all is stale.
      return open(generation()) ? Order::supervision : Order::low;
    case Phase::ending:
    case Phase::ended:
      return Order::supervision;
  }
  ASPEN_UNREACHABLE();
}

Letter* Cell::next_letter(std::size_t taken) noexcept {
  if (taken % limits::mailbox_drain_interval == 0 && mailbox_.drain()) turn_away_surplus();
  Letter* letter = mailbox_.pop(last_order());
  if (letter == nullptr && mailbox_.arrived()) {
    if (mailbox_.drain()) turn_away_surplus();
    letter = mailbox_.pop(last_order());
  }
  return letter;
}

bool Cell::turn(std::size_t limit) noexcept {
  ASPEN_ASSERT(scheduled_);
  ASPEN_ASSERT(!batch_open_);
  for (std::size_t taken = 0; taken < limit; ++taken) {
    Letter* const letter = next_letter(taken);
    if (letter == nullptr) break;
    run(*letter);
    if (phase_ == Phase::running && end_wanted()) begin_end();
  }
  end_batch();
  if (leaving_ == Leaving::drains && phase_ == Phase::running && !has_work_left()) {
    leave(Leaving::drained);
    begin_end();
  }
  if (senders_wait_ && has_room()) let_senders_go_on();
  // A sender on another thread that is refused counts for a moment. If that alone hides the room,
  // or that nothing is left to do, no message follows whose turn would find it: this actor looks
  // again.
  const bool something_is_hidden =
      phase_ == Phase::running && (senders_wait_ || (leaving_ == Leaving::drains && depth() > 0));
  return something_is_hidden || mailbox_.has(last_order());
}

void Cell::run(Letter& letter) noexcept {
  if (letter.generation != generation()) {
    // Sent to an earlier actor of this cell, in the moment of its end.
    if (letter.counted != 0 && !letter.type->told.empty()) {
      system_->note_unhandled(nullptr, {{letter.type->told, 1}});
    }
    drop_letter(letter, Code::shutting_down);
    return;
  }
  const bool message = letter.order >= Order::urgent;
  if (message) {
    ASPEN_ASSERT(phase_ == Phase::running);
    handled_.add();
    if (load_ != nullptr) load_->count(letter.index);
    batch_open_ = true;
  }
  if (letter.type->run != nullptr) {
    letter.type->run(*this, letter);
  } else {
    ASPEN_ASSERT(letter.index < blueprint_->type.handler_count);
    blueprint_->type.handlers[letter.index](*this, letter);
  }
  release_letter(letter);
}

void Cell::end_batch() noexcept {
  if (!std::exchange(batch_open_, false)) return;
  if (phase_ != Phase::running || failure_.has_value()) return;
  if (blueprint_->type.batch_end == nullptr) return;
  blueprint_->type.batch_end(*this);
  ASPEN_ASSERT(!batch_open_);
  if (failure_.has_value()) begin_end();
}

void Cell::on(control::AwaitRoom&& waits) noexcept {
  ASPEN_ASSERT(at_home());
  std::vector<Responder<void>>& senders = cold().senders;
  if (senders.size() >= senders_waiting_max) {
    return waits.sender.fail(
        Error{Code::overloaded, "too many senders are waiting for mailbox space (limit 4096)"});
  }
  senders.push_back(std::move(waits.sender));
  senders_wait_ = true;
}

void Cell::let_senders_go_on() noexcept {
  ASPEN_ASSERT(cold_ != nullptr);
  senders_wait_ = false;
  for (Responder<void>& sender : std::exchange(cold_->senders, {})) sender.reply();
}

// ---- what the context offers

Instant Cell::now() noexcept {
  return home().now();
}

TimerQueue& Cell::timers() noexcept {
  return home().timers();
}

Cell::Cold& Cell::cold() {
  if (cold_ == nullptr) cold_ = std::make_unique<Cold>();
  return *cold_;
}

Prng& Cell::prng() {
  std::optional<Prng>& own = cold().prng;
  if (!own.has_value()) own = system_->split_prng(*this);
  return *own;
}

void Cell::fail(Error error) noexcept {
  ASPEN_ASSERT(error.code != Code::ok);
  if (!failure_.has_value()) failure_ = error;
}

void Cell::fail(const std::exception& thrown) noexcept {
  system_->note_exception(*this, thrown.what());
  fail(Error{Code::failed_precondition, "the actor threw an exception"});
}

void Cell::interrupt(Error error) noexcept {
  if (!failure_.has_value()) ending_ = Ending::interrupted;
  fail(error);
}

Result<TimerId> Cell::arm(Instant at, Duration period, TimerSource source) {
  ASPEN_ASSERT(at_home());
  const std::size_t own = cold_ == nullptr ? 0 : cold_->children.size() + 1;
  if (timers_ >= limits::actor_timers_max + own) {
    return aspen::fail(Code::overloaded, "too many timers (limit 256 per actor)", timers_);
  }
  ++timers_;
  return timers().arm({*this, system_->first_firing(at, period), period}, std::move(source));
}

void Cell::timer_released() noexcept {
  ASPEN_ASSERT(timers_ > 0);
  --timers_;
}

Result<AskTable::Key> Cell::open_ask(Letter& continuation, const Address& asked, Duration timeout) {
  ASPEN_ASSERT(at_home());
  ASPEN_ASSERT(timeout >= Duration::zero());
  Cold& own = cold();
  if (own.asks.full())
    return aspen::fail(Code::overloaded, "too many pending requests (limit 65536 per actor)");
  const Instant deadline = timeout == Duration::max() ? Instant::never() : now() + timeout;
  const AskTable::Key key = own.asks.put(continuation, deadline, asked);
  // The timer stays armed when answers come in time, and is moved on when it fires.
  if (deadline < own.asks_timer_at) {
    timers().cancel(own.asks_timer);
    own.asks_timer_at = deadline;
    own.asks_timer = arm_control(deadline, control::AsksDue{});
  }
  return key;
}

Letter* Cell::close_ask(AskTable::Key key) noexcept {
  return cold_ == nullptr ? nullptr : cold_->asks.take(key);
}

void Cell::on(control::AsksDue&&) noexcept {
  ASPEN_ASSERT(cold_ != nullptr);
  const Instant at = now();
  std::size_t cursor = 0;
  while (Letter* waiting = cold_->asks.take_expired(at, cursor)) {
    payload<ContinuationBase>(*waiting).fail(*this, *waiting,
                                             Error{Code::timed_out, "no answer in time"});
    release_letter(*waiting);
  }
  // A continuation may have opened a new request, and armed a timer for it.
  timers().cancel(cold_->asks_timer);
  cold_->asks_timer_at = cold_->asks.next_deadline();
  if (cold_->asks_timer_at != Instant::never()) {
    cold_->asks_timer = arm_control(cold_->asks_timer_at, control::AsksDue{});
  }
}

// ---- the life of the instance

Address Cell::open_for(const ChildOptions& options) noexcept {
  ASPEN_ASSERT(!open(generation()));
  const auto capacity = static_cast<std::uint32_t>(options.mailbox_capacity);
  const bool keeps_newest = options.when_full == OverflowStrategy::drop_oldest;
  mailbox_.set_capacity(capacity, keeps_newest ? 2 * capacity : capacity);
  const std::uint32_t next_generation = generation() == UINT32_MAX ? 1 : generation() + 1;
  set_address(next_generation, true);
  return address();
}

void Cell::on(control::Start&& start) noexcept {
  ASPEN_ASSERT(phase_ == Phase::unborn || phase_ == Phase::ended);
  ASPEN_ASSERT(start.blueprint != nullptr);
  if (phase_ == Phase::ended) restarts_.add();
  blueprint_ = std::move(start.blueprint);
  supervisor_ = start.supervisor;
  failure_.reset();
  ending_ = Ending::ordinary;
  stop_requested_ = ends_for_good();
  stop_wanted_.set(0);
  set_address(generation(), leaving_ == Leaving::no);
  ASPEN_ASSERT(instance_ == nullptr);
  instance_ = blueprint_->create(*this);
  enter(Phase::running);
  if (instance_ == nullptr)
    return fail(Error{Code::failed_precondition, "the actor could not be constructed"});
  if (blueprint_->type.pre_start != nullptr) {
    const Result<void> ready = blueprint_->type.pre_start(*this);
    if (!ready) fail(ready.error());
  }
  if (failure_.has_value()) return;
  started_ = true;
  if (blueprint_->type.post_start != nullptr) blueprint_->type.post_start(*this);
}

void Cell::leave(Leaving how) noexcept {
  ASPEN_ASSERT(how != Leaving::no);
  ASPEN_ASSERT(at_home());
  leaving_ = std::max(leaving_, how);
  stop_requested_ = stop_requested_ || ends_for_good();
  // One that was not started yet keeps what was sent to it until then.
  if (phase_ != Phase::unborn) close();
}

bool Cell::has_work_left() const noexcept {
  if (failure_.has_value() || depth() > 0 || mailbox_.arrived()) return true;
  if (mailbox_.has(Order::low)) return true;
  if (cold_ != nullptr && cold_->asks.answers_owed()) return true;
  const auto unfinished = blueprint_->type.unfinished;
  return unfinished != nullptr && unfinished(instance_);
}

void Cell::begin_end() noexcept {
  ASPEN_ASSERT(phase_ == Phase::running);
  ASPEN_ASSERT(end_wanted());
  end_batch();
  if (phase_ != Phase::running) return;  // batch_end failed, and has ended it
  enter(Phase::ending);
  // The mailbox of one that may come back stays open.
  const bool ends_itself = supervisor_.endpoint != nullptr && !stop_wanted();
  const bool returns = ends_itself && blueprint_->options->restart == Restart::permanent;
  if (!failure_.has_value() && !returns) set_address(generation(), false);
  stop_next_child();
}

void Cell::finish_end() noexcept {
  ASPEN_ASSERT(phase_ == Phase::ending);
  ASPEN_ASSERT(cold_ == nullptr || cold_->children.empty());
  if (std::exchange(started_, false) && blueprint_->type.post_stop != nullptr) {
    blueprint_->type.post_stop(*this);
  }
  destroy_instance();
  enter(Phase::ended);
  if (supervisor_.endpoint == nullptr) {
    system_->root_ended(failure_);
  } else if (retire_when_ended_) {
    retire();
  } else {
    const bool for_good = ends_for_good() && !failure_.has_value();
    send_control(supervisor_,
                 control::Ended{address(), std::move(blueprint_), failure_, ending_, for_good});
  }
}

void Cell::destroy_instance() noexcept {
  batch_open_ = false;
  if (cold_ != nullptr) {
    cold_->asks.clear();
    timers().cancel(cold_->asks_timer);
    cold_->asks_timer_at = Instant::never();
    cold_->together = RestartStrategy::one_for_one;
  }
  if (std::exchange(watches_, false)) system_->forget_watches(address());
  if (void* instance = std::exchange(instance_, nullptr)) blueprint_->type.destroy(instance);
  if (timers_ > 0) timers().cancel_all(*this);
  ASPEN_ASSERT(timers_ == 0);
}

void Cell::retire() noexcept {
  ASPEN_ASSERT(phase_ == Phase::ended || phase_ == Phase::unborn);
  ASPEN_ASSERT(instance_ == nullptr);
  set_address(generation() == UINT32_MAX ? 1 : generation() + 1, false);
  Counts told;
  drop_all(&told);
  if (!told.empty()) system_->note_unhandled(this, told);
  reset();
  system_->release(*this);
}

void Cell::reset() noexcept {
  ASPEN_ASSERT(instance_ == nullptr);
  ASPEN_ASSERT(timers_ == 0);
  blueprint_.reset();
  cold_.reset();
  senders_wait_ = false;
  supervisor_ = {};
  failure_.reset();
  ending_ = Ending::ordinary;
  leaving_ = Leaving::no;
  stop_requested_ = false;
  retire_when_ended_ = false;
  handled_.set(0);
  dropped_.set(0);
  refused_.set(0);
  late_answers_.set(0);
  restarts_.set(0);
  enter(Phase::unborn);
}

std::size_t Cell::drop_all(Counts* told) noexcept {
  std::size_t count = 0;
  static_cast<void>(mailbox_.drain());
  while (Letter* letter = mailbox_.pop(Order::low)) {
    const bool unheard = letter->counted != 0 && !letter->type->told.empty();
    if (told != nullptr && unheard) ++(*told)[letter->type->told];
    drop_letter(*letter, Code::shutting_down);
    ++count;
  }
  dropped_.add(count);
  return count;
}

void Cell::crash() noexcept {
  destroy_instance();
  cold_.reset();
  senders_wait_ = false;
  blueprint_.reset();
  enter(Phase::unborn);
  started_ = false;
  leaving_ = Leaving::no;
  stop_requested_ = false;
  failure_.reset();
  ending_ = Ending::ordinary;
  set_address(generation() == UINT32_MAX ? 1 : generation() + 1, false);
  ASPEN_ASSERT(timers_ == 0);
}

void Cell::on(control::Retire&&) noexcept {
  if (phase_ == Phase::ended || phase_ == Phase::unborn) {
    retire();
  } else {
    retire_when_ended_ = true;
  }
}

void Cell::on(control::Fail&& failure) noexcept {
  if (phase_ == Phase::running) fail(failure.error);
}

void Cell::on(control::Kill&&) noexcept {
  if (phase_ == Phase::ended || phase_ == Phase::unborn) {
    retire();
    return;
  }
  retire_when_ended_ = true;
  started_ = false;  // no post_stop
  enter(Phase::ending);
  set_address(generation(), false);
  while (cold_ != nullptr && !cold_->children.empty()) {
    part_with(cold_->children.back().address, Parting::kill, std::nullopt);
  }
  finish_end();
}

}  // namespace aspen::actor
