// Recognizes that a cluster refused a command because of an older or absent member. Pure.
#pragma once

#include "node/replication/outcome.h"

namespace aspen::replication {

// The text is etcd's, and so part of the API.
[[nodiscard]] inline bool is_not_capable(const Failure& failure) {
  return failure.message.starts_with("etcdserver: not capable");
}

}  // namespace aspen::replication
