// The primary cluster of a shared backup location: the one that a restore chooses by default. It is
// the original until a restored cluster or a promoted standby takes over. The record is a file
// beside the catalog, because release 0.3.0 discards a catalog with unknown lines. Pure.
//
//   aspen-primary 1
//   cluster 846ba1a3fefb0f5f
//   since aspen-20310401T070000Z.db
//   ancestor 5d3cbd64a1c97d3e
//   timeline 5d3cbd64a1c97d3e 0000000000000000 0000000000000000
//   timeline 846ba1a3fefb0f5f 00000000000007d0 18a0f3c41b2d9e01
//   checksum 0123456789abcdef
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "node/base/ids.h"
#include "node/base/replication.h"

namespace aspen::backup {

inline constexpr const char* primary_name = ".aspen-primary";

struct Primary {
  ClusterId cluster{};  // 0: none is recorded
  std::string since{};  // the backup with which it took over; empty: it is the original
  std::set<ClusterId> ancestors{};
  Timelines timelines{};  // of a promoted standby; they fence the primaries before it

  // Whether the backup is the primary's, or one that it inherited by its takeover.
  [[nodiscard]] bool has(const std::string& backup, ClusterId writer) const {
    return writer == cluster || (ancestors.contains(writer) && backup < since);
  }
};

[[nodiscard]] std::string primary_text(const Primary& primary);
// Nothing: the text is damaged, or has a newer format.
[[nodiscard]] std::optional<Primary> parse_primary(std::string_view text);

}  // namespace aspen::backup
