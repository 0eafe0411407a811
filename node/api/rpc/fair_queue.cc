#include "node/api/rpc/fair_queue.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/base/printable.h"

namespace aspen::rpc {
namespace {

using std::chrono::seconds;

// About what the rest of a small request costs, in bytes that take as long to process.
constexpr std::size_t request_cost = 2048;
// Enough for the applier and the log to work in full batches.
constexpr double backlog_cost_max = 256 * 1024;
// One is ready whenever another ends, however much they cost.
constexpr double backlog_requests_min = 2;
constexpr double disk_bytes_per_second = 256 * 1024 * 1024;
constexpr std::size_t unloaded_bytes_max = 64 * 1024;
constexpr Duration commit_period = seconds(30);
// A flow with less than this waiting is admitted to a full queue.
constexpr std::size_t waiting_cost_min = 32 * 1024;
// The member counts as shared for so long after requests of different flows.
constexpr Duration shared_time = seconds(2);
constexpr Duration idle_principal_time = seconds(600);

template <class T>
void average_in(T& average, T sample) {
  average = (7 * average + sample) / 8;
}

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

FairQueue::FairQueue(Telemetry& telemetry)
    : telemetry_(telemetry),
      delayed_(telemetry.counter({"aspen_fair_queue_delayed_total",
                                  "Requests that waited so that other clients get their share."})) {
}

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

bool FairQueue::fits(const Flow::Requests& lane, std::size_t cost, Instant now) const noexcept {
  if (now >= shared_until_) return true;
  const double commit_bytes =
      disk_bytes_per_second *
      std::chrono::duration<double>(std::ranges::min(fastest_commits_)).count();
  const bool floods_log =
      static_cast<double>(lane.running) >= backlog_requests_min &&
      static_cast<double>(lane.running_bytes) >= std::max(commit_bytes, backlog_cost_max);
  if (floods_log) return false;
  if (lane.took <= Duration::zero()) return true;
  const double queued_share = std::chrono::duration<double>(lane.queued) / lane.took;
  return queued_share * static_cast<double>(lane.running + 1) <= backlog_requests_min ||
         queued_share * static_cast<double>(lane.running_cost + cost) <= backlog_cost_max;
}

void FairQueue::count_running(Flow::Requests& lane, std::size_t cost,
                              std::size_t write_bytes) noexcept {
  ++lane.running;
  lane.running_cost += cost;
  lane.running_bytes += write_bytes;
  writing_bytes_ += write_bytes;
}

bool FairQueue::enter(Ticket& ticket) {
  const std::lock_guard lock(mutex_);
  const Flow* const last = std::exchange(last_flow_, ticket.flow);
  if (last != nullptr && last != ticket.flow) shared_until_ = ticket.arrived + shared_time;
  Flow::Requests& lane = ticket.flow->lanes_[static_cast<std::size_t>(ticket.lane)];
  ticket.cost = request_cost + ticket.request_bytes + lane.response_bytes;
  if (!lane.waiting.empty() || !fits(lane, ticket.cost, ticket.arrived)) return false;
  count_running(lane, ticket.cost, ticket.write_bytes());
  ticket.unloaded = writing_bytes_ <= unloaded_bytes_max;
  return true;
}

bool FairQueue::wait(const Ticket& ticket, std::function<bool()> start) {
  const std::size_t bytes = request_cost + ticket.request_bytes;
  const std::lock_guard lock(mutex_);
  Flow::Requests& lane = ticket.flow->lanes_[static_cast<std::size_t>(ticket.lane)];
  // A flow that has filled the queue must not keep the others out of it.
  const bool full = waiting_bytes_ + bytes > limits::fair_queue_bytes_max;
  if (full && lane.waiting_cost >= waiting_cost_min) return false;
  delayed_.add(1);
  waiting_bytes_ += bytes;
  lane.waiting_cost += ticket.cost;
  lane.waiting.push_back({ticket.cost, bytes, ticket.write_bytes(), std::move(start)});
  start_waiting(lane, ticket.arrived);  // another thread may have left since enter()
  return true;
}

void FairQueue::start_waiting(Flow::Requests& lane, Instant now) {
  while (!lane.waiting.empty() && fits(lane, lane.waiting.front().cost, now)) {
    const Flow::Waiter next = std::move(lane.waiting.front());
    lane.waiting.pop_front();
    lane.waiting_cost -= next.cost;
    waiting_bytes_ -= next.bytes;
    if (!next.start()) continue;
    count_running(lane, next.cost, next.write_bytes);
  }
}

void FairQueue::leave(const Ticket& ticket, const Outcome& outcome) {
  const std::lock_guard lock(mutex_);
  Flow::Requests& lane = ticket.flow->lanes_[static_cast<std::size_t>(ticket.lane)];
  ASPEN_ASSERT(lane.running > 0 && lane.running_cost >= ticket.cost);
  ticket.flow->used_ = outcome.now;
  average_in(lane.response_bytes, outcome.response_bytes);
  average_in(lane.took, outcome.took);
  // Progress: the share is at most 1, so a flow that runs nothing always fits.
  average_in(lane.queued, std::min(outcome.queued, outcome.took));
  if (ticket.unloaded && outcome.commit > Duration::zero())
    note_commit(outcome.commit, outcome.now);
  --lane.running;
  lane.running_cost -= ticket.cost;
  lane.running_bytes -= ticket.write_bytes();
  writing_bytes_ -= ticket.write_bytes();
  start_waiting(lane, outcome.now);
}

void FairQueue::note_commit(Duration took, Instant now) noexcept {
  auto& [current, former] = fastest_commits_;
  if (now >= next_period_) {
    former = current > Duration::zero() ? current : took;
    current = took;
    next_period_ = now + commit_period;
  }
  current = std::min(current, took);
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
