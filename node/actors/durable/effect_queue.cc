#include "node/actors/durable/effect_queue.h"

#include <utility>

namespace aspen::durable {

namespace {

std::size_t count_of(const std::map<std::string, std::size_t>& counts, const std::string& key) {
  const auto found = counts.find(key);
  return found == counts.end() ? 0 : found->second;
}

void count_down(std::map<std::string, std::size_t>& counts, const std::string& key) {
  if (--counts.at(key) == 0) counts.erase(key);
}

}  // namespace

void EffectQueue::push(Item item) {
  ++waiting_of_[item.effect.mail.to];
  waiting_.push_back(std::move(item));
}

std::optional<EffectQueue::Item> EffectQueue::pop() {
  if (running_.size() >= options_.concurrency) return std::nullopt;
  for (auto at = waiting_.begin(); at != waiting_.end(); ++at) {
    if (2 * count_of(running_of_, at->effect.mail.to) >= options_.concurrency) continue;
    count_down(waiting_of_, at->effect.mail.to);
    Item item = std::move(*at);
    waiting_.erase(at);
    return item;
  }
  return std::nullopt;
}

void EffectQueue::started(std::uint64_t attempt, Item item, const EffectOptions& options,
                          Instant now) {
  options_ = options;
  ++running_of_[item.effect.mail.to];
  running_[attempt] = {std::move(item), now};
}

std::optional<EffectQueue::Item> EffectQueue::answered(std::uint64_t attempt, Instant now) {
  for (auto at = running_.upper_bound(attempt); at != running_.end(); ++at) at->second.since = now;
  if (!running_.contains(attempt)) return std::nullopt;
  return finish(attempt);
}

std::optional<EffectQueue::Item> EffectQueue::expired(Instant now) {
  if (running_.empty() || now - running_.begin()->second.since < options_.timeout)
    return std::nullopt;
  return finish(running_.begin()->first);
}

EffectQueue::Item EffectQueue::finish(std::uint64_t attempt) {
  Item item = std::move(running_.extract(attempt).mapped().item);
  count_down(running_of_, item.effect.mail.to);
  return item;
}

std::size_t EffectQueue::waiting(const std::string& entity) const {
  return count_of(waiting_of_, entity);
}

}  // namespace aspen::durable
