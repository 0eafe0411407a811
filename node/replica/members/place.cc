#include "node/replica/members/place.h"

#include <utility>

#include "node/base/assert.h"
#include "node/replica/errors.h"
#include "node/replica/state/alarms.h"

namespace aspen::replica {

std::shared_ptr<const Config> Place::follow(const Config& now) {
  std::shared_ptr<const Config> former = std::exchange(config, std::make_shared<const Config>(now));
  const Member* own = now.find(identity.self.id);
  const bool was_member = former != nullptr && former->find(identity.self.id) != nullptr;
  // A node that has no place yet, or is given one again, does not leave.
  leaves = own != nullptr ? own->role == Role::leaving : leaves || was_member;
  ASPEN_ASSERT(own == nullptr || own->role == Role::leaving || !leaves);
  return former;
}

bool Place::joins() const noexcept {
  if (!identity.joined || identity.removed || config == nullptr) return false;
  return config->find(identity.self.id) == nullptr;
}

bool Place::corrupt() const noexcept {
  return raised(alarms, identity.self.id, kv::AlarmKind::corrupt);
}

std::optional<Error> Place::unusable_state() const noexcept {
  if (replaces_state) return error_stale;
  return corrupt() ? std::optional(error_corrupt) : std::nullopt;
}

std::optional<Error> Place::no_membership() const noexcept {
  if (!identity.initialised()) {
    const bool lost = !doubt.empty() && waiting != error_awaits_switch;
    return lost ? error_disk_lost : waiting.value_or(error_uninitialised);
  }
  if (identity.removed) return error_removed;
  return std::nullopt;
}

}  // namespace aspen::replica
