// The messages of the ScrubActor and the Auditor.
#pragma once

#include "node/actors/runtime/actor.h"
#include "node/wire/digest_codec.h"

namespace aspen::replica {

// What another member says; by way of the RaftActor.
struct DigestReceived {
  PeerId from;
  wire::DigestMessage message;
};
struct ScrubTick {};

struct AuditStep {};
// The next pass begins at once and does not rest.
struct AuditNow {};

using ScrubProtocol = actor::Protocol<DigestReceived, ScrubTick>;
using AuditorProtocol = actor::Protocol<AuditStep, AuditNow, ScrubTick>;

}  // namespace aspen::replica
