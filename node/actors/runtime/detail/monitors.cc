#include "node/actors/runtime/detail/monitors.h"

#include "node/base/assert.h"

namespace aspen::actor {

Monitors::~Monitors() {
  for (const auto& [target, notices] : notices_) {
    for (const Notice& notice : notices) drop_letter(*notice.letter, Code::shutting_down);
  }
}

bool Monitors::add(const Address& target, const Notice& notice) {
  ASPEN_ASSERT(notice.letter != nullptr);
  ASPEN_ASSERT(target.endpoint != nullptr);
  std::set<Address>& targets = watched_[notice.to];
  if (targets.size() >= monitors_per_actor_max) return false;
  targets.insert(target);
  notices_[target].push_back(notice);
  return true;
}

std::vector<Notice> Monitors::ended(const Address& target) {
  const auto node = notices_.extract(target);
  if (node.empty()) return {};
  for (const Notice& notice : node.mapped()) {
    const auto watcher = watched_.find(notice.to);
    if (watcher == watched_.end()) continue;  // it watched this one twice, and nobody else
    watcher->second.erase(target);
    if (watcher->second.empty()) watched_.erase(watcher);
  }
  return std::move(node.mapped());
}

void Monitors::forget(const Address& watcher) noexcept {
  const auto node = watched_.extract(watcher);
  if (node.empty()) return;
  for (const Address& target : node.mapped()) {
    const auto found = notices_.find(target);
    ASPEN_ASSERT(found != notices_.end());
    std::erase_if(found->second, [&watcher](const Notice& notice) {
      if (notice.to != watcher) return false;
      drop_letter(*notice.letter, Code::cancelled);
      return true;
    });
    if (found->second.empty()) notices_.erase(found);
  }
}

}  // namespace aspen::actor
