// Holds back what a leader sends and no client waits for, so that it travels with the next message:
// the commit index, and entries for the followers that the quorum does not need. The quorum is
// those that acknowledged first; if one of them slows down, another overtakes it and takes its
// place. A follower with clients of its own gets everything at once.
//
// Safety: to Raft this is a network that delays by Throttle::delay_max and keeps the order.
//
// Owner: the RaftActor. Bound: the append window and one commit index for each append, per member.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "node/base/membership.h"
#include "node/raft/message.h"
#include "node/replica/driver/throttle.h"
#include "node/replica/peers.h"

namespace aspen::replica {

[[nodiscard]] Urgency urgency_of(const raft::Message& message) noexcept;

class Coalescer {
 public:
  // Nothing is held for a node that is not among these members.
  void follow(const Config& config, NodeId self);
  void acknowledged(NodeId peer, Index match) noexcept;
  // The peer has forwarded a request or asked for a read index.
  void has_clients(NodeId peer, Instant now) noexcept;

  // Takes the casts of a turn, and leaves in their place those that are to be sent.
  void exchange(std::vector<OutgoingCast>& casts, Instant now);
  // When exchange() has to be called again.
  [[nodiscard]] Instant deadline() const noexcept;

 private:
  struct Peer {
    NodeId id;
    bool votes = false;
    Index match{};
    std::uint64_t acknowledgement = 0;  // its number, counted over all peers
    Instant clients_until{};
    std::vector<OutgoingCast> held{};
    bool holds_entries = false;
    bool holds_commit = false;
    bool due = false;
    Throttle entries{};
    Throttle commits{};
  };

  [[nodiscard]] Peer* find(NodeId id) noexcept;
  [[nodiscard]] bool in_quorum(const Peer& peer) const noexcept;

  std::vector<Peer> peers_;
  std::vector<OutgoingCast> ready_;
  std::size_t quorum_peers_ = 0;
  std::uint64_t acknowledgements_ = 0;
};

}  // namespace aspen::replica
