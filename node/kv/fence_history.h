// The prefix fences that a standby needs at its own revision. A source knows only its present
// fences. But a restore leaves a floor at the revision where it began or ended, which shows that
// the standby has yet to pass it. Pure.
#pragma once

#include <span>

#include "node/auth/fences.h"
#include "node/kv/messages.h"

namespace aspen::kv {

// `own`: the standby's so far. `next`: the changes that it is about to apply after `revision`. A
// change below a floor that lies ahead may be a part of that restore, so it fences its prefix.
[[nodiscard]] auth::Fences fences_at(const auth::Fences& source, const auth::Fences& own,
                                     Revision revision, std::span<const KeyValue> next = {});

}  // namespace aspen::kv
