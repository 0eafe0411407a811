#include "tests/sim/node/operator.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "tests/sim/node/world.h"

namespace aspen::sim::node {

namespace {

constexpr Time patience = 10 * second;          // of a request
constexpr Time settling = 5 * second;           // after an unknown outcome
constexpr Time unseen = 50 * millisecond;       // until nodes were looked at since a change
constexpr Time round = 500 * millisecond;       // of an operator who tends to a cluster
constexpr Time fresh_disk = 300 * millisecond;  // until a new machine serves

std::vector<const Member*> voters_of(const Config& config) {
  std::vector<const Member*> voters;
  for (const Member& member : config.members) {
    if (member.role == Role::voter) voters.push_back(&member);
  }
  return voters;
}

}  // namespace

// ---- what is known

const Config* Operator::config() const {
  const auto leads = world_.leader();
  if (!leads) return nullptr;
  const replica::ReplicaView& view = world_.host(*leads).view();
  // One that stands still does not know what a later leader has changed meanwhile.
  if (view.raft.soft.term < world_.led()) return nullptr;
  if (view.raft.config < changed_) return nullptr;  // nor, if it is paused, its own last change
  // A leader whose own term has committed something knows of every change that is committed.
  const bool current = view.raft.commit.term == view.raft.soft.term;
  if (!current || view.raft.config.index > view.raft.commit.index) return nullptr;
  return view.config.empty() ? nullptr : &view.config;
}

std::optional<std::size_t> Operator::machine_of(const Member& member) const {
  for (std::size_t i = 0; i < world_.nodes(); ++i) {
    if (member.peer_address == world_.host(i).peer_address()) return i;
  }
  return std::nullopt;
}

bool Operator::has_disk(const Member& member) const {
  const auto machine = machine_of(member);
  return machine && world_.host(*machine).incarnation() == member.peer.incarnation;
}

const Member* Operator::member_at(const Config& config, std::size_t machine) const {
  for (const Member& member : config.members) {
    if (machine_of(member) == machine && has_disk(member)) return &member;
  }
  return nullptr;
}

const Member* Operator::without_disk(const Config& config) const {
  for (const Member& member : config.members) {
    if (!has_disk(member)) return &member;
  }
  return nullptr;
}

bool Operator::settled() const {
  if (waiting_ > 0 || world_.now() < quiet_from_) return false;
  const Config* now = config();
  return now != nullptr && !now->joint() && without_disk(*now) == nullptr;
}

bool Operator::is_member(std::size_t machine) const {
  const Config* now = config();
  return now != nullptr && member_at(*now, machine) != nullptr;
}

bool Operator::dispensable(std::size_t machine) const {
  ASPEN_ASSERT(settled());
  const Member* member = member_at(*config(), machine);
  if (member == nullptr || member->role != Role::voter) return true;
  return voters_of(*config()).size() >= 3;
}

bool Operator::may_lose_disk(std::size_t machine) const {
  return world_.initialised() && settled() && dispensable(machine);
}

// ---- what is done

void Operator::act(Family family, std::size_t machine, Dice& dice) {
  if (family == Family::take_snapshots) return take_snapshots();
  const Config* now = config();
  if (healing_ || waiting_ > 0 || now == nullptr) return;
  if (family == Family::add_member) return add(machine, dice);
  if (family == Family::transfer) return transfer(*now, dice);
  // One state is damaged at a time, and a member with a sound one stays until it is repaired.
  if (world_.damaged()) return;
  if (family == Family::damage_state) {
    const bool has_peer = settled() && is_member(machine) && voters_of(*now).size() >= 2;
    if (has_peer) world_.host(machine).damage_state(dice);
    return;
  }
  const bool loses_disk = family == Family::lose_disk || family == Family::lose_log_end ||
                          family == Family::foreign_disk;
  if (loses_disk) return lose_disk(family, machine, dice);
  // Another change could take the quorum of what is left.
  if (without_disk(*now) != nullptr) return;
  if (family == Family::promote) return promote(*now, dice);
  if (family == Family::change_voters) return change_voters(*now, dice);
  ASPEN_ASSERT(family == Family::remove_member);
  remove(*now, machine);
}

// A machine that is no member: with an empty directory, or one that is sealed. A member that lost
// its disk is removed first, or replaced at its address in one change. A directory of another
// cluster must be refused, and is emptied then.
void Operator::add(std::size_t machine, Dice& dice) {
  const Config& now = *config();
  const Member* dead = without_disk(now);
  if (dead != nullptr) machine = machine_of(*dead).value_or(machine);
  const Member* there = member_at(now, machine);
  if (there != nullptr && dead != nullptr) return swap(now, *dead, *there);
  if (there != nullptr) return;
  Host& host = world_.host(machine);
  const bool foreign = host.foreign() && dice.percent(50);
  if (host.foreign() && !foreign) host.lose_disk(0);
  const bool votes = dice.percent(10) && !foreign;
  const bool replaces = dead != nullptr && dice.percent(50);
  const NodeId replaced = replaces ? dead->peer.id : NodeId();
  const Then adds = [this, votes, replaced, &host] {
    if (healing_) return;
    membership::AddMember member;
    member.name = host.name();
    member.peer_address = host.peer_address();
    member.client_addresses = {host.name() + ":2379"};
    member.role = votes && replaced.value == 0 ? Role::voter : Role::learner;
    member.replaces = replaced;
    // While it is asked nobody exchanges a disk.
    ask({member, std::nullopt}, Site::member_added, [this, foreign = host.foreign()] {
      if (foreign) world_.violate("a node of another cluster is not admitted", "one was added");
    });
  };
  if (dead != nullptr) {
    world_.count(Site::member_replaced);
    if (replaces) return world_.after(fresh_disk, adds);
    return ask({membership::RemoveMember{dead->peer.id}, std::nullopt}, Site::member_removed, adds);
  }
  if (!settled()) return;
  // Its directory is retained, or it gets an empty one.
  if (host.sealed()) dice.percent(70) ? host.crash(contract::Crash::process, 0) : host.lose_disk(0);
  world_.after(fresh_disk, adds);
}

// The new member at the address of the dead one votes in its place; refused until it has caught up.
void Operator::swap(const Config& config, const Member& dead, const Member& there) {
  if (dead.role != Role::voter || there.role == Role::voter) {
    return ask({membership::RemoveMember{dead.peer.id}, std::nullopt}, Site::member_removed);
  }
  membership::ChangeVoters change{{there.peer.id}, membership::Leaving::removed};
  for (const Member* voter : voters_of(config)) {
    if (voter->peer.id != dead.peer.id) change.voters.push_back(voter->peer.id);
  }
  ask({change, std::nullopt}, Site::voters_changed);
}

void Operator::promote(const Config& config, Dice& dice) {
  std::vector<NodeId> learners;
  for (const Member& member : config.members) {
    if (member.role == Role::learner) learners.push_back(member.peer.id);
  }
  if (learners.empty()) return;
  ask({membership::PromoteMember{learners[dice.below(learners.size())]}, std::nullopt},
      Site::member_promoted);
}

// Any set to any set: each member is in it with even chances, or all but one are exchanged.
void Operator::change_voters(const Config& config, Dice& dice) {
  membership::ChangeVoters change;
  const std::uint64_t percent = dice.between(20, 100);
  for (const Member& member : config.members) {
    if (dice.percent(percent)) change.voters.push_back(member.peer.id);
  }
  if (change.voters.empty()) change.voters.push_back(config.members.front().peer.id);
  change.leaving = dice.percent(50) ? membership::Leaving::removed : membership::Leaving::learner;
  ask({change, std::nullopt}, Site::voters_changed);
}

// It becomes a learner; if it is one, another voter does.
void Operator::change_voters_around(std::size_t machine) {
  const Config* now = config();
  if (healing_ || waiting_ > 0 || now == nullptr || without_disk(*now) != nullptr) return;
  if (world_.damaged()) return;
  const Member* spared = member_at(*now, machine);
  const auto leads = world_.leader();
  const std::vector<const Member*> voters = voters_of(*now);
  if (spared == nullptr || voters.size() < 3) return;
  membership::ChangeVoters change;
  change.leaving = membership::Leaving::learner;
  bool one_less = spared->role == Role::voter;
  for (const Member* voter : voters) {
    const bool leaves = voter == spared || (!one_less && machine_of(*voter) != leads);
    one_less = one_less || leaves;
    if (!leaves) change.voters.push_back(voter->peer.id);
  }
  ask({change, std::nullopt}, Site::voters_changed);
}

void Operator::remove(const Config& config, std::size_t machine) {
  const Member* member = member_at(config, machine);
  if (member == nullptr) return;
  ask({membership::RemoveMember{member->peer.id}, std::nullopt}, Site::member_removed);
}

void Operator::transfer(const Config& config, Dice& dice) {
  const std::vector<const Member*> voters = voters_of(config);
  const std::size_t asked = dice.below(world_.nodes());
  const NodeId to = dice.percent(30) ? NodeId() : voters[dice.below(voters.size())]->peer.id;
  if (!world_.host(asked).serves()) return;
  world_.trace(asked, fmt::format("the leadership is to go to {:x}", to.value));
  world_.host(asked).pipeline().submit(
      pipeline::TransferLeadership{to}, {world_.sim().now() + to_duration(patience)},
      [this](Result<pipeline::Reply<membership::TransferResult>>&& reply) {
        if (reply) world_.count(Site::leadership_transferred);
      });
}

void Operator::hand_over(std::size_t machine) {
  const auto leads = world_.leader();
  const Config* now = config();
  const Member* member = now == nullptr ? nullptr : member_at(*now, machine);
  if (healing_ || member == nullptr || !leads || !world_.host(*leads).serves()) return;
  world_.host(*leads).pipeline().submit(
      pipeline::TransferLeadership{member->peer.id}, {world_.sim().now() + to_duration(patience)},
      [](Result<pipeline::Reply<membership::TransferResult>>&&) {});
}

void Operator::lose_disk(Family how, std::size_t machine, Dice& dice) {
  if (!may_lose_disk(machine)) return;
  const Time down = dice.exponential(second);
  if (how == Family::lose_log_end) return world_.host(machine).lose_log_end(down);
  if (how == Family::foreign_disk) {
    world_.count(Site::foreign_disk);
    return world_.host(machine).take_foreign_disk(foreign_identity(machine, dice), down);
  }
  if (is_member(machine)) world_.count(Site::disk_lost);
  world_.host(machine).lose_disk(down);
}

// Of a cluster that has the same addresses and cannot decide anything at this one alone: a stranger
// to this one, or its copy, as if somebody had begun it anew from the same members.
Identity Operator::foreign_identity(std::size_t machine, Dice& dice) const {
  Identity identity;
  identity.cluster = ClusterId(dice.next() | 1U);
  identity.name = world_.host(machine).name();
  identity.bootstrap = *config();
  const Member* member = member_at(*config(), machine);
  if (member != nullptr && dice.percent(50)) {
    identity.self = member->peer;
    return identity;
  }
  Member self;
  self.peer = {NodeId(dice.next() | 1U), {dice.next(), dice.next()}};
  self.name = identity.name;
  self.peer_address = world_.host(machine).peer_address();
  identity.self = self.peer;
  std::vector<Member>& members = identity.bootstrap.members;
  if (member != nullptr) std::erase(members, *member);
  members.push_back(std::move(self));
  std::ranges::sort(members, {}, [](const Member& m) { return m.peer.id; });
  return identity;
}

// In a quiet moment all are of the same point of the log, and equal to the byte.
void Operator::take_snapshots() {
  for (std::size_t i = 0; i < world_.nodes(); ++i) {
    if (!world_.host(i).serves()) continue;
    world_.host(i).pipeline().submit(
        pipeline::TakeSnapshot{}, {},
        [this](Result<pipeline::Reply<pipeline::SnapshotResult>>&& reply) {
          if (reply) world_.count(Site::snapshot_for_client);
        });
  }
}

// Now and then that of a caller who knows an older configuration.
std::optional<LogId> Operator::draw_expectation(Dice& dice) {
  const LogId now = world_.host(*world_.leader()).view().raft.config;
  if (known_.empty() || known_.back() < now) known_.push_back(now);
  const std::uint64_t how = dice.below(100);
  if (how < 70) return std::nullopt;
  if (how < 85 || known_.size() == 1) return now;
  return known_[dice.below(known_.size() - 1)];
}

// At a node that serves; the leader is asked by it.
void Operator::ask(membership::Change request, Site done, Then then) {
  Dice dice(world_.stream("operator", world_.now()));
  const std::size_t first = dice.below(world_.nodes());
  if (!healing_ && config() != nullptr) request.expect = draw_expectation(dice);
  const LogId newest = known_.empty() ? LogId() : known_.back();
  const bool stale = request.expect && *request.expect < newest;
  for (std::size_t i = 0; i < world_.nodes(); ++i) {
    const std::size_t at = (first + i) % world_.nodes();
    if (!world_.host(at).serves() || !is_member(at)) continue;
    ++waiting_;
    world_.trace(at, "a change of the membership is asked for");
    // A process that ends answers nobody: then the deadline does.
    const auto answered = std::make_shared<bool>(false);
    const auto finish = [this, answered, done, then, stale](const Error& error) {
      if (std::exchange(*answered, true)) return;
      --waiting_;
      world_.trace(nobody, fmt::format("the change: {}: {}", to_string(error.code), error.what));
      note(error.code);
      if (stale) world_.count(Site::change_expected_older);
      if (error.code != Code::ok) return;
      world_.count(done);
      if (then) then();
    };
    world_.after(patience + second, [finish] { finish(Error{Code::timed_out, "no answer"}); });
    return world_.host(at).pipeline().submit(
        pipeline::ChangeMembers{std::move(request)}, {world_.sim().now() + to_duration(patience)},
        [this, finish, stale, newest](Result<pipeline::Reply<membership::Changed>>&& reply) {
          // A change that leaves all as it is appends nothing, and is done whatever is expected.
          if (reply && stale && reply->body.config.id > newest) {
            world_.violate("a change follows the configuration that it expects",
                           "one that expected an older configuration is done");
          }
          if (reply) changed_ = std::max(changed_, reply->body.config.id);
          finish(reply ? Error{} : reply.error());
        });
  }
}

void Operator::note(Code code) {
  if (code == Code::ok) {
    quiet_from_ = std::max(quiet_from_, world_.now() + unseen);
    return;
  }
  const bool unknown = outcome_unknown(code);
  world_.count(unknown ? Site::change_unknown : Site::change_refused);
  if (unknown) quiet_from_ = world_.now() + settling;
}

// ---- the end

void Operator::heal() {
  healing_ = true;
  tend();
}

void Operator::tend() {
  const Config* now = config();
  const Member* dead = now == nullptr ? nullptr : without_disk(*now);
  if (dead != nullptr && waiting_ == 0) {
    ask({membership::RemoveMember{dead->peer.id}, std::nullopt}, Site::member_removed);
  }
  world_.after(round, [this] { tend(); });
}

}  // namespace aspen::sim::node
