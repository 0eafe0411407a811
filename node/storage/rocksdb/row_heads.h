// Reads the sizes of rows without reading their values. RocksDB's iterators load, verify and
// decompress every value in a blob file; this reads only the first bytes of each. The table blocks
// that it passes always enter the block cache.
//
// Any thread. Bound: a few thousand rows or a few MiB, and at most 32 rows more.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "node/port/row_head.h"

namespace aspen::storage::rocksdb {

class Database;

// As ReadRowHeads, of the newest state. The heads of values in blob files are not verified.
[[nodiscard]] Result<std::vector<RowHead>> read_row_heads(const std::shared_ptr<Database>& database,
                                                          std::string_view lower,
                                                          std::string_view upper);

}  // namespace aspen::storage::rocksdb
