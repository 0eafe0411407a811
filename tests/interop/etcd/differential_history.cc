#include "tests/interop/etcd/differential_history.h"

#include <algorithm>
#include <set>

namespace aspen::interop {
namespace {

bool is_told(const etcdserverpb::WatchCreateRequest& watch, const std::string& key, bool deleted) {
  const int filter = deleted ? etcdserverpb::WatchCreateRequest::NODELETE
                             : etcdserverpb::WatchCreateRequest::NOPUT;
  const auto& filters = watch.filters();
  if (std::find(filters.begin(), filters.end(), filter) != filters.end()) return false;
  const std::string zero(1, '\0');
  const std::string& begin = watch.key().empty() ? zero : watch.key();
  if (watch.range_end().empty()) return key == begin;
  return key >= begin && (watch.range_end() == zero || key < watch.range_end());
}

}  // namespace

void History::add(const mvccpb::Event& event) {
  changes_.emplace_back(event.kv().mod_revision(), event.kv().key(),
                        event.type() == mvccpb::Event::DELETE);
}

void History::forget_before(std::int64_t revision) {
  const Change first{revision, "", false};
  while (!changes_.empty() && changes_.front() < first) changes_.pop_front();
}

std::int64_t History::last() const {
  return changes_.empty() ? 0 : std::get<0>(changes_.back());
}

std::size_t History::count(const etcdserverpb::WatchCreateRequest& watch,
                           std::int64_t revision) const {
  const auto told = [&](const Change& change) {
    return is_told(watch, std::get<1>(change), std::get<2>(change));
  };
  const auto from = std::partition_point(
      changes_.begin(), changes_.end(),
      [revision](const Change& change) { return std::get<0>(change) < revision; });
  return static_cast<std::size_t>(std::count_if(from, changes_.end(), told));
}

bool History::changes_a_key_twice(std::int64_t revision) const {
  std::set<std::string> keys;
  return std::ranges::any_of(changes_, [&](const Change& change) {
    return std::get<0>(change) == revision && !keys.insert(std::get<1>(change)).second;
  });
}

}  // namespace aspen::interop
