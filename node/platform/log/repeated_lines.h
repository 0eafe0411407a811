// Which lines say what was said a moment ago. A line is written at once if it is new; the same line
// again only after a second, then after 4, 16 and so on up to an hour, with the number of those
// that were left out. After two minutes of silence it is new. So nothing that goes on for ever
// fills the log, and no change waits.
//
// Lines are the same if level, component, message and fields are. Numbers don't count, for they
// grow, nor does the field `detail`, in which libraries say what they like. A value, without a
// clock. Bound: `kinds_max`; beyond that the one that was silent for the longest time is forgotten,
// and is new when it comes again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "node/base/time.h"
#include "node/platform/log/line.h"

namespace aspen::platform {

class RepeatedLines {
 public:
  static constexpr std::size_t kinds_max = 1024;

  // Nothing if the line is to be left out; otherwise how many were since it was last written.
  [[nodiscard]] std::optional<std::uint64_t> admit(const Line& line, Instant now);

 private:
  struct Kind {
    Instant next;  // written again from then on
    Duration wait;
    Instant last_seen;
    std::uint64_t left_out = 0;
  };
  void make_room();

  std::map<std::size_t, Kind> kinds_;  // by a hash of what counts
};

}  // namespace aspen::platform
