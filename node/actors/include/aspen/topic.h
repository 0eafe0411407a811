// Publish-subscribe: Topic and Subscriber.
#pragma once

#include "node/actors/runtime/names.h"
#include "node/actors/runtime/topic.h"

namespace aspen {

using actor::Missed;
using actor::SubscribeOptions;
using actor::Subscriber;
using actor::Topic;

}  // namespace aspen
