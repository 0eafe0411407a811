// Which watches the rights of their callers and the prefix fences allow.
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "node/auth/errors.h"
#include "node/auth/rights.h"
#include "node/base/assert.h"
#include "node/replica/mutants.h"
#include "node/replica/watches/watch_parts.h"
#include "node/replica/watches/watches.h"

namespace aspen::replica {
namespace {

// False if the user may have been deleted in between. A snapshot skips changes, and a user who was
// deleted and added again looks like one with a new password, unless that was the very next change.
bool is_same_user(const auth::Policy& before, const auth::Policy& after, const std::string& name) {
  const auth::User* user = after.user(name);
  return user != nullptr && user->password_revision <= before.settings().revision + 1;
}

// As in etcd, a watch outlives its user's password. It does not outlive the user, or the key that
// signed its token.
Result<void> may_go_on(const auth::Policy& before, const auth::Policy& policy,
                       const auth::Caller* caller, auth::KeyRange range) {
  ASPEN_ASSERT(policy.enabled());
  if (caller == nullptr || caller->password_revision == 0) {
    return auth::authorize(policy, caller, {.reads = {range}});
  }
  const bool same_key = policy.settings().token_key == before.settings().token_key;
  if (!same_key || !is_same_user(before, policy, caller->name)) {
    return tl::unexpected(auth::errors::invalid_token);
  }
  const auth::Caller user{false, caller->name};
  return auth::authorize(policy, &user, {.reads = {range}});
}

}  // namespace

Result<std::vector<auth::RoleId>> Watches::admit(const WatchSpec& spec) const {
  const Result<auth::Rights> rights = auth::Rights::of(*policy_, spec.caller.get());
  if (!rights) return tl::unexpected(rights.error());
  if (!rights->covers(auth::Mode::read, {spec.key, spec.range_end})) {
    return tl::unexpected(auth::errors::permission_denied);
  }
  if (fences_ != nullptr) {
    const Result<void> open = fences_->permit_watch({spec.key, spec.range_end});
    if (!open) return tl::unexpected(open.error());
  }
  std::vector<auth::RoleId> roles;
  for (const auth::Role* role : rights->roles()) {
    const auto open = watches_by_role_.find(role->id);
    const std::uint64_t most = role->limits.watches;
    if (most > 0 && open != watches_by_role_.end() && open->second >= most) {
      return tl::unexpected(auth::errors::watches_exceeded);
    }
    roles.push_back(role->id);
  }
  return roles;
}

void Watches::follow(auth::PolicyPtr policy, auth::FencesPtr fences) {
  if (policy == nullptr && fences == fences_) return;
  if (policy == nullptr) policy = policy_;
  const auth::FencesPtr fences_before = std::exchange(fences_, std::move(fences));
  // A standby's base copy brings other users, and may keep the version.
  const bool withdrawn = policy->withdrawn_at() != policy_->withdrawn_at() ||
                         policy->settings().token_key != policy_->settings().token_key;
  const auth::PolicyPtr before = std::exchange(policy_, std::move(policy));
  const bool check_rights =
      withdrawn && policy_->enabled() && !mutant_active(Mutant::watch_outlives_right);
  const bool check_fences = fences_ != nullptr && fences_ != fences_before;
  if (!check_rights && !check_fences) return;
  for (const auto& [id, stream] : streams_) {
    for (auto at = stream->watches.begin(); at != stream->watches.end();) {
      const auto checked = at++;
      Watch& watch = *checked->second;
      const std::string end = watch.range.end.value_or(std::string(1, '\0'));
      const auth::KeyRange range{watch.range.begin, end};
      Result<void> allowed;
      if (check_rights) allowed = may_go_on(*before, *policy_, watch.caller.get(), range);
      if (allowed && check_fences) allowed = fences_->permit({.reads = {range}});
      if (!allowed) {
        WatchMessage message{watch.id, revision_};
        message.cancelled = true;
        message.refusal = allowed.error();
        remove(*stream, checked);
        send(*stream, std::move(message));
      } else if (const Revision floor = prefix_floor(fences_, range);
                 floor > prefix_floor(fences_before, range) && floor > watch.next) {
        cancel_compacted(watch, floor);
      }
    }
  }
}

}  // namespace aspen::replica
