// The one place where an Error becomes a status. Go clients rebuild typed errors from the
// exact text and retry by the code, so both are etcd's.
//
// Thread: pure functions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/api/pipeline/status.h"
#include "node/base/error.h"

namespace aspen::services {

// For etcd's services. A `what` that starts with "etcdserver:" is the text already; other errors
// get etcd's text of their code, or keep their own where etcd has none.
// Precondition: error.code is not ok.
[[nodiscard]] pipeline::Status etcd_status(const Error& error);

// For a write that any member takes and this one refuses for a reason of its own: what makes etcd's
// client for Go try the next endpoint. It repeats writes only where it had no connection, and knows
// that by the text alone, so that there is no room for the reason. Empty for other errors; other
// clients get the reason.
[[nodiscard]] std::optional<pipeline::Status> elsewhere_status(const Error& error);

// For aspen.v1: the same codes, except that an unknown outcome is UNKNOWN, so that no client takes
// it for a refusal; the text is the error's own.
// Precondition: error.code is not ok.
[[nodiscard]] pipeline::Status aspen_status(const Error& error);

// For Init of members with these names: as above, and the text names the member that it is about.
// Precondition: the error comes from an Init; its detail is that member's number, from 1.
[[nodiscard]] pipeline::Status init_status(const Error& error,
                                           const std::vector<std::string>& names);

// For aspen.v1's changes of the membership: as aspen_status above, and ABORTED if another
// configuration than the expected one is in force. Precondition: the error comes from such a
// change.
[[nodiscard]] pipeline::Status change_status(const Error& error);

// For etcd's changes of the membership and MoveLeader: with etcd's texts where etcd has one.
// Preconditions: the error comes from such a change, or such a transfer.
[[nodiscard]] pipeline::Status etcd_member_status(const Error& error);
[[nodiscard]] pipeline::Status etcd_transfer_status(const Error& error);

// For the Lock and the Election service: etcd's text; its code is Unknown for all that asking
// again, or elsewhere, does not change.
[[nodiscard]] pipeline::Status recipe_status(const Error& error);

// Whether the refusal says that this node serves nobody any more: it stops, or was removed.
[[nodiscard]] bool is_farewell(const pipeline::Status& status) noexcept;

// The name of a status code as go-grpc's metrics have it: OK, InvalidArgument, ...
[[nodiscard]] const char* code_name(pipeline::StatusCode code) noexcept;

}  // namespace aspen::services
