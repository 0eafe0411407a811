// Actors on threads. How to write an actor stands in node/actors/runtime/actor.h, what it may do in
// context.h, how it is supervised in options.h, and what runs it in thread_system.h.
#pragma once

#include "node/actors/runtime/names.h"
#include "node/actors/runtime/thread_system.h"

namespace aspen {

using actor::HangEvent;
using actor::machine_clock;
using actor::ThreadOptions;
using actor::ThreadSystem;

}  // namespace aspen
