// Changes of the membership and transfers of the leadership on their way from the node that was
// asked to the leader, and the leader's answer. Payloads of casts `cast_control` and
// `cast_control_reply`; pure.
//
// Possible errors of the decoders: invalid_argument (malformed or out of limits).
#pragma once

#include <cstdint>
#include <variant>

#include "node/base/bytes.h"
#include "node/base/error.h"
#include "node/membership/refusal.h"
#include "node/membership/request.h"

namespace aspen::wire {

struct Control {
  std::uint64_t origin = 0;    // the sender's boot
  std::uint64_t sequence = 0;  // unique in that boot
  std::uint32_t wait_ms = 0;   // how long the sender waits for the answer
  std::variant<membership::Change, membership::TransferRequest> what;
  // Auth is enabled at the sender, and the caller may do this.
  bool authorized = false;
  friend bool operator==(const Control&, const Control&) = default;
};
struct ControlReply {
  std::uint64_t origin = 0;
  std::uint64_t sequence = 0;
  std::variant<membership::ControlRefusal, membership::Changed, membership::TransferResult> what;
  friend bool operator==(const ControlReply&, const ControlReply&) = default;
};

// Precondition: within limits.
[[nodiscard]] Bytes encode(const Control& control);
[[nodiscard]] Bytes encode(const ControlReply& reply);
[[nodiscard]] Result<Control> decode_control(const Bytes& bytes);
[[nodiscard]] Result<ControlReply> decode_control_reply(const Bytes& bytes);

}  // namespace aspen::wire
