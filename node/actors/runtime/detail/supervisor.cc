// The part of a cell that supervises its children.
#include <algorithm>

#include "node/actors/runtime/detail/cell.h"
#include "node/actors/runtime/detail/due.h"
#include "node/actors/runtime/detail/worker.h"
#include "node/actors/runtime/system.h"
#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::actor {

Cell::Child* Cell::find_child(const Address& address) noexcept {
  if (cold_ == nullptr) return nullptr;
  // Most often it is the youngest that ends, and in a stop it always is.
  auto& children = cold_->children;
  const auto found = std::find_if(children.rbegin(), children.rend(),
                                  [&](const Child& child) { return child.address == address; });
  return found == children.rend() ? nullptr : &*found;
}

Result<Address> Cell::spawn(std::unique_ptr<Blueprint> blueprint) {
  ASPEN_ASSERT(blueprint != nullptr);
  ASPEN_ASSERT(at_home());
  if (phase_ != Phase::running) {
    return aspen::fail(Code::shutting_down, "a stopping actor cannot spawn children");
  }
  std::vector<Child>& children = cold().children;
  if (children.size() >= limits::children_max) {
    return aspen::fail(Code::overloaded, "too many children (limit 65536 per actor)",
                       children.size());
  }
  const Result<Address> child = system_->create(*blueprint, home(), number_);
  if (!child) return child;
  children.push_back({*child, blueprint->options, {}});
  send_control(*child, control::Start{std::move(blueprint), address()});
  return child;
}

void Cell::on(control::Adopt&& adopt) noexcept {
  ASPEN_ASSERT(supervisor_.endpoint == nullptr);  // the root
  ASPEN_ASSERT(adopt.blueprint != nullptr);
  const bool full = cold().children.size() >= limits::children_max;
  if (phase_ != Phase::running || end_wanted() || full) {
    send_control(adopt.child, control::Retire{});
    return;
  }
  cold_->children.push_back({adopt.child, adopt.blueprint->options, {}});
  send_control(adopt.child, control::Start{std::move(adopt.blueprint), address()});
}

void Cell::on(control::Ended&& ended) noexcept {
  Child* const child = find_child(ended.child);
  if (child == nullptr) return;  // given up at its deadline; the kill that followed retires it
  if (phase_ == Phase::running && child->rejoins) return hold(*child, std::move(ended));
  const End end = ended.error.has_value() ? End::failed : End::stopped;
  const bool wanted = phase_ == Phase::running && child->state == ChildState::running &&
                      !ended.for_good && is_restarted(child->options->restart, end);
  if (wanted) {
    restart_child(*child, std::move(ended));
    return;
  }
  ended.blueprint.reset();
  if (phase_ == Phase::ending && ended.ending == Ending::abandoned) ending_ = Ending::abandoned;
  part_with(ended.child, Parting::retire, ended.error);
  if (phase_ == Phase::ending) return stop_next_child();
  start_together();
}

void Cell::restart_child(Child& child, control::Ended&& ended) noexcept {
  ASPEN_ASSERT(phase_ == Phase::running);
  ASPEN_ASSERT(child.state == ChildState::running);
  const bool abandoned = ended.ending == Ending::abandoned;
  const bool interrupted = ended.ending == Ending::interrupted;
  ChildOptions options = *child.options;
  // These have their back-off, and no number of them within the options' window is a failure.
  if (interrupted) options.restarts_max = limits::restarts_in_window_max;
  RestartWindow& window = interrupted ? child.interruptions : child.window;
  if (abandoned || !window.admit(now(), options)) {
    // Safety: a second instance beside what still runs of the first would be two owners of one
    // thing. Nobody above may restart it either: only the end of the process ends what is stuck.
    if (abandoned) ending_ = Ending::abandoned;
    const Error why =
        ended.error.value_or(Error{Code::failed_precondition, "a permanent actor keeps stopping"});
    system_->note_failure(child.address, {{}, {}, why, Directive::escalate, {}});
    ended.blueprint.reset();
    fail(why);
    part_with(child.address, Parting::retire, ended.error);
    return;
  }
  Prng jitter = prng().split("backoff", ++cold_->backoffs);
  const Duration delay = backoff(options, window.recent(), jitter);
  const Error why = ended.error.value_or(Error{});
  system_->note_failure(child.address, {{}, {}, why, Directive::restart, delay});
  child.state = ChildState::backing_off;
  child.blueprint = std::move(ended.blueprint);
  child.timer = arm_control(now() + delay, control::RestartDue{child.address});
  if (cold_->together != RestartStrategy::one_for_one) gather_others(child.address);
}

// ---- children that are started anew together

// Those that are to be, beside the child that has just ended. It waits for its back-off, and they
// for it.
void Cell::gather_others(const Address& child) noexcept {
  bool meant = cold_->together == RestartStrategy::one_for_all;
  for (Child& each : cold_->children) {
    if (each.address == child) {
      each.rejoins = meant = true;
    } else if (meant && each.state != ChildState::stopping) {
      each.rejoins = true;
      if (each.state == ChildState::backing_off) timers().cancel(std::exchange(each.timer, {}));
    }
  }
  start_together();
}

