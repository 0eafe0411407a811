// The encodings of auth's values in log entries, state rows and change logs. They are part of those
// formats. Pure. Possible errors of the decoders: corrupt.
#pragma once

#include <string>
#include <string_view>

#include "node/auth/types.h"
#include "node/base/error.h"

namespace aspen::auth {

// T is Caller, Change, Settings, User, Role, Usage, Fences, Replication, or an Update that is a
// whole policy.
template <class T>
[[nodiscard]] std::string encode(const T& value);
template <class T>
[[nodiscard]] Result<T> decode(std::string_view text);

}  // namespace aspen::auth
