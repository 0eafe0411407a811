// The page that shows the live tree of a node's actors. It asks for actors.json beside it.
#pragma once

#include <string_view>

namespace aspen::net::http {

[[nodiscard]] std::string_view actors_page();

}  // namespace aspen::net::http
