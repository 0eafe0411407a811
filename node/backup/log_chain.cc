#include "node/backup/log_chain.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "node/base/assert.h"

namespace aspen::backup {
namespace {

constexpr std::int64_t ms_per_second = 1000;

}  // namespace

LogChain chain_from(std::int64_t revision, const std::vector<ChangeLog>& changes) {
  LogChain chain;
  chain.reaches = revision;
  for (const ChangeLog& file : changes) {
    if (file.last < revision) continue;
    if (file.after > chain.reaches) {
      chain.next = file;
      break;
    }
    chain.files.push_back(file);
    chain.reaches = std::max(chain.reaches, file.last);
  }
  ASPEN_ASSERT(chain.reaches >= revision);
  return chain;
}

std::vector<ChangeLog> logs_of(ClusterId cluster, const std::vector<ChangeLog>& changes) {
  const auto first = std::ranges::find(changes, cluster, &ChangeLog::cluster);
  std::vector<ChangeLog> out;
  std::ranges::copy_if(changes, std::back_inserter(out), [&](const ChangeLog& file) {
    if (file.cluster) return file.cluster == cluster;
    return first == changes.end() || file.last < first->after;
  });
  return out;
}

const ChangeLog& newest(const std::vector<ChangeLog>& changes) {
  ASPEN_ASSERT(!changes.empty());
  return *std::ranges::max_element(changes, {}, [](const ChangeLog& each) {
    return std::tie(each.last, each.until, each.after);
  });
}

std::int64_t last_chain_start(const std::vector<ChangeLog>& changes) {
  std::int64_t begin = newest(changes).after;
  for (auto file = changes.rbegin(); file != changes.rend(); ++file) {
    if (file->last >= begin) begin = std::min(begin, file->after);
  }
  return begin;
}

std::vector<ChangeLog> obsolete_logs(std::int64_t revision, const std::vector<ChangeLog>& changes) {
  std::vector<ChangeLog> out;
  if (changes.empty()) return out;
  const std::string& stays = newest(changes).name;
  std::ranges::copy_if(changes, std::back_inserter(out), [&](const ChangeLog& file) {
    return file.last <= revision && file.name != stays;
  });
  return out;
}

std::optional<AsOf> as_of(UnixSeconds time, const std::vector<snapshot::Sighting>& sightings,
                          UnixSeconds gap_max) {
  // Where the clock was set back, the first time counts: what follows may be later.
  const auto later = std::ranges::find_if(sightings, [time](const snapshot::Sighting& sighting) {
    return sighting.unix_ms > time * ms_per_second;
  });
  if (later == sightings.begin()) return std::nullopt;
  const snapshot::Sighting& last = *(later - 1);
  AsOf found{last.revision, last.unix_ms / ms_per_second};
  const bool changed = later != sightings.end() && later->revision != last.revision;
  found.ambiguous = time - found.seen > gap_max && (changed || later == sightings.end());
  return found;
}

}  // namespace aspen::backup
