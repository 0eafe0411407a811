#include "node/replica/log/disk_comparison.h"

#include <algorithm>

#include "node/base/assert.h"

namespace aspen::replica {

void DiskComparison::begin(Index last, raft::IoId io, Instant now) noexcept {
  ASPEN_ASSERT(last.value > 0);
  ASPEN_ASSERT(io.value > 0);
  advance(now);
  const bool due = last_ == Verdict::none || now - settled_ >= tuning_.every;
  if (!followed_ && due) followed_ = Followed{last, io, now, std::nullopt};
}

std::optional<Index> DiskComparison::awaited() const noexcept {
  if (!followed_ || followed_->others) return std::nullopt;
  return followed_->last;
}

void DiskComparison::others_hold(Instant now) noexcept {
  ASPEN_ASSERT(followed_.has_value());
  ASPEN_ASSERT(!followed_->others.has_value());
  advance(now);
  followed_->others = now - followed_->begun;
}

void DiskComparison::own_disk_holds(raft::IoId io, Instant now) noexcept {
  advance(now);
  if (!followed_ || io < followed_->io) return;
  const Duration own = now - followed_->begun;
  const bool slow = followed_->others && is_slow(own, *followed_->others);
  if (slow) times_ = {own, *followed_->others};
  settle(slow ? Verdict::slow : Verdict::well, now);
  ASPEN_ASSERT(!followed_.has_value());
}

void DiskComparison::settle(Verdict verdict, Instant now) noexcept {
  ASPEN_ASSERT(followed_.has_value());
  ASPEN_ASSERT(verdict != Verdict::none);
  followed_.reset();
  last_ = verdict;
  settled_ = now;
}

void DiskComparison::forget() noexcept {
  followed_.reset();
  last_ = Verdict::none;
  slow_for_ = {};
}

void DiskComparison::handed_over(Instant now) noexcept {
  advance(now);
  forget();
  calm_until_ = now + tuning_.calm;
}

std::optional<DiskTimes> DiskComparison::too_slow(Instant now) const noexcept {
  if (slow_for_ < tuning_.hand_over_after || in_force(now) != Verdict::slow) return std::nullopt;
  if (!followed_ || !followed_->others) return times_;
  const DiskTimes open{now - followed_->begun, *followed_->others};
  return is_slow(open.own, open.others) ? open : times_;
}

std::optional<DiskTimes> DiskComparison::hung(Instant now, Duration timeout) const noexcept {
  if (!followed_ || !followed_->others || followed_->overdue < timeout) return std::nullopt;
  const DiskTimes open{now - followed_->begun, *followed_->others};
  return is_slow(open.own, open.others) ? std::optional(open) : std::nullopt;
}

void DiskComparison::advance(Instant now) noexcept {
  ASPEN_ASSERT(seen_ <= now);
  const Duration passed = std::min(now - seen_, tuning_.step_max);
  const Verdict verdict = in_force(now);
  seen_ = now;
  if (followed_ && followed_->others) followed_->overdue += passed;
  if (verdict == Verdict::slow) {
    slow_for_ = std::min(slow_for_ + passed, tuning_.hand_over_after);
  } else if (verdict == Verdict::well) {
    slow_for_ = std::max(slow_for_ - tuning_.well_counts * passed, Duration{});
  } else if (!followed_ && now - settled_ > tuning_.idle_max) {
    slow_for_ = {};
  }
  ASPEN_ASSERT(slow_for_ >= Duration{});
}

// An open write is slow as soon as it cannot be well any more. Before that, the one before counts.
DiskComparison::Verdict DiskComparison::in_force(Instant now) const noexcept {
  if (followed_ && followed_->others && is_slow(now - followed_->begun, *followed_->others)) {
    return Verdict::slow;
  }
  return now - settled_ <= tuning_.verdict_stands ? last_ : Verdict::none;
}

bool DiskComparison::is_slow(Duration own, Duration others) const noexcept {
  ASPEN_ASSERT(tuning_.ratio > 1);
  return own >= tuning_.least && own >= tuning_.ratio * others;
}

}  // namespace aspen::replica
