// What a restore does about users and roles besides copying them.
//
// Thread: any; charge_leases() blocks on the store.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "node/auth/types.h"
#include "node/base/error.h"
#include "node/port/state_store.h"

namespace aspen::data_directory {

// The changes that lead from one whole policy to a later one, for people. It names no secrets.
[[nodiscard]] std::vector<std::string> describe_changes(const auth::Update& from,
                                                        const auth::Update& to);

// A change log does not record who was granted a lease. So each of these counts against the lease
// limit of the roles that may write all its keys, once kv::replace_auth() has counted the usage.
// Possible errors: io_error, corrupt, no_space.
[[nodiscard]] Result<void> charge_leases(StateStore& store, const auth::Update& policy,
                                         std::span<const std::int64_t> leases);

}  // namespace aspen::data_directory
