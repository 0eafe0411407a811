#include "node/api/rpc/fair_queue.h"

#include <algorithm>
#include <chrono>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/base/printable.h"

namespace aspen::rpc {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// About what the rest of a small request costs, in bytes that take as long to process.
constexpr std::size_t request_cost = 2048;
constexpr std::size_t window_min = 32 * 1024;
constexpr std::size_t window_max = 256 * 1024 * 1024;  // above it there is no bound
// So many always run, so that one long list does not block its own flow.
constexpr std::size_t running_min = 2;
constexpr std::size_t small_flow_ratio = 4;
constexpr std::size_t small_request_bytes = 64 * 1024;  // a larger one is slow by itself
constexpr Duration slack = milliseconds(1);
constexpr Duration interval_time = milliseconds(50);
// The window stays this long after a small flow's last request.
constexpr Duration hold_time = milliseconds(250);
constexpr Duration baseline_period = seconds(30);
constexpr Duration idle_principal_time = seconds(600);

std::array<Counter*, 4> counters_of(Telemetry& telemetry, const std::string& principal) {
  const auto counter = [&](const std::string& name, const char* help) {
    return &telemetry.counter({"aspen_principal_" + name, help, {{"principal", principal}}});
  };
  return {counter("requests_total", "RPCs that a principal started."),
          counter("refused_total", "RPCs refused for a missing permission or a role's limit."),
          counter("received_bytes_total", "Bytes of messages received from a principal."),
          counter("sent_bytes_total", "Bytes of messages sent to a principal.")};
}

}  // namespace

void Flow::add(Total total, std::size_t amount) noexcept {
  const auto at = static_cast<std::size_t>(total);
  totals_[at].fetch_add(amount, std::memory_order_relaxed);
  if (counters_[at] != nullptr) counters_[at]->add(static_cast<double>(amount));
}

void Flow::Peak::note(std::uint64_t in, std::size_t cost) noexcept {
  if (in != interval) *this = {in, 0, in == interval + 1 ? now : 0};
  now = std::max(now, cost);
}

std::size_t Flow::Peak::recent(std::uint64_t in) const noexcept {
  if (in == interval) return std::max(now, before);
  return in == interval + 1 ? now : 0;
}

FairQueue::FairQueue(Telemetry& telemetry)
    : telemetry_(telemetry),
      delayed_(telemetry.counter({"aspen_fair_queue_delayed_total",
                                  "Requests that waited so that other clients get their share.",
                                  {}})) {}

std::shared_ptr<Flow> FairQueue::flow(Of kind, const std::string& name, Instant now) {
  const std::lock_guard lock(mutex_);
  if (now >= next_sweep_) sweep(now);
  std::shared_ptr<Flow>& known = flows_[{kind, name}];
  if (known == nullptr) {
    known = std::make_shared<Flow>();
    if (kind == Of::principal) {
      std::string label = printable(name);
      const bool full = counters_.size() >= limits::principals_measured_max;
      if (full && !counters_.contains(label)) label = "(other)";
      if (!counters_.contains(label)) counters_[label] = counters_of(telemetry_, label);
      known->counters_ = counters_[label];
    }
  }
  known->used_ = now;
  return known;
}

// A principal is kept for a while, so that its totals survive short connections.
void FairQueue::sweep(Instant now) {
  next_sweep_ = now + seconds(1);
  std::erase_if(flows_, [now](const auto& each) {
    const bool keep =
        each.first.first == Of::principal && now - each.second->used_ < idle_principal_time;
    const auto& lanes = each.second->lanes_;
    return !keep && each.second.use_count() == 1 && lanes[0].waiting.empty() &&
           lanes[1].waiting.empty();
  });
}

bool FairQueue::fits(const Flow::Requests& lane, std::size_t cost) const noexcept {
  return lane.running < running_min || lane.running_cost + cost <= window_;
}

bool FairQueue::enter(Ticket& ticket) {
  const std::lock_guard lock(mutex_);
  Flow::Requests& lane = ticket.flow->lanes_[static_cast<std::size_t>(ticket.lane)];
  ticket.cost = request_cost + ticket.request_bytes + lane.response_bytes;
  const std::size_t demand = lane.running_cost + lane.waiting_cost + ticket.cost;
  ticket.flow->peak_.note(interval_, demand);
  largest_.note(interval_, demand);
  if (!lane.waiting.empty() || !fits(lane, ticket.cost)) return false;
  ++lane.running;
  lane.running_cost += ticket.cost;
  return true;
}

