#include "node/replica/state/lease_clock.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/replica/mutants.h"

namespace aspen::replica {

namespace {

constexpr std::uint64_t silence_ms_max = 10'000;
constexpr Duration proposal_lost_after = std::chrono::seconds(1);

}  // namespace

void LeaseClock::look(Instant now, bool has_leader) noexcept {
  const Duration passed = std::min(now, runs_until_) - looked_at_;
  const bool first = looked_at_ == Instant();
  looked_at_ = now;
  if (!first && has_leader && !news_.paused) time_ += std::clamp(passed, Duration(0), look_max);
  if (settled_ && others_write_) {
    rests_until_ = now + std::min(rests_per_end * (now - *settled_), rest_max);
  }
  settled_.reset();
}

// Liveness: each applied entry lets stall_max_ pass, so leases expire however slow the disks are.
void LeaseClock::check_progress(Instant now, Index last) noexcept {
  const bool advanced = std::exchange(progress_index_, applied_) != applied_;
  if (advanced || applied_ >= last) progress_at_ = now;
  runs_until_ = std::min(progress_at_ + stall_max_, leader_heard_at_ + stall_max_ / 2);
}

bool LeaseClock::rules() const noexcept {
  if (!leads_from_) return false;
  return applied_ >= *leads_from_ || mutant_active(Mutant::lease_clock_rules_too_early);
}

void LeaseClock::applied(Index applied, const LeaseNews& news) noexcept {
  ASPEN_ASSERT(applied >= applied_);
  // What a ruling leader applies it said itself, a moment ago.
  if (news.paused || (!rules() && news.commands != news_.commands)) {
    const Duration said = std::chrono::milliseconds(news.clock_ms);
    time_ = mutant_active(Mutant::lease_clock_never_earlier) ? std::max(time_, said) : said;
    // What has passed since the last look is part of that, and must not be counted twice.
    looked_at_ = Instant();
  }
  applied_ = applied;
  news_ = news;
  if (!proposed_at_ || news.clock_ms < proposed_ms_) return;
  settled_ = std::exchange(proposed_at_, {});
  const std::uint64_t others = applied.value - news.commands;
  others_write_ = others != std::exchange(others_, others);
}

bool LeaseClock::due(Instant now) const noexcept {
  if (!rules() || !news_.first_end_ms || mutant_active(Mutant::lease_ends_not_heard)) return false;
  if (proposed_at_ && mutant_active(Mutant::lease_end_proposed_once)) return false;
  if (proposed_at_ && now - *proposed_at_ < proposal_lost_after) return false;
  if (*news_.first_end_ms <= ms()) return now >= rests_until_;
  return ms() >= news_.clock_ms + silence_ms_max;
}

void LeaseClock::proposed(Instant now) noexcept {
  proposed_at_ = now;
  proposed_ms_ = ms();
}

}  // namespace aspen::replica
