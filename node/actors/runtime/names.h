// What programs outside this checkout call by its short name: aspen::Actor. The headers that they
// include are those of include/aspen.
#pragma once

#include "node/actors/runtime/actor.h"
#include "node/actors/runtime/system.h"

namespace aspen {

using actor::Actor;
using actor::ActorStats;
using actor::ChildEnd;
using actor::ChildOptions;
using actor::Context;
using actor::Description;
using actor::Directive;
using actor::EndReason;
using actor::FailureEvent;
using actor::Inspection;
using actor::next_worker;
using actor::OverflowStrategy;
using actor::own_thread;
using actor::parent_thread;
using actor::Priority;
using actor::Protocol;
using actor::ProtocolOf;
using actor::Recipient;
using actor::Ref;
using actor::RefTo;
using actor::Registry;
using actor::Responder;
using actor::Restart;
using actor::RestartStrategy;
using actor::System;
using actor::SystemOptions;
using actor::TimerHandle;
using actor::UnhandledEvent;

}  // namespace aspen
