#include "node/replica/state/role_metrics.h"

#include <utility>

#include "node/base/limits.h"
#include "node/base/printable.h"

namespace aspen::replica {

void RoleMetrics::update(const kv::AuthState& state) {
  if (state.policy->settings().version() != version_) follow(*state.policy);
  for (const auto& [id, gauges] : roles_) {
    const auto found = state.usage.find(id);
    const auth::Usage used = found == state.usage.end() ? auth::Usage() : found->second;
    gauges.bytes.set(static_cast<double>(used.bytes));
    gauges.keys.set(static_cast<double>(used.keys));
    gauges.leases.set(static_cast<double>(used.leases));
  }
}

void RoleMetrics::follow(const auth::Policy& policy) {
  version_ = policy.settings().version();
  forget_series();
  for (const auth::Role* role : policy.roles()) {
    const auth::Limits& allowed = role->limits;
    if (roles_.size() == limits::principals_measured_max) return;
    if (!allowed.has_quota() && allowed.leases == 0) continue;
    const std::string name = printable(role->name);
    roles_.emplace(role->id, Gauges{add_series(name, "bytes", allowed.bytes),
                                    add_series(name, "keys", allowed.keys),
                                    add_series(name, "leases", allowed.leases)});
  }
}

Gauge& RoleMetrics::add_series(const std::string& role, const char* resource, std::uint64_t limit) {
  const std::vector<std::pair<std::string, std::string>> labels{{"role", role},
                                                                {"resource", resource}};
  if (limit > 0) {
    series_.push_back({"aspen_role_limit", "A role's limit of bytes, keys or leases.", labels});
    telemetry_.gauge(series_.back()).set(static_cast<double>(limit));
  }
  series_.push_back({"aspen_role_usage", "What counts against a role's limit.", labels});
  return telemetry_.gauge(series_.back());
}

void RoleMetrics::forget_series() {
  roles_.clear();
  for (const MetricSpec& spec : std::exchange(series_, {})) telemetry_.forget(spec);
}

}  // namespace aspen::replica
