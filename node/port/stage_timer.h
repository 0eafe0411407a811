// Where one request spends its time. Whoever takes the request over enters the next stage, so the
// times are complete also if the request times out on its way.
//
// Owner: the client's call. Thread: any; nothing blocks or allocates.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "node/base/time.h"

namespace aspen {

enum class RequestStage : std::uint8_t {
  queue,      // waits for admission, or for an actor
  disk,       // this member writes the entry to its log
  consensus,  // waits for a leader, a quorum or a read index
  apply,      // the state machine catches up with it, and executes a write
  read,       // reads the state
  send,       // the client takes the response
};
inline constexpr std::size_t request_stages = 6;
using StageTimes = std::array<Duration, request_stages>;

class StageTimer {
 public:
  explicit StageTimer(Instant start) noexcept : start_(start) {}

  void enter(RequestStage stage, Instant now) noexcept {
    const std::int64_t at = std::max<std::int64_t>((now - start_).count(), 0);
    const std::int64_t before =
        current_.exchange(at * slots + static_cast<std::int64_t>(stage), std::memory_order_relaxed);
    spent_[static_cast<std::size_t>(before % slots)].fetch_add(at - before / slots,
                                                               std::memory_order_relaxed);
  }

  // A stage can be entered with a time that was read a moment earlier, so a sum may be negative.
  [[nodiscard]] StageTimes finish(Instant now) noexcept {
    enter(RequestStage::send, now);
    StageTimes times{};
    for (std::size_t i = 0; i < request_stages; ++i) {
      times[i] = Duration(std::max<std::int64_t>(spent_[i].load(std::memory_order_relaxed), 0));
    }
    return times;
  }

 private:
  static constexpr std::int64_t slots = 8;

  const Instant start_;
  std::atomic<std::int64_t> current_{0};  // the stage, and when it was entered
  std::array<std::atomic<std::int64_t>, request_stages> spent_{};
};

// Expired if no client waits for the request.
using StageTimerRef = std::weak_ptr<StageTimer>;

inline void enter_stage(const StageTimerRef& timer, RequestStage stage, Instant now) noexcept {
  if (const auto held = timer.lock()) held->enter(stage, now);
}

}  // namespace aspen
