// Why a server cannot be reached, in words that say what to do. Pure.
#pragma once

#include <string>
#include <string_view>

namespace aspen::client {

enum class Security { plain, tls };
// Whether the client shows a certificate of its own.
enum class Shown { nothing, certificate };

// `said`: what gRPC's failed call says; empty if the connection attempt had no answer yet.
[[nodiscard]] std::string why_unreachable(std::string_view said, Security security, Shown shown);
// The same for a connection through an HTTP proxy.
[[nodiscard]] std::string why_unreachable_by_proxy(std::string_view said, Security security,
                                                   Shown shown);

}  // namespace aspen::client
