#include "node/replica/state/freshness.h"

#include "node/base/assert.h"

namespace aspen::replica {

namespace {
constexpr Duration ask_interval = std::chrono::seconds(1);
}  // namespace

void Freshness::start(Index applied) noexcept {
  open_.reset();
  as_of_.reset();
  first_answer_.reset();
  if (applied < memory_.applied) memory_ = Memory{};
  memory_.applied = applied;
}

bool Freshness::due(Instant now) const noexcept {
  return !open_ && (!as_of_ || now - *as_of_ >= ask_interval);
}

std::uint64_t Freshness::ask(Instant now) noexcept {
  ASPEN_ASSERT(due(now));
  open_ = Question{++asked_, now, std::nullopt};
  return asked_;
}

void Freshness::refused(std::uint64_t question) noexcept {
  if (open_ && open_->number == question) open_.reset();
}

void Freshness::granted(std::uint64_t question, Index committed) noexcept {
  if (!open_ || open_->number != question) return;
  ASPEN_ASSERT(!open_->committed.has_value());
  open_->committed = committed;
  applied(memory_.applied);
}

void Freshness::answers_at(Index index) noexcept {
  if (!first_answer_ || index < *first_answer_) first_answer_ = index;
  applied(memory_.applied);
}

void Freshness::applied(Index index) noexcept {
  ASPEN_ASSERT(memory_.applied <= index);
  memory_.applied = index;
  if (first_answer_ && *first_answer_ <= index) memory_.caught_up = true;
  if (!open_ || !open_->committed || index < *open_->committed) return;
  as_of_ = open_->asked;
  open_.reset();
  memory_.caught_up = true;
}

Index Freshness::awaited() const noexcept {
  return open_ ? open_->committed.value_or(Index()) : Index();
}

}  // namespace aspen::replica
