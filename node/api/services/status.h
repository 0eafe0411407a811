// The statuses of methods whose errors need more than rpc::etcd_status() or rpc::aspen_status().
//
// Thread: pure functions.
#pragma once

#include <string>
#include <vector>

#include "node/api/rpc/status.h"
#include "node/base/error.h"

namespace aspen::services {

using rpc::aspen_status;
using rpc::etcd_status;

// For Init of members with these names: as aspen_status(), and the text names the member that it is
// about. Precondition: the error comes from an Init; its detail is that member's number, from 1.
[[nodiscard]] rpc::Status init_status(const Error& error, const std::vector<std::string>& names);

// For aspen.v1's changes of the membership: as aspen_status(), and ABORTED if another
// configuration than the expected one is in force. Precondition: the error comes from such a
// change.
[[nodiscard]] rpc::Status change_status(const Error& error);

// For etcd's changes of the membership and MoveLeader: with etcd's texts where etcd has one.
// Preconditions: the error comes from such a change, or such a transfer.
[[nodiscard]] rpc::Status etcd_member_status(const Error& error);
[[nodiscard]] rpc::Status etcd_transfer_status(const Error& error);

// For the Lock and the Election service: etcd's text; its code is Unknown for all that asking
// again, or elsewhere, does not change.
[[nodiscard]] rpc::Status recipe_status(const Error& error);

}  // namespace aspen::services
