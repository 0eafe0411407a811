#include "node/replica/members/node_actor.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/replica/members/init_request.h"

namespace aspen::replica {

namespace {

constexpr const char* member_has_cluster =
    "init: a member already belongs to a cluster, and may have the only copy of its data: check "
    "the other nodes' --data-dir and volumes. If their data is lost, replace them, or after quorum "
    "loss run `aspenctl recover` on that member. Move its data directory aside only to discard "
    "that cluster";

constexpr Error omits_initial_member{
    Code::invalid_argument,
    "init: this member runs with --initial-cluster, which lists other members: `aspenctl cluster "
    "status` says what it is waiting for"};
constexpr Error address_claimed{
    Code::unavailable,
    "init: a running cluster has a member at this node's address: check --data-dir and its volume. "
    "If the data is lost, use `aspenctl member add --replaces`, or after quorum loss run `aspenctl "
    "recover` on a member with data. To discard that cluster, stop all its members first"};

// Longer than a member's pause between two dials. An Init waits for a claim to lapse, so that it
// succeeds right after the last member of the old cluster has stopped.
constexpr Duration claim_time = std::chrono::milliseconds(2500);
constexpr Duration timer_slack = std::chrono::milliseconds(50);
constexpr Duration member_timeout = std::chrono::seconds(5);
constexpr Duration entry_check_interval = std::chrono::milliseconds(500);

// Safety: the members that an Init leaves out are not probed, and may have a cluster's data.
bool includes_all(const auto& members, const std::vector<membership::Founder>& listed) {
  return std::ranges::all_of(listed, [&members](const membership::Founder& wanted) {
    return std::ranges::any_of(members, [&wanted](const auto& each) {
      return each.name == wanted.name && each.peer_address == wanted.peer_address;
    });
  });
}

std::uint64_t random_id(Entropy& entropy) {
  for (;;) {  // ends at once: 0 is one of 2^64
    const std::uint64_t id = entropy.u64();
    if (id != 0) return id;
  }
}

}  // namespace

Result<void> NodeActor::pre_start(Context& context) noexcept {
  Result<Identity> identity = parts_.identity.load();
  if (!identity) {
    parts_.fatal.fail("identity", identity.error());
    return tl::unexpected<Error>(identity.error());
  }
  identity_ = std::move(*identity);
  publishes_addresses_ = identity_.initialised() && !parts_.advertised.client_address.empty();
  if (publishes_addresses_ || parts_.advertised.renamed) {
    entry_check_ = context.every(entry_check_interval, CheckOwnEntry{});
  }
  return {};
}

void NodeActor::on(GetNode&&, actor::Responder<NodeState>&& responder, Context& context) noexcept {
  auto shared = std::make_shared<actor::Responder<NodeState>>(std::move(responder));
  const Result<void> asked = context.ask(
      parts_.raft, GetView{}, view_timeout,
      [shared](NodeActor& self, Result<ReplicaView>&& view, Context&) noexcept {
        NodeState state;
        state.identity = self.identity_;
        if (view) {
          state.replica = std::move(*view);
          const Standing& standing = *state.replica.standing;
          state.phase = standing.phase;
          state.errors = errors_of(standing);
        }
        // The replica does not answer, or has not heard of its place yet.
        const bool starts = state.phase == NodePhase::uninitialised && self.identity_.initialised();
        if (starts) state.phase = NodePhase::starting;
        if (self.stopping_) state.phase = NodePhase::stopping;
        shared->reply(std::move(state));
      });
  if (!asked) shared->fail(asked.error());
}

void NodeActor::on(InitCluster&& message, actor::Responder<Identity>&& responder,
                   Context& context) noexcept {
  if (Result<void> valid = validate(message); !valid) return responder.fail(valid.error());
  if (identity_.initialised()) {
    if (same_cluster(message, identity_.cluster, identity_.bootstrap)) {
      if (message.standby != identity_.standby)
        return responder.fail(
            {Code::already_initialised,
             "init: this cluster was initialised in another role: see `aspenctl standby status`"});
      return responder.reply(identity_);
    }
    return responder.fail(
        {Code::already_initialised,
         "init: this node already belongs to a cluster with other members: use `aspenctl member "
         "add` to add a member. Move the data directories aside only to discard this cluster"});
  }
  if (parts_.init_refusal && !message.by_bootstrap) return responder.fail(*parts_.init_refusal);
  if (!includes_all(message.members, parts_.initial_members))
    return responder.fail(omits_initial_member);
  if (init_.has_value()) {
    return responder.fail({Code::overloaded, "init: another init is in progress on this node"});
  }
  const Result<std::size_t> self = find_self(message, identity_.name);
  if (!self) return responder.fail(self.error());
  ++round_;
  init_ = Init{};
  init_->request = std::move(message);
  init_->responder = std::move(responder);
  init_->self = *self;
  init_->probes.resize(init_->request.members.size());
  probe_others(context);
}

void NodeActor::probe_others(Context& context) noexcept {
  ASPEN_ASSERT(init_.has_value());
  const Duration timeout = std::min(member_timeout, init_->request.deadline - parts_.clock.now());
  init_->open = init_->request.members.size() - 1;
  for (std::size_t i = 0; i < init_->request.members.size(); ++i) {
    if (i == init_->self) continue;
    parts_.peers.probe(
        init_->request.members[i].peer_address, timeout,
        [self = context.self(), i, round = round_](Result<wire::ProbeReply> reply) {
          ASPEN_MAYBE(self.tell(MemberProbed{i, round, std::move(reply)}).has_value());
        });
  }
  const Instant now = parts_.clock.now();
  if (now < claimed_until_ && claimed_until_ < init_->request.deadline) {
    ++init_->open;
    const wire::ProbeReply own{{}, identity_.self, init_->request.members[init_->self].name, {}};
    init_->delay =
        context.after(claimed_until_ - now + timer_slack, MemberProbed{init_->self, round_, own});
  }
  if (init_->open == 0) plan_and_assign(context);
}

void NodeActor::on(MemberProbed&& message, Context& context) noexcept {
  if (!init_.has_value() || message.round != round_) return;  // an answer to a former Init
  if (init_->phase != Init::Phase::probing) return;
  if (!message.reply) {
    parts_.log.warn("init", "cannot reach a member",
                    {{"name", init_->request.members[message.member].name},
                     {"address", init_->request.members[message.member].peer_address},
                     {"error", message.reply.error()}});
    const Error& why = message.reply.error();
    const bool typed = why.code == Code::unauthenticated || why.code == Code::unsupported;
    const char* what =
        "init: cannot reach a member, so nothing was changed: start it, correct its peer "
        "address, or check that --peer-transport matches and, for quic, that UDP is not blocked";
    return end_init(
        {typed ? why.code : Code::unavailable, typed ? why.what : what, message.member + 1});
  }
  if (message.reply->name != init_->request.members[message.member].name) {
    return end_init(
        {Code::invalid_argument,
         "init: the node at a member's address has a different name: names must equal --name",
         message.member + 1});
  }
  init_->probes[message.member] = std::move(*message.reply);
  ASPEN_ASSERT(init_->open > 0);
  if (--init_->open == 0) plan_and_assign(context);
}

void NodeActor::plan_and_assign(Context& context) noexcept {
  Result<Identity> plan = make_plan();
  if (!plan) return end_init(plan.error());
  init_->plan = std::move(*plan);
  assign_others(context);
}

// The plan of a former try if it is for the same members, as they are now; otherwise a new one.
Result<Identity> NodeActor::make_plan() noexcept {
  Result<Identity> former = parts_.identity.load_plan();
  if (!former && former.error().code != Code::not_found) return former;
  const bool resumes = former.has_value() && former->standby == init_->request.standby &&
                       former->self.incarnation == identity_.self.incarnation &&
                       same_cluster(init_->request, former->cluster, former->bootstrap);
  for (std::size_t i = 0; i < init_->probes.size(); ++i) {
    if (i == init_->self) continue;
    const wire::ProbeReply& probe = *init_->probes[i];
    if (probe.cluster.value == 0) continue;
    if (!resumes || probe.cluster != former->cluster) {
      return fail(Code::already_initialised, member_has_cluster, i + 1);
    }
  }
  bool same_incarnations = resumes;
  for (std::size_t i = 0; resumes && i < init_->probes.size(); ++i) {
    if (i == init_->self) continue;
    bool found = false;
    for (const Member& member : former->bootstrap.members) {
      found = found || member.peer.incarnation == init_->probes[i]->self.incarnation;
    }
    same_incarnations = same_incarnations && found;
  }
  if (same_incarnations) return former;
  return new_plan();
}

Result<Identity> NodeActor::new_plan() noexcept {
  Identity plan = identity_;
  plan.standby = init_->request.standby;
  plan.cluster = init_->request.cluster.value_or(ClusterId(random_id(parts_.entropy)));
  for (std::size_t i = 0; i < init_->request.members.size(); ++i) {
    const membership::Founder& asked = init_->request.members[i];
    const bool self = i == init_->self;
    if (!self && init_->probes[i]->cluster.value != 0) {
      return fail(Code::already_initialised, member_has_cluster, i + 1);
    }
    Member member;
    member.peer.id = NodeId(random_id(parts_.entropy));
    member.peer.incarnation =
        self ? identity_.self.incarnation : init_->probes[i]->self.incarnation;
    member.name = asked.name;
    member.peer_address = asked.peer_address;
    member.client_addresses = asked.client_addresses;
    if (self) plan.self = member.peer;
    plan.bootstrap.members.push_back(std::move(member));
  }
  auto& members = plan.bootstrap.members;
  std::sort(members.begin(), members.end(),
            [](const Member& a, const Member& b) { return a.peer.id < b.peer.id; });
  for (std::size_t i = 0; i + 1 < members.size(); ++i) {
    ASPEN_ASSERT(members[i].peer.id < members[i + 1].peer.id);
  }
  // Safety: an Init needs no login, and that cluster's clients would reach an empty one.
  if (parts_.clock.now() < claimed_until_) return tl::unexpected(address_claimed);
  if (Result<void> saved = parts_.identity.save_plan(plan); !saved) {
    return tl::unexpected<Error>(saved.error());
  }
  half_done_ = false;  // no member has a place by the former plan
  return plan;
}

void NodeActor::assign_others(Context& context) noexcept {
  ASPEN_ASSERT(init_.has_value());
  init_->phase = Init::Phase::assigning;
  const Duration timeout = std::min(member_timeout, init_->request.deadline - parts_.clock.now());
  init_->open = init_->plan.bootstrap.members.size() - 1;
  for (std::size_t i = 0; i < init_->plan.bootstrap.members.size(); ++i) {
    const Member& member = init_->plan.bootstrap.members[i];
    if (member.peer == init_->plan.self) continue;
    const wire::Assign assign{init_->plan.cluster, member.peer, init_->plan.bootstrap, false, {},
                              init_->plan.standby};
    parts_.peers.assign(member.peer_address, assign, timeout,
                        [self = context.self(), i, round = round_](Result<void> result) {
                          ASPEN_MAYBE(self.tell(MemberAssigned{i, round, result}).has_value());
                        });
  }
  if (init_->open == 0) finish_init();
}

void NodeActor::on(MemberAssigned&& message, Context&) noexcept {
  if (!init_.has_value() || message.round != round_) return;  // an answer to a former Init
  if (init_->phase != Init::Phase::assigning) return;
  if (!message.result) {
    parts_.log.warn("init", "a member did not join the cluster",
                    {{"name", init_->plan.bootstrap.members[message.member].name},
                     {"error", message.result.error()}});
    init_->all_placed = false;
  }
  if (message.result || outcome_unknown(message.result.error().code)) init_->half_done = true;
  ASPEN_ASSERT(init_->open > 0);
  if (--init_->open > 0) return;  // whether nothing was changed is known by all answers only
  if (init_->all_placed) return finish_init();
  end_assigning(
      "init: a member did not join the cluster: correct what its log says, and run the same Init "
      "again to resume");
}

// Whoever is told `unavailable` may conclude that nothing took effect.
void NodeActor::end_assigning(const char* what) noexcept {
  ASPEN_ASSERT(init_->phase == Init::Phase::assigning);
  ASPEN_ASSERT(init_->open == 0);
  half_done_ = half_done_ || init_->half_done;
  end_init({half_done_ ? Code::connection_lost : Code::unavailable, what});
}

void NodeActor::finish_init() noexcept {
  const Result<void> taken = take_place(init_->plan);
  if (!taken && init_->plan.bootstrap.members.size() == 1) return end_init(taken.error());
  if (!taken) {
    parts_.log.warn("init", "this node did not join the cluster", {{"error", taken.error()}});
    return end_assigning(
        "init: this node did not join the cluster; run the same Init again to resume");
  }
  ASPEN_MAYBE(parts_.raft.tell(Initialised{true}).has_value());
  parts_.log.info("init", "the cluster is initialised",
                  {{"cluster", to_hex(identity_.cluster.value)}, {"node", identity_.self.id}});
  init_->responder.reply(identity_);
  init_.reset();
}

void NodeActor::end_init(const Error& error) noexcept {
  ASPEN_ASSERT(init_.has_value());
  init_->responder.fail(error);
  init_.reset();
}

Result<void> NodeActor::take_place(const Identity& place) noexcept {
  ASPEN_ASSERT(place.initialised());
  ASPEN_ASSERT(place.self.incarnation == identity_.self.incarnation);
  // Safety: a log and votes may stand under the first place already.
  ASPEN_ASSERT(!identity_.initialised());
  if (Result<void> saved = parts_.identity.save(place); !saved) return saved;
  identity_ = place;
  compare_addresses();
  // What others said of its empty directory at a former member's address is over.
  if (!doubt_.empty()) doubt({});
  return {};
}

// An Init that another node runs must pass this node's guards too.
std::optional<Error> NodeActor::founding_refusal(const Config& founders) const {
  if (parts_.init_refusal) return parts_.init_refusal;
  if (!includes_all(founders.members, parts_.initial_members)) return omits_initial_member;
  if (parts_.clock.now() < claimed_until_) return address_claimed;
  return std::nullopt;
}

void NodeActor::on(PlaceAssigned&& message, Context& context) noexcept {
  const wire::Assign& assign = message.assign;
  if (identity_.initialised()) {
    // Binding twice to the same place succeeds.
    const bool same = identity_.cluster == assign.cluster && identity_.self == assign.self;
    if (same && assign.joining) {
      ASPEN_MAYBE(parts_.raft.tell(Introduced{{assign.entry, assign.config}}).has_value());
    }
    if (same) return message.done(identity_.self);
    return message.done(
        fail(Code::already_initialised, "assign: this node already belongs to a cluster"));
  }
  // Its own Init ends with a place too, and other members may have theirs by it.
  if (init_.has_value() || half_done_) {
    return message.done(
        fail(Code::overloaded, "assign: this node has an unfinished init of its own"));
  }
  if (const auto why = assign.joining ? std::nullopt : founding_refusal(assign.config)) {
    if (*why == address_claimed && !delayed_assign_.active() &&
        !std::exchange(message.delayed, true)) {
      const Duration left = std::max(claimed_until_ - parts_.clock.now(), Duration());
      delayed_assign_ = context.after(left + timer_slack, std::move(message));
      return;
    }
    parts_.log.warn("init", "refusing to join a new cluster", {{"error", *why}});
    return message.done(tl::unexpected(*why));
  }
  const Member* own = assign.config.find(assign.self.id);
  if (assign.self.incarnation != identity_.self.incarnation || own == nullptr ||
      own->peer != assign.self || assign.cluster.value == 0) {
    return message.done(
        fail(Code::wrong_incarnation, "assign: the assignment is for another node"));
  }
  Identity place = identity_;
  place.cluster = assign.cluster;
  place.self = assign.self;
  place.bootstrap = assign.config;
  place.joined = assign.joining;
  place.standby = assign.standby;
  if (Result<void> taken = take_place(place); !taken) {
    return message.done(tl::unexpected<Error>(taken.error()));
  }
  ASPEN_MAYBE(parts_.raft.tell(Initialised{false}).has_value());
  // The cluster has learned only the first address from this node's probe reply.
  if (!parts_.advertised.more_client_addresses.empty()) {
    publishes_addresses_ = true;
    entry_check_ = context.every(entry_check_interval, CheckOwnEntry{});
  }
  parts_.log.info("init", "this node joined a cluster",
                  {{"cluster", to_hex(identity_.cluster.value)}, {"node", identity_.self.id}});
  message.done(identity_.self);
}

void NodeActor::on(IdentityRefused&& message, Context&) noexcept {
  claimed_until_ = parts_.clock.now() + claim_time;
  if (linked_.empty()) doubt(std::move(message.reason));
}

void NodeActor::on(PeerLinkChanged&& message, Context&) noexcept {
  if (!message.up) {
    linked_.erase(message.peer.id);
    return;
  }
  ASPEN_ASSERT(message.peer.id.value != 0);
  linked_.insert(message.peer.id);
  if (!doubt_.empty()) doubt({});
}

// The first reason stays: the others are the same in the words of other members.
void NodeActor::doubt(std::string reason) noexcept {
  if (!doubt_.empty() && !reason.empty()) return;
  if (!reason.empty()) parts_.log.error("node", reason);
  doubt_ = std::move(reason);
  // Said again at the next refusal, if it is lost.
  if (!parts_.raft.tell(IdentityDoubted{doubt_})) doubt_.clear();
}

}  // namespace aspen::replica
