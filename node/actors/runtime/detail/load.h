// What is measured of one actor while somebody looks at the System (System::observe).
//
// Owner: its cell. Thread: written on the home worker, read by any.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "node/actors/runtime/detail/mailbox.h"
#include "node/base/time.h"

namespace aspen::actor {

class Load {
 public:
  // How far back at() can ask for the longest turn.
  static constexpr std::int64_t seconds_remembered = 15;

  struct Figures {
    Duration busy{};    // in its turns, all together
    Duration turn{};    // the present one so far
    Duration behind{};  // since it rested last: no message has waited for longer
    Duration longest_turn{};
  };

  // `kinds`: of messages, by their index in the protocol; one more is for answers.
  explicit Load(std::size_t kinds) : handled_(kinds + 1) {}

  // What is older than `observed_since` was not measured to its end.
  void begin_turn(Instant now, Instant observed_since) noexcept;
  void end_turn(Instant now) noexcept;
  void rest() noexcept { busy_since_.set(none); }
  void count(std::size_t kind) noexcept { handled_[std::min(kind, handled_.size() - 1)].add(); }

  // `longest_turn` is that of the last `recent`, or up to a second more.
  [[nodiscard]] Figures at(Instant now, Instant observed_since, Duration recent) const noexcept;
  [[nodiscard]] const std::vector<Tally>& handled() const noexcept { return handled_; }

 private:
  static constexpr std::uint64_t none = 0;
  // The longest turn that ended in one second of the clock.
  struct Second {
    Tally number;
    Tally longest_ns;
  };

  Tally busy_ns_;
  Tally turn_since_;  // instants are kept one higher, so that none is 0
  Tally busy_since_;
  std::array<Second, seconds_remembered + 1> seconds_;
  std::vector<Tally> handled_;
};

}  // namespace aspen::actor
