#include "node/replica/scrub/scrubber.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/replica/state/alarms.h"

namespace aspen::replica {

namespace {

constexpr Duration answer_time_max = std::chrono::seconds(5);
// A member spends at most one part in so many of its time on digests.
constexpr std::int64_t rest_factor = 200;

// What more than half of those that answered say; null: there is no such digest.
const kv::Digest* majority_of(const std::map<NodeId, kv::Digest>& digests) {
  for (const auto& [member, digest] : digests) {
    const auto same = std::ranges::count_if(
        digests, [&digest = digest](const auto& each) { return each.second == digest; });
    if (2 * static_cast<std::size_t>(same) > digests.size()) return &digest;
  }
  return nullptr;
}

kv::Alarm corrupt(NodeId member) {
  return {member, kv::AlarmKind::corrupt, true};
}

bool ends_by_itself(const kv::Alarm& alarm) {
  return alarm.found && alarm.kind == kv::AlarmKind::corrupt;
}

}  // namespace

void Scrubber::look(Instant now, const ReplicaView& view) {
  ASPEN_ASSERT(view.standing != nullptr);
  const raft::SoftState& soft = view.raft.soft;
  const Term leads_in = soft.role == raft::RoleState::leader ? soft.term : Term();
  if (leads_in != term_) {
    term_ = leads_in;
    revision_ = 0;
    part_.reset();
    pass_ = Pass{now};
    guilty_.clear();
  }
  if (term_ == Term()) return;
  end_alarms_of_removed(view);
  if (part_ && (part_->awaited.empty() || now >= part_->deadline)) judge(now, view);
  raise_alarms(view);
  const kv::Revision revision = std::exchange(revision_, view.revision);
  if (!part_ && revision > 0 && now >= next_) ask(now, view, revision);
}

void Scrubber::ask(Instant now, const ReplicaView& view, kv::Revision revision) {
  ASPEN_ASSERT(!part_.has_value());
  Part part{++number_, revision, {}, {}, 0, now + answer_time_max};
  for (const Member& member : view.config.members) {
    const NodeId id = member.peer.id;
    const bool comparable = id == parts_.self || std::ranges::count(view.comparable, id) > 0;
    (comparable ? part.awaited : pass_.unproven).insert(id);
  }
  if (part.awaited.size() < 2) return;
  const kv::DigestRequest request{pass_.from, revision, limits::digest_keys_max,
                                  limits::digest_bytes_max};
  for (const NodeId member : part.awaited) questions_.push_back({member, {number_, request}});
  part_ = std::move(part);
}

void Scrubber::answered(NodeId member, wire::DigestAnswer answer) {
  if (!part_ || part_->number != answer.number || part_->awaited.erase(member) == 0) return;
  part_->spent_us = std::max(part_->spent_us, answer.spent_us);
  if (answer.digest) {
    part_->digests.emplace(member, std::move(*answer.digest));
  } else {
    pass_.unproven.insert(member);
  }
}

void Scrubber::judge(Instant now, const ReplicaView& view) {
  ASPEN_ASSERT(part_.has_value());
  const Part part = std::move(*std::exchange(part_, std::nullopt));
  pass_.unproven.insert(part.awaited.begin(), part.awaited.end());
  const auto spent = std::chrono::microseconds(std::min<std::uint64_t>(
      part.spent_us, static_cast<std::uint64_t>(answer_time_max / std::chrono::microseconds(1))));
  next_ = now + rest_factor * spent;
  const auto own = part.digests.find(parts_.self);
  if (own == part.digests.end() || part.digests.size() < 2) return;  // the same part again
  const kv::Digest* const common = majority_of(part.digests);
  const kv::Digest& right = common != nullptr ? *common : own->second;
  std::set<NodeId> odd;
  for (const auto& [member, digest] : part.digests) {
    if (digest != right) odd.insert(member);
  }
  const std::set<NodeId> before = std::exchange(pass_.suspected, odd);
  std::set<NodeId> twice;
  std::ranges::set_intersection(odd, before, std::inserter(twice, twice.end()));
  if (!odd.empty() && twice.empty()) return;
  condemn(twice, common != nullptr, part, view);
  go_on(now, view, right.next);
}

void Scrubber::condemn(const std::set<NodeId>& odd, bool majority, const Part& part,
                       const ReplicaView& view) {
  for (const NodeId member : odd) {
    parts_.differences.add(1);
    pass_.unproven.insert(member);
    const bool alarmed = raised(view.standing->alarms, member, kv::AlarmKind::corrupt);
    // This leader does not wait for its own alarm, with which it stops leading.
    if (majority && member == parts_.self) {
      outvoted_.push_back(member);
    } else if (!guilty_.insert_or_assign(member, majority).second || alarmed) {
      continue;
    }
    const char* const text =
        majority ? "a member's data differs from the majority's: raising its CORRUPT alarm"
                 : "a member's data differs from the leader's, and there is no majority to decide "
                   "which is correct: raising the member's CORRUPT alarm";
    parts_.log.error("scrub", text,
                     {{"member", member},
                      {"revision", static_cast<std::uint64_t>(part.revision)},
                      {"compared", part.digests.size()}});
  }
}

void Scrubber::go_on(Instant now, const ReplicaView& view, const std::string& next) {
  parts_.compared.add(1);
  pass_.suspected.clear();
  pass_.from = next;
  if (!next.empty()) return;
  parts_.pass_seconds.set(std::chrono::duration<double>(now - pass_.begun).count());
  for (const kv::Alarm& alarm : view.standing->alarms) {
    if (!ends_by_itself(alarm) || pass_.unproven.contains(alarm.member)) continue;
    if (view.config.find(alarm.member) == nullptr) continue;  // it has ended with its membership
    parts_.log.info("scrub", "a member's data matches the other members' data: clearing its alarm",
                    {{"member", alarm.member}});
    alarms_.push_back({false, alarm});
  }
  pass_ = Pass{now};
}

void Scrubber::end_alarms_of_removed(const ReplicaView& view) {
  for (const kv::Alarm& alarm : view.standing->alarms) {
    const bool removed = view.config.find(alarm.member) == nullptr;
    if (ends_by_itself(alarm) && removed) alarms_.push_back({false, alarm});
  }
}

// Again with each look until it is there: a proposal may get lost. The member hears of it only
// then, or it could repair itself and disarm the alarm between two looks.
void Scrubber::raise_alarms(const ReplicaView& view) {
  for (const auto& [member, outvoted] : std::exchange(guilty_, {})) {
    if (view.config.find(member) == nullptr) continue;
    if (!raised(view.standing->alarms, member, kv::AlarmKind::corrupt)) {
      guilty_.emplace(member, outvoted);
      alarms_.push_back({true, corrupt(member)});
    } else if (outvoted) {
      outvoted_.push_back(member);
    }
  }
}

}  // namespace aspen::replica
