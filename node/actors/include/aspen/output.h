// What an actor tells all that follow it.
#pragma once

#include "node/actors/runtime/names.h"
#include "node/actors/runtime/output.h"

namespace aspen {

using actor::Follower;
using actor::FollowOptions;
using actor::Missed;
using actor::Output;
using actor::SubscribeOptions;
using actor::Subscriber;
using actor::Topic;

}  // namespace aspen
