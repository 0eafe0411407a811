#include "node/base/ids.h"

#include "node/base/bytes.h"
#include "node/base/text.h"

namespace aspen {

std::string to_hex(std::uint64_t value) {
  return hex_digits(to_big_endian(value));
}

std::string to_hex(const Incarnation& value) {
  return to_hex(value.high) + to_hex(value.low);
}

}  // namespace aspen
