// Moves a key prefix between two running Aspen clusters. At no moment do both take its writes:
//
//   source       open ............ read-only ............ moved ......
//   destination  restoring ................. complete ....... open
//
// All its state is in the two fences, so an interrupted move is resumed by running it again.
//
// Thread: one; blocks.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>

#include "node/base/time.h"
#include "node/replication/migration/importer.h"
#include "node/replication/outcome.h"
#include "node/replication/prefix/prefix_fence.h"

namespace aspen::replication {

struct MoveOptions {
  std::string prefix;
  ExistingKeys existing = ExistingKeys::refuse;
  std::stop_token stop{};  // gives the source its writes back, unless the prefix has moved
  Meter meter{};
  bool checks_space = true;
};
struct MovedPrefix {
  ImportResult copied;
  std::int64_t revision = 0;  // of the destination
  Duration write_pause{};
};
[[nodiscard]] Outcome<MovedPrefix> move_prefix(client::Client& from, client::Client& to,
                                               const MoveOptions& options);

}  // namespace aspen::replication
