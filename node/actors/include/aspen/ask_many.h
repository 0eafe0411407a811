// One question to several actors.
#pragma once

#include "node/actors/runtime/ask_many.h"
#include "node/actors/runtime/names.h"

namespace aspen {

using actor::asking;
using actor::Gathered;
using actor::scatter_gather;

}  // namespace aspen
