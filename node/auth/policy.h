// All users and roles at one place in the log. It never changes, so any thread may read it
// without a lock; a change makes a new policy that shares nearly all memory with this one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "node/auth/key_set.h"
#include "node/auth/name_table.h"
#include "node/auth/types.h"
#include "node/base/error.h"

namespace aspen::auth {

struct IndexedRole : Role {
  explicit IndexedRole(Role role);
  KeySet reads;
  KeySet writes;
};

// What a change must satisfy by itself. Possible errors: invalid_argument.
[[nodiscard]] Result<void> validate(const Change& change);

class Policy {
 public:
  [[nodiscard]] const Settings& settings() const noexcept { return settings_; }
  [[nodiscard]] bool enabled() const noexcept { return settings_.enabled; }
  // Settings::version() of the last update after which some caller may have fewer rights.
  [[nodiscard]] std::uint64_t withdrawn_at() const noexcept { return withdrawn_at_; }

  // Null if there is none.
  [[nodiscard]] const User* user(std::string_view name) const { return users_.find(name); }
  [[nodiscard]] const IndexedRole* role(std::string_view name) const { return roles_.find(name); }
  // Ascending by name.
  [[nodiscard]] std::vector<const User*> users() const;
  [[nodiscard]] std::vector<const IndexedRole*> roles() const;

  [[nodiscard]] bool has_rate_limits() const noexcept { return has_rate_limits_; }
  // The roles whose quota counts this key.
  [[nodiscard]] std::vector<const Role*> quotas_of(std::string_view key) const;

  // What the change does. If it does nothing, the update has this policy's settings.
  // Possible errors: those of errors.h about users, roles and permissions.
  [[nodiscard]] Result<Update> plan(const Change& change) const;
  [[nodiscard]] Policy with(Update update) const;
  // The update that makes this policy from an empty one.
  [[nodiscard]] Update dump() const;

 private:
  struct Quota {
    Role role;               // without its permissions
    std::size_t parent = 0;  // 1 + the index of the nearest earlier quota that encloses it; 0: none
  };
  void index_limits();

  Settings settings_;
  std::uint64_t withdrawn_at_ = 0;
  bool has_rate_limits_ = false;
  NameTable<User> users_;
  NameTable<IndexedRole> roles_;
  std::shared_ptr<const std::vector<Quota>> quotas_;  // ascending by prefix; null: none
};

using PolicyPtr = std::shared_ptr<const Policy>;

}  // namespace aspen::auth
