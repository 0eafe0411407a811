// Which releases of the node may be in one cluster at a time: neighbours, which work together while
// it rolls from one to the other.
#pragma once

#include <string>

#include "operator/api/aspen_cluster.h"

namespace aspen::plan {

// Why the operator does not manage the release of spec.version, or the one that spec.image has
// turned out to be, with the upgrade step; empty: it does.
[[nodiscard]] std::string unsupported_version(const api::Spec& spec);
[[nodiscard]] std::string unsupported_image(const api::Cluster& cluster);

// What has to be rolled to between `from` and `to`, such as "0.6"; empty: nothing. Also of versions
// that are none, such as that of a build of one's own.
[[nodiscard]] std::string release_between(const std::string& from, const std::string& to);

// Whether `version` is of a release before `release`. A build of one's own is not.
[[nodiscard]] bool is_before(const std::string& version, const std::string& release);

// Whether the version is one before 0.6, whose members cannot fence every key for a migration.
[[nodiscard]] inline bool lacks_import_fence(const std::string& version) {
  return is_before(version, "0.6.0");
}

}  // namespace aspen::plan
