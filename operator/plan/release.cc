#include "operator/plan/release.h"

#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <utility>

namespace aspen::plan {

namespace {

constexpr const char* oldest_release = "0.5.0";
constexpr const char* upgrade_step =
    ", the oldest release that this operator manages. Use 0.5.0 or newer. Members older than "
    "0.4 must first be upgraded by the operator of 0.5.0";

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
  return release;
}

}  // namespace

bool is_before(const std::string& version, const std::string& release) {
  const auto first = release_of(version.starts_with('v') ? version.substr(1) : version);
  const auto last = release_of(release);
  return first && last &&
         std::pair(first->major, first->minor) < std::pair(last->major, last->minor);
}

std::string unsupported_version(const api::Spec& spec) {
  if (!spec.image.empty() || !is_before(spec.version, oldest_release)) return {};
  return "spec.version " + spec.version + " is older than " + oldest_release + upgrade_step;
}

std::string unsupported_image(const api::Cluster& cluster) {
  const std::string& version = cluster.status.version;
  if (cluster.spec.image.empty() || !is_before(version, oldest_release)) return {};
  return "spec.image runs " + version + ", which is older than " + oldest_release + upgrade_step;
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
