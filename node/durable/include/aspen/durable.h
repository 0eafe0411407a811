// Durable actors, addressed by key. How to write one stands in node/durable/durable.h.
#pragma once

#include "node/actor/names.h"
#include "node/durable/durable.h"

namespace aspen {

using durable::Durable;
using durable::DurableOptions;
using durable::EntityRef;
using durable::use_store;

}  // namespace aspen
