// Process groups: actors that can be found by what they do. An actor is in a group until it leaves
// or has ended for good; a restart changes nothing. Members of one group may speak different
// protocols, and whoever asks for members gets those that speak his. Who carries messages to other
// nodes adds and removes the members there.
//
// The group "orders/eu" is in the scope "orders/", which can be watched like a group, and is told
// of each change of any group in it.
//
// Context has what actors need of it; System::members() is for threads outside.
//
// Owner: the System, under its lock. Bounds: groups_max groups with a member or a watcher,
// groups_per_actor_max memberships and watches of one actor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "node/actors/runtime/detail/monitors.h"
#include "node/base/error.h"

namespace aspen::actor {

inline constexpr std::size_t groups_max = 4096;
inline constexpr std::size_t groups_per_actor_max = 256;
inline constexpr std::size_t group_name_bytes_max = 64;

class Groups {
 public:
  struct Member {
    AnyRef actor;
    const void* protocol;  // its protocol_tag
  };
  struct Watcher {
    Address address;
    std::function<Letter*()> make;  // what it is told at each change
  };

  // Joining again changes nothing. Possible errors: invalid_argument (the name), overloaded.
  // `notices`: for those that watch the group.
  Result<void> join(std::string_view group, const Member& member, std::vector<Notice>& notices);
  void leave(std::string_view group, const AnyRef& member, std::vector<Notice>& notices);
  // In the order in which they joined.
  [[nodiscard]] std::vector<Member> members(std::string_view group) const;
  // Those of the scope that have members, in the order of their names; empty: of all.
  [[nodiscard]] std::vector<std::string> in(std::string_view scope) const;
  // Possible errors: as join().
  Result<void> watch(std::string_view group, Watcher watcher);
  // The actor has ended for good, or the instance that watched.
  void ended(const Address& member, std::vector<Notice>& notices);
  void forget_watches(const Address& watcher) noexcept;

 private:
  struct Group {
    std::map<std::uint64_t, Member> members;  // by seat, which are given out in order
    std::vector<Watcher> watchers;
  };
  struct Entry {
    std::map<std::string, std::uint64_t, std::less<>> joined;  // and the seat there
    std::set<std::string, std::less<>> watched;
  };
  using Table = std::map<std::string, Group, std::less<>>;

  [[nodiscard]] Result<void> admit(std::string_view group, const AnyRef& actor) const;
  // Those that watch it, or a scope that it is in.
  void tell(std::string_view group, std::vector<Notice>& notices) const;
  void tell_watchers(std::string_view name, std::vector<Notice>& notices) const;
  void drop_if_unused(Table::iterator group);

  Table groups_;
  std::map<AnyRef, Entry> actors_;
  std::uint64_t last_seat_ = 0;
};

}  // namespace aspen::actor
