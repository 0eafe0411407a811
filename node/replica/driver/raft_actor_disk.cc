// The RaftActor between its disk's budget, the other members' reports, and the actors that write.
#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/replica/driver/raft_actor.h"
#include "node/replica/state/alarms.h"
#include "node/wire/digest_codec.h"

namespace aspen::replica {

namespace {
constexpr Duration free_space_interval = std::chrono::milliseconds(500);
// In election timeouts. A leader repeats an append at each heartbeat.
constexpr std::int64_t stall_timeouts = 4;
}  // namespace

void RaftActor::measure_disk() noexcept {
  const StateSizes& state = feed_.sizes();
  if (quota_.measured(state.in_use_bytes)) {
    if (quota_.exceeded()) {
      ports_.log.error("raft", quota_.words() + "; writes are refused until space is freed");
    } else {
      ports_.log.info("raft", "the state is within its quota again: writes are accepted");
    }
  }
  const raft::Metrics metrics = consensus_.core->metrics();
  // The log must not take the space that a deleted state has freed for its replacement.
  const SnapshotProgress incoming = snapshot_progress_.value_or(
      SnapshotProgress{0, repair_.active() ? snapshot_room_.snapshot_bytes : 0});
  const bool was_full = disk_->decision().full;
  disk_->measure({.state_bytes = repair_.active() ? 0 : state.on_disk_bytes,
                  .log_bytes = log_->size_bytes(),
                  .log = log_->space(),
                  .incoming_bytes = incoming.received_bytes,
                  .promised_bytes = incoming.size_bytes - incoming.received_bytes,
                  .unapplied_bytes = space_.bytes_between(feed_.applied(), metrics.commit.index),
                  .log_refused = log_->lacks_room(),
                  .preallocated_bytes = log_->room_bytes(),
                  .log_is_written = metrics.stable == metrics.last.index,
                  .quota_headroom_bytes = quota_.headroom_bytes()},
                 consensus_.now());
  if (disk_->decision().full && !was_full) ports_.log.error("raft", disk_->describe());
  if (was_full && !disk_->decision().full) ports_.log.info("raft", "the disk has free space again");
  if (place_.identity.removed) return;
  using wire::SpaceLevel;
  const SpaceLevel level = blocks_puts()            ? SpaceLevel::stalled
                           : disk_->decision().full ? SpaceLevel::full
                                                    : SpaceLevel::available;
  const Index stored = repair_.active() ? metrics.stable : feed_.applied();
  const bool intact = !place_.unusable_state();
  space_.report(place_.identity.self.id,
                {level, disk_->decision().writable_bytes, stored,
                 intact ? feed_.applied() : Index(), state.in_use_bytes, feed_.durable()});
  disk_->set_secured(space_.secured_through());
}

void RaftActor::on(SpaceReported&& message, Context&) noexcept {
  if (!consensus_.core.has_value() || place_.identity.removed) return;
  space_.reported(message.from.id, message.report);
}

void RaftActor::free_disk_space() noexcept {
  permit_purge();
  log_->limit_spares(disk_->decision().spares);
  const Instant now = consensus_.now();
  if (!children_.exporter || disk_->decision().checkpoints == DropCheckpoints::none) return;
  if (now < next_free_space_at_) return;
  next_free_space_at_ = now + free_space_interval;
  const FreeDiskSpace message{disk_->decision().checkpoints};
  ASPEN_MAYBE(children_.exporter.tell(message).has_value());
  ASPEN_MAYBE(children_.importer.tell(message).has_value());
  ask_for_smaller_state();
}

// ---- an exhausted follower

bool RaftActor::lasts(const Stall& stall) const noexcept {
  return stall.term == consensus_.core->soft().term && consensus_.now() < stall.until;
}

bool RaftActor::stalled() const noexcept {
  return disk_->decision().full && disk_->decision().exhausted && lasts(dropped_);
}

bool RaftActor::blocks_puts() const noexcept {
  return (stalled() && dropped_.puts) || (lasts(refused_snapshot_) && !repair_.active());
}

// The leader sees a peer that loses messages.
bool RaftActor::drops(PeerMessage& message) noexcept {
  // Other files filled a majority of the disks at once, and the puts in flight did not fit. No
  // delete can pass them, so these members elect one of their own, whose log replaces those puts.
  if (space_.quorum_is_stalled() && blocks_puts()) {
    const std::optional<wire::SpaceReport> sender = space_.report_of(message.from.id);
    if (!sender || sender->level != wire::SpaceLevel::stalled) return true;
  }
  auto* append = std::get_if<raft::Append>(&message.message);
  const raft::Core& core = *consensus_.core;
  if (append == nullptr || append->term < core.soft().term) return false;
  std::vector<Entry>& entries = append->entries;
  const auto holds = [&core](const LogId& id) {
    const std::optional<Term> term = core.term_at(id.index);
    return term ? *term == id.term : id.index < core.metrics().purged.index;
  };
  const auto first = std::ranges::find_if_not(entries, holds, &Entry::id);
  if (first == entries.end() || !holds(append->prev)) return false;  // nothing is written
  const auto refused = first + static_cast<std::ptrdiff_t>(disk_->take({first, entries.end()}));
  dropped_ = {};
  if (refused != first) refused_snapshot_ = {};
  if (refused == entries.end()) return false;
  dropped_ = {append->term, consensus_.now() + stall_timeouts * options_.election_timeout,
              !DiskBudget::frees_space(*refused)};
  const bool all = refused == first;
  entries.erase(refused, entries.end());
  return all;
}

// The deletes that would free this member lie behind puts that it cannot store.
void RaftActor::ask_for_smaller_state() noexcept {
  if (!stalled() || repair_.active() || snapshot_progress_ || !disk_->exhausted_by_state()) return;
  const NodeId leader = consensus_.soft.leader;
  const std::optional<wire::SpaceReport> report = space_.report_of(leader);
  if (!report || report->state_bytes >= disk_->replacement_bytes_max()) return;
  const Index at_least = consensus_.core->metrics().last.index + 1;
  consensus_.cast(leader, wire::cast_digest, wire::encode(wire::SnapshotWanted{at_least}));
}

// Safety: the state is expendable. The snapshot ends with a committed entry that this log lacks, so
// a quorum without this member has stored it and all before it. That quorum need not be running:
// the cluster may need this member to commit again. The snapshot passed its audit, and the leader
// reports an intact state that includes it. With any state in doubt, this one may be the evidence.
bool RaftActor::may_replace_state(const SnapshotRoom& offer) const noexcept {
  const LogId id = offer.snapshot_id;
  const bool committed_by_others =
      id.index > feed_.through() && consensus_.core->term_at(id.index) != id.term;
  const std::optional<wire::SpaceReport> leader = space_.report_of(consensus_.soft.leader);
  return committed_by_others && leader && leader->applied >= id.index &&
         offer.snapshot_bytes <= disk_->replacement_bytes_max() &&
         !any_raised(place_.alarms, kv::AlarmKind::corrupt) && !ports_.state.damage();
}

// A member without a state applies nothing, so its log only grows, and may keep the snapshot out.
// Safety: the entries that go are committed, and part of the offered snapshot or of the states of a
// quorum of other voters. This member then accepts no older snapshot.
void RaftActor::purge_for_snapshot() noexcept {
  const std::uint64_t purgeable = log_->space().purgeable_bytes;
  const bool helps =
      purgeable > 0 && snapshot_room_.snapshot_bytes <= disk_->replacement_bytes_max() + purgeable;
  if (!helps || installation_) return;
  const Index kept_by_others =
      std::max(space_.applied_by_others(), snapshot_room_.snapshot_id.index);
  const Index through = std::min(feed_.through(), kept_by_others);
  consensus_.core->step(raft::Applied{through, through});
  // A newer snapshot lets the rest go too.
  repair_.skip_to(feed_.through());
}

// ---- what is said of it

std::vector<NodeId> RaftActor::without_space() const {
  std::vector<NodeId> members = space_.blocking();
  const NodeId self = place_.identity.self.id;
  if (full() && std::ranges::count(members, self) == 0) members.push_back(self);
  return members;
}

std::string RaftActor::space_warning() const {
  constexpr const char* refused = "writes are refused, except deletes and compactions";
  if (quota_.exceeded() && !disk_->decision().full) return quota_.words() + "; " + refused;
  const bool blocked = !space_.blocking().empty();
  std::string text = disk_->describe();
  // A member that is behind may be unable to answer for itself, so the leader names it.
  std::string others;
  if (blocked || consensus_.leads()) {
    for (const Member& member : consensus_.core->config().members) {
      if (member.peer.id == place_.identity.self.id || !space_.is_full(member.peer.id)) continue;
      others += (others.empty() ? "" : ", ") + member.name;
    }
  }
  if (!others.empty()) text += (text.empty() ? "" : "; ") + ("members with a full disk: " + others);
  if (any_raised(place_.alarms, kv::AlarmKind::no_space)) {
    return text + (text.empty() ? "" : "; ") + "a NOSPACE alarm is active until `alarm disarm`; " +
           refused;
  }
  if (text.empty()) return text;
  if (blocked && !space_.commits()) {
    return text +
           "; no write can commit: start the members that are down, or enlarge a full volume";
  }
  if (blocked || admission_.lacks_space(Admission::Source::forwarded)) return text + "; " + refused;
  if (admission_.lacks_space(Admission::Source::local)) {
    return text + "; this member refuses writes, and the others store them";
  }
  return text + "; the other members store the writes";
}

}  // namespace aspen::replica
