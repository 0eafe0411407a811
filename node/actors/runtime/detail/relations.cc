// The part of a cell that knows of actors which are not its children.
#include "node/actors/runtime/detail/cell.h"
#include "node/actors/runtime/system.h"
#include "node/base/assert.h"

namespace aspen::actor {

Result<void> Cell::watch(const Address& target, Letter& notice) {
  ASPEN_ASSERT(notice.generation == address().generation);
  watches_ = true;
  return system_->watch(target, {address(), &notice});
}

Result<void> Cell::join(std::string_view group) {
  ASPEN_ASSERT(blueprint_ != nullptr);
  return system_->join(group, {AnyRef(address()), blueprint_->type.protocol});
}

void Cell::leave(std::string_view group) {
  system_->leave(group, AnyRef(address()));
}

std::vector<Groups::Member> Cell::members(std::string_view group) const {
  return system_->members(group);
}

Result<void> Cell::watch_group(std::string_view group, std::function<Letter*()> make) {
  ASPEN_ASSERT(make != nullptr);
  watches_ = true;
  return system_->watch_group(group, {address(), std::move(make)});
}

}  // namespace aspen::actor
