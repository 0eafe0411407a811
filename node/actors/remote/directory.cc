#include "node/actors/remote/directory.h"

#include <algorithm>
#include <set>

#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::remote {

using actor::ThreadLockGuard;

// ---- of this node

Result<void> Directory::expose(const std::string& name, const actor::AnyRef& actor,
                               const Speaker& speaks) {
  if (name.empty() || name.size() > limits::actor_name_bytes_max) {
    return fail(Code::invalid_argument, "actor name must be 1 to 64 bytes long");
  }
  if (name.find('@') != std::string::npos) {
    return fail(Code::invalid_argument, "actor name must not contain '@'");
  }
  if (actor.target == nullptr) return fail(Code::not_found, "no such actor");
  if (actor.remote()) return fail(Code::unsupported, "only a local actor can be exposed");
  if (const Result<void> travels = speaks.check_serializable(); !travels) return travels;
  const Result<ActorAddress> address = book_.address_of(actor, speaks);
  if (!address) return tl::unexpected<Error>(address.error());
  const ThreadLockGuard guard(lock_);
  if (names_.size() >= limits::actor_names_max) {
    return fail(Code::overloaded, "too many actors are exposed (limit 4096 per node)",
                names_.size());
  }
  if (!names_.emplace(name, address->actor).second) {
    return fail(Code::already_exists, "an actor with this name is already exposed");
  }
  changes_.named.push_back(card_of(name, address->actor));
  return {};
}

Result<void> Directory::share(const std::string& group, const Speaker& speaks) {
  if (group.empty() || group.size() > actor::group_name_bytes_max) {
    return fail(Code::invalid_argument, "group name must be 1 to 64 bytes long");
  }
  if (const Result<void> travels = speaks.check_serializable(); !travels) return travels;
  const ThreadLockGuard guard(lock_);
  const auto [share, made] = shares_.try_emplace(group);
  if (made) share->second.speaks = &speaks;
  if (share->second.speaks->protocol == speaks.protocol) return {};
  return fail(Code::already_exists, "the group is already shared with a different protocol");
}

Card Directory::card_of(const std::string& name, std::uint64_t id) const {
  const KnownActor known = book_.find(id);
  if (known.speaks == nullptr) return {name, id, {}};
  return {name, id, known.speaks->keys()};
}

std::vector<std::string> Directory::take_unwatched() {
  std::vector<std::string> groups;
  {
    const ThreadLockGuard guard(lock_);
    for (auto& [group, share] : shares_) {
      if (!std::exchange(share.watched, true)) groups.push_back(group);
    }
  }
  // Members that other nodes have told of already.
  for (const std::string& group : groups) {
    for (auto& [peer, view] : views_) {
      for (auto at = view.members.lower_bound({group, 0});
           at != view.members.end() && at->first.first == group; ++at) {
        join(*view.session, at->first, at->second);
      }
    }
  }
  return groups;
}

void Directory::renew() {
  const ThreadLockGuard guard(lock_);
  for (auto& [group, share] : shares_) share.watched = false;
}

// Under the lock.
void Directory::look_at(const std::string& group, Share& share) {
  ASPEN_ASSERT(system_ != nullptr);
  std::map<std::uint64_t, actor::AnyRef> members;
  for (const actor::Groups::Member& member : system_->members(group)) {
    if (member.protocol != share.speaks->protocol || member.actor.remote()) continue;
    const Result<ActorAddress> address = book_.address_of(member.actor, *share.speaks);
    if (address) members.emplace(address->actor, member.actor);
  }
  for (const auto& [id, member] : members) {
    if (!share.members.contains(id)) changes_.joined.push_back(card_of(group, id));
  }
  for (const auto& [id, member] : share.members) {
    if (!members.contains(id)) changes_.left.push_back({group, id, {}});
  }
  share.members = std::move(members);
}

std::optional<Listed> Directory::take_changes() {
  const ThreadLockGuard guard(lock_);
  for (auto& [group, share] : shares_) look_at(group, share);
  const bool none = changes_.named.empty() && changes_.unnamed.empty() && changes_.joined.empty() &&
                    changes_.left.empty();
  if (none) return std::nullopt;
  return std::exchange(changes_, {});
}

Listed Directory::everything() {
  const ThreadLockGuard guard(lock_);
  Listed all;
  for (const auto& [name, id] : names_) all.named.push_back(card_of(name, id));
  for (const auto& [group, share] : shares_) {
    for (const auto& [id, member] : share.members) all.joined.push_back(card_of(group, id));
  }
  return all;
}

void Directory::on_actor_ended(std::uint64_t id) {
  const ThreadLockGuard guard(lock_);
  std::erase_if(names_, [&](const auto& entry) {
    if (entry.second != id) return false;
    changes_.unnamed.push_back(entry.first);
    return true;
  });
  // Others forget names before they learn new ones.
  std::erase_if(changes_.named, [id](const Card& card) { return card.actor == id; });
}

// ---- of other nodes

