#include "operator/control/backup_slots.h"

#include <algorithm>

namespace aspen::control {

bool BackupSlots::acquire(const NamespacedName& cluster) {
  const std::lock_guard lock(mutex_);
  if (holders_.size() < count_) holders_.insert(cluster);
  if (holders_.contains(cluster)) return true;
  if (std::ranges::count(waiting_, cluster) == 0) waiting_.push_back(cluster);
  return false;
}

void BackupSlots::occupy(const NamespacedName& cluster) {
  const std::lock_guard lock(mutex_);
  std::erase(waiting_, cluster);
  holders_.insert(cluster);
}

std::vector<NamespacedName> BackupSlots::release(const NamespacedName& cluster) {
  const std::lock_guard lock(mutex_);
  std::erase(waiting_, cluster);
  holders_.erase(cluster);
  std::vector<NamespacedName> admitted;
  for (; !waiting_.empty() && holders_.size() < count_; waiting_.pop_front()) {
    holders_.insert(waiting_.front());
    admitted.push_back(waiting_.front());
  }
  return admitted;
}

}  // namespace aspen::control
