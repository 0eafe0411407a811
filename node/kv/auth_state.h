// Users, roles and their usage as part of the store: the rows that hold them, and the checks that
// need the store's keys.
//
//   us                    the settings
//   uu name, ur name      a user, a role
//   uq be64(role id)      the role's usage
//   uo be64(lease)        the ids of the roles whose limit the lease counts against
//
// Thread: any; calls block on the store. Possible errors: io_error, corrupt; of writes, no_space.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/auth/fencing.h"
#include "node/auth/policy.h"
#include "node/auth/rights.h"
#include "node/kv/messages.h"
#include "node/kv/overlay.h"
#include "node/port/state_store.h"

namespace aspen::kv {

using UsageByRole = std::map<auth::RoleId, auth::Usage>;
// Nothing: the role was deleted.
using UsageChanges = std::map<auth::RoleId, std::optional<auth::Usage>>;

// What the store keeps of these rows in memory.
struct AuthState {
  auth::PolicyPtr policy = std::make_shared<auth::Policy>();
  UsageByRole usage{};
  auth::Fencing fencing{};  // of the Store; read_auth() leaves it out

  void follow(const UsageChanges& changes);
};

[[nodiscard]] Result<AuthState> read_auth(const StateView& view);
// Precondition: State::has_auth.
[[nodiscard]] Result<auth::Settings> read_auth_settings(const StateView& view);
// Precondition: State::has_fences. Possible errors: io_error, corrupt.
[[nodiscard]] Result<auth::Fences> read_fences(const StateView& view);
// For a restore: replaces all users and roles, and counts their usage again. The writer alone.
[[nodiscard]] Result<void> replace_auth(StateStore& store, const auth::Update& policy);
// For a restore across a failover that has lost all users and roles.
[[nodiscard]] Result<void> erase_auth(StateStore& store);
// For the audit. Precondition: the row begins with 'u'.
[[nodiscard]] Result<void> check_auth_row(std::string_view row, std::string_view text);

void write_rows(const auth::Update& update, StateBatch& batch);
void write_rows(const UsageChanges& changes, StateBatch& batch);

// Erases its settings, users and roles.
void erase_policy_rows(const auth::Policy& policy, StateBatch& batch);
void erase_lease_roles_rows(StateBatch& batch);

[[nodiscard]] std::string lease_roles_row(LeaseId id);
[[nodiscard]] std::string encode_role_ids(std::span<const auth::RoleId> ids);
[[nodiscard]] Result<std::vector<auth::RoleId>> decode_role_ids(std::string_view text);

// The bytes and keys under `prefix` that lie in `within`. It reads their values.
[[nodiscard]] Result<auth::Usage> measure_usage(const StateView& view, const std::string& prefix,
                                                auth::KeyRange within = {{"\0", 1}, {"\0", 1}});

// The keys of a lease: the store's, changed by a batch that is being built.
struct LeaseKeys {
  const StateView& view;
  LeaseId id = 0;
  const Overlay* overlay = nullptr;
};
// Whether the rights cover every key of the lease. It costs a seek for each permission that the
// keys fall under, however many keys there are.
[[nodiscard]] Result<bool> covers_lease(const auth::Rights& rights, auth::Mode mode,
                                        const LeaseKeys& keys);

}  // namespace aspen::kv
