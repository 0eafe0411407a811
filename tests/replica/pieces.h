// What the pieces of a replica share, without actors: the core of node 1 among three. The test is
// its peers, its disk and its clock.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/actors/runtime/responder.h"
#include "node/replica/driver/consensus.h"
#include "node/replica/members/place.h"
#include "tests/contract/clocks.h"

namespace aspen::replica {

// Waits for the answer to one request.
template <class T>
class Answered {
 public:
  [[nodiscard]] actor::Responder<T> responder() {
    return actor::Responder<T>::calling(
        [slot = slot_](Result<T>&& result) { *slot = std::move(result); });
  }
  [[nodiscard]] bool waits() const { return !slot_->has_value(); }
  [[nodiscard]] bool succeeded() const { return !waits() && (*slot_)->has_value(); }
  // Why it failed; an empty text: it did not.
  [[nodiscard]] std::string error() const {
    return waits() || succeeded() ? std::string() : std::string((*slot_)->error().what);
  }
  [[nodiscard]] const T& value() const { return (*slot_)->value(); }

 private:
  std::shared_ptr<std::optional<Result<T>>> slot_ = std::make_shared<std::optional<Result<T>>>();
};

inline Member node_member(std::uint64_t n, Role role = Role::voter) {
  Member member;
  member.peer = {NodeId(n), Incarnation{7, n}};
  member.role = role;
  member.name = "n" + std::to_string(n);
  member.peer_address = member.name + ":2380";
  return member;
}
inline Config three_nodes() {
  return {{node_member(1), node_member(2), node_member(3)}};
}

class Pieces {
 public:
  explicit Pieces(const Config& config = three_nodes()) {
    place.identity.cluster = ClusterId(1);
    place.identity.self = node_member(1).peer;
    place.identity.started = true;
    raft::BootState boot;
    boot.self = place.identity.self;
    boot.seed = 7;
    boot.hard_state.term = Term(1);
    boot.runs = {{Index(1), Term(1)}};
    boot.last = Index(1);
    boot.configs = {{LogId{Term(1), Index(1)}, config}};
    consensus.boot = 99;
    consensus.core.emplace(std::move(boot));
    consensus.soft = consensus.core->soft();
    ASPEN_MAYBE(place.follow(config));
  }

  // One turn: the input, and what the core answers; its writes are durable at once.
  raft::Effects turn(std::optional<raft::Input> input = std::nullopt) {
    if (input) consensus.core->step(std::move(*input));
    raft::Effects effects = consensus.core->flush();
    if (effects.soft) consensus.soft = *effects.soft;
    if (effects.config) ASPEN_MAYBE(place.follow(effects.config->config));
    if (effects.io) consensus.core->step(raft::LogDurable{effects.io->id});
    return effects;
  }
  raft::Effects from(std::uint64_t n, raft::Message message) {
    return turn(raft::Received{node_member(n).peer, std::move(message)});
  }
  void lead() {
    ASPEN_MAYBE(turn(raft::Campaign{}));
    const Term next = consensus.core->soft().term.value == 1 ? Term(2) : consensus.soft.term;
    ASPEN_MAYBE(from(2, raft::PreVoteReply{next, true}));
    ASPEN_MAYBE(from(2, raft::VoteReply{next, true}));
    ASPEN_ASSERT(consensus.leads());
  }
  void follow(std::uint64_t leader, std::uint64_t term) {
    ASPEN_MAYBE(from(
        leader, raft::Append{Term(term), LogId{Term(1), Index(1)}, {}, {}, raft::Epoch(term)}));
    ASPEN_ASSERT(consensus.soft.leader == NodeId(leader));
  }
  [[nodiscard]] std::vector<OutgoingCast> take_casts() {
    return std::exchange(consensus.casts, {});
  }
  [[nodiscard]] Instant in(Duration duration) const { return clock.now() + duration; }

  ManualClock clock;
  Consensus consensus{clock};
  Place place;
};

}  // namespace aspen::replica
