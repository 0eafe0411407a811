#include "node/diagnosis/survey.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "node/observability/heavy_hitters.h"
#include "node/observability/stages.h"

namespace aspen::diagnosis {
namespace {

using TrafficList = google::protobuf::RepeatedPtrField<v1::Traffic>;

std::uint64_t cost_of(const v1::Traffic& traffic) {
  return observability::traffic_cost(traffic.count(), traffic.bytes());
}

// Adds up the entries of one name. Its client is the one that has most of the cost, if any.
void combine(TrafficList& list) {
  std::map<std::pair<int, std::string>, std::vector<v1::Traffic>> by_name;
  for (const v1::Traffic& each : list) by_name[{each.access(), each.name()}].push_back(each);
  list.Clear();
  for (const auto& [name, parts] : by_name) {
    v1::Traffic& sum = *list.Add();
    sum.set_access(parts.front().access());
    sum.set_name(name.second);
    std::map<std::string, std::uint64_t> clients;
    for (const v1::Traffic& part : parts) {
      sum.set_count(sum.count() + part.count());
      sum.set_bytes(sum.bytes() + part.bytes());
      clients[part.client()] += cost_of(part);
    }
    for (const auto& [client, cost] : clients) {
      if (cost > cost_of(sum) / 2) sum.set_client(client);
    }
  }
  std::stable_sort(list.begin(), list.end(),
                   [](const auto& a, const auto& b) { return cost_of(a) > cost_of(b); });
}

}  // namespace

std::string MemberSurvey::setting(std::string_view flag) const {
  if (!description) return "";
  const auto found = std::ranges::find(description->settings(), flag, &v1::Setting::name);
  return found == description->settings().end() ? "" : found->value();
}

std::optional<UnixSeconds> MemberSurvey::certificate_expiry() const {
  std::optional<UnixSeconds> first;
  for (const auto& [series, value] : metrics) {
    if (!series.starts_with("aspen_certificate_expiry_seconds") || value <= 0) continue;
    first = std::min(first.value_or(INT64_MAX), static_cast<UnixSeconds>(value));
  }
  return first;
}

bool Survey::inspected() const {
  return std::ranges::any_of(members,
                             [](const auto& each) { return each.description.has_value(); });
}

v1::AccessTotal total_of(const v1::ActivityResponse& activity, v1::AccessKind access) {
  v1::AccessTotal sum;
  sum.set_access(access);
  for (const v1::AccessTotal& each : activity.totals()) {
    if (each.access() != access) continue;
    sum.set_count(sum.count() + each.count());
    sum.set_bytes(sum.bytes() + each.bytes());
    sum.set_requests(sum.requests() + each.requests());
    observability::add_times(observability::times_of(each.stages()), *sum.mutable_stages());
  }
  return sum;
}

v1::ActivityResponse sum_activity(std::span<const v1::ActivityResponse> members) {
  v1::ActivityResponse sum;
  for (const v1::ActivityResponse& member : members) {
    const double seconds = std::max(sum.seconds(), member.seconds());
    const std::uint64_t interval = std::max(sum.interval_seconds(), member.interval_seconds());
    const std::uint64_t slow_count = sum.slow_count() + member.slow_count();
    const std::uint64_t compaction_age =
        std::min(&member == members.data() ? UINT64_MAX : sum.compaction_age_seconds(),
                 member.compaction_age_seconds());
    sum.MergeFrom(member);
    sum.set_seconds(seconds);
    sum.set_interval_seconds(interval);
    sum.set_slow_count(slow_count);
    sum.set_compaction_age_seconds(compaction_age);
  }
  for (TrafficList* list : {sum.mutable_keys(), sum.mutable_prefixes(), sum.mutable_clients()})
    combine(*list);
  std::ranges::stable_sort(*sum.mutable_slow(), std::greater(), &v1::RequestSummary::nanos);
  std::ranges::stable_sort(*sum.mutable_lagging_watches(), std::greater(),
                           [](const v1::LaggingWatch& watch) {
                             return std::pair(watch.stalled_seconds(), watch.lag_revisions());
                           });
  return sum;
}

// A member that is cut off lags by itself, so the best one counts.
std::optional<Survey::Standby> Survey::standby() const {
  std::optional<Standby> best = reported_standby;
  for (const MemberSurvey& member : members) {
    if (!member.has_leader || member.metrics.empty()) continue;
    const auto value = [&member](const char* name) { return value_of(member.metrics, name); };
    Standby own{ClusterRole::primary, value("aspen_standby_lag_seconds")};
    if (const double count = value("aspen_prefixes_restoring"); count > 0 && count < UINT32_MAX)
      own.restoring_prefixes = static_cast<std::uint64_t>(count);
    if (value("aspen_standby") > 0) own.role = ClusterRole::standby;
    if (value("aspen_standby_demoted") > 0) own.role = ClusterRole::demoted;
    if (value("aspen_standby_copying") > 0) own.role = ClusterRole::copying;
    const bool knows = member.metrics.contains("aspen_standby");
    if (!best ||
        (knows && (best->role == ClusterRole::primary || own.lag_seconds < best->lag_seconds)))
      best = own;
  }
  return best;
}

}  // namespace aspen::diagnosis
