// The keys that a role may read, or write: its permissions merged into disjoint intervals, so that
// a lookup is one binary search.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/auth/types.h"

namespace aspen::auth {

class KeySet {
 public:
  // `mode` is read or write.
  KeySet(std::span<const Permission> permissions, Mode mode);

  // The end of the interval that holds `key`: empty if it has no end, nothing if there is none.
  [[nodiscard]] std::optional<std::string_view> end_after(std::string_view key) const;

 private:
  struct Interval {
    std::string begin;
    std::string end;  // empty: no end
  };
  std::vector<Interval> intervals_;  // ascending, and none touches the next
};

}  // namespace aspen::auth
