// The actors of one peer that can be found here: those with a name, and those in groups. A ractor
// node tells of all its actors; the others take no memory. Pure. Bound: peer_actors_bytes_max.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/actors/ractor/wire.h"
#include "node/base/error.h"

namespace aspen::ractor {

inline constexpr std::size_t peer_actors_bytes_max = 16 * 1024 * 1024;

class PeerActors {
 public:
  struct Wanted {
    std::string_view name;   // empty: any
    std::string_view group;  // empty: in none or in any
    std::string_view scope;
  };
  struct Known {
    std::uint64_t pid = 0;
    std::string_view name;
  };

  // Possible errors: overloaded (there are too many); some have been taken then.
  [[nodiscard]] Result<void> spawn(const wire::Spawn& spawned);
  [[nodiscard]] Result<void> join(const wire::Join& joined);
  void leave(const wire::Leave& left);
  void terminate(const wire::Terminate& ended);

  [[nodiscard]] bool has(std::uint64_t pid) const { return actors_.contains(pid); }
  [[nodiscard]] std::size_t count() const noexcept { return actors_.size(); }
  // In the order of their pids.
  [[nodiscard]] std::vector<Known> find(const Wanted& wanted) const;

 private:
  using Group = std::pair<std::string, std::string>;  // scope, name
  struct Entry {
    std::string name;
    std::set<Group> groups;
    [[nodiscard]] std::size_t size_bytes() const noexcept;
  };
  template <class F>
  [[nodiscard]] Result<void> change(const wire::Actor& actor, F apply);

  std::map<std::uint64_t, Entry> actors_;
  std::size_t size_bytes_ = 0;
};

}  // namespace aspen::ractor
