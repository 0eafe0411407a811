// A cluster's timelines, from its status. Pure.
#pragma once

#include "aspen/v1/standby.pb.h"
#include "node/base/replication.h"

namespace aspen::client {

[[nodiscard]] inline Timelines timelines_of(const v1::StandbyStatus& status) {
  Timelines timelines;
  for (const v1::Timeline& each : status.timelines())
    timelines.push_back({ClusterId(each.cluster_id()), each.after_revision(), each.nonce()});
  return timelines;
}

}  // namespace aspen::client
