// Finds members whose data is not what the others have. The leader walks over all keys, again and
// again, a part about each second: every member says the digest of the part as it was at one
// revision. Deletion behind the compaction floor, flushes and what each has applied since make no
// difference there. A member that cannot say it (it lags, joins, is silent, or has compacted the
// revision) is left out of the part.
//
//   part ──equal──> next part ──...──> the pass ends: alarms of sound members end
//     └──differs──> looked at again, at a newer revision ──differs again──> alarm CORRUPT
//
// A copy is no evidence for its source. A digest has one vote for each independent state that
// gives it; if only copies give it, they have one vote together. A part confirms the members of a
// majority of the votes, or all members if all agree. A copy that every part of a pass confirms is
// independent from then on.
//
// Who differs from the majority gets the alarm, the leader too. It is told to repair its state if
// it still differs after the majority has agreed on every part since, under one leader.
// Without a majority, whoever differs from the leader gets the alarm and keeps its state.
//
// A member that lacks the revision although it is up to date differs from a majority that has it.
// Without such a majority, the part is compared again at that member's revision. A member that has
// compacted the revision may be ahead, so the part is compared again at its revision too. Such
// retries do not wait for the next second, by when that revision may be compacted as well.
// A write between two answers can make a member seem to lack the revision, so it is asked again
// after the others have answered.
//
// A pass stays at one revision until that is compacted, so new keys do not prolong it. Followers
// keep the leader's progress, and the next leader resumes from it.
//
// When all members have agreed for a minute, a pass starts at most once a minute.
//
// Owner: the ScrubActor. Bounds: one part at a time, of limits::digest_keys_max keys; members_max.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/port/log.h"
#include "node/replica/messages/client.h"
#include "node/replica/scrub/scrub_metrics.h"
#include "node/wire/digest_codec.h"

namespace aspen::replica {

class Scrubber {
 public:
  struct Parts {
    NodeId self;
    LogSink& log;
    ScrubMetrics metrics;
  };
  struct Question {
    NodeId to;
    wire::DigestQuestion what;
  };

  explicit Scrubber(const Parts& parts) : parts_(parts) {}

  // How this node is; about once a second.
  void look(Instant now, const ReplicaView& view);
  void answered(NodeId member, wire::DigestAnswer answer);
  // The delay until an additional look, if the answers call for another revision. Once per part.
  [[nodiscard]] std::optional<Duration> take_retry(Instant now);
  // What a leader tells the others after each look, and what they do with it.
  [[nodiscard]] bool leads() const noexcept { return term_ != Term(); }
  [[nodiscard]] const wire::ScrubProgress& progress() const noexcept { return pass_; }
  void follow(Instant now, wire::ScrubProgress progress);

  // What is to be asked, also of this node itself, and to be proposed. Both may get lost.
  [[nodiscard]] std::vector<Question> take_questions() { return std::exchange(questions_, {}); }
  [[nodiscard]] std::vector<kv::AlarmRequest> take_alarms() { return std::exchange(alarms_, {}); }
  [[nodiscard]] std::vector<NodeId> take_outvoted() { return std::exchange(outvoted_, {}); }

 private:
  using States = wire::ScrubProgress::States;
  // What a member differs from: a majority's data, the leader's data, or the others' revision.
  enum class Evidence : std::uint8_t { majority, leader, revision };
  // Of a member that has differed from a majority.
  struct Dispute {
    std::string from;          // the part in which it first did
    std::uint64_t passes = 0;  // that have ended since
  };
  struct Part {
    std::uint64_t number = 0;
    kv::DigestRequest request;
    Instant asked;
    std::set<NodeId> awaited{};
    std::map<NodeId, wire::DigestAnswer> answers{};  // those with a digest
    std::map<NodeId, kv::Revision> behind{};         // up to date, and only at that revision
    std::optional<kv::Revision> ahead{};             // lowest of those past it without a digest
    std::size_t ahead_count = 0;
    Duration spent{};                       // by the slowest
    bool declined = false;                  // a member could not say: it may only lag
    bool retried = false;                   // see take_retry()
    std::size_t digests_before_repeat = 0;  // when `behind` were last asked again
  };

  [[nodiscard]] bool all_verified(const ReplicaView& view) const;
  void ask(Instant now, const ReplicaView& view, kv::Revision recent);
  void judge(Instant now, const ReplicaView& view);
  void compare(Instant now, const Part& part, const kv::Digest* common, const ReplicaView& view);
  [[nodiscard]] bool complete(const Part& part) const;
  [[nodiscard]] bool awaits_only_silent(const Part& part) const;
  // Whether a write between the answers could explain that only some members lack the revision.
  [[nodiscard]] static bool may_have_raced(const Part& part);
  // Whether to ask again for a member that would otherwise miss this whole pass.
  [[nodiscard]] bool waits_for_member(const Part& part);
  void leave_revision(const Part& part);
  void lower_revision(const Part& part, const ReplicaView& view);
  void raise_for(NodeId member, Evidence evidence, const Part& part, const ReplicaView& view);
  void outvote(const std::set<NodeId>& odd, const kv::Digest& right, const Part& part,
               const ReplicaView& view);
  void go_on(const States& confirmed, const std::string& next);
  void end_pass(Instant now, const ReplicaView& view);
  void end_alarms_of_removed(const ReplicaView& view);
  void raise_alarms(const ReplicaView& view);

  const Parts parts_;
  Term term_;                  // that this node leads in; 0: it does not
  kv::Revision revision_ = 0;  // at the last look: by now all others should have it too
  std::uint64_t number_ = 0;
  std::optional<Part> part_;
  wire::ScrubProgress pass_;
  std::optional<Instant> begun_;  // of the pass
  std::set<NodeId> silent_;       // since the last part was asked
  std::uint32_t repeats_ = 0;     // of this part, because members gave no digest
  std::uint32_t retries_ = 0;     // additional looks in a row
  std::uint32_t halvings_ = 0;    // of the size of a part, while parts time out
  Instant next_;                  // not before that, so that the load stays small
  Instant verified_since_;        // all_verified() has held since then, in this term
  Instant pass_due_;
  std::set<NodeId> guilty_;  // whose alarm is not raised yet
  // The smaller of two groups at different revisions. It gets the alarm if the next comparison, at
  // the lower revision, fails too: the leader or a member that is ahead cannot read that revision.
  std::set<NodeId> minority_;
  std::map<NodeId, Dispute> disputes_;
  std::vector<NodeId> outvoted_;
  std::vector<Question> questions_;
  std::vector<kv::AlarmRequest> alarms_;
};

}  // namespace aspen::replica
