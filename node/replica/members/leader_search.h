// Why this node knows no leader, and since when: an election, a majority that does not answer, or
// members around it that do not know it any more.
//
// Owner: the RaftActor, which says what it hears.
#pragma once

#include <optional>
#include <string>

#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/base/membership.h"
#include "node/base/time.h"
#include "node/replica/members/hearing.h"

namespace aspen::replica {

class LeaderSearch {
 public:
  // Elections that succeed take at most `elections_max` timeouts.
  LeaderSearch(Duration election_timeout, std::int64_t elections_max) noexcept
      : election_timeout_(election_timeout), longest_(elections_max * election_timeout) {}

  // The leader as this node knows it; 0: none. Said while the log is open.
  void follow(NodeId leader, Instant now) noexcept;
  void heard(NodeId peer, Instant now);
  // A peer does not know this node as a member, or runs too old a release. `reason`: for people.
  void refused(std::string reason, Instant now) noexcept;

  // Why nobody waits for a leader any more: there has been none for longer than elections take, or
  // the members that this node knows do not know it.
  [[nodiscard]] std::optional<Error> failure(Instant now) const noexcept;
  // Why there is none, for people; empty: that is not known.
  [[nodiscard]] std::string reason(const Config& config, NodeId self, Instant now) const;
  // The voters that do not answer; empty: a majority does.
  [[nodiscard]] std::string missing_majority(const Config& config, NodeId self, Instant now) const;

 private:
  [[nodiscard]] bool estranged(Instant now) const noexcept;
  [[nodiscard]] bool is_refused(Instant now) const noexcept;

  Duration election_timeout_;
  Duration longest_;
  std::optional<Instant> since_;  // that no leader is known
  Hearing hearing_;
  Instant heard_;        // a peer, last
  std::string refusal_;  // of a peer, last
  Instant refused_at_;
};

}  // namespace aspen::replica
