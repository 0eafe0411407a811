// Decides whether a write may enter the log. Local and forwarded writes meet the same checks, so a
// client cannot evade one by choosing another member. The checks see a command's traits and size,
// never its bytes: a new command needs no change here.
//
// Owner: the RaftActor. It has no state of its own.
#pragma once

#include <cstdint>
#include <optional>

#include "node/auth/policy_board.h"
#include "node/base/error.h"
#include "node/kv/command.h"
#include "node/replica/disk/disk_budget.h"
#include "node/replica/disk/quorum_space.h"
#include "node/replica/driver/consensus.h"
#include "node/replica/members/peer_formats.h"
#include "node/replica/members/place.h"
#include "node/replica/state/commit_feed.h"
#include "node/replica/state/lease_clock.h"
#include "node/replica/state/quota.h"

namespace aspen::replica {

class Admission {
 public:
  struct Parts {
    const Consensus& consensus;
    const Place& place;
    const CommitFeed& feed;
    const LeaseClock& leases;
    const PeerFormats& formats;
    DiskBudget& disk;
    QuorumSpace& space;
    const Quota& quota;
    const auth::PolicyBoard& policy;
  };
  enum class Source : std::uint8_t { local, forwarded };

  explicit Admission(const Parts& parts) : parts_(parts) {}

  // Once on each node that the write passes; on a full disk it reserves the write's log space.
  // Possible errors: overloaded, no_space.
  [[nodiscard]] Result<void> admit(const kv::CommandTraits& traits, std::uint64_t size_bytes,
                                   Source source) noexcept;
  // On the leader, before each attempt to propose: the members may have changed since admit().
  // `unavailable`: try again later; `unsupported`: a member lacks the command's format; `no_space`:
  // no quorum can store it.
  [[nodiscard]] std::optional<Code> leader_refusal(const kv::CommandTraits& traits) const noexcept;
  void proposed(std::uint64_t size_bytes) noexcept { parts_.space.admitted(size_bytes); }
  // This node refuses puts from that source because of its own disk.
  [[nodiscard]] bool lacks_space(Source source) const;
  // A member may not understand the command. Precondition: there is a core.
  [[nodiscard]] bool awaits_format(const kv::CommandTraits& traits) const noexcept;
  [[nodiscard]] bool auth_enabled() const noexcept { return parts_.policy.enabled(); }
  // Why the empty node that answered a probe cannot join: its release cannot read the state.
  [[nodiscard]] std::optional<Error> refusal_to_join(
      const Result<wire::ProbeReply>& node) const noexcept;

 private:
  [[nodiscard]] PeerFormats::Support support(const kv::CommandTraits& traits) const noexcept;
  [[nodiscard]] std::uint8_t format_in_use() const noexcept;

  const Parts parts_;
};

}  // namespace aspen::replica
