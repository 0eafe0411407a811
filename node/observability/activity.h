// The traffic of the last day: the last minute in intervals of 5 s, the last hour in minutes, and
// the day in hours. An interval that has ended keeps only its busiest names and slowest requests.
//
// A value without a clock; time passes when it is used. Bound: less than 4 MiB.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string_view>
#include <vector>

#include "aspen/v1/diagnostics.pb.h"
#include "node/base/time.h"
#include "node/observability/heavy_hitters.h"
#include "node/observability/request_observer.h"

namespace aspen::observability {

inline constexpr Duration activity_window_max = std::chrono::hours(24);

[[nodiscard]] constexpr v1::AccessKind kind_of(Access access) noexcept {
  return static_cast<v1::AccessKind>(static_cast<int>(access) + v1::ACCESS_KIND_WRITE);
}

[[nodiscard]] constexpr const char* name_of(v1::AccessKind kind) noexcept {
  constexpr std::array<const char*, access_kinds + 1> names{"other", "write", "read", "list",
                                                            "watch"};
  const auto index = static_cast<std::size_t>(kind);
  return names[index < names.size() ? index : 0];
}

class Activity {
 public:
  Activity(Instant start, std::size_t prefix_depth) : start_(start), prefix_depth_(prefix_depth) {}

  // Call it before the others.
  void advance(Instant now);
  void add(Access access, std::string_view key, std::string_view client,
           HeavyHitters::Amount amount);
  // `times` is the sum over the requests.
  void add_stages(Access access, std::uint64_t requests, const StageTimes& times);
  void add_slow(const v1::RequestSummary& request);

  // Sets all but the lagging watches and the age of the compaction.
  void describe(Duration window, v1::ActivityResponse& out) const;

 private:
  struct OfAccess {
    HeavyHitters::Amount total{};
    std::uint64_t requests = 0;
    StageTimes stages{};
    HeavyHitters keys;
    HeavyHitters prefixes;
    HeavyHitters clients;
  };
  struct Interval {
    std::int64_t number = 0;  // of its tier, since the start
    std::array<OfAccess, access_kinds> accesses{};
    std::uint64_t slow_count = 0;
    std::vector<v1::RequestSummary> slow{};

    void merge(const Interval& other, std::size_t slow_max);
    void shrink();
  };
  struct Tier {
    Duration width;
    std::int64_t kept;
    Interval open{};  // without the open interval of the finest tier
    std::deque<Interval> closed{};
  };

  const Instant start_;
  const std::size_t prefix_depth_;
  Duration uptime_{};
  std::array<Tier, 3> tiers_{
      {{std::chrono::seconds(5), 12}, {std::chrono::minutes(1), 60}, {std::chrono::hours(1), 24}}};
};

}  // namespace aspen::observability