actor::AnyRef Directory::at(Session& session, std::uint64_t id, const Speaker& speaks) {
  const Session::Seen seen = session.represent(id, speaks);
  if (seen.target == nullptr) return {};
  if (seen.made) book_.add_distant(seen.target, {session.peer(), id});
  return {seen.target, 0};
}

const Speaker* Directory::speaker_for(std::string_view group) {
  const ThreadLockGuard guard(lock_);
  const auto share = shares_.find(group);
  return share == shares_.end() ? nullptr : share->second.speaks;
}

void Directory::join(Session& session, const Member& member,
                     const std::vector<std::uint64_t>& keys) {
  ASPEN_ASSERT(system_ != nullptr);
  const Speaker* const speaks = speaker_for(member.first);
  if (speaks == nullptr || !session.living() || !speaks->understands(keys)) return;
  const actor::AnyRef actor = at(session, member.second, *speaks);
  if (actor.target == nullptr) return;
  // A group that is full here lacks it.
  ASPEN_MAYBE(system_->join(member.first, {actor, speaks->protocol}));
}

void Directory::leave(Session& session, const Member& member) {
  const Speaker* const speaks = speaker_for(member.first);
  if (speaks == nullptr) return;
  const actor::AnyRef actor = at(session, member.second, *speaks);
  if (actor.target != nullptr) system_->leave(member.first, actor);
}

void Directory::drop_others(View& view, const Listed& listed) {
  std::set<Member> members;
  for (const Card& card : listed.joined) members.emplace(card.name, card.actor);
  std::erase_if(view.members, [&](const auto& member) {
    if (members.contains(member.first)) return false;
    leave(*view.session, member.first);
    return true;
  });
  view.named.clear();
}

void Directory::on_listed(Session& session, const Told& told, Listed&& listed) {
  View& view = views_[session.peer()];
  view.session = &session;
  view.node = told.node;
  if (told.whole) drop_others(view, listed);
  for (const std::string& name : listed.unnamed) view.named.erase(name);
  for (Card& card : listed.named) {
    if (view.named.size() >= limits::actor_names_max) break;
    std::string name = card.name;
    view.named.insert_or_assign(std::move(name), std::move(card));
  }
  for (const Card& card : listed.left) {
    if (view.members.erase({card.name, card.actor}) > 0) leave(session, {card.name, card.actor});
  }
  for (Card& card : listed.joined) {
    if (view.members.size() >= members_max) break;
    const auto [member, made] =
        view.members.emplace(Member{card.name, card.actor}, std::move(card.keys));
    if (made) join(session, member->first, member->second);
  }
}

Listed Directory::everything_of(const PeerId& peer) const {
  Listed all;
  const auto view = views_.find(peer);
  if (view == views_.end()) return all;
  for (const auto& [name, card] : view->second.named) all.named.push_back(card);
  for (const auto& [member, keys] : view->second.members) {
    all.joined.push_back({member.first, member.second, keys});
  }
  return all;
}

void Directory::forget(Session& session) {
  suspend(session);
  views_.erase(session.peer());
}

void Directory::suspend(Session& session) {
  const auto view = views_.find(session.peer());
  if (view == views_.end()) return;
  for (const auto& [member, keys] : view->second.members) leave(session, member);
}

void Directory::restore(Session& session) {
  const auto view = views_.find(session.peer());
  if (view == views_.end()) return;
  for (const auto& [member, keys] : view->second.members) join(session, member, keys);
}

// ---- looking for one

Result<actor::AnyRef> Directory::find_own(std::string_view name, const Speaker& speaks) {
  const ThreadLockGuard guard(lock_);
  const auto own = names_.find(name);
  if (own == names_.end()) return fail(Code::not_found, "no node exposes an actor with this name");
  const KnownActor known = book_.find(own->second);
  if (known.speaks != nullptr && known.speaks->protocol == speaks.protocol) return known.actor;
  return fail(Code::failed_precondition, "the actor with this name has a different protocol");
}

Result<actor::AnyRef> Directory::find(std::string_view name, const Speaker& speaks) {
  const std::size_t mark = name.find('@');
  const std::string_view node =
      mark == std::string_view::npos ? std::string_view() : name.substr(mark + 1);
  Result<actor::AnyRef> found = find_own(name, speaks);
  if (found || found.error().code != Code::not_found) return found;
  const Result<void> travels = speaks.check_serializable();
  if (!travels) return tl::unexpected<Error>(travels.error());
  View* best = nullptr;
  for (auto& [peer, view] : views_) {
    if (view.session == nullptr || !view.named.contains(name.substr(0, mark))) continue;
    if (!view.session->living() || (!node.empty() && view.node != node)) continue;
    if (best == nullptr || view.node < best->node) best = &view;
  }
  if (best == nullptr) return found;
  const Card& card = best->named.find(name.substr(0, mark))->second;
  if (!speaks.understands(card.keys)) {
    return fail(Code::failed_precondition, "the actor with this name has a different protocol");
  }
  const actor::AnyRef actor = at(*best->session, card.actor, speaks);
  if (actor.target == nullptr)
    return fail(Code::overloaded, "too many refs to actors of one node (limit 1048576)");
  return actor;
}

}  // namespace aspen::remote
