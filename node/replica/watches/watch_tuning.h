// How much the watches of a node hold for their clients.
#pragma once

#include <chrono>
#include <cstddef>

#include "node/base/time.h"

namespace aspen::replica {

struct WatchTuning {
  std::size_t window_bytes = 128 * 1024;         // given to a stream and not taken by its client
  std::size_t recent_bytes = 16 * 1024 * 1024;   // of changes, so that few read the disk
  std::size_t fragment_bytes = 2 * 1024 * 1024;  // of a message, where it may be divided
  Duration progress_interval = std::chrono::minutes(10);      // etcd's
  std::size_t memory_bytes = std::size_t{256} * 1024 * 1024;  // of unread events, on all streams
  // While memory is plentiful, the window of a client that keeps reading grows by up to this
  // factor. Otherwise a busy node's watches fall behind, and have to read from the disk.
  std::size_t window_factor_max = 32;
};

}  // namespace aspen::replica
