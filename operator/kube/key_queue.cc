#include "operator/kube/key_queue.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/base/backoff.h"

namespace aspen::kube {
namespace {

constexpr BackoffOptions retry_backoff{std::chrono::milliseconds(5), std::chrono::seconds(120)};
constexpr TokenBucket::Rate retry_rate{10, 100};

}  // namespace

KeyQueue::KeyQueue(Prng prng) : prng_(prng), retries_(retry_rate) {}

void KeyQueue::add(const NamespacedName& key, Instant now, Priority priority) {
  const Place place{urgent_.contains(key) ? Priority::urgent : priority, ++arrivals_};
  const auto [dirty, added] = dirty_.emplace(key, Dirty{place, now});
  if (!added && dirty->second.place.priority >= place.priority) return;
  queue_.erase(std::exchange(dirty->second.place, place));
  if (!processing_.contains(key)) queue_.emplace(place, key);
  ASPEN_ASSERT(queue_.size() <= dirty_.size());
}

void KeyQueue::add_at(const NamespacedName& key, Instant at, Instant now) {
  if (at <= now) return add(key, now);
  const auto [waits, added] = waiting_.emplace(key, at);
  if (!added) {
    if (waits->second <= at) return;
    due_.erase({waits->second, key});
    waits->second = at;
  }
  due_.emplace(at, key);
  ASPEN_ASSERT(due_.size() == waiting_.size());
}

Duration KeyQueue::add_after_failure(const NamespacedName& key, Instant now, Duration at_least) {
  const Duration wait = retry_backoff.draw(failures_[key]++, prng_);
  const Duration longest = std::max({wait, at_least, retries_.reserve(now)});
  add_at(key, now + longest, now);
  return longest;
}

std::size_t KeyQueue::failures(const NamespacedName& key) const {
  const auto found = failures_.find(key);
  return found == failures_.end() ? 0 : found->second;
}

void KeyQueue::move_due(Instant now) {
  while (!due_.empty() && due_.begin()->first <= now) {
    const auto [at, key] = *due_.begin();
    due_.erase(due_.begin());
    const auto erased = waiting_.erase(key);
    ASPEN_ASSERT(erased == 1);
    add(key, now);
  }
}

std::optional<KeyQueue::Turn> KeyQueue::try_take(Instant now) {
  move_due(now);
  if (queue_.empty()) return std::nullopt;
  const NamespacedName key = queue_.begin()->second;
  if (queue_.begin()->first.priority == Priority::urgent) urgent_.insert(key);
  queue_.erase(queue_.begin());
  const auto dirty = dirty_.find(key);
  ASPEN_ASSERT(dirty != dirty_.end());
  const Duration waited = std::max(Duration{0}, now - dirty->second.since);
  dirty_.erase(dirty);
  const bool began = processing_.insert(key).second;
  ASPEN_ASSERT(began);
  return Turn{key, waited};
}

void KeyQueue::done(const NamespacedName& key, Instant now) {
  const auto ended = processing_.erase(key);
  ASPEN_ASSERT(ended == 1);
  const auto dirty = dirty_.find(key);
  if (dirty == dirty_.end()) return;
  dirty->second = {{dirty->second.place.priority, ++arrivals_}, now};
  queue_.emplace(dirty->second.place, key);
}

Instant KeyQueue::next_due() const noexcept {
  return due_.empty() ? Instant::never() : due_.begin()->first;
}

void KeyQueue::invariants() const {
  ASPEN_ASSERT(due_.size() == waiting_.size());
  for (const auto& [place, key] : queue_) {
    ASPEN_ASSERT(dirty_.contains(key));
    ASPEN_ASSERT(!processing_.contains(key));
  }
  for (const auto& [key, dirty] : dirty_) {
    ASPEN_ASSERT(queue_.contains(dirty.place) != processing_.contains(key));
  }
}

}  // namespace aspen::kube
