// What value() is for other results.
#pragma once

#include "node/base/error.h"
#include "tests/support/code_of.h"

namespace aspen::durable::test {

inline void must(const Result<void>& result) {
  static_cast<void>(result.map([] { return true; }).value());
}

using support::code_of;

}  // namespace aspen::durable::test
