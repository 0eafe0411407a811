#include "node/replication/standby/course.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/history/ancestry.h"

namespace aspen::replication {
namespace {

using enum Course::Kind;

std::string cluster_text(ClusterId id) {
  return "cluster " + to_hex(id.value);
}

// A cluster's revision never goes back.
Course replacement(const StandbyFacts& own, const kv::SourceState& source, const std::string& why) {
  if (own.revision > kv::revision_initial && source.revision <= own.revision) {
    return {refuse, why + ". Its revision " + std::to_string(own.revision) +
                        " is not below the source's: create a new cluster for the standby"};
  }
  // Safety: a watch may resume at the compacted revision itself, and would join two histories.
  if (own.replaces && own.revision > kv::revision_initial && source.revision == own.revision + 1)
    return {wait, "a base copy must be two revisions ahead: waiting for a write to the source"};
  if (own.replaces) return {copy};
  return {refuse, why +
                      ". To discard its data, save it with `aspenctl snapshot save`, and add "
                      "--replace-revision " +
                      std::to_string(own.revision)};
}

Course unrelated(StandbyFacts own, const kv::SourceState& source) {
  const bool unused =
      own.timelines == Timelines{{own.cluster}} && (own.empty || own.role == ClusterRole::copying);
  own.replaces = own.replaces || unused;
  if (unused) return replacement(own, source, "this cluster has been written to");
  return replacement(own, source,
                     "the source is foreign: " + cluster_text(source.cluster) +
                         " shares no history with this cluster, whose data is from " +
                         cluster_text(own.timelines.back().cluster));
}

// The source has no timeline that the standby lacks.
Course not_ahead(const StandbyFacts& own, const kv::SourceState& source) {
  // A primary that is behind will write another history. Any other source may catch up.
  const Course::Kind behind = source.role == ClusterRole::primary ? refuse : wait;
  if (source.timelines.size() < own.timelines.size()) {
    return {behind, "the source is on timeline " + std::to_string(source.timelines.size()) +
                        ", and " + cluster_text(own.timelines.back().cluster) +
                        " was promoted to timeline " + std::to_string(own.timelines.size())};
  }
  if (own.role == ClusterRole::demoted || own.timelines.back().cluster == own.cluster)
    return {wait, "the source is not promoted yet"};
  if (source.revision < own.revision) {
    return {behind, "the source is behind this standby, which is at revision " +
                        std::to_string(own.revision)};
  }
  return {own.role == ClusterRole::copying ? copy : replay};
}

}  // namespace

Course course_of(const StandbyFacts& own, const kv::SourceState& source) {
  ASPEN_ASSERT(!own.timelines.empty() && !source.timelines.empty());
  if (source.cluster == own.cluster) {
    // A location speaks as a standby, and has this cluster's backups until its successor writes.
    const bool location = own.role == ClusterRole::demoted && source.role == ClusterRole::standby;
    if (location) return {wait, "the source is not promoted yet"};
    return {refuse, "the source is this cluster itself"};
  }
  const bool related = own.timelines.front() == source.timelines.front();
  if (own.role == ClusterRole::primary && own.timelines.size() > 1 &&
      starts_with(own.timelines, source.timelines)) {
    return {refuse, "this cluster was promoted and is the primary: it needs no follower"};
  }
  if (own.role == ClusterRole::primary && (related || !own.empty || own.timelines.size() > 1)) {
    return {refuse,
            "this cluster is a primary, and is not empty: only an empty or demoted cluster can "
            "become a standby. To stop its writes, run `aspenctl standby demote`"};
  }
  if (!related) return unrelated(own, source);
  const auto [ours, theirs] = std::ranges::mismatch(own.timelines, source.timelines);
  if (theirs == source.timelines.end()) return not_ahead(own, source);
  if (own.role == ClusterRole::copying) return {copy};
  if (ours == own.timelines.end() && own.revision <= theirs->after)
    return {history::continues(source.timelines, own.timelines, own.revision) ? replay : copy};
  const kv::Revision fork = history::fork_revision(own.timelines, source.timelines);
  return replacement(own, source,
                     "the histories have diverged: " + cluster_text(theirs->cluster) +
                         " was promoted without what this cluster has after revision " +
                         std::to_string(fork));
}

}  // namespace aspen::replication
