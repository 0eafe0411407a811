#include "node/replica/state/freshness.h"

#include "node/base/assert.h"

namespace aspen::replica {

namespace {
constexpr Duration ask_interval = std::chrono::seconds(1);
}  // namespace

void Freshness::start(Index applied, Index applied_before) noexcept {
  open_.reset();
  replaced_.reset();
  as_of_.reset();
  first_check_.reset();
  outdated_since_.reset();
  first_answer_.reset();
  if (applied < memory_.applied || applied < applied_before) memory_ = Memory{};
  memory_.applied = applied;
}

bool Freshness::due(Instant now, Term term) const noexcept {
  if (open_) return open_->committed && open_->term < term;
  return !as_of_ || now - *as_of_ >= ask_interval;
}

std::uint64_t Freshness::ask(Instant now, Term term) noexcept {
  ASPEN_ASSERT(due(now, term));
  if (open_ && (!replaced_ || open_->committed <= replaced_->committed)) replaced_ = open_;
  open_ = Question{++asked_, now, term, std::nullopt};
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
  finish_if_applied(replaced_);
  finish_if_applied(open_);
}

void Freshness::finish_if_applied(std::optional<Question>& question) noexcept {
  if (!question || !question->committed || memory_.applied < *question->committed) return;
  as_of_ = question->asked;
  outdated_since_.reset();
  question.reset();
  replaced_.reset();  // it is older, and as_of_ must not go back
  memory_.caught_up = true;
}

void Freshness::check_age(Instant now) noexcept {
  if (!first_check_) first_check_ = now;
  if (!outdated_since_ && now - as_of_.value_or(*first_check_) > age_max) outdated_since_ = now;
}

Duration Freshness::outdated_for(Instant now) const noexcept {
  return now - outdated_since_.value_or(now);
}

Index Freshness::awaited() const noexcept {
  return open_ ? open_->committed.value_or(Index()) : Index();
}

}  // namespace aspen::replica
