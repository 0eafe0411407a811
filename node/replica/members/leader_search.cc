#include "node/replica/members/leader_search.h"

#include <utility>

#include "node/replica/errors.h"

namespace aspen::replica {

namespace {
// A peer that refuses this node is dialled more often.
constexpr Duration refusal_stands = std::chrono::seconds(30);
}  // namespace

void LeaderSearch::follow(NodeId leader, Instant now) noexcept {
  if (leader.value != 0) {
    since_.reset();
    refusal_.clear();
  } else if (!since_) {
    since_ = now;
  }
}

void LeaderSearch::heard(NodeId peer, Instant now) {
  heard_ = now;
  hearing_.heard(peer, now);
}

void LeaderSearch::refused(std::string reason, Instant now) noexcept {
  refusal_ = std::move(reason);
  refused_at_ = now;
}

std::optional<Error> LeaderSearch::failure(Instant now) const noexcept {
  if (!since_) return std::nullopt;
  if (estranged(now)) return error_estranged;
  if (now - *since_ < longest_) return std::nullopt;
  return error_no_leader;
}

// Cut off while the members around it changed: those that it knows are gone, or do not know it.
// A connected voter sends it at least one message in each election.
bool LeaderSearch::estranged(Instant now) const noexcept {
  return is_refused(now) && now - heard_ > 2 * election_timeout_;
}

// What was said while a leader was known came from a node that was behind, or removed itself.
bool LeaderSearch::is_refused(Instant now) const noexcept {
  if (!since_ || refusal_.empty() || refused_at_ < *since_) return false;
  return now - refused_at_ <= refusal_stands;
}

std::string LeaderSearch::reason(const Config& config, NodeId self, Instant now) const {
  // Even if a majority answers, the member that has no link with this one may be its leader.
  std::string missing = estranged(now) ? "" : missing_majority(config, self, now);
  if (!is_refused(now)) return missing;
  return missing.empty() ? refusal_ : missing + "; " + refusal_;
}

std::string LeaderSearch::missing_majority(const Config& config, NodeId self, Instant now) const {
  if (!since_) return {};
  // Whoever is there is heard in the course of every election.
  const Duration elections = 4 * election_timeout_;
  if (now - *since_ < elections) return {};
  return hearing_.missing_majority(config, self, now - elections);
}

}  // namespace aspen::replica
