#include "node/base/quantity.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <optional>
#include <string>

#include "node/base/assert.h"
#include "node/base/text.h"

namespace aspen {

namespace {

constexpr double value_max = 9e18;

struct Unit {
  std::string_view names;  // between blanks
  double factor;
};

constexpr Unit time_units[] = {
    {" ns ", 1},
    {" us \xc2\xb5s \xce\xbcs ", 1e3},
    {" ms msec msecs millisecond milliseconds ", 1e6},
    {" s sec secs second seconds ", 1e9},
    {" m min mins minute minutes ", 60e9},
    {" h hr hrs hour hours ", 3600e9},
    {" d day days ", 86'400e9},
};

constexpr double kib = 1024;
constexpr Unit size_units[] = {
    {" b byte bytes ", 1},
    {" k ki kib ", kib},
    {" m mi mib ", kib* kib},
    {" g gi gib ", kib* kib* kib},
    {" t ti tib ", kib* kib* kib* kib},
    {" p pi pib ", 0x1p50},
    {" e ei eib ", 0x1p60},
};

constexpr std::string_view quantity_blanks = " \t\r\n";

void skip_quantity_blanks(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(quantity_blanks), text.size()));
}

struct Part {
  double number = 0;
  std::string_view unit;  // may be empty
};

// Consumes a non-negative number (5, +5, .5, 5e3, 0x10) and its unit. Expects lower case.
std::optional<Part> take_part(std::string_view& text) {
  Part part;
  skip_quantity_blanks(text);
  if (text.starts_with('+')) text.remove_prefix(1);
  const bool hex = text.starts_with("0x");
  if (hex) text.remove_prefix(2);
  // from_chars also accepts a minus sign, "inf" and "nan".
  if (text.find_first_of("-in") == 0) return std::nullopt;
  const auto [stop, code] =
      std::from_chars(text.data(), text.data() + text.size(), part.number,
                      hex ? std::chars_format::hex : std::chars_format::general);
  if (code != std::errc()) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(stop - text.data()));
  skip_quantity_blanks(text);
  part.unit = text.substr(0, text.find_first_of("0123456789.+- \t\r\n"));
  text.remove_prefix(part.unit.size());
  skip_quantity_blanks(text);
  ASPEN_ASSERT(part.number >= 0);
  return part;
}

template <std::size_t count>
std::optional<double> factor_of(std::string_view unit, const Unit (&units)[count]) {
  const std::string wanted = " " + std::string(unit) + " ";
  for (const Unit& known : units) {
    if (known.names.find(wanted) != std::string_view::npos) return known.factor;
  }
  return std::nullopt;
}

Result<Duration> duration_of_nanoseconds(double nanoseconds) {
  ASPEN_ASSERT(nanoseconds >= 0);
  if (nanoseconds <= value_max) return Duration(std::llround(nanoseconds));
  return fail(Code::invalid_argument, "expected a duration below 285 years");
}

}  // namespace

Result<Duration> parse_duration(std::string_view text) {
  const std::string lowered = lower_case(text);
  text = lowered;
  double sum = 0;
  do {
    const std::optional<Part> part = take_part(text);
    if (!part) return fail(Code::invalid_argument, "expected a duration, such as 500ms or 1s");
    if (part->unit.empty()) {
      return fail(Code::invalid_argument, "no unit: expected a duration, such as 500ms or 1s");
    }
    const std::optional<double> factor = factor_of(part->unit, time_units);
    if (!factor) {
      return fail(Code::invalid_argument,
                  "unknown unit: expected a duration in ms, s, m, h or d, such as 500ms");
    }
    sum += part->number * *factor;
  } while (!text.empty());
  return duration_of_nanoseconds(sum);
}

Result<Duration> parse_duration_or_number(std::string_view text, Duration unit) {
  const std::string lowered = lower_case(text);
  // Released versions of aspenctl read these units without a number as one unit.
  for (const char* const alone : {"ms", "s", "m", "h"}) {
    if (lowered == alone) return parse_duration("1" + lowered);
  }
  std::string_view rest = lowered;
  const std::optional<Part> part = take_part(rest);
  if (!part || !part->unit.empty() || !rest.empty()) return parse_duration(text);
  return duration_of_nanoseconds(part->number * static_cast<double>(unit.count()));
}

Result<std::uint64_t> parse_size(std::string_view text) {
  const std::string lowered = lower_case(text);
  text = lowered;
  const std::optional<Part> part = take_part(text);
  if (!part || !text.empty()) {
    return fail(Code::invalid_argument, "expected a size, such as 64MiB");
  }
  const std::string_view unit = part->unit;
  if (unit == "kb" || unit == "mb" || unit == "gb" || unit == "tb") {
    return fail(Code::invalid_argument,
                "KB, MB and GB are ambiguous (powers of 1000 or 1024): expected a size in KiB, MiB "
                "or GiB, such as 64MiB");
  }
  const std::optional<double> factor = unit.empty() ? 1 : factor_of(unit, size_units);
  if (!factor) {
    return fail(Code::invalid_argument,
                "unknown unit: expected a size in KiB, MiB or GiB, such as 64MiB");
  }
  const double bytes = part->number * *factor;
  if (bytes >= value_max) return fail(Code::invalid_argument, "expected a size below 8 EiB");
  ASPEN_ASSERT(bytes >= 0);
  return static_cast<std::uint64_t>(bytes);
}

}  // namespace aspen
