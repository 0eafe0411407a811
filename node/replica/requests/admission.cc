#include "node/replica/requests/admission.h"

#include "node/base/assert.h"
#include "node/replica/errors.h"

namespace aspen::replica {
namespace {

// Whether a fence shows that the cluster has committed this format. The migration or move must be
// able to end while a member is down that this leader has never heard. A restore brings a fence
// without its command, so a member that is known to lack the format still counts.
bool is_shown_by_fence(const auth::PolicyBoard& policy, std::uint8_t format) {
  constexpr std::uint8_t prefix_fence_format = 7;
  constexpr std::uint8_t whole_fence_format = 10;
  const auth::FencesPtr all = policy.fencing().fences;
  if (all == nullptr || all->fences.empty()) return false;
  return format <= (all->fences.front().prefix.empty() ? whole_fence_format : prefix_fence_format);
}

}  // namespace

Result<void> Admission::admit(const kv::CommandTraits& traits, std::uint64_t size_bytes,
                              Source source) noexcept {
  if (parts_.feed.lags()) return tl::unexpected(error_overloaded);
  // Space is not measured before the log is open; until then writes wait.
  if (parts_.consensus.core.has_value()) {
    const bool fits = traits.frees_space ? parts_.disk.take_delete(size_bytes)
                                         : !parts_.quota.exceeded() && !lacks_space(source);
    if (!fits) return tl::unexpected(error_no_space);
  }
  // A corrupt member would answer its clients from bad data. A forwarded write is answered by the
  // healthy member that sent it, and an internal one by nobody. Alarms must be disarmed somewhere.
  if (source != Source::client || traits.changes_alarms) return {};
  if (const std::optional<Error> why = parts_.place.unusable_state()) return tl::unexpected(*why);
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

bool Admission::too_large_for_a_member(const kv::CommandTraits& traits) const noexcept {
  ASPEN_ASSERT(parts_.consensus.core.has_value());
  return traits.format == kv::command_format_large &&
         parts_.formats.support(parts_.consensus.core->config(), parts_.place.identity.self.id,
                                traits.format) == PeerFormats::Support::missing;
}

bool Admission::awaits_format(const kv::CommandTraits& traits) const noexcept {
  if (traits.format <= format_in_use() || traits.format == kv::command_format_large) return false;
  if (traits.changes_alarms || is_shown_by_fence(parts_.policy, traits.format)) return false;
  return parts_.formats.support(parts_.consensus.core->config(), parts_.place.identity.self.id,
                                traits.format) != PeerFormats::Support::all;
}

std::uint8_t Admission::format_in_use() const noexcept {
  if (parts_.policy.replicates()) return kv::command_format_standby;
  if (parts_.policy.in_use()) return kv::command_format_auth;
  return parts_.leases.in_use() ? kv::command_format_leases : kv::command_format_first;
}

std::optional<Error> Admission::refusal_to_join(
    const Result<wire::ProbeReply>& node) const noexcept {
  const bool empty = node && node->cluster.value == 0;
  if (!empty || node->format == 0 || node->format >= format_in_use()) return std::nullopt;
  return Error{Code::unsupported,
               "the new member runs a release that cannot read this cluster's users, leases or "
               "standby state: "
               "upgrade it to the release of the other members"};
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
  // A lease in the state proves that the cluster has committed that format, so leases go on while
  // a member is down that this leader has never heard. It proves nothing about a later format.
  // Users and roles prove theirs likewise.
  if (traits.format <= format_in_use()) return std::nullopt;
  // Large requests must not depend on every member being up. An operator has raised the limit for
  // them, and an older member that returns cannot diverge: it stays behind that entry until it is
  // upgraded.
  if (traits.format == kv::command_format_large) {
    return too_large_for_a_member(traits) ? std::optional(Code::unsupported) : std::nullopt;
  }
  const PeerFormats::Support support = parts_.formats.support(
      parts_.consensus.core->config(), parts_.place.identity.self.id, traits.format);
  if (support == PeerFormats::Support::missing) return Code::unsupported;
  // Nor must alarms: a diverged member serves clients until it has one.
  if (support == PeerFormats::Support::all || traits.changes_alarms) return std::nullopt;
  if (is_shown_by_fence(parts_.policy, traits.format)) return std::nullopt;
  return Code::unavailable;
}

}  // namespace aspen::replica
