#include "node/auth/rights.h"

#include <algorithm>

#include "node/auth/errors.h"
#include "node/base/assert.h"

namespace aspen::auth {

Result<Rights> Rights::of(const Policy& policy, const Caller* caller) {
  Rights rights;
  if (!policy.enabled() || caller == nullptr || caller->trusted) return rights;
  if (caller->name.empty()) return tl::unexpected(errors::user_empty);
  const User* user = policy.user(caller->name);
  const std::uint64_t password_revision = user == nullptr ? 0 : user->password_revision;
  if (caller->password_revision != 0 && caller->password_revision != password_revision) {
    return tl::unexpected(errors::invalid_token);
  }
  rights.admin_ = false;
  rights.name_ = caller->name;
  const auto add = [&](const std::string& name) {
    rights.admin_ = rights.admin_ || name == root;  // as in etcd, that role need not exist
    if (const IndexedRole* role = policy.role(name)) rights.roles_.push_back(role);
  };
  ASPEN_ASSERT(user == nullptr || user->name == caller->name);
  if (user != nullptr) std::ranges::for_each(user->roles, add);
  for (const std::string& name : caller->roles) {
    if (std::ranges::count(rights.roles_, name, &Role::name) == 0) add(name);
  }
  const bool known = user != nullptr || rights.admin_ || !rights.roles_.empty();
  if (!known) return tl::unexpected(errors::permission_denied);
  ASPEN_ASSERT(!rights.name_.empty());
  return rights;
}

std::optional<std::string_view> Rights::covered_until(Mode mode, std::string_view key) const {
  ASPEN_ASSERT(!admin_ && mode != Mode::read_write);
  std::optional<std::string_view> furthest;
  for (const IndexedRole* role : roles_) {
    const auto end = (mode == Mode::read ? role->reads : role->writes).end_after(key);
    if (end && end->empty()) return end;
    furthest = std::max(furthest, end);
  }
  return furthest;
}

bool Rights::covers(Mode mode, KeyRange range) const {
  constexpr std::string_view zero("\0", 1);
  if (admin_) return true;
  // A watch may begin at the empty key, which means the first one.
  for (std::string_view from = range.key.empty() ? zero : range.key;;) {
    const std::optional<std::string_view> end = covered_until(mode, from);
    if (!end) return false;
    if (end->empty() || (range.end != zero && range.end <= *end)) return true;
    ASPEN_ASSERT(from < *end);
    from = *end;
  }
}

Result<void> Rights::permit(const Footprint& footprint) const {
  if (admin_) return {};
  ASPEN_ASSERT(!name_.empty());
  const auto readable = [this](KeyRange range) { return covers(Mode::read, range); };
  const auto writable = [this](KeyRange range) { return covers(Mode::write, range); };
  const bool own_user = !footprint.user || *footprint.user == name_;
  const bool own_role = !footprint.role || std::ranges::count(roles_, *footprint.role, &Role::name);
  if (!footprint.admin && own_user && own_role && std::ranges::all_of(footprint.reads, readable) &&
      std::ranges::all_of(footprint.writes, writable)) {
    return {};
  }
  return tl::unexpected(errors::permission_denied);
}

Result<void> authorize(const Policy& policy, const Caller* caller, const Footprint& footprint) {
  return Rights::of(policy, caller).and_then([&footprint](const Rights& rights) {
    return rights.permit(footprint);
  });
}

}  // namespace aspen::auth
