// Durable actors, addressed by key. How to write one stands in node/actors/durable/durable.h.
#pragma once

#include "node/actors/durable/durable.h"
#include "node/actors/runtime/names.h"

namespace aspen {

using durable::admin;
using durable::DeadLetter;
using durable::Durable;
using durable::DurableOptions;
using durable::Effect;
using durable::EffectFailed;
using durable::EffectOptions;
using durable::EntityPostRef;
using durable::EntityRef;
using durable::message_as;
using durable::MessageKind;
using durable::PendingEffect;
using durable::RetryPolicy;
using durable::run_effects;
using durable::use_store;

}  // namespace aspen
