// A row of the state store without the bulk of its value, for counting sizes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/error.h"

namespace aspen {

struct RowHead {
  static constexpr std::size_t head_bytes = 32;

  RowHead(std::string_view row_key, std::string_view value)
      : key(row_key), head(value.substr(0, head_bytes)), value_bytes(value.size()) {}

  std::string key;
  std::string head;  // the start of the value
  std::uint64_t value_bytes;
};

// The first rows of [lower, upper), in order; none only if the range is empty. Precondition: upper
// is not empty. Possible errors: io_error, corrupt.
using ReadRowHeads =
    std::function<Result<std::vector<RowHead>>(std::string_view lower, std::string_view upper)>;

}  // namespace aspen
