#include "node/observability/heavy_hitters.h"

#include <algorithm>
#include <functional>

#include "node/base/assert.h"

namespace aspen::observability {
namespace {

void vote(HeavyHitters::Entry& entry, std::string_view client, std::uint64_t votes) {
  if (entry.client == client) {
    entry.client_lead += votes;
  } else if (entry.client_lead >= votes) {
    entry.client_lead -= votes;
  } else {
    entry.client = client;
    entry.client_lead = votes - entry.client_lead;
  }
}

void add_amount(HeavyHitters::Entry& entry, HeavyHitters::Amount amount) {
  entry.count += amount.count;
  entry.bytes += amount.bytes;
  entry.score += traffic_cost(amount.count, amount.bytes);
}

}  // namespace

HeavyHitters::Entry& HeavyHitters::find_or_add(std::string_view name) {
  const std::size_t hash = std::hash<std::string_view>()(name);
  for (std::size_t i = 0; i < hashes_.size(); ++i) {
    if (hashes_[i] == hash && entries_[i].name == name) return entries_[i];
  }
  if (entries_.size() >= capacity_) evict();
  ASPEN_ASSERT(entries_.size() < capacity_);
  hashes_.push_back(hash);
  return entries_.emplace_back(Entry{std::string(name), {}});
}

// Subtracts the median score from all, which frees at least half of the entries.
void HeavyHitters::evict() {
  std::vector<std::uint64_t> scores;
  scores.reserve(entries_.size());
  for (const Entry& entry : entries_) scores.push_back(entry.score);
  const auto median = scores.begin() + std::ssize(scores) / 2;
  std::ranges::nth_element(scores, median);
  std::size_t kept = 0;
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    if (entries_[i].score <= *median) continue;
    entries_[i].score -= *median;
    std::swap(entries_[kept], entries_[i]);
    hashes_[kept++] = hashes_[i];
  }
  entries_.resize(kept);
  hashes_.resize(kept);
}

void HeavyHitters::add(std::string_view name, std::string_view client, Amount amount) {
  Entry& entry = find_or_add(name);
  add_amount(entry, amount);
  vote(entry, client, traffic_cost(amount.count, amount.bytes));
}

void HeavyHitters::merge(const HeavyHitters& other) {
  for (const Entry& theirs : other.entries_) {
    Entry& entry = find_or_add(theirs.name);
    add_amount(entry, {theirs.count, theirs.bytes});
    vote(entry, theirs.client, theirs.client_lead);
  }
}

void HeavyHitters::keep_top(std::size_t count) {
  std::ranges::stable_sort(entries_, std::greater(), [](const Entry& entry) {
    return traffic_cost(entry.count, entry.bytes);
  });
  entries_.resize(std::min(count, entries_.size()));
  entries_.shrink_to_fit();
  hashes_ = std::vector<std::size_t>(entries_.size());
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    hashes_[i] = std::hash<std::string_view>()(entries_[i].name);
  }
}

}  // namespace aspen::observability
