#include "node/replica/scrub/scrubber.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/replica/state/alarms.h"

namespace aspen::replica {

namespace {

constexpr Duration answer_time_max = std::chrono::seconds(5);
// The size of a part sets the pace. Only a part that took a large share of a second delays the next
// one, and by answer_time_max at most: its time includes waiting for a busy machine.
constexpr std::int64_t slow_part_factor = 4;
constexpr Duration steady_pass_interval = std::chrono::minutes(1);
constexpr std::uint32_t part_repeats_max = 3;
constexpr std::uint32_t retries_max = 4;
constexpr std::uint32_t part_halvings_max = 6;

using DigestAnswers = std::map<NodeId, wire::DigestAnswer>;

Duration time_spent(std::uint64_t spent_us) {
  return std::chrono::microseconds(std::min<std::uint64_t>(
      spent_us, static_cast<std::uint64_t>(answer_time_max / std::chrono::microseconds(1))));
}

bool alarmed(const ReplicaView& view, NodeId member) {
  return raised(view.standing->alarms, member, kv::AlarmKind::corrupt);
}

// The digest with more than half of the votes, and at least two; null if there is none. Each of the
// `behind` members that lack the revision votes against all digests.
const kv::Digest* majority_of(const DigestAnswers& answers, std::ptrdiff_t behind) {
  const kv::Digest* best = nullptr;
  std::ptrdiff_t best_votes = 1;
  std::ptrdiff_t total = 0;
  for (auto first = answers.begin(); first != answers.end(); ++first) {
    ASPEN_ASSERT(first->second.digest.has_value());
    const auto same = [first](const auto& each) {
      return each.second.digest == first->second.digest;
    };
    if (std::any_of(answers.begin(), first, same)) continue;
    const std::ptrdiff_t votes = std::count_if(first, answers.end(), [&same](const auto& each) {
      return same(each) && each.second.provenance == wire::independent_state;
    });
    total += std::max<std::ptrdiff_t>(votes, 1);
    if (votes <= best_votes) continue;
    best = &*first->second.digest;
    best_votes = votes;
  }
  ASPEN_ASSERT(total <= std::ssize(answers));
  return 2 * best_votes > total + behind ? best : nullptr;
}

// Without a majority. A leader under an alarm defers to a member that still serves clients, or all
// members would end up with one.
const kv::Digest& reference_of(const DigestAnswers& answers, NodeId self, const ReplicaView& view) {
  ASPEN_ASSERT(answers.contains(self));
  const auto serves = [&view](const auto& each) { return !alarmed(view, each.first); };
  const auto own = answers.find(self);
  const auto other = std::ranges::find_if(answers, serves);
  return *(serves(*own) || other == answers.end() ? own : other)->second.digest;
}

// If all members agree, no state is left that copies could outvote. Otherwise the agreement
// verifies no copy, and ends an alarm only if a member without one serves the same data anyway.
void discount_without_majority(wire::ScrubProgress::States& agreeing, const ReplicaView& view) {
  ASPEN_ASSERT(!agreeing.empty());
  const auto agrees = [&agreeing](const Member& each) { return agreeing.contains(each.peer.id); };
  if (std::ranges::all_of(view.config.members, agrees)) return;
  bool served = false;
  for (auto& [member, provenance] : agreeing) {
    provenance = wire::unknown_provenance;
    served = served || !alarmed(view, member);
  }
  if (!served) agreeing.clear();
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
  if (leads_in != term_ || !all_verified(view)) {
    verified_since_ = now;
    pass_due_ = std::min(pass_due_, now);
  }
  if (leads_in != term_) {
    term_ = leads_in;
    pass_.term = std::max(pass_.term, term_);
    part_.reset();
    guilty_.clear();
    minority_.clear();
    disputes_.clear();
  }
  if (!begun_ || view.config.members.size() < 2) begun_ = now;
  const kv::Revision recent = std::exchange(revision_, view.revision);
  if (leads()) {
    end_alarms_of_removed(view);
    if (part_ && (complete(*part_) || now >= part_->asked + answer_time_max)) judge(now, view);
    raise_alarms(view);
    if (!part_ && recent > 0 && now >= std::max(next_, pass_due_)) ask(now, view, recent);
  }
  ASPEN_ASSERT(*begun_ <= now);
  pass_.pass_s = static_cast<std::uint32_t>((now - *begun_) / std::chrono::seconds(1));
  parts_.metrics.pass_age.set(pass_.pass_s);
}

bool Scrubber::all_verified(const ReplicaView& view) const {
  return std::ranges::none_of(view.standing->alarms, ends_by_itself) &&
         std::ranges::all_of(view.config.members, [this](const Member& member) {
           const auto found = pass_.verified.find(member.peer.id);
           return found != pass_.verified.end() && found->second == wire::independent_state;
         });
}

void Scrubber::follow(Instant now, wire::ScrubProgress progress) {
  if (leads() || progress.term < pass_.term) return;
  pass_ = std::move(progress);
  begun_ = now - std::chrono::seconds(pass_.pass_s);
}

void Scrubber::ask(Instant now, const ReplicaView& view, kv::Revision recent) {
  ASPEN_ASSERT(!part_.has_value());
  ASPEN_ASSERT(halvings_ <= part_halvings_max);
  const kv::Revision fresh = retries_ > 0 ? view.revision : recent;
  Part part{++number_,
            {pass_.from, pass_.revision > 0 ? pass_.revision : fresh,
             limits::digest_keys_max >> halvings_, limits::digest_bytes_max >> halvings_},
            now};
  for (const Member& member : view.config.members) {
    const NodeId id = member.peer.id;
    if (id == parts_.self || view.formats->has_linked(id)) part.awaited.insert(id);
  }
  if (part.awaited.size() < 2) return;
  pass_.revision = part.request.revision;
  for (const NodeId member : part.awaited) questions_.push_back({member, {number_, part.request}});
  part_ = std::move(part);
}

void Scrubber::answered(NodeId member, wire::DigestAnswer answer) {
  silent_.erase(member);
  if (!part_ || part_->number != answer.number || part_->awaited.erase(member) == 0) return;
  part_->spent = std::max(part_->spent, time_spent(answer.spent_us));
  next_ = part_->asked + std::min(slow_part_factor * part_->spent, answer_time_max);
  part_->declined = part_->declined || !answer.digest;
  if (answer.reached > part_->request.revision) {
    part_->ahead = std::min(part_->ahead.value_or(answer.reached), answer.reached);
    ++part_->ahead_count;
  }
  if (answer.reached > 0 && answer.reached < part_->request.revision)
    part_->behind.emplace(member, answer.reached);
  if (answer.digest) part_->answers.emplace(member, std::move(answer));
  if (!awaits_only_silent(*part_) || !may_have_raced(*part_)) return;
  // The others' answers stay valid, even if they have compacted the revision since.
  part_->digests_before_repeat = part_->answers.size();
  for (const auto& each : std::exchange(part_->behind, {})) {
    part_->awaited.insert(each.first);
    questions_.push_back({each.first, {part_->number, part_->request}});
  }
}

std::optional<Duration> Scrubber::take_retry(Instant now) {
  if (!part_ || part_->retried || retries_ >= retries_max || !complete(*part_)) return std::nullopt;
  const bool undecided =
      !part_->behind.empty() && majority_of(part_->answers, std::ssize(part_->behind)) == nullptr;
  if (!part_->ahead && !undecided) return std::nullopt;
  part_->retried = true;
  return std::max(next_, now) - now;
}

// Every early return, here and in compare(), leads to the same part again.
void Scrubber::judge(Instant now, const ReplicaView& view) {
  ASPEN_ASSERT(part_.has_value());
  const Part part = std::move(*std::exchange(part_, std::nullopt));
  retries_ = part.retried ? retries_ + 1 : 0;
  silent_ = part.awaited;
  const kv::Digest* const common = majority_of(part.answers, std::ssize(part.behind));
  const bool behind = part.behind.contains(parts_.self);
  const bool own = behind ? !part.answers.empty() : part.answers.contains(parts_.self);
  if (!own) pass_.revision = 0;  // compacted, or behind too many newer versions
  if (own && may_have_raced(part)) return;
  // Only data decides which side has diverged, at a revision that all have.
  if (own && common == nullptr && !part.behind.empty()) return lower_revision(part, view);
  if (const auto minority = std::exchange(minority_, {}); !own || part.ahead) {
    parts_.metrics.differences.add(static_cast<double>(minority.size()));
    for (const NodeId member : minority) raise_for(member, Evidence::revision, part, view);
  }
  if (!own || part.answers.size() < 2) {
    if (now >= part.asked + answer_time_max) halvings_ = std::min(halvings_ + 1, part_halvings_max);
    if (own && part.declined) leave_revision(part);
    return;
  }
  if (halvings_ > 0 && slow_part_factor * part.spent < answer_time_max) --halvings_;
  compare(now, part, common, view);
}

// `common` is the majority's digest, or null.
void Scrubber::compare(Instant now, const Part& part, const kv::Digest* common,
                       const ReplicaView& view) {
  ASPEN_ASSERT(part.answers.size() >= 2);
  const kv::Digest& right =
      common != nullptr ? *common : reference_of(part.answers, parts_.self, view);
  std::set<NodeId> odd;
  for (const auto& each : part.behind) odd.insert(each.first);
  States agreeing;
  for (const auto& [member, answer] : part.answers) {
    if (answer.digest == right) {
      agreeing.emplace(member, answer.provenance);
    } else {
      odd.insert(member);
    }
  }
  ASPEN_ASSERT(!agreeing.empty());
  const bool decided = common != nullptr && agreeing.size() > odd.size() + part.ahead_count;
  if (!odd.empty() && part.ahead_count > 0 && !decided) {
    pass_.revision = 0;  // a newer revision gets their votes
    return;
  }
  const std::set<NodeId> before = std::exchange(pass_.suspected, odd);
  std::set<NodeId> twice;
  std::ranges::set_intersection(odd, before, std::inserter(twice, twice.end()));
  if (!odd.empty() && twice.empty()) {
    pass_.revision = 0;
    return;
  }
  if (odd.empty() && waits_for_member(part)) {
    pass_.revision = part.ahead.value_or(pass_.revision);
    return;
  }
  parts_.metrics.differences.add(static_cast<double>(twice.size()));
  if (common != nullptr) {
    outvote(twice, right, part, view);
  } else {
    for (const NodeId member : twice) raise_for(member, Evidence::leader, part, view);
    discount_without_majority(agreeing, view);
  }
  go_on(agreeing, right.next);
  if (right.next.empty()) end_pass(now, view);
}

// A member that is down must not cost every part its timeout.
bool Scrubber::complete(const Part& part) const {
  if (part.awaited.empty()) return true;
  if (!awaits_only_silent(part)) return false;
  if (part.answers.size() < 2) return part.ahead && part.behind.empty();  // compacted
  const auto confirmed = [this](NodeId member) { return pass_.confirmed.contains(member); };
  return !pass_.from.empty() && pass_.suspected.empty() &&
         std::ranges::none_of(part.awaited, confirmed);
}

bool Scrubber::awaits_only_silent(const Part& part) const {
  return std::ranges::all_of(part.awaited, [this](NodeId member) {
    return member != parts_.self && silent_.contains(member);
  });
}

bool Scrubber::may_have_raced(const Part& part) {
  return !part.behind.empty() && part.answers.size() > part.digests_before_repeat;
}

bool Scrubber::waits_for_member(const Part& part) {
  const bool missing = pass_.from.empty()
                           ? part.declined
                           : std::ranges::any_of(pass_.confirmed, [&part](const auto& each) {
                               return !part.answers.contains(each.first);
                             });
  return missing && ++repeats_ <= part_repeats_max;
}

// Only the leader can read the revision. If the others have compacted it, a leader that has
// diverged will lack theirs. A member that cannot catch up does not say why it declines.
void Scrubber::leave_revision(const Part& part) {
  if (!part.ahead && ++repeats_ <= part_repeats_max) return;
  repeats_ = 0;
  pass_.revision = part.ahead.value_or(0);
}

void Scrubber::lower_revision(const Part& part, const ReplicaView& view) {
  ASPEN_ASSERT(!part.behind.empty());
  std::set<NodeId> larger;
  minority_.clear();
  for (const auto& each : part.answers) larger.insert(each.first);
  for (const auto& [member, reached] : part.behind) {
    minority_.insert(member);
    pass_.revision = std::min(pass_.revision, reached);
  }
  const bool tie = minority_.size() == larger.size();
  if (tie ? minority_.contains(parts_.self) : minority_.size() > larger.size())
    std::swap(minority_, larger);
  // Members with different digests are no group: a write may have come between the answers.
  const auto differ = [](const auto& a, const auto& b) {
    return a.second.digest != b.second.digest;
  };
  if (std::ranges::adjacent_find(part.answers, differ) != part.answers.end()) minority_.clear();
  if (part.ahead_count > 0) minority_.clear();  // they could belong to either group
  const auto stopped = [&view](NodeId member) { return alarmed(view, member); };
  if (std::ranges::all_of(larger, stopped)) minority_.clear();  // or no member would serve
}

void Scrubber::raise_for(NodeId member, Evidence evidence, const Part& part,
                         const ReplicaView& view) {
  if (alarmed(view, member) || !guilty_.insert(member).second) return;
  const char* text = "a member's data differs from the majority's: raising its CORRUPT alarm";
  if (evidence == Evidence::leader) {
    text =
        "a member's data differs from the leader's, and there is no majority to decide which is "
        "correct: raising the member's CORRUPT alarm (docs/data-protection/corruption.md)";
  } else if (evidence == Evidence::revision) {
    text =
        "a member's revision has diverged, and no common revision can be compared: raising its "
        "CORRUPT alarm (docs/data-protection/corruption.md)";
  }
  parts_.log.error("scrub", text,
                   {{"member", member},
                    {"revision", static_cast<std::uint64_t>(part.request.revision)},
                    {"compared", part.answers.size()}});
}

// Members that took the same wrong branch of a transaction agree on most parts. So a majority must
// agree on all keys before it replaces a state, or stops the last member that serves.
void Scrubber::outvote(const std::set<NodeId>& odd, const kv::Digest& right, const Part& part,
                       const ReplicaView& view) {
  DigestAnswers votes = part.answers;
  bool served = false;
  for (auto& [member, answer] : votes) {
    if (answer.digest != right) continue;
    served = served || !alarmed(view, member);
    const bool steady =
        pass_.verified.contains(member) && (pass_.from.empty() || pass_.confirmed.contains(member));
    if (!steady) answer.provenance = wire::unknown_provenance;
  }
  const kv::Digest* const steady_majority = majority_of(votes, std::ssize(part.behind));
  for (const NodeId member : odd) {
    const Dispute& dispute = disputes_.try_emplace(member, Dispute{pass_.from}).first->second;
    // Until the next pass reaches the first disputed part, some keys have not been compared.
    const bool wrapped = right.next.empty() || right.next > dispute.from;
    const bool proven = steady_majority != nullptr && *steady_majority == right &&
                        dispute.passes >= (wrapped ? 1U : 2U);
    if (served || proven) raise_for(member, Evidence::majority, part, view);
    if (!proven || !alarmed(view, member)) continue;
    outvoted_.push_back(member);
    disputes_.erase(member);
  }
}

void Scrubber::go_on(const States& confirmed, const std::string& next) {
  ASPEN_ASSERT(confirmed.size() <= limits::members_max);
  parts_.metrics.compared.add(1);
  if (pass_.from.empty()) pass_.confirmed = confirmed;
  std::erase_if(pass_.confirmed,
                [&confirmed](const auto& each) { return !confirmed.contains(each.first); });
  for (auto& [member, provenance] : pass_.confirmed) {
    if (provenance != confirmed.at(member)) provenance = wire::unknown_provenance;
  }
  pass_.suspected.clear();
  pass_.from = next;
  repeats_ = 0;
}

void Scrubber::end_pass(Instant now, const ReplicaView& view) {
  ASPEN_ASSERT(pass_.from.empty());
  const Instant start = std::max(*begun_, pass_due_);
  ASPEN_ASSERT(start <= now);
  parts_.metrics.pass_seconds.set(std::chrono::duration<double>(now - start).count());
  if (now - verified_since_ >= steady_pass_interval) pass_due_ = start + steady_pass_interval;
  begun_ = now;
  pass_.revision = 0;
  pass_.verified = std::exchange(pass_.confirmed, {});
  std::erase_if(disputes_, [this, &view](const auto& each) {
    return pass_.verified.contains(each.first) || view.config.find(each.first) == nullptr;
  });
  for (auto& each : disputes_) ++each.second.passes;
  // A member may repair itself before its alarm is raised.
  std::erase_if(guilty_, [this](NodeId member) { return pass_.verified.contains(member); });
  for (const kv::Alarm& alarm : view.standing->alarms) {
    if (!ends_by_itself(alarm) || !pass_.verified.contains(alarm.member)) continue;
    if (view.config.find(alarm.member) == nullptr) continue;  // it has ended with its membership
    parts_.log.info("scrub", "a member's data matches the other members' data: clearing its alarm",
                    {{"member", alarm.member}});
    alarms_.push_back({false, alarm});
  }
}

void Scrubber::end_alarms_of_removed(const ReplicaView& view) {
  for (const kv::Alarm& alarm : view.standing->alarms) {
    const bool removed = view.config.find(alarm.member) == nullptr;
    if (ends_by_itself(alarm) && removed) alarms_.push_back({false, alarm});
  }
}

// Again with each look until it is there: a proposal may get lost.
void Scrubber::raise_alarms(const ReplicaView& view) {
  std::erase_if(guilty_, [&view](NodeId member) {
    return view.config.find(member) == nullptr || alarmed(view, member);
  });
  for (const NodeId member : guilty_) alarms_.push_back({true, corrupt(member)});
}

}  // namespace aspen::replica
