#include "node/replica/requests/admission.h"

#include "node/base/assert.h"
#include "node/replica/errors.h"

namespace aspen::replica {
static_assert(kv::newest_command_format == 10,
              "error_older_member and refusal_to_join() name the release of the newest format");

Result<void> Admission::admit(const kv::CommandTraits& traits, std::uint64_t size_bytes,
                              Source source) noexcept {
  if (parts_.feed.lags()) return tl::unexpected(error_overloaded);
  // Space is not measured before the log is open; until then writes wait.
  if (parts_.consensus.core.has_value()) {
    const bool fits = traits.frees_space ? parts_.disk.take_delete(size_bytes)
                                         : !parts_.quota.exceeded() && !lacks_space(source);
    if (!fits) return tl::unexpected(error_no_space);
  }
  return {};
}

// A full member passes puts on to a quorum with space, for as long as it can apply and answer them.
bool Admission::lacks_space(Source source) const {
  const DiskDecision& disk = parts_.disk.decision();
  if (disk.full && !parts_.space.quorum_has_space()) return true;
  const bool behind =
      (disk.full && disk.exhausted) || parts_.space.own_level() == wire::SpaceLevel::stalled;
  return behind && source != Source::forwarded;
}

// The state shows that the cluster has committed its format, so a migration can end while a member
// is down that this leader has never heard. A restore brings a fence without its command, so a
// member that is known to lack the format still counts.
PeerFormats::Support Admission::support(const kv::CommandTraits& traits) const noexcept {
  ASPEN_ASSERT(parts_.consensus.core.has_value());
  const PeerFormats::Support announced = parts_.formats.support(
      parts_.consensus.core->config(), parts_.place.identity.self.id, traits.format);
  const bool shown = announced == PeerFormats::Support::unknown && traits.format <= format_in_use();
  return shown ? PeerFormats::Support::all : announced;
}

bool Admission::awaits_format(const kv::CommandTraits& traits) const noexcept {
  return support(traits) != PeerFormats::Support::all;
}

std::uint8_t Admission::format_in_use() const noexcept {
  constexpr std::uint8_t whole_fence_format = 10;
  const auth::FencesPtr all = parts_.policy.fencing().fences;
  const bool whole = all != nullptr && !all->fences.empty() && all->fences.front().prefix.empty();
  return whole ? whole_fence_format : oldest_peer_format;
}

std::optional<Error> Admission::refusal_to_join(
    const Result<wire::ProbeReply>& node) const noexcept {
  const bool empty = node && node->cluster.value == 0;
  if (!empty || node->format == 0 || node->format >= format_in_use()) return std::nullopt;
  return Error{Code::unsupported,
               "the new member runs a release older than 0.6.0, which cannot read the state of "
               "this cluster's import: upgrade it to the release of the other members"};
}

std::optional<Code> Admission::leader_refusal(const kv::CommandTraits& traits) const noexcept {
  ASPEN_ASSERT(parts_.consensus.leads());
  if (!traits.frees_space) {
    const QuorumSpace::Verdict verdict = parts_.space.verdict();
    if (verdict == QuorumSpace::Verdict::refuse || lacks_space(Source::forwarded))
      return Code::no_space;
    if (verdict == QuorumSpace::Verdict::wait) return Code::unavailable;
  }
  if (traits.uses_lease_clock && !parts_.leases.rules()) return Code::unavailable;
  const PeerFormats::Support members = support(traits);
  if (members == PeerFormats::Support::all) return std::nullopt;
  return members == PeerFormats::Support::missing ? Code::unsupported : Code::unavailable;
}

}  // namespace aspen::replica
