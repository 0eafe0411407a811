#include "node/actors/runtime/detail/mailbox.h"

namespace aspen::actor {

Mailbox::Mailbox() noexcept {
  const bool at_rest = arrivals_.try_rest();
  ASPEN_ASSERT(at_rest);
}

bool Mailbox::admit_local() noexcept {
  const std::uint32_t own = private_depth_.load(std::memory_order_relaxed);
  const std::uint32_t most = admitted_max_.load(std::memory_order_relaxed);
  if (own + remote_depth_.load(std::memory_order_relaxed) >= most) return false;
  private_depth_.store(own + 1, std::memory_order_relaxed);
  if (shown_depth_.load(std::memory_order_relaxed) <= own) {
    shown_depth_.store(own + 1, std::memory_order_relaxed);
  }
  return true;
}

bool Mailbox::admit_remote() noexcept {
  const std::uint32_t remote = remote_depth_.fetch_add(1);
  const std::uint32_t most = admitted_max_.load(std::memory_order_relaxed);
  if (remote + shown_depth_.load(std::memory_order_relaxed) < most) return true;
  // During a drain both counters hold the drained ones: full may be seen too early, never too late.
  if (remote + private_depth_.load(std::memory_order_relaxed) < most) return true;
  forgo_remote();
  return false;
}

void Mailbox::append(Letter& letter) noexcept {
  const auto list = static_cast<std::size_t>(letter.order);
  ASPEN_ASSERT(list < orders);
  Letter* const newest = newest_[list];
  if (newest == nullptr) {
    letter.next.store(&letter, std::memory_order_relaxed);
    occupied_ = static_cast<std::uint8_t>(occupied_ | (1u << list));
  } else {
    letter.next.store(newest->next.load(std::memory_order_relaxed), std::memory_order_relaxed);
    newest->next.store(&letter, std::memory_order_relaxed);
  }
  newest_[list] = &letter;
}

void Mailbox::push_local(Letter& letter) noexcept {
  // What has arrived may be the cause of this letter. A producer between its two writes is waited
  // for: it is a few instructions away.
  while (arrivals_.arrived() && !drain()) {
  }
  append(letter);
}

bool Mailbox::push_remote(Letter& letter) noexcept {
  return arrivals_.push(letter) == ArrivalList<Letter>::Found::at_rest;
}

bool Mailbox::drain() noexcept {
  show_depth();
  Letter* letter = arrivals_.take();
  if (letter == nullptr) return false;
  std::uint32_t counted = 0;
  while (letter != nullptr) {
    Letter* const next = letter->next.load(std::memory_order_relaxed);
    counted += letter->counted;
    append(*letter);
    letter = next;
  }
  private_depth_.store(private_depth_.load(std::memory_order_relaxed) + counted,
                       std::memory_order_relaxed);
  show_depth();
  const std::uint32_t remote = remote_depth_.fetch_sub(counted, std::memory_order_release);
  ASPEN_ASSERT(remote >= counted);
  return true;
}

Letter* Mailbox::pop(Order last) noexcept {
  const auto served = (1u << (static_cast<unsigned>(last) + 1)) - 1;
  const unsigned candidates = occupied_ & served;
  if (candidates == 0) return nullptr;
  const auto list = static_cast<std::size_t>(std::countr_zero(candidates));
  ASPEN_ASSERT(newest_[list] != nullptr);
  return take_after(list, *newest_[list]);
}

Letter* Mailbox::take_after(std::size_t list, Letter& before) noexcept {
  Letter* const taken = before.next.load(std::memory_order_relaxed);
  ASPEN_ASSERT(taken != nullptr);
  if (taken == &before) {
    newest_[list] = nullptr;
    occupied_ = static_cast<std::uint8_t>(occupied_ & ~(1u << list));
  } else {
    before.next.store(taken->next.load(std::memory_order_relaxed), std::memory_order_relaxed);
    if (taken == newest_[list]) newest_[list] = &before;
  }
  if (taken->counted != 0) {
    const std::uint32_t own = private_depth_.load(std::memory_order_relaxed);
    ASPEN_ASSERT(own > 0);
    private_depth_.store(own - 1, std::memory_order_relaxed);
  }
  return taken;
}

Letter* Mailbox::pop_oldest_of_lowest() noexcept {
  // Two senders, one here and one on another thread, may have taken the last room of a mailbox that
  // refuses the newest: it keeps both.
  if (admitted_max_.load(std::memory_order_relaxed) == capacity()) return nullptr;
  for (std::size_t list = orders; list-- > static_cast<std::size_t>(Order::urgent);) {
    Letter* before = newest_[list];
    if (before == nullptr) continue;
    do {
      Letter* const letter = before->next.load(std::memory_order_relaxed);
      if (letter->counted != 0) return take_after(list, *before);
      before = letter;
    } while (before != newest_[list]);
  }
  return nullptr;
}

bool Mailbox::has(Order last) const noexcept {
  return (occupied_ & ((1u << (static_cast<unsigned>(last) + 1)) - 1)) != 0;
}

bool Mailbox::try_rest() noexcept {
  // Without the right to rest either the arrivals are at rest, or a producer is about to submit the
  // actor, and then its turn finds them.
  if (!submitted_) return true;
  if (!arrivals_.try_rest()) return false;
  submitted_ = false;
  return true;
}

}  // namespace aspen::actor
