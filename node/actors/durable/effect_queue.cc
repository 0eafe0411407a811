#include "node/actors/durable/effect_queue.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/actors/durable/mutants.h"

namespace aspen::durable {

namespace {

constexpr Duration rejection_pause = std::chrono::milliseconds(250);
constexpr int grace_timeouts_max = 15;

bool is_rejection(Code code) {
  return (code == Code::overloaded || code == Code::deadline_before_send ||
          code == Code::cancelled) &&
         !mutant_active(Mutant::rejection_counts);
}

std::size_t count_of(const std::map<std::string, std::size_t>& counts, const std::string& key) {
  const auto found = counts.find(key);
  return found == counts.end() ? 0 : found->second;
}

void count_down(std::map<std::string, std::size_t>& counts, const std::string& key) {
  if (--counts.at(key) == 0) counts.erase(key);
}

}  // namespace

EffectQueue::~EffectQueue() {
  while (!attempts_.empty()) static_cast<void>(remove(attempts_.begin()->first));
}

void EffectQueue::push(Delivery effect) {
  ++waiting_of_[effect.mail.to];
  waiting_.push_back(std::move(effect));
}

std::optional<Delivery> EffectQueue::pop(Instant now) {
  if (attempts_.size() >= options_.concurrency) return std::nullopt;
  // After a rejection, the window grows by one with each answer, and with each pause.
  if (window_ && attempts_.size() >= *window_) {
    if (now < resume_at_) return std::nullopt;
    window_ = attempts_.size() + 1;
    resume_at_ = now + rejection_pause;
  }
  for (auto at = waiting_.begin(); at != waiting_.end(); ++at) {
    if (2 * count_of(attempts_of_, at->mail.to) >= options_.concurrency) continue;
    count_down(waiting_of_, at->mail.to);
    Delivery effect = std::move(*at);
    waiting_.erase(at);
    return effect;
  }
  return std::nullopt;
}

void EffectQueue::reserve(std::uint64_t attempt, Delivery effect, const EffectOptions& options) {
  options_ = options;
  ++attempts_of_[effect.mail.to];
  attempts_.emplace(attempt, Attempt{std::move(effect)});
}

Delivery* EffectQueue::find(std::uint64_t attempt) {
  const auto found = attempts_.find(attempt);
  return found == attempts_.end() ? nullptr : &found->second.effect;
}

void EffectQueue::sent(std::uint64_t attempt, const AttemptToken& token, Instant now) {
  attempts_.at(attempt).token = token;
  if (mutant_active(Mutant::queue_time_counts)) {
    attempts_.at(attempt).deadline = now + options_.timeout;
  }
}

void EffectQueue::queued(std::uint64_t attempt, actor::Responder<void>&& watcher) {
  attempts_.at(attempt).watchers.push_back(std::move(watcher));
}

void EffectQueue::started(std::uint64_t attempt, Instant now) {
  attempts_.at(attempt).started = now;
  attempts_.at(attempt).deadline = now + options_.timeout;
}

std::optional<Delivery> EffectQueue::answered(std::uint64_t attempt, Code code, Instant now) {
  const Attempt& own = attempts_.at(attempt);
  const bool probe = code == Code::cancelled && own.token->cancelled();
  if (!own.started && (probe || is_rejection(code))) {
    ++waiting_of_[waiting_.emplace_front(remove(attempt).effect).mail.to];
    if (!probe) window_ = attempts_.size();
    resume_at_ = now + rejection_pause;
    return std::nullopt;
  }
  if (window_) ++*window_;
  if (now <= (own.started ? *own.started + options_.timeout : own.deadline)) {
    answered_in_time_ = std::max(answered_in_time_, attempt);
    grace_ = {};
  }
  // Later attempts may have waited behind this one in a queue of the actor's own.
  for (auto at = attempts_.upper_bound(attempt); at != attempts_.end(); ++at) {
    at->second.deadline = std::max(at->second.deadline, now + options_.timeout);
  }
  return remove(attempt).effect;
}

void EffectQueue::succeeded_late() {
  grace_ = std::min(2 * grace_ + options_.timeout, grace_timeouts_max * options_.timeout);
}

std::vector<Delivery> EffectQueue::expired(Instant now) {
  std::vector<Delivery> effects;
  for (auto at = attempts_.begin(); at != attempts_.end();) {
    const auto& [number, attempt] = *at++;
    if (now < attempt.deadline) continue;
    const bool last = attempt.effect.mail.failures.value_or(0) + 1 >= options_.retry.attempts;
    if (!last && number > answered_in_time_ && !mutant_active(Mutant::unlimited_retries)) {
      if (now < std::max(retry_at_, attempt.deadline + grace_)) continue;
      retry_at_ = now + options_.timeout;
    }
    effects.push_back(remove(number).effect);
  }
  return effects;
}

EffectQueue::Removed EffectQueue::remove(std::uint64_t attempt) {
  Attempt over = std::move(attempts_.extract(attempt).mapped());
  if (over.token) over.token->cancel();
  for (actor::Responder<void>& watcher : over.watchers) watcher.reply();
  count_down(attempts_of_, over.effect.mail.to);
  return {std::move(over.effect), over.token ? attempt : 0, options_.timeout};
}

std::vector<EffectQueue::Removed> EffectQueue::remove_if(const Filter& matches) {
  std::vector<Removed> removed;
  for (auto at = attempts_.begin(); at != attempts_.end();) {
    const auto& [number, attempt] = *at++;
    if (matches(attempt.effect, attempt.deadline != Instant::never()))
      removed.push_back(remove(number));
  }
  waiting_.remove_if([&](Delivery& effect) {
    if (!matches(effect, false)) return false;
    count_down(waiting_of_, effect.mail.to);
    removed.push_back({std::move(effect)});
    return true;
  });
  return removed;
}

std::size_t EffectQueue::waiting(const std::string& entity) const {
  return count_of(waiting_of_, entity);
}

}  // namespace aspen::durable
