// Where tests find their data files.
#pragma once

#include <string>

namespace aspen {

// The absolute path of a file in the checkout that this program was built from. Only checkout.cc
// is compiled with that path, so the compiler cache can share all other objects between checkouts.
[[nodiscard]] std::string in_checkout(const std::string& relative);

}  // namespace aspen
