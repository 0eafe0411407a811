// The actor that answers the requests of admin.h for one type on one node.
#pragma once

#include "node/actors/durable/admin.h"
#include "node/actors/durable/host.h"
#include "node/actors/runtime/system.h"

namespace aspen::durable {

// `host` is empty on a proxy. Possible errors: those of System::spawn.
[[nodiscard]] Result<AdminRef> spawn_admin(actor::System& system, const Setup& setup,
                                           actor::Recipient<Send> router, HostRef host);

}  // namespace aspen::durable
