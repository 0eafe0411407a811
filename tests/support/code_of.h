// For tests that expect a failure: they compare its code, which a success has too.
#pragma once

#include "node/base/error.h"

namespace aspen::support {

template <class T>
Code code_of(const Result<T>& result) {
  return result ? Code::ok : result.error().code;
}

}  // namespace aspen::support
