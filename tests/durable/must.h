// What value() is for other results.
#pragma once

#include "node/base/error.h"

namespace aspen::durable::test {

inline void must(const Result<void>& result) {
  static_cast<void>(result.map([] { return true; }).value());
}

}  // namespace aspen::durable::test
