#include "operator/plan/release.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <utility>

namespace aspen::plan {

namespace {

struct Release {
  std::int64_t major = 0;
  std::int64_t minor = 0;
};

std::optional<Release> release_of(const std::string& version) {
  Release release;
  const char* const end = version.data() + version.size();
  const auto major = std::from_chars(version.data(), end, release.major);
  if (major.ec != std::errc() || major.ptr == end || *major.ptr != '.') return std::nullopt;
  const auto minor = std::from_chars(major.ptr + 1, end, release.minor);
  if (minor.ec != std::errc() || release.major < 0 || release.minor < 0) return std::nullopt;
  // The programs, images and resources of release 0.2.0 all say 0.1.0, so 0.1 counts as 0.2.
  // Release 0.1.0 itself rolls to 0.3 and back as well (tests/released).
  if (release.major == 0) release.minor = std::max<std::int64_t>(release.minor, 2);
  return release;
}

}  // namespace

bool is_before(const std::string& version, const std::string& release) {
  const auto first = release_of(version.starts_with('v') ? version.substr(1) : version);
  const auto last = release_of(release);
  return first && last &&
         std::pair(first->major, first->minor) < std::pair(last->major, last->minor);
}

std::string release_between(const std::string& from, const std::string& to) {
  const auto first = release_of(from);
  const auto last = release_of(to);
  if (!first || !last) return {};
  if (first->major != last->major) {
    // Only the last release of a series has a neighbour in the next one, and this one cannot know
    // which that is.
    if (std::abs(first->major - last->major) == 1) return {};
    return std::to_string(first->major + (first->major < last->major ? 1 : -1)) + ".0";
  }
  const std::int64_t steps = last->minor - first->minor;
  if (std::abs(steps) <= 1) return {};
  return std::to_string(first->major) + "." + std::to_string(first->minor + (steps > 0 ? 1 : -1));
}

}  // namespace aspen::plan
