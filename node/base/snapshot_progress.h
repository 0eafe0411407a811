// How much of a snapshot a member has received. The node and the operator describe it alike.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "node/base/size_text.h"

namespace aspen {

struct SnapshotProgress {
  std::uint64_t received_bytes = 0;  // equal to size_bytes while the member verifies the snapshot
  std::uint64_t size_bytes = 0;
  std::optional<std::uint64_t> seconds_left{};  // of the transfer; absent while no data arrives
  friend bool operator==(const SnapshotProgress&, const SnapshotProgress&) = default;
};

// Such as "receiving a snapshot: 42% of 20.0 GiB, about 4 min left". The figures are coarse, so
// that a status which quotes them is not rewritten for every chunk.
[[nodiscard]] inline std::string progress_text(const SnapshotProgress& progress) {
  const std::string size = size_text(progress.size_bytes);
  if (progress.received_bytes >= progress.size_bytes) return "verifying a snapshot of " + size;
  const std::uint64_t percent = progress.received_bytes * 100 / progress.size_bytes;
  std::string text = "receiving a snapshot: " + std::to_string(percent) + "% of " + size;
  if (!progress.seconds_left) return text;
  const std::uint64_t seconds = std::max<std::uint64_t>(*progress.seconds_left, 1);
  const std::string left = seconds <= 90 ? std::to_string((seconds + 4) / 5 * 5) + " s"
                                         : std::to_string((seconds + 30) / 60) + " min";
  return text + ", about " + left + " left";
}

}  // namespace aspen