// It has ended, and waits until all have.
void Cell::hold(Child& child, control::Ended&& ended) noexcept {
  ASPEN_ASSERT(child.rejoins && child.state != ChildState::backing_off);
  timers().cancel(std::exchange(child.timer, {}));
  if (ended.ending == Ending::abandoned) {
    // What runs below it still may be anywhere: see restart_child().
    ending_ = Ending::abandoned;
    fail(ended.error.value_or(Error{Code::timed_out, "the actor did not stop in time"}));
  }
  const bool goes = child.options->restart == Restart::temporary || ended.for_good;
  if (goes || ended.ending == Ending::abandoned) {
    ended.blueprint.reset();
    part_with(ended.child, Parting::retire, ended.error);
  } else {
    child.state = ChildState::backing_off;
    child.blueprint = std::move(ended.blueprint);
  }
  start_together();
}

// The next step: the youngest that runs is stopped, and when none does, all are started.
void Cell::start_together() noexcept {
  if (phase_ != Phase::running || end_wanted() || cold_->together == RestartStrategy::one_for_one)
    return;
  auto& children = cold_->children;
  for (auto child = children.rbegin(); child != children.rend(); ++child) {
    if (!child->rejoins) continue;
    if (child->state == ChildState::running) send_stop(*child);
    if (child->state == ChildState::stopping) return;
  }
  const auto waits = [](const Child& child) { return child.rejoins && child.timer != TimerId(); };
  if (std::ranges::any_of(children, waits)) return;
  for (Child& child : children) {
    if (!std::exchange(child.rejoins, false)) continue;
    ASPEN_ASSERT(child.state == ChildState::backing_off);
    child.state = ChildState::running;
    send_control(child.address, control::Start{std::move(child.blueprint), address()});
  }
}

void Cell::on(control::RestartDue&& due) noexcept {
  Child* const child = find_child(due.child);
  ASPEN_ASSERT(child != nullptr);  // who parts with a child cancels its timer
  ASPEN_ASSERT(child->state == ChildState::backing_off);
  child->timer = {};
  if (child->rejoins) return start_together();
  child->state = ChildState::running;
  send_control(child->address, control::Start{std::move(child->blueprint), address()});
}

void Cell::part_with(const Address& address, Parting parting, std::optional<Error> error) noexcept {
  const Address child = address;  // the argument may lie in the record that goes
  Child* const record = find_child(child);
  ASPEN_ASSERT(record != nullptr);
  timers().cancel(record->timer);
  // Who has ended holds nothing, not even its name, however late its worker comes to clear it away.
  const bool named = parting == Parting::retire && !record->options->name.empty();
  if (named) system_->registry().release(record->options->name, child);
  cold_->children.erase(cold_->children.begin() + (record - cold_->children.data()));
  if (parting == Parting::retire) {
    send_control(child, control::Retire{});
  } else {
    send_control(child, control::Kill{});
  }
  if (phase_ != Phase::running || end_wanted()) return;
  if (blueprint_->type.child_ended == nullptr) return;
  batch_open_ = true;
  blueprint_->type.child_ended(*this, ChildEnd{child, error});
}

void Cell::send_stop(Child& child) noexcept {
  ASPEN_ASSERT(child.state == ChildState::running);
  child.state = ChildState::stopping;
  child.timer =
      arm_control(now() + child.options->stop_deadline, control::StopOverdue{child.address});
  if (leaving_ == Leaving::drained) {
    send_control(child.address, control::Leave{Leaving::drains});
    return;
  }
  static_cast<Cell*>(child.address.endpoint)->want_stop();
  if (phase_ == Phase::ending && child.options->drain_on_stop) {
    return send_control(child.address, control::Leave{Leaving::drains});
  }
  send_control(child.address, control::Stop{});
}

void Cell::stop_child(const Address& address) noexcept {
  Child* const child = find_child(address);
  if (child == nullptr || phase_ != Phase::running) return;
  child->rejoins = false;  // it ends for good
  switch (child->state) {
    case ChildState::running:
      send_stop(*child);
      break;
    case ChildState::backing_off:
      part_with(address, Parting::retire, std::nullopt);
      break;
    case ChildState::stopping:
      break;
  }
  start_together();
}

void Cell::drain_child(const Address& address) noexcept {
  const Child* const child = find_child(address);
  if (child == nullptr || phase_ != Phase::running) return;
  send_control(address, control::Leave{Leaving::drains});
}

void Cell::stop_next_child() noexcept {
  ASPEN_ASSERT(phase_ == Phase::ending);
  while (cold_ != nullptr && !cold_->children.empty()) {
    Child& youngest = cold_->children.back();
    if (youngest.state == ChildState::stopping) return;
    if (youngest.state == ChildState::running) {
      send_stop(youngest);
      return;
    }
    part_with(youngest.address, Parting::retire, std::nullopt);
  }
  finish_end();
}

void Cell::on(control::StopOverdue&& overdue) noexcept {
  Child* const child = find_child(overdue.child);
  ASPEN_ASSERT(child != nullptr);
  ASPEN_ASSERT(child->state == ChildState::stopping);
  if (phase_ == Phase::ending || child->rejoins) ending_ = Ending::abandoned;
  if (child->rejoins) fail(Error{Code::timed_out, "the actor did not stop in time"});
  part_with(overdue.child, Parting::kill, Error{Code::timed_out, "the actor did not stop in time"});
  if (phase_ == Phase::ending) stop_next_child();
}

}  // namespace aspen::actor
