#include "node/actors/ractor/peer_actors.h"

#include "node/base/assert.h"

namespace aspen::ractor {

std::size_t PeerActors::Entry::size_bytes() const noexcept {
  std::size_t size_bytes = sizeof(Entry) + name.size();
  for (const Group& group : groups) {
    size_bytes += sizeof(Group) + group.first.size() + group.second.size();
  }
  return size_bytes;
}

template <class F>
Result<void> PeerActors::change(const wire::Actor& actor, F apply) {
  const auto [at, added] = actors_.try_emplace(actor.pid);
  if (!added) size_bytes_ -= at->second.size_bytes();
  if (actor.name.has_value()) at->second.name = *actor.name;
  apply(at->second);
  size_bytes_ += at->second.size_bytes();
  if (size_bytes_ <= peer_actors_bytes_max) return {};
  return fail(Code::overloaded, "the peer announced too many actors", actors_.size());
}

Result<void> PeerActors::spawn(const wire::Spawn& spawned) {
  for (const wire::Actor& actor : spawned.actors) {
    if (!actor.name.has_value()) continue;
    const Result<void> taken = change(actor, [](Entry&) {});
    if (!taken) return taken;
  }
  return {};
}

Result<void> PeerActors::join(const wire::Join& joined) {
  const Group group(joined.scope, joined.group);
  for (const wire::Actor& actor : joined.actors) {
    const Result<void> taken =
        change(actor, [&group](Entry& entry) { entry.groups.insert(group); });
    if (!taken) return taken;
  }
  return {};
}

void PeerActors::leave(const wire::Leave& left) {
  const Group group(left.scope, left.group);
  for (const wire::Actor& actor : left.actors) {
    const auto at = actors_.find(actor.pid);
    if (at == actors_.end()) continue;
    size_bytes_ -= at->second.size_bytes();
    at->second.groups.erase(group);
    size_bytes_ += at->second.size_bytes();
  }
}

void PeerActors::terminate(const wire::Terminate& ended) {
  for (const std::uint64_t pid : ended.pids) {
    const auto at = actors_.find(pid);
    if (at == actors_.end()) continue;
    ASPEN_ASSERT(size_bytes_ >= at->second.size_bytes());
    size_bytes_ -= at->second.size_bytes();
    actors_.erase(at);
  }
}

std::vector<PeerActors::Known> PeerActors::find(const Wanted& wanted) const {
  const Group group(wanted.scope, wanted.group);
  std::vector<Known> found;
  for (const auto& [pid, entry] : actors_) {
    if (!wanted.name.empty() && entry.name != wanted.name) continue;
    if (!wanted.group.empty() && !entry.groups.contains(group)) continue;
    found.push_back({pid, entry.name});
  }
  return found;
}

}  // namespace aspen::ractor