bool FairQueue::wait(const Ticket& ticket, std::function<bool()> start) {
  const std::size_t bytes = request_cost + ticket.request_bytes;
  const std::lock_guard lock(mutex_);
  Flow::Requests& lane = ticket.flow->lanes_[static_cast<std::size_t>(ticket.lane)];
  // A flow that has filled the queue must not keep the others out of it.
  const bool full = waiting_bytes_ + bytes > limits::fair_queue_bytes_max;
  if (full && lane.waiting_cost >= window_min) return false;
  delayed_.add(1);
  waiting_bytes_ += bytes;
  lane.waiting_cost += ticket.cost;
  lane.waiting.push_back({ticket.cost, bytes, std::move(start)});
  start_waiting(lane);  // another thread may have left since enter()
  return true;
}

void FairQueue::start_waiting(Flow::Requests& lane) {
  while (!lane.waiting.empty() && fits(lane, lane.waiting.front().cost)) {
    const Flow::Waiter next = std::move(lane.waiting.front());
    lane.waiting.pop_front();
    lane.waiting_cost -= next.cost;
    waiting_bytes_ -= next.bytes;
    if (!next.start()) continue;
    ++lane.running;
    lane.running_cost += next.cost;
  }
}

void FairQueue::leave(const Ticket& ticket, const Outcome& outcome) {
  const std::lock_guard lock(mutex_);
  Flow::Requests& lane = ticket.flow->lanes_[static_cast<std::size_t>(ticket.lane)];
  ASPEN_ASSERT(lane.running > 0 && lane.running_cost >= ticket.cost);
  ticket.flow->used_ = outcome.now;
  if (outcome.took > Duration::zero()) {
    lane.response_bytes = (3 * lane.response_bytes + outcome.response_bytes) / 4;
    sample(ticket, outcome);
  }
  if (outcome.now >= interval_ends_) end_interval(outcome.now);
  // A flow whose requests are slow starts few, so its demand is noted here too.
  ticket.flow->peak_.note(interval_, lane.running_cost + lane.waiting_cost);
  largest_.note(interval_, lane.running_cost + lane.waiting_cost);
  --lane.running;
  lane.running_cost -= ticket.cost;
  start_waiting(lane);
}

void FairQueue::sample(const Ticket& ticket, const Outcome& outcome) {
  if (ticket.request_bytes + outcome.response_bytes > small_request_bytes) return;
  Baseline& baseline = baselines_[static_cast<std::size_t>(ticket.lane)];
  baseline.now = std::min(baseline.now, outcome.took);
  const std::size_t own = std::max(ticket.flow->peak_.recent(interval_), ticket.cost);
  if (own * small_flow_ratio > largest_.recent(interval_)) return;
  ++samples_;
  last_sample_ = outcome.now;
  if (outcome.took > 2 * std::min(baseline.now, baseline.before) + slack) ++slow_samples_;
}

void FairQueue::end_interval(Instant now) {
  if (slow_samples_ * 50 > samples_) {
    window_ = std::max(window_min, std::min(window_, largest_.recent(interval_)) / 2);
  } else if (window_ > window_max || now - last_sample_ > 10 * hold_time) {
    window_ = SIZE_MAX;
  } else if (samples_ > 0) {
    window_ += window_ / 16;
  } else if (now - last_sample_ > hold_time) {
    window_ *= 2;
  }
  samples_ = slow_samples_ = 0;
  ++interval_;
  interval_ends_ = now + interval_time;
  if (now < next_period_) return;
  next_period_ = now + baseline_period;
  for (Baseline& each : baselines_) each = {Duration::max(), each.now};
}

std::vector<FairQueue::Use> FairQueue::uses() const {
  std::vector<Use> all;
  const std::lock_guard lock(mutex_);
  for (const auto& [key, each] : flows_) {
    const auto& [reads, writes] = each->lanes_;
    Use& use = all.emplace_back(Use{key.first,
                                    key.second,
                                    {},
                                    reads.running + writes.running,
                                    reads.waiting.size() + writes.waiting.size()});
    std::ranges::copy(each->totals_, use.totals.begin());
  }
  return all;
}

}  // namespace aspen::rpc
