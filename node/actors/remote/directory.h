// Who can be found: the actors of this node that others may look for, by name and in groups, and
// those that other nodes have told of. Members of a shared group that are on other nodes are in
// the System's group of that name as long as their node says so.
//
// Threads: expose() and share() any; all else the hub's. Owner: the Switchboard. Bounds:
// limits::actor_names_max names and members_max members of each node.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/actors/remote/address_book.h"
#include "node/actors/remote/notices.h"
#include "node/actors/remote/session.h"
#include "node/actors/remote/speaker.h"
#include "node/actors/runtime/detail/thread_lock.h"
#include "node/actors/runtime/system.h"

namespace aspen::remote {

class Directory {
 public:
  static constexpr std::size_t members_max = 65'536;

  explicit Directory(AddressBook& book) noexcept : book_(book) {}
  void set_system(actor::System& system) noexcept { system_ = &system; }

  // Possible errors: already_exists, invalid_argument (the name), unsupported (an actor of another
  // node, or no message is serializable), overloaded.
  Result<void> expose(const std::string& name, const actor::AnyRef& actor, const Speaker& speaks);
  // Again changes nothing. Possible errors: already_exists (with another protocol),
  // invalid_argument (the name), unsupported (no message is serializable).
  Result<void> share(const std::string& group, const Speaker& speaks);

  // ---- what others are told
  // Groups that were shared since the last call.
  [[nodiscard]] std::vector<std::string> take_unwatched();
  // Looks at the groups, and gives what has changed since the last call; nothing if nothing has.
  [[nodiscard]] std::optional<Listed> take_changes();
  [[nodiscard]] Listed everything();
  void on_actor_ended(std::uint64_t id);
  // All groups have to be watched anew.
  void renew();

  // ---- what others have told
  // Of a node whose name is `node`: all that there is, or what has changed.
  struct Told {
    std::string node;
    bool whole = false;
  };
  void on_listed(Session& session, const Told& told, Listed&& listed);
  // As it was told.
  [[nodiscard]] Listed everything_of(const PeerId& peer) const;
  void forget(Session& session);
  // The node is unreachable from here: its actors leave their groups until restore().
  void suspend(Session& session);
  void restore(Session& session);

  // Of a name `actor@node` the node's, otherwise one of this node, or else of the node whose name
  // comes first. Possible errors: not_found, failed_precondition (it speaks another protocol).
  [[nodiscard]] Result<actor::AnyRef> find(std::string_view name, const Speaker& speaks);

 private:
  using Member = std::pair<std::string, std::uint64_t>;  // group and actor
  struct Share {
    const Speaker* speaks = nullptr;
    std::map<std::uint64_t, actor::AnyRef> members;  // of this node, as others were told
    bool watched = false;
  };
  struct View {
    Session* session = nullptr;
    std::string node;
    std::map<std::string, Card, std::less<>> named;
    std::map<Member, std::vector<std::uint64_t>> members;
  };

  [[nodiscard]] Card card_of(const std::string& name, std::uint64_t id) const;
  [[nodiscard]] const Speaker* speaker_for(std::string_view group);
  void look_at(const std::string& group, Share& share);
  void join(Session& session, const Member& member, const std::vector<std::uint64_t>& keys);
  void leave(Session& session, const Member& member);
  // What is not in the list is over.
  void drop_others(View& view, const Listed& listed);
  // Who stands for it here; empty if that cannot be.
  [[nodiscard]] actor::AnyRef at(Session& session, std::uint64_t id, const Speaker& speaks);
  [[nodiscard]] Result<actor::AnyRef> find_own(std::string_view name, const Speaker& speaks);

  AddressBook& book_;
  actor::System* system_ = nullptr;

  actor::ThreadLock lock_;  // of these
  std::map<std::string, std::uint64_t, std::less<>> names_;
  std::map<std::string, Share, std::less<>> shares_;
  Listed changes_;

  std::map<PeerId, View> views_;
};

}  // namespace aspen::remote
