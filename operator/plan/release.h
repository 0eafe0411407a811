// Which releases of the node may be in one cluster at a time: neighbours, which work together while
// it rolls from one to the other.
#pragma once

#include <optional>
#include <string>

namespace aspen::plan {

// What has to be rolled to between `from` and `to`, such as "0.3"; empty: nothing. Also of versions
// that are none, such as that of a build of one's own.
[[nodiscard]] std::string release_between(const std::string& from, const std::string& to);

// Whether `version` is of a release before `release`. A build of one's own is not.
[[nodiscard]] bool is_before(const std::string& version, const std::string& release);

// Whether the version is one before 0.6, whose members cannot fence every key for a migration.
[[nodiscard]] inline bool lacks_import_fence(const std::string& version) {
  return is_before(version, "0.6.0");
}

}  // namespace aspen::plan
