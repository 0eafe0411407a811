// What a cluster changed, as backups of several kinds tell it. Values; any thread.
#pragma once

#include <cstdint>
#include <string_view>

namespace aspen::snapshot {

// Of one key. The views are valid during the call that shows them.
struct Change {
  std::int64_t revision = 0;
  std::uint32_t number = 0;  // within the revision
  bool deletes = false;      // all but the key is empty then
  std::string_view key;
  std::string_view value;
  std::int64_t create_revision = 0;
  std::int64_t version = 0;
  std::int64_t lease = 0;
};

struct Lease {
  std::int64_t id = 0;
  std::int64_t ttl_s = 0;
};

}  // namespace aspen::snapshot
