#include "node/actors/runtime/detail/groups.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"

namespace aspen::actor {

Result<void> Groups::admit(std::string_view group, const AnyRef& actor) const {
  if (group.empty() || group.size() > group_name_bytes_max) {
    return fail(Code::invalid_argument, "group name must be 1 to 64 bytes long");
  }
  if (groups_.size() >= groups_max && !groups_.contains(group)) {
    return fail(Code::overloaded, "too many actor groups (limit 4096)");
  }
  const auto entry = actors_.find(actor);
  if (entry == actors_.end()) return {};
  if (entry->second.joined.size() + entry->second.watched.size() >= groups_per_actor_max) {
    return fail(Code::overloaded, "an actor can join and watch at most 256 groups");
  }
  return {};
}

void Groups::tell(std::string_view group, std::vector<Notice>& notices) const {
  tell_watchers(group, notices);
  ASPEN_ASSERT(!group.empty());
  for (std::size_t end = group.find('/'); end != group.npos; end = group.find('/', end + 1)) {
    tell_watchers(group.substr(0, end + 1), notices);
  }
}

void Groups::tell_watchers(std::string_view name, std::vector<Notice>& notices) const {
  const auto found = groups_.find(name);
  if (found == groups_.end()) return;
  for (const Watcher& watcher : found->second.watchers) {
    ASPEN_ASSERT(watcher.address.endpoint != nullptr);
    notices.push_back({watcher.address, watcher.make()});
  }
}

void Groups::drop_if_unused(Table::iterator group) {
  if (group->second.members.empty() && group->second.watchers.empty()) groups_.erase(group);
}

Result<void> Groups::join(std::string_view group, const Member& member,
                          std::vector<Notice>& notices) {
  const auto entry = actors_.find(member.actor);
  if (entry != actors_.end() && entry->second.joined.contains(group)) return {};
  if (group.ends_with('/')) {
    return fail(Code::invalid_argument,
                "cannot join a scope: a group name must not end with a slash");
  }
  const Result<void> admitted = admit(group, member.actor);
  if (!admitted) return admitted;
  ASPEN_ASSERT(member.actor.target != nullptr);
  Group& joined = groups_[std::string(group)];
  joined.members.emplace(++last_seat_, member);
  actors_[member.actor].joined.emplace(group, last_seat_);
  tell(group, notices);
  return {};
}

void Groups::leave(std::string_view group, const AnyRef& member, std::vector<Notice>& notices) {
  const auto entry = actors_.find(member);
  if (entry == actors_.end()) return;
  const auto name = entry->second.joined.find(group);
  if (name == entry->second.joined.end()) return;
  const auto found = groups_.find(group);
  ASPEN_ASSERT(found != groups_.end());
  ASPEN_ASSERT(found->second.members.contains(name->second));
  found->second.members.erase(name->second);
  entry->second.joined.erase(name);
  if (entry->second.joined.empty() && entry->second.watched.empty()) actors_.erase(entry);
  tell(group, notices);
  drop_if_unused(found);
}

std::vector<Groups::Member> Groups::members(std::string_view group) const {
  std::vector<Member> members;
  const auto found = groups_.find(group);
  if (found == groups_.end()) return members;
  members.reserve(found->second.members.size());
  for (const auto& [seat, member] : found->second.members) members.push_back(member);
  return members;
}

std::vector<std::string> Groups::in(std::string_view scope) const {
  std::vector<std::string> names;
  for (auto group = groups_.lower_bound(scope); group != groups_.end(); ++group) {
    if (!group->first.starts_with(scope)) break;
    if (!group->second.members.empty()) names.push_back(group->first);
  }
  return names;
}

Result<void> Groups::watch(std::string_view group, Watcher watcher) {
  const Result<void> admitted = admit(group, AnyRef(watcher.address));
  if (!admitted) return admitted;
  ASPEN_ASSERT(watcher.make != nullptr);
  actors_[AnyRef(watcher.address)].watched.emplace(group);
  groups_[std::string(group)].watchers.push_back(std::move(watcher));
  return {};
}

void Groups::ended(const Address& member, std::vector<Notice>& notices) {
  ASPEN_ASSERT(member.generation != 0);
  forget_watches(member);
  const AnyRef actor(member);
  const auto entry = actors_.find(actor);
  if (entry == actors_.end()) return;
  const auto joined = entry->second.joined;
  for (const auto& [group, seat] : joined) leave(group, actor, notices);
  ASPEN_ASSERT(!actors_.contains(actor));
}

void Groups::forget_watches(const Address& watcher) noexcept {
  const auto entry = actors_.find(AnyRef(watcher));
  if (entry == actors_.end()) return;
  for (const std::string& group : std::exchange(entry->second.watched, {})) {
    const auto found = groups_.find(group);
    ASPEN_ASSERT(found != groups_.end());
    std::erase_if(found->second.watchers,
                  [&watcher](const Watcher& each) { return each.address == watcher; });
    drop_if_unused(found);
  }
  if (entry->second.joined.empty()) actors_.erase(entry);
}

}  // namespace aspen::actor
