// The catalog of a backup location: the clusters that own it, and what is known of its backups. It
// is plain text, so that a machine without the secret key or the right to list can read it. A
// restore works without it. Pure.
//
//   aspen-catalog 1
//   owner 5d3cbd64a1c97d3e
//   backup aspen-20310401T070000Z.db 5d3cbd64a1c97d3e 2000 checked
//   checksum 0123456789abcdef
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "node/base/ids.h"

namespace aspen::backup {

inline constexpr const char* catalog_name = ".aspen-catalog";

struct BackupOrigin {
  ClusterId cluster;
  std::int64_t revision = 0;
  bool checked = false;  // by content, when it was saved
  friend bool operator==(const BackupOrigin&, const BackupOrigin&) noexcept = default;
};

struct Catalog {
  std::set<ClusterId> owners;  // a cluster and its restored successors
  std::map<std::string, BackupOrigin> backups;
  friend bool operator==(const Catalog&, const Catalog&) = default;
};

[[nodiscard]] std::string catalog_text(const Catalog& catalog);
// Nothing: the text is damaged, or has a newer format.
[[nodiscard]] std::optional<Catalog> parse_catalog(std::string_view text);

}  // namespace aspen::backup
