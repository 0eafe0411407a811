// A timer delivers a message to the actor that made it (Context::after, every); the message has its
// priority and does not count against the mailbox's capacity. A cancelled timer's message is never
// handled, not even if it was in the mailbox already. A periodic timer keeps its rate without drift
// and has at most one message in the mailbox: what is missed is left out.
#pragma once

#include <utility>

#include "node/actors/runtime/detail/timer_queue.h"

namespace aspen::actor {

// A timer; destroying it cancels. It belongs to the actor that made it and is destroyed on that
// actor's thread, at the latest with the actor.
class [[nodiscard]] TimerHandle {
 public:
  TimerHandle() noexcept = default;
  TimerHandle(TimerQueue& queue, TimerId id) noexcept : queue_(&queue), id_(id) {}
  TimerHandle(TimerHandle&& other) noexcept
      : queue_(std::exchange(other.queue_, nullptr)), id_(other.id_) {}
  TimerHandle& operator=(TimerHandle&& other) noexcept {
    if (this != &other) {
      cancel();
      queue_ = std::exchange(other.queue_, nullptr);
      id_ = other.id_;
    }
    return *this;
  }
  ~TimerHandle() { cancel(); }

  void cancel() noexcept {
    if (TimerQueue* queue = std::exchange(queue_, nullptr)) queue->cancel(id_);
  }
  // Whether a message is still to come.
  [[nodiscard]] bool active() const noexcept { return queue_ != nullptr && queue_->exists(id_); }

 private:
  TimerQueue* queue_ = nullptr;
  TimerId id_;
};

}  // namespace aspen::actor
