#include "tests/support/checkout.h"

namespace aspen {

std::string in_checkout(const std::string& relative) {
  return ASPEN_CHECKOUT "/" + relative;
}

}  // namespace aspen
