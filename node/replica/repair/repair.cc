#include "node/replica/repair/repair.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "node/wire/digest_codec.h"

namespace aspen::replica {

namespace {

constexpr Duration repair_ask_interval = std::chrono::milliseconds(500);
constexpr Duration promise_timeout = std::chrono::seconds(1);
// A member that promised may still fail to make the snapshot. If it is only slow, it sends the
// snapshot although the next member is asked as well.
constexpr Duration offer_timeout = std::chrono::seconds(10);
// Long enough for the others to restart or to elect a leader.
constexpr Duration sound_member_timeout = std::chrono::seconds(30);
constexpr Duration raise_interval = std::chrono::seconds(5);
constexpr Duration disarm_interval = std::chrono::milliseconds(500);
// An alarm that was proposed before the repair may be committed this long after it.
constexpr Duration late_alarm_window = std::chrono::seconds(10);

}  // namespace

void Repair::begin(std::string damage, Index at_least) {
  ASPEN_ASSERT(!active() && !damage.empty());
  damage_ = std::move(damage);
  at_least_ = std::max(at_least, Index(1));
  give_up_at_ = consensus_.now() + sound_member_timeout;
  next_alarm_at_ = Instant();
}

void Repair::promised(NodeId member) noexcept {
  give_up_at_ = consensus_.now() + sound_member_timeout;
  if (member != source_ || std::exchange(source_promised_, true)) return;
  next_source_at_ = consensus_.now() + offer_timeout;
}

void Repair::receiving(NodeId member) noexcept {
  source_ = member;
  source_promised_ = false;
  promised(member);
}

bool Repair::ask() noexcept {
  ASPEN_ASSERT(active());
  const Instant now = consensus_.now();
  const std::vector<Member>& members = consensus_.core->config().members;
  const bool alone = members.size() == 1 && members.front().peer.id == place_.identity.self.id;
  // A replacement waits: its disk is sound, and the leader may need this member's vote.
  if (alone || (now >= give_up_at_ && !place_.replaces_state)) return false;
  if (now < next_ask_at_) return true;
  next_ask_at_ = now + repair_ask_interval;
  if (now >= next_source_at_) {
    source_ = next_source();
    source_promised_ = false;
    next_source_at_ = now + promise_timeout;
  }
  if (source_.value == 0) return true;
  ASPEN_ASSERT(source_ != place_.identity.self.id);
  consensus_.cast(source_, wire::cast_digest, wire::encode(wire::SnapshotWanted{at_least_}));
  return true;
}

NodeId Repair::next_source() noexcept {
  std::vector<NodeId> others;
  for (const Member& member : consensus_.core->config().members) {
    if (member.peer.id != place_.identity.self.id) others.push_back(member.peer.id);
  }
  if (others.empty()) return {};
  std::stable_partition(others.begin(), others.end(),
                        [this](NodeId id) { return id != consensus_.soft.leader; });
  return others[sources_tried_++ % others.size()];
}

std::optional<kv::AlarmRequest> Repair::alarm_due() noexcept {
  const Instant now = consensus_.now();
  if (now < next_alarm_at_ || place_.replaces_state) return std::nullopt;
  const kv::Alarm own{place_.identity.self.id, kv::AlarmKind::corrupt, true};
  if (active()) {
    next_alarm_at_ = now + raise_interval;
    return kv::AlarmRequest{true, own};
  }
  if (!repaired_at_) return std::nullopt;
  ASPEN_ASSERT(*repaired_at_ <= now);
  if (std::ranges::count(place_.alarms, own) == 0) {
    if (now - *repaired_at_ >= late_alarm_window) repaired_at_.reset();
    return std::nullopt;
  }
  ASPEN_ASSERT(place_.corrupt());
  next_alarm_at_ = now + disarm_interval;
  return kv::AlarmRequest{false, own};
}

}  // namespace aspen::replica
