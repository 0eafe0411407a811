// One request to several actors: scatter_gather().
#pragma once

#include "node/actors/runtime/names.h"
#include "node/actors/runtime/scatter_gather.h"

namespace aspen {

using actor::Gathered;
using actor::scatter_gather;

}  // namespace aspen
