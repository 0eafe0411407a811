// What each role with a quota or a lease limit uses, and may use.
//
// Owner: the Applier. Bound: limits::principals_measured_max roles, the first by name.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "node/kv/auth_state.h"
#include "node/port/telemetry.h"

namespace aspen::replica {

class RoleMetrics {
 public:
  explicit RoleMetrics(Telemetry& telemetry) : telemetry_(telemetry) {}
  ~RoleMetrics() { forget_series(); }
  RoleMetrics(const RoleMetrics&) = delete;
  RoleMetrics& operator=(const RoleMetrics&) = delete;

  void update(const kv::AuthState& state);

 private:
  struct Gauges {
    Gauge& bytes;
    Gauge& keys;
    Gauge& leases;
  };
  void follow(const auth::Policy& policy);
  [[nodiscard]] Gauge& add_series(const std::string& role, const char* resource,
                                  std::uint64_t limit);
  void forget_series();

  Telemetry& telemetry_;
  std::uint64_t version_ = 0;  // of the policy that the series are made for
  std::map<auth::RoleId, Gauges> roles_;
  std::vector<MetricSpec> series_;
};

}  // namespace aspen::replica
