#include "tests/sim/node/holders.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "node/api/pipeline/pipeline.h"
#include "node/kv/errors.h"
#include "tests/sim/dice.h"
#include "tests/sim/node/world.h"

namespace aspen::sim::node {

namespace {

constexpr std::size_t holders_count = 2;
constexpr Time lease_pause = 300 * millisecond;  // mean, before a lease is asked for
constexpr Time look_interval = 50 * millisecond;
constexpr Time lease_timeout = 3 * second;

}  // namespace

Holders::Holders(World& world) : world_(world), holders_(holders_count) {}

void Holders::start() {
  for (std::size_t i = 0; i < holders_.size(); ++i) begin_later(i, lease_pause);
}

void Holders::begin_later(std::size_t holder, Time mean) {
  Dice dice(world_.stream("holders", ++draws_));
  const std::uint64_t turn = ++holders_[holder].turn;
  world_.after(dice.exponential(mean) + 1, [this, holder, turn] {
    if (holders_[holder].turn == turn && !stopped_ && !healing_) grant(holder);
  });
}

void Holders::grant(std::size_t holder) {
  Dice dice(world_.stream("holders", ++draws_));
  Host& host = world_.host(dice.below(world_.nodes()));
  if (!host.serves()) return begin_later(holder, lease_pause);
  Holder& h = holders_[holder];
  const std::uint64_t turn = ++h.turn;
  h = Holder{};
  h.turn = turn;
  h.lease = static_cast<kv::LeaseId>(draws_);
  h.ttl_s = static_cast<std::int64_t>(2 + dice.below(6));
  h.renewals = static_cast<std::uint32_t>(dice.below(6));
  h.key = "lease" + std::to_string(h.lease);
  keys_.push_back(h.key);
  const Time asked = world_.now();
  host.pipeline().submit(
      kv::LeaseGrantRequest{h.lease, h.ttl_s}, {Instant{} + to_duration(asked + lease_timeout)},
      [this, holder, turn, asked](Result<pipeline::Reply<kv::LeaseGrantResponse>>&& granted) {
        Holder& own = holders_[holder];
        if (own.turn != turn || stopped_) return;
        if (!granted) return begin_later(holder, lease_pause);
        own.ttl_s = granted->body.ttl_s;
        own.held_until = asked + static_cast<Time>(own.ttl_s) * second;
        attach(holder);
      });
}

void Holders::attach(std::size_t holder) {
  Dice dice(world_.stream("holders", ++draws_));
  Host& host = world_.host(dice.below(world_.nodes()));
  if (!host.serves()) return begin_later(holder, lease_pause);
  Holder& h = holders_[holder];
  kv::PutRequest put;
  put.key = h.key;
  put.value = foreign_value;
  put.lease = h.lease;
  host.pipeline().submit(
      std::move(put), {Instant{} + to_duration(world_.now() + lease_timeout)},
      [this, holder, turn = h.turn](Result<pipeline::Reply<kv::PutResponse>>&& done) {
        Holder& own = holders_[holder];
        if (own.turn != turn || stopped_) return;
        const bool lost = !done && done.error() == kv::errors::lease_not_found;
        if (!done)
          world_.trace(0, fmt::format("lease {} has no key: {}", own.lease, done.error().what));
        if (lost && world_.now() < own.held_until) return violate(own, "ended before its time");
        if (!done) return begin_later(holder, lease_pause);
        world_.count(Site::lease_held);
        world_.trace(0, fmt::format("lease {} holds {} s", own.lease, own.ttl_s));
        renew_later(holder);
        look(holder);
      });
}

void Holders::renew_later(std::size_t holder) {
  Holder& h = holders_[holder];
  if (h.renewals == 0) return;
  --h.renewals;
  world_.after(static_cast<Time>(h.ttl_s) * second / 3, [this, holder, turn = h.turn] {
    if (holders_[holder].turn == turn && !stopped_ && !healing_) renew(holder);
  });
}

void Holders::renew(std::size_t holder) {
  Dice dice(world_.stream("holders", ++draws_));
  Host& host = world_.host(dice.below(world_.nodes()));
  if (!host.serves()) return renew_later(holder);
  const Time asked = world_.now();
  host.pipeline().submit(
      pipeline::RenewLease{holders_[holder].lease},
      {Instant{} + to_duration(asked + lease_timeout)},
      [this, holder, asked,
       turn = holders_[holder].turn](Result<pipeline::Reply<kv::LeaseRenewal>>&& renewed) {
        Holder& own = holders_[holder];
        if (own.turn != turn || stopped_) return;
        if (renewed && renewed->body.ttl_s == 0) {
          world_.count(Site::lease_not_renewed);
          if (world_.now() < own.held_until) violate(own, "was not there before its time was over");
          return;
        }
        if (renewed) {
          world_.count(Site::lease_renewed);
          own.held_until =
              std::max(own.held_until, asked + static_cast<Time>(renewed->body.ttl_s) * second);
        }
        renew_later(holder);
      });
}

void Holders::look(std::size_t holder) {
  world_.after(look_interval, [this, holder, turn = holders_[holder].turn] {
    Holder& h = holders_[holder];
    if (h.turn != turn || stopped_) return;
    if (is_there(h.key)) return look(holder);
    if (world_.now() < h.held_until) return violate(h, "lost its key before its time was over");
    world_.count(Site::lease_ended);
    begin_later(holder, lease_pause);
  });
}

bool Holders::is_there(const std::string& key) const {
  const History& history = world_.history();
  return history.at(key, history.newest()) != nullptr;
}

bool Holders::all_ended() {
  return std::ranges::none_of(keys_, [this](const std::string& key) { return is_there(key); });
}

void Holders::violate(const Holder& holder, const char* what) {
  world_.violate("leases", fmt::format("lease {} of {} s {}", holder.lease, holder.ttl_s, what));
}

}  // namespace aspen::sim::node
