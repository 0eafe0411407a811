// Any replicated request and any response, as variants. They are expensive to compile: include
// messages.h or types.h where those suffice.
#pragma once

#include <cstdint>
#include <variant>

#include "node/base/out_of_line.h"
#include "node/kv/messages.h"

namespace aspen::kv {

// The newest format that a command has. A member announces one number, and with it claims every
// format up to that number, of commands and of the messages between nodes
// (node/actors/wire/frame.h). A new command therefore takes a number that no build has announced
// yet: one above replica::announced_format.
inline constexpr std::uint8_t newest_command_format = 10;

// The replicated commands. Each has a row in the table of command_table.cc.
using RequestVariant =
    std::variant<PutRequest, DeleteRangeRequest, TxnRequest, CompactRequest, RangeRequest,
                 LeaseGrantRequest, LeaseRevokeRequest, LeaseRenewRequest, LeaseClockRequest,
                 EraseRequest, AlarmRequest, AuthRequest, FenceRequest, FencedTxnRequest,
                 RoleRequest, ReplayRequest, ReplayEraseRequest>;
using Request = OutOfLine<RequestVariant>;

using ResponseVariant =
    std::variant<PutResponse, DeleteRangeResponse, TxnResponse, CompactResponse, RangeResponse,
                 LeaseGrantResponse, LeaseRevokeResponse, LeaseRenewResponse, LeaseClockResponse,
                 AlarmsResponse, AuthResponse, FenceResponse, ReplicationResponse>;
using Response = OutOfLine<ResponseVariant>;

}  // namespace aspen::kv

extern template struct aspen::OutOfLine<aspen::kv::RequestVariant>;
extern template struct aspen::OutOfLine<aspen::kv::ResponseVariant>;
