// When a cluster was seen at which revision, until a file of changes takes it along. Of a time
// without changes the two ends stay.
//
// Owner: the caller. Bound: one a second while the changes lag behind.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "node/storage/snapshot/changes_file.h"

namespace aspen::backup {

class Sightings {
 public:
  explicit Sightings(const snapshot::Sighting& first) : all_{first} {}

  // Precondition: the cluster never goes back.
  void add(const snapshot::Sighting& sighting);
  // Those up to `revision`, at least one. The last of them is also the first of the next file, so
  // that each file says what its first changes follow. Precondition: revisions do not go back.
  [[nodiscard]] std::vector<snapshot::Sighting> take(std::int64_t revision);
  [[nodiscard]] const snapshot::Sighting& last() const noexcept { return all_.back(); }

 private:
  std::vector<snapshot::Sighting> all_;
};

}  // namespace aspen::backup
