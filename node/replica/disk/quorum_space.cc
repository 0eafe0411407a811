#include "node/replica/disk/quorum_space.h"

#include <algorithm>

#include "node/raft/quorum.h"
#include "node/replica/mutants.h"

namespace aspen::replica {

namespace {
using wire::SpaceLevel;

constexpr Duration report_age_max = 5 * QuorumSpace::report_interval;
}  // namespace

void QuorumSpace::report(NodeId self, const wire::SpaceReport& own) {
  const Instant now = consensus_.now();
  const Config& config = consensus_.core->config();
  self_ = self;
  own_level_ = own.level;
  memory_.state_peak_bytes = std::max(memory_.state_peak_bytes, own.state_bytes);
  const std::optional<wire::SpaceReport> before = report_of(self);
  const bool news = !before || before->level != own.level || before->stored != own.stored ||
                    before->durable != own.durable;
  std::erase_if(memory_.reports,
                [&](const auto& each) { return config.find(each.first) == nullptr; });
  std::erase_if(linked_, [&](NodeId each) { return config.find(each) == nullptr; });
  memory_.reports[self] = {own, now};
  if ((news || now >= next_report_at_) && !mutant_active(Mutant::space_not_reported)) {
    next_report_at_ = now + report_interval;
    const Bytes payload = wire::encode(own);
    for (const Member& member : config.members) {
      if (member.peer.id != self) consensus_.cast(member.peer.id, wire::cast_space, payload);
    }
  }
  const Index last = consensus_.core->metrics().last.index;
  while (!positions_.empty() && positions_.back().last >= last) positions_.pop_back();
  if (positions_.size() == positions_max) positions_.pop_front();
  positions_.push_back({last, written_bytes_});
  admitted_bytes_ = 0;
  judge();
}

void QuorumSpace::reported(NodeId member, const wire::SpaceReport& report) {
  if (consensus_.core->config().find(member) == nullptr) return;
  memory_.reports[member] = {report, consensus_.now()};
  judge();
}

void QuorumSpace::linked(NodeId member) {
  memory_.reports.erase(member);
  linked_.insert(member);
  next_report_at_ = Instant();
}

void QuorumSpace::writing(const raft::LogIo& io) noexcept {
  for (const Entry& entry : io.append) written_bytes_ += entry.size_bytes();
  admitted_bytes_ = 0;
}

std::optional<wire::SpaceReport> QuorumSpace::report_of(NodeId member) const {
  const auto found = memory_.reports.find(member);
  if (found == memory_.reports.end() || consensus_.now() - found->second.at > report_age_max) {
    return std::nullopt;
  }
  return found->second.report;
}

const QuorumSpace::Position& QuorumSpace::position_at(Index index) const noexcept {
  const auto after = std::ranges::upper_bound(positions_, index, {}, &Position::last);
  return after == positions_.begin() ? *after : *std::prev(after);
}

std::uint64_t QuorumSpace::bytes_between(Index after, Index through) const noexcept {
  if (positions_.empty() || through <= after) return 0;
  const bool beyond = through > positions_.back().last;
  return (beyond ? written_bytes_ : position_at(through).bytes) - position_at(after).bytes;
}

std::uint64_t QuorumSpace::limit_of(const wire::SpaceReport& report) const noexcept {
  if (positions_.empty()) return UINT64_MAX;
  const std::uint64_t bytes = report.writable_bytes;
  const Position& position = position_at(report.stored);
  if (position.last <= report.stored) return position.bytes + bytes;
  // The member lags by an unknown amount: assume that it lacks what its state lacks.
  const std::uint64_t own = report_of(self_).value_or(report).state_bytes;
  const std::uint64_t lacking = own - std::min(own, report.state_bytes);
  return position.bytes + bytes - std::min(bytes, lacking);
}

void QuorumSpace::judge() {
  const Config& config = consensus_.core->config();
  const raft::Quorum quorum(config);
  const auto is_at = [this](NodeId voter, SpaceLevel level) {
    const std::optional<wire::SpaceReport> report = report_of(voter);
    return report && report->level == level;
  };
  quorum_has_space_ = quorum.reached([&](NodeId v) { return is_at(v, SpaceLevel::available); }) > 0;
  quorum_is_stalled_ = quorum.reached([&](NodeId v) { return is_at(v, SpaceLevel::stalled); }) > 0;

  // Only the leader knows which members answer. The others go by the age of the reports.
  const std::vector<raft::PeerMetrics> peers = consensus_.core->metrics().peers;
  const auto is_silent = [&](NodeId voter) {
    if (peers.empty()) return memory_.reports.contains(voter) && !report_of(voter);
    return std::ranges::any_of(
        peers, [voter](const auto& peer) { return peer.peer.id == voter && !peer.active; });
  };
  const auto can_store = [&](NodeId voter) { return !is_silent(voter) && !is_full(voter); };
  commits_ =
      quorum.reached([&](NodeId v) { return !is_silent(v) && !is_at(v, SpaceLevel::stalled); }) > 0;
  blocking_.clear();
  const bool stores = quorum.reached(can_store) > 0;
  for (const Member& member : config.members) {
    const NodeId id = member.peer.id;
    if (!stores && quorum.contains(id) && !is_silent(id) && !can_store(id)) blocking_.push_back(id);
  }

  const auto limit = [&](NodeId voter) -> std::uint64_t {
    const std::optional<wire::SpaceReport> report = report_of(voter);
    return report ? limit_of(*report) : UINT64_MAX;
  };
  // A new leader takes every member for active. A voter that has acknowledged nothing may be dead,
  // and then the quorum needs the member with the least space.
  std::uint64_t least = UINT64_MAX;
  for (const auto& [id, received] : memory_.reports)
    least = std::min(least, received.report.level == SpaceLevel::available ? limit(id) : 0);
  const auto counted = [&](NodeId voter) -> std::uint64_t {
    if (!can_store(voter)) return 0;
    const bool unproven = std::ranges::any_of(peers, [voter](const auto& peer) {
      return peer.peer.id == voter && peer.match == Index();
    });
    return unproven ? least : limit(voter);
  };
  // Without a quorum that answers, the lack of space is not what stops the put.
  limit_bytes_ = std::min(limit(self_), stores ? quorum.reached(counted) : UINT64_MAX);
}

QuorumSpace::Verdict QuorumSpace::verdict() const noexcept {
  if (!blocking_.empty()) return Verdict::refuse;
  return written_bytes_ + admitted_bytes_ < limit_bytes_ ? Verdict::admit : Verdict::wait;
}

Index QuorumSpace::applied_by_others() const {
  const auto applied = [this](NodeId voter) -> std::uint64_t {
    const std::optional<wire::SpaceReport> report = report_of(voter);
    return report && voter != self_ ? report->applied.value : 0;
  };
  return Index(raft::Quorum(consensus_.core->config()).reached(applied));
}

Index QuorumSpace::secured_through() const {
  Index applied_by_tight(UINT64_MAX);
  Index flushed(UINT64_MAX);
  if (mutant_active(Mutant::compaction_not_secured)) return flushed;
  const Config& config = consensus_.core->config();
  const raft::Quorum quorum(config);
  for (const Member& member : config.members) {
    const NodeId id = member.peer.id;
    if (!quorum.contains(id)) continue;
    const auto found = memory_.reports.find(id);
    if (found == memory_.reports.end()) {
      if (!linked_.contains(id)) applied_by_tight = Index();
      continue;
    }
    // An old report counts: a member that is down comes back with the space that it had.
    const wire::SpaceReport& last = found->second.report;
    const bool tight = last.level != SpaceLevel::available ||
                       (!report_of(id) && last.writable_bytes / 2 < memory_.state_peak_bytes);
    if (tight && id != self_) applied_by_tight = std::min(applied_by_tight, last.applied);
    if (report_of(id) && last.level != SpaceLevel::stalled && last.applied != Index()) {
      flushed = std::min(flushed, last.durable);
    }
  }
  return std::max(applied_by_tight, flushed);
}

bool QuorumSpace::is_full(NodeId member) const {
  const std::optional<wire::SpaceReport> report = report_of(member);
  return report && report->level != SpaceLevel::available;
}

}  // namespace aspen::replica
