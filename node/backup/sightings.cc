#include "node/backup/sightings.h"

#include <algorithm>

#include "node/base/assert.h"

namespace aspen::backup {

void Sightings::add(const snapshot::Sighting& sighting) {
  ASPEN_ASSERT(all_.back().revision <= sighting.revision);
  const std::size_t count = all_.size();
  const bool still = count > 1 && all_[count - 2].revision == sighting.revision;
  if (still) {
    all_.back() = sighting;
  } else {
    all_.push_back(sighting);
  }
}

std::vector<snapshot::Sighting> Sightings::take(std::int64_t revision) {
  ASPEN_ASSERT(all_.front().revision <= revision);
  const auto end = std::ranges::find_if(
      all_, [revision](const snapshot::Sighting& each) { return each.revision > revision; });
  std::vector<snapshot::Sighting> taken(all_.begin(), end);
  all_.erase(all_.begin(), end - 1);
  ASPEN_ASSERT(!taken.empty() && all_.front() == taken.back());
  return taken;
}

}  // namespace aspen::backup
