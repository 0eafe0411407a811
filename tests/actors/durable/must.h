// What value() is for other results.
#pragma once

#include "node/base/error.h"

namespace aspen::durable::test {

inline void must(const Result<void>& result) {
  static_cast<void>(result.map([] { return true; }).value());
}

template <class T>
Code code_of(const Result<T>& result) {
  return result ? Code::ok : result.error().code;
}

}  // namespace aspen::durable::test
