// Notices the read errors that RocksDB's iterators drop. Before 8.7 the merging iterator ignores
// the status of a level that fails on entering a table file or under a range deletion, and goes on
// without that level (facebook/rocksdb #11782): the scan is short, and its status is OK.
//
// The library's statistics still tell. Each block that misses the cache is added to it once it is
// loaded and its checksum holds, so a miss without an addition is a failed read; a table that
// cannot be opened has a counter of its own. This holds for reads with fill_cache, the default.
//
// Later releases report these errors themselves, and they look blocks up ahead of a scan, which
// would count as failed reads. With them nothing is counted.
//
// Any thread; each has its own count.
#pragma once

#include <cstdint>
#include <memory>

#include <rocksdb/statistics.h>
#include <rocksdb/version.h>

namespace aspen::storage::rocksdb {

inline constexpr bool iterators_drop_errors = ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR < 807;

// For Options::statistics. Null unless iterators_drop_errors.
[[nodiscard]] std::shared_ptr<::rocksdb::Statistics> count_failed_loads();

// Differs before and after a call of an iterator if that call failed to load a block or table.
[[nodiscard]] std::uint64_t failed_loads_of_thread() noexcept;

}  // namespace aspen::storage::rocksdb
