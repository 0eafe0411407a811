// The Kubernetes client. Nearly every line of this folder names a part of it, so its names need no
// qualification here.
#pragma once

#include "operator/kube/caches.h"
#include "operator/kube/event_recorder.h"
#include "operator/kube/fields.h"
#include "operator/kube/leader_elector.h"
#include "operator/kube/own_writes.h"
#include "operator/kube/work_queue.h"

namespace aspen::control {

using namespace kube;

}  // namespace aspen::control
