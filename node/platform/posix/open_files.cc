#include "node/platform/posix/open_files.h"

#include <sys/resource.h>

#include <algorithm>
#include <climits>

#include "node/base/assert.h"

namespace aspen::platform::posix {

std::uint64_t raise_open_files_limit() {
  rlimit limit{};
  const int read = ::getrlimit(RLIMIT_NOFILE, &limit);
  ASPEN_ASSERT(read == 0);
  const rlimit highest{limit.rlim_max, limit.rlim_max};
  return ::setrlimit(RLIMIT_NOFILE, &highest) == 0 ? highest.rlim_cur : limit.rlim_cur;
}

OpenFiles share_open_files(std::uint64_t limit) {
  ASPEN_ASSERT(limit >= open_files_min);
  const std::uint64_t all = std::min<std::uint64_t>(limit, INT_MAX);
  OpenFiles shares;
  // The state store opens only those that its data needs, and a snapshot has no more than this.
  constexpr std::uint64_t tables_max = 16'384;
  shares.tables = std::clamp(all / 8, std::min<std::uint64_t>(open_files_min, all / 4), tables_max);
  const std::uint64_t links = std::min<std::uint64_t>(open_files_links, all / 8);
  shares.links_end = static_cast<int>(all - shares.tables - open_files_own);
  shares.clients_end = shares.links_end - static_cast<int>(links);
  ASPEN_ASSERT(shares.clients_end > 0);
  return shares;
}

}  // namespace aspen::platform::posix
