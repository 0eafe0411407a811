// Programs written for release 0.2 of the actor library know these types by this path and name.
#pragma once

#include "node/base/backoff.h"

namespace aspen::cluster {

using aspen::Backoff;
using aspen::BackoffOptions;

}  // namespace aspen::cluster
