#include "operator/kube/timestamps.h"

#include <chrono>

#include "node/base/assert.h"
#include "node/base/timestamp.h"

namespace aspen::kube {

std::string format_micros(WallTime at) {
  const std::chrono::nanoseconds whole(at.ns);
  const auto seconds = std::chrono::floor<std::chrono::seconds>(whole);
  const auto micros = std::chrono::floor<std::chrono::microseconds>(whole - seconds).count();
  ASPEN_ASSERT(micros >= 0 && micros < 1'000'000);
  std::string text = time_text(seconds.count());
  ASPEN_ASSERT(text.back() == 'Z');
  const std::string digits = std::to_string(micros);
  text.pop_back();
  return text + "." + std::string(6 - digits.size(), '0') + digits + "Z";
}

}  // namespace aspen::kube
