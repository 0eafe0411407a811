#include "node/cli/trail.h"

#include <algorithm>
#include <iterator>

#include "node/base/assert.h"

namespace aspen::cli {
namespace {

constexpr std::int64_t ms_per_second = 1000;
constexpr UnixSeconds vague_s = 60;

}  // namespace

Trail trail_from(std::int64_t revision, const std::vector<StoredChanges>& changes) {
  Trail trail;
  trail.reaches = revision;
  for (const StoredChanges& file : changes) {
    if (file.last < revision) continue;
    if (file.after > trail.reaches) {
      trail.next = file;
      break;
    }
    trail.files.push_back(file);
    trail.reaches = std::max(trail.reaches, file.last);
  }
  ASPEN_ASSERT(trail.reaches >= revision);
  return trail;
}

std::vector<StoredChanges> changes_of(ClusterId cluster,
                                      const std::vector<StoredChanges>& changes) {
  const auto first = std::ranges::find(changes, cluster, &StoredChanges::cluster);
  std::vector<StoredChanges> out;
  std::ranges::copy_if(changes, std::back_inserter(out), [&](const StoredChanges& file) {
    if (file.cluster) return file.cluster == cluster;
    return first == changes.end() || file.last < first->after;
  });
  return out;
}

const StoredChanges& newest(const std::vector<StoredChanges>& changes) {
  ASPEN_ASSERT(!changes.empty());
  return *std::ranges::max_element(changes, {}, &StoredChanges::last);
}

std::int64_t last_trail_begin(const std::vector<StoredChanges>& changes) {
  std::int64_t begin = newest(changes).after;
  for (auto file = changes.rbegin(); file != changes.rend(); ++file) {
    if (file->last >= begin) begin = std::min(begin, file->after);
  }
  return begin;
}

std::vector<StoredChanges> needless(std::int64_t revision,
                                    const std::vector<StoredChanges>& changes) {
  std::vector<StoredChanges> out;
  if (changes.empty()) return out;
  const std::string& stays = newest(changes).name;
  std::ranges::copy_if(changes, std::back_inserter(out), [&](const StoredChanges& file) {
    return file.last <= revision && file.name != stays;
  });
  return out;
}

std::optional<AsOf> as_of(UnixSeconds time, const std::vector<snapshot::Sighting>& sightings) {
  // Where the clock was set back, the first time counts: what follows may be later.
  const auto later = std::ranges::find_if(sightings, [time](const snapshot::Sighting& sighting) {
    return sighting.unix_ms > time * ms_per_second;
  });
  if (later == sightings.begin()) return std::nullopt;
  const snapshot::Sighting& last = *(later - 1);
  AsOf found{last.revision, last.unix_ms / ms_per_second};
  const bool changed = later != sightings.end() && later->revision != last.revision;
  found.vague = time - found.seen > vague_s && (changed || later == sightings.end());
  return found;
}

}  // namespace aspen::cli
