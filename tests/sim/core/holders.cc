#include "tests/sim/core/holders.h"

#include <fmt/format.h>

#include <utility>

#include "tests/sim/core/replica.h"
#include "tests/sim/core/world.h"

namespace aspen::sim {

namespace {

constexpr Time retry_pause = 20 * millisecond;
constexpr std::uint64_t ttl_ms_least = 300;
constexpr std::uint64_t renewals_most = 8;
// The lease clock counts whole milliseconds.
constexpr Time clock_unit = millisecond;

}  // namespace

Holders::Holders(World& world) : world_(world), dice_(world.stream("holders")) {}

void Holders::start() {
  for (std::size_t i = 0; i < holders_.size(); ++i) next_turn(i, dice_.exponential(second));
}

void Holders::next_turn(std::size_t holder, Time after) {
  world_.schedule(world_.now() + after + 1, Task::holder, holder, ++holders_[holder].turn);
}

raft::RequestId Holders::request_of(std::size_t holder) {
  requests_.push_back(holder);
  return raft::RequestId(first_request + requests_.size() - 1);
}

raft::RequestId Holders::request_of_nobody() {
  return request_of(none);
}

void Holders::on_turn(std::size_t holder, std::uint64_t turn) {
  Holder& h = holders_[holder];
  if (turn != h.turn || healing_) return;
  if (std::exchange(h.request, {})) h.node = dice_.below(world_.nodes());
  if (h.granted && h.renewals == 0) {
    const Time pause = dice_.exponential(h.ttl_ms * millisecond);
    h = {.node = h.node, .turn = h.turn};
    return next_turn(holder, pause);
  }
  if (h.granted) {
    --h.renewals;
  } else {
    // One that was asked for in vain may be there nevertheless.
    h.lease = ++leases_;
    h.ttl_ms = dice_.log_uniform(ttl_ms_least, lease_time_max / millisecond);
    h.renewals = dice_.below(renewals_most + 1);
  }
  ask(holder);
}

void Holders::ask(std::size_t holder) {
  Holder& h = holders_[holder];
  next_turn(holder, h.ttl_ms * millisecond / 3);
  h.request = request_of(holder);
  const LeaseAction action = h.granted ? LeaseAction::renew : LeaseAction::grant;
  world_.replica(h.node).propose(h.request.value,
                                 encode(LeaseCommand{action, h.lease, h.ttl_ms, world_.now()}));
}

void Holders::completed(const raft::Completion& completion) {
  const std::size_t holder = requests_[completion.request.value - first_request];
  if (holder == none || holders_[holder].request != completion.request) return;
  Holder& h = holders_[holder];
  if (completion.outcome == raft::Outcome::unknown) return;  // as if there were no answer
  h.request = {};
  if (completion.outcome == raft::Outcome::committed) {
    h.granted = true;
    return;
  }
  h.node = completion.leader ? place_of(completion.leader) : dice_.below(world_.nodes());
  next_turn(holder, dice_.exponential(retry_pause));
}

void Holders::changed(Changes changes) {
  for (const Change& change : changes) {
    if (change.held_until == 0) continue;
    ++world_.counters().lease_keys_ended;
    if (change.held_until <= world_.now() + clock_unit) continue;
    world_.oracle().violate(
        "no lease ends before its time",
        fmt::format("revision {} deletes a key whose lease is held for {} us more", change.revision,
                    change.held_until - world_.now()));
  }
}

}  // namespace aspen::sim
