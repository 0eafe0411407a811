// The type of stored mail. Mail that release 0.3 stored has no signature, only a hash of its type,
// and this is the one place that knows it. It cannot be converted when the store is opened, because
// only the program's handlers can resolve the hash.
#pragma once

#include <string>

#include "node/actors/durable/layout.h"
#include "node/actors/durable/runtime.h"

namespace aspen::durable {

[[nodiscard]] bool has_type_name(const Mail& mail, const std::string& name) noexcept;
// Why the mail cannot be read as a message of this schema; empty: it can, or its hash cannot tell.
[[nodiscard]] std::string check_signature(const Mail& mail, const Schema& schema);
// For people.
[[nodiscard]] std::string type_name_of(const Mail& mail, const Behavior& behavior);
// Possible errors: unsupported.
[[nodiscard]] Result<Behavior::Handler> handler_for(const Mail& mail, const Behavior& behavior);

}  // namespace aspen::durable
