#include "node/replica/members/control_service.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/membership/plan.h"
#include "node/raft/change.h"
#include "node/raft/quorum.h"
#include "node/replica/requests/request_ids.h"

namespace aspen::replica {

namespace {

using membership::Changed;
using membership::ControlRefusal;
using membership::Objection;
using membership::TransferResult;
using raft::Refusal;

ControlRefusal objection(Objection why) {
  return {Refusal::none, why};
}
ControlRefusal refusal(Refusal why) {
  return {why, Objection::none};
}

NodeId fresh_id(Entropy& entropy, const Config& config) {
  for (;;) {  // ends at once: few of 2^64 are taken
    const NodeId id(entropy.u64());
    if (id.value != 0 && config.find(id) == nullptr) return id;
  }
}

}  // namespace

ControlService::ControlService(Consensus& consensus, const Place& place, Entropy& entropy)
    : consensus_(consensus),
      place_(place),
      entropy_(entropy),
      served_(limits::controls_pending_max) {}

auto ControlService::serve(const Asker& asker, const wire::Control& asked) noexcept
    -> std::optional<Outcome> {
  if (!consensus_.leads()) return objection(Objection::not_leader);
  const auto* change = std::get_if<membership::Change>(&asked.what);
  const auto* bind = change ? std::get_if<membership::BindMember>(&change->what) : nullptr;
  if (bind != nullptr) {
    // Only the leader binds a member. A bound member repeats its own binding to change its name.
    const Member* member = consensus_.core->config().find(asker.from);
    const bool own = member != nullptr && member->peer == PeerId{bind->id, bind->incarnation};
    if (!own || !valid_name(bind->name)) return objection(Objection::bad_member);
  }
  return serve(asker, asked.what);
}

auto ControlService::serve(const Asker& asker, const Ask& ask) noexcept -> std::optional<Outcome> {
  ASPEN_ASSERT(consensus_.leads());
  if (served_.full()) return objection(Objection::busy);
  consensus_.asked = true;
  if (const auto* wanted = std::get_if<membership::Change>(&ask)) return change(asker, *wanted);
  return transfer(asker, std::get<membership::TransferRequest>(ask).to);
}

auto ControlService::change(const Asker& asker, const membership::Change& change) noexcept
    -> std::optional<Outcome> {
  raft::Core& core = *consensus_.core;
  const raft::Metrics metrics = core.metrics();
  const Config& in_force = core.config();
  if (metrics.joint) return refusal(Refusal::change_in_flight);
  const auto plan = plan_change(in_force, change, fresh_id(entropy_, in_force));
  if (!plan) return plan.error();
  if (!plan->changes) {
    if (metrics.config.index > metrics.commit.index) return refusal(Refusal::change_in_flight);
    // Whoever compares wants to know that the configuration is another, even if it suits.
    if (change.expect.value_or(metrics.config) != metrics.config) {
      return refusal(Refusal::stale_expect);
    }
    return Changed{{metrics.config, in_force}, plan->subject};
  }
  // One voter alone may get a second one before its node runs, or etcd's order could not begin.
  const bool alone = raft::Quorum(in_force).is_only(place_.identity.self.id);
  const bool first = alone && plan->promotion == raft::Promotion::at_once;
  if (!first && !raft::same_voters(in_force, plan->to) && !decides(plan->to, plan->promotion)) {
    return objection(Objection::no_majority);
  }
  const LogId expect = change.expect.value_or(metrics.config);
  const std::uint64_t number = served_.insert(Served{asker, plan->subject});
  if (first) second_voter_ = number;
  core.step(raft::ChangeConfig{request_id(RequestKind::control, number), plan->to, expect,
                               plan->promotion});
  return std::nullopt;
}

// Liveness: from the joint configuration on nothing is committed without them, and no other change
// could help.
bool ControlService::decides(const Config& to, raft::Promotion promotion) const noexcept {
  const raft::Metrics metrics = consensus_.core->metrics();
  const auto answers = [&](NodeId voter) -> std::uint64_t {
    if (voter == place_.identity.self.id) return 1;
    const Member* before = consensus_.core->config().find(voter);
    const bool joins = before == nullptr || before->role != Role::voter;
    // The core refuses whoever has not caught up, and says so.
    if (joins && promotion == raft::Promotion::when_caught_up) return 1;
    const auto peer = std::ranges::find(metrics.peers, voter,
                                        [](const raft::PeerMetrics& m) { return m.peer.id; });
    // A leader that is new counts everybody as active; who has answered it has a match.
    const bool heard = peer != metrics.peers.end() && peer->active && peer->match.value > 0;
    return heard && !peer->lost_data ? 1 : 0;
  };
  return raft::Quorum(to).reached(answers) > 0;
}

auto ControlService::transfer(const Asker& asker, NodeId to) noexcept -> std::optional<Outcome> {
  const NodeId self = place_.identity.self.id;
  if (to == self) return TransferResult{self, consensus_.core->soft().term};
  const std::uint64_t number = served_.insert(Served{asker, NodeId()});
  consensus_.core->step(raft::Transfer{request_id(RequestKind::control, number), to});
  return std::nullopt;
}

// Safety: what the only voter has on its disk is never taken back, and the new one cannot win an
// election without it. So whoever asked may be told before the change ends, for which the new one's
// node has to run.
auto ControlService::answer_single_voter() noexcept -> std::optional<Answer> {
  if (!second_voter_) return std::nullopt;
  ASPEN_ASSERT(consensus_.core.has_value());
  Served* served = served_.find(*second_voter_);
  const raft::Metrics metrics = consensus_.core->metrics();
  if (served != nullptr && metrics.joint && metrics.stable < metrics.config.index) {
    return std::nullopt;
  }
  second_voter_.reset();
  if (served == nullptr || !metrics.joint) return std::nullopt;  // answered otherwise
  const Asker asker = std::exchange(served->asker, Asker{});     // nobody waits for the end
  return Answer{
      asker, Changed{{metrics.config, raft::final_of(consensus_.core->config())}, served->subject}};
}

auto ControlService::complete(std::uint64_t number, const raft::Completion& completion) noexcept
    -> Answer {
  const std::optional<Served> served = served_.take(number);
  ASPEN_ASSERT(served.has_value());
  const auto answer = [&](Outcome outcome) { return Answer{served->asker, std::move(outcome)}; };
  const bool transfers = completion.id == LogId{};
  switch (completion.outcome) {
    case raft::Outcome::committed: {
      const raft::Core& core = *consensus_.core;
      if (transfers) return answer(TransferResult{completion.leader, core.soft().term});
      raft::LoggedConfig logged = core.config_at(completion.id.index);
      ASPEN_ASSERT(logged.id == completion.id);
      return answer(Changed{std::move(logged), served->subject});
    }
    case raft::Outcome::refused:
      if (completion.refusal != Refusal::none) return answer(refusal(completion.refusal));
      break;
    case raft::Outcome::overwritten:
      break;
    case raft::Outcome::unknown: {
      const bool late = completion.reason == Code::timed_out;
      return answer(objection(late ? Objection::transfer_failed : Objection::outcome_unknown));
    }
  }
  return answer(objection(Objection::not_leader));
}

}  // namespace aspen::replica
