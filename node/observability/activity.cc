#include "node/observability/activity.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "node/observability/keys.h"
#include "node/observability/stages.h"

namespace aspen::observability {
namespace {

// Of each kind of access, in an interval that has ended.
constexpr std::size_t keys_kept = 6;
constexpr std::size_t prefixes_kept = 12;
constexpr std::size_t clients_kept = 6;
constexpr std::size_t slow_kept = 10;
constexpr std::size_t prefix_bytes_max = 80;
// In a response.
constexpr std::size_t names_shown = 100;
constexpr std::size_t slow_shown = 100;

void keep_slowest(std::vector<v1::RequestSummary>& slow, const v1::RequestSummary& request,
                  std::size_t count_max) {
  if (slow.size() < count_max) return slow.push_back(request);
  v1::RequestSummary& fastest = *std::ranges::min_element(slow, {}, &v1::RequestSummary::nanos);
  if (fastest.nanos() < request.nanos()) fastest = request;
}

void add_traffic(Access access, const HeavyHitters& names,
                 google::protobuf::RepeatedPtrField<v1::Traffic>& out) {
  for (const HeavyHitters::Entry& entry : names.entries()) {
    v1::Traffic& traffic = *out.Add();
    traffic.set_access(kind_of(access));
    traffic.set_name(entry.name);
    traffic.set_count(entry.count);
    traffic.set_bytes(entry.bytes);
    // Where no client has a majority, the candidate is arbitrary and leads by little.
    if (entry.client_lead > traffic_cost(entry.count, entry.bytes) / 10)
      traffic.set_client(entry.client);
  }
}

}  // namespace

void Activity::Interval::merge(const Interval& other, std::size_t slow_max) {
  for (std::size_t i = 0; i < access_kinds; ++i) {
    OfAccess& ours = accesses[i];
    const OfAccess& theirs = other.accesses[i];
    ours.total = {ours.total.count + theirs.total.count, ours.total.bytes + theirs.total.bytes};
    ours.requests += theirs.requests;
    std::ranges::transform(ours.stages, theirs.stages, ours.stages.begin(), std::plus());
    ours.keys.merge(theirs.keys);
    ours.prefixes.merge(theirs.prefixes);
    ours.clients.merge(theirs.clients);
  }
  slow_count += other.slow_count;
  for (const v1::RequestSummary& request : other.slow) keep_slowest(slow, request, slow_max);
}

void Activity::Interval::shrink() {
  for (OfAccess& each : accesses) {
    each.keys.keep_top(keys_kept);
    each.prefixes.keep_top(prefixes_kept);
    each.clients.keep_top(clients_kept);
  }
  slow.shrink_to_fit();
}

void Activity::advance(Instant now) {
  uptime_ = std::max(uptime_, now - start_);
  const Tier& finest = tiers_.front();
  if (finest.open.number == uptime_ / finest.width) return;
  for (std::size_t i = 1; i < tiers_.size(); ++i) tiers_[i].open.merge(finest.open, slow_kept);
  for (Tier& tier : tiers_) {
    const std::int64_t number = uptime_ / tier.width;
    if (tier.open.number == number) continue;
    tier.open.shrink();
    tier.closed.push_back(std::exchange(tier.open, Interval{number}));
    while (!tier.closed.empty() && tier.closed.front().number < number - tier.kept) {
      tier.closed.pop_front();
    }
  }
}

void Activity::add(Access access, std::string_view key, std::string_view client,
                   HeavyHitters::Amount amount) {
  OfAccess& of = tiers_.front().open.accesses[static_cast<std::size_t>(access)];
  of.total = {of.total.count + amount.count, of.total.bytes + amount.bytes};
  of.keys.add(key.substr(0, observed_key_bytes_max), client, amount);
  of.prefixes.add(prefix_of(key.substr(0, prefix_bytes_max), prefix_depth_), client, amount);
  of.clients.add(client, {}, amount);
}

void Activity::add_stages(Access access, std::uint64_t requests, const StageTimes& times) {
  OfAccess& of = tiers_.front().open.accesses[static_cast<std::size_t>(access)];
  of.requests += requests;
  std::ranges::transform(of.stages, times, of.stages.begin(), std::plus());
}

void Activity::add_slow(const v1::RequestSummary& request) {
  Interval& open = tiers_.front().open;
  ++open.slow_count;
  keep_slowest(open.slow, request, slow_kept);
}

void Activity::describe(Duration window, v1::ActivityResponse& out) const {
  window = std::min({window, uptime_, activity_window_max});
  const Tier& tier = *std::ranges::find_if(
      tiers_, [window](const Tier& each) { return window <= each.width * each.kept; });
  const std::int64_t first = (uptime_ - window) / tier.width;
  out.set_seconds(std::chrono::duration<double>(uptime_ - first * tier.width).count());
  out.set_interval_seconds(static_cast<std::uint64_t>(tier.width / std::chrono::seconds(1)));
  const HeavyHitters roomy(4 * names_shown);
  Interval sum;
  sum.accesses.fill({.keys = roomy, .prefixes = roomy, .clients = roomy});
  const auto include = [&](const Interval& interval) {
    if (interval.number < first) return;
    sum.merge(interval, slow_shown);
    v1::ActivityInterval& shown = *out.add_intervals();
    const Duration age = uptime_ - interval.number * tier.width;
    shown.set_start_age_seconds(static_cast<std::uint64_t>(age / std::chrono::seconds(1)));
    for (std::size_t i = 0; i < access_kinds; ++i) {
      add_traffic(static_cast<Access>(i), interval.accesses[i].prefixes, *shown.mutable_prefixes());
    }
  };
  std::ranges::for_each(tier.closed, include);
  Interval open = tier.open;
  if (&tier != &tiers_.front()) open.merge(tiers_.front().open, slow_shown);
  include(open);
  for (std::size_t i = 0; i < access_kinds; ++i) {
    OfAccess& of = sum.accesses[i];
    v1::AccessTotal& total = *out.add_totals();
    total.set_access(kind_of(static_cast<Access>(i)));
    total.set_count(of.total.count);
    total.set_bytes(of.total.bytes);
    total.set_requests(of.requests);
    add_times(of.stages, *total.mutable_stages());
    for (const auto& [names, into] : {std::pair(&of.keys, out.mutable_keys()),
                                      {&of.prefixes, out.mutable_prefixes()},
                                      {&of.clients, out.mutable_clients()}}) {
      names->keep_top(names_shown);
      add_traffic(static_cast<Access>(i), *names, *into);
    }
  }
  out.set_slow_count(sum.slow_count);
  std::ranges::sort(sum.slow, std::greater(), &v1::RequestSummary::nanos);
  out.mutable_slow()->Add(sum.slow.begin(), sum.slow.end());
}

}  // namespace aspen::observability
