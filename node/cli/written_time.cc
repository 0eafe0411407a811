#include "node/cli/written_time.h"

#include <array>
#include <ctime>

#include "node/base/assert.h"

namespace aspen::cli {
namespace {

constexpr UnixSeconds time_max = 253'402'300'799;  // the last with a year of four digits

std::string formatted(UnixSeconds time, const char* format) {
  const std::time_t seconds = time;
  std::tm parts{};
  ASPEN_ASSERT(::gmtime_r(&seconds, &parts) != nullptr);
  std::array<char, 64> text{};
  const std::size_t size = std::strftime(text.data(), text.size(), format, &parts);
  ASPEN_ASSERT(size > 0);
  return {text.data(), size};
}

}  // namespace

std::string time_text(UnixSeconds time) {
  return formatted(time, "%Y-%m-%dT%H:%M:%SZ");
}

std::string time_in_name(UnixSeconds time) {
  return formatted(time, "%Y%m%dT%H%M%SZ");
}

std::optional<UnixSeconds> parse_time(const std::string& text) {
  for (const char* const format : {"%Y-%m-%dT%H:%M:%S%z", "%Y-%m-%dT%H:%M%z", "%Y%m%dT%H%M%S%z"}) {
    std::tm parts{};
    const char* const end = ::strptime(text.c_str(), format, &parts);
    if (end == nullptr || end != text.data() + text.size()) continue;
    const long offset_s = parts.tm_gmtoff;
    const int day = parts.tm_mday;
    const std::time_t local = ::timegm(&parts);
    // The 31st of a shorter month would be a day of the next.
    if (parts.tm_mday != day || local < offset_s || local - offset_s > time_max)
      return std::nullopt;
    return local - offset_s;
  }
  return std::nullopt;
}

}  // namespace aspen::cli
