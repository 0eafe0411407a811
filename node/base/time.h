// Time as values. An Instant is a point of a node's monotonic clock and means nothing to another
// process; a WallTime is a point of civil time, which may jump and only decides what is shown or
// what a leader writes into an entry. Nothing here reads a clock: port/clock.h does.
#pragma once

#include <chrono>
#include <compare>
#include <concepts>
#include <cstdint>
#include <type_traits>
#include <utility>

namespace aspen {

using Duration = std::chrono::nanoseconds;

// The parameter type of timeouts and delays. It clamps a duration of any unit to between zero and
// `limit`, where the conversion to Duration would overflow.
struct SaturatedDuration : Duration {
  static constexpr Duration limit = std::chrono::years(100);

  constexpr SaturatedDuration() noexcept : Duration(0) {}
  template <std::integral Rep, class Period>
  constexpr SaturatedDuration(std::chrono::duration<Rep, Period> length) noexcept : Duration(0) {
    constexpr auto longest = std::chrono::floor<std::chrono::duration<std::int64_t, Period>>(limit);
    if (length.count() <= 0) return;
    *this += std::cmp_greater(length.count(), longest.count()) ? limit : Duration(length);
  }
  // For wrappers such as std::atomic.
  template <class T>
  requires(!requires { typename T::period; } &&
           std::is_convertible_v<const T&, Duration>) constexpr SaturatedDuration(const T& length)
      : SaturatedDuration(Duration(length)) {}
};

[[nodiscard]] constexpr std::int64_t saturating_sum(std::int64_t a, std::int64_t b) noexcept {
  std::int64_t sum = 0;
  if (__builtin_add_overflow(a, b, &sum)) return b < 0 ? INT64_MIN : INT64_MAX;
  return sum;
}

// Nanoseconds of a monotonic clock whose start is arbitrary.
struct Instant {
  std::int64_t ns = 0;

  friend constexpr auto operator<=>(Instant, Instant) noexcept = default;
  friend constexpr bool operator==(Instant, Instant) noexcept = default;
  constexpr Instant& operator+=(Duration d) noexcept {
    ns = saturating_sum(ns, d.count());
    return *this;
  }
  constexpr Instant& operator-=(Duration d) noexcept {
    ns -= d.count();
    return *this;
  }
  // A deadline that is never reached.
  [[nodiscard]] static constexpr Instant never() noexcept { return Instant{INT64_MAX}; }
};

[[nodiscard]] constexpr Instant operator+(Instant at, Duration d) noexcept {
  return at += d;
}
[[nodiscard]] constexpr Instant operator-(Instant at, Duration d) noexcept {
  return at -= d;
}
[[nodiscard]] constexpr Duration operator-(Instant a, Instant b) noexcept {
  return Duration(a.ns - b.ns);
}

// Nanoseconds since the Unix epoch.
struct WallTime {
  std::int64_t ns = 0;

  constexpr operator std::chrono::sys_time<Duration>() const noexcept {
    return std::chrono::sys_time<Duration>(Duration(ns));
  }
  friend constexpr auto operator<=>(WallTime, WallTime) noexcept = default;
  friend constexpr bool operator==(WallTime, WallTime) noexcept = default;
};

[[nodiscard]] constexpr WallTime operator+(WallTime at, Duration d) noexcept {
  return WallTime{saturating_sum(at.ns, d.count())};
}
[[nodiscard]] constexpr Duration operator-(WallTime a, WallTime b) noexcept {
  return Duration(a.ns - b.ns);
}

}  // namespace aspen
