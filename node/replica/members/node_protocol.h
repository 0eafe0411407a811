// The messages of the NodeActor (node_actor.h), for its callers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "node/base/identity.h"
#include "node/membership/request.h"
#include "node/replica/messages/client.h"
#include "node/replica/messages/raft.h"

namespace aspen::replica {

struct NodeState {
  NodePhase phase = NodePhase::uninitialised;
  Identity identity;
  ReplicaView replica;
  std::vector<std::string> errors;  // for people
};
struct GetNode {
  using Reply = NodeState;
};
struct ClientAddresses {
  std::vector<std::string> all{};
  bool exclusive = false;  // the member's entry must have no others
  [[nodiscard]] bool published_in(const Member& member) const;
};
// The addresses that this node advertises; none once the membership has had them.
struct GetUnpublishedAddresses {
  using Reply = ClientAddresses;
};

// Possible errors: invalid_argument, already_initialised, unavailable (a member was not reached, or
// none took its place), overloaded (another Init is going on), no_space, timed_out, connection_lost
// (some members may have their places and others not; the same Init again goes on). Their detail is
// the number of the member that they are about, from 1; 0: about none.
struct InitCluster {
  using Reply = Identity;
  std::optional<ClusterId> cluster;
  std::vector<membership::Founder> members;
  Instant deadline;
  bool standby = false;
  bool by_bootstrap = false;
};

// A peer gives this node its place. `done` is called once.
struct PlaceAssigned {
  wire::Assign assign;
  std::function<void(Result<PeerId>)> done;
  bool delayed = false;  // by the node itself
};
struct MemberProbed {
  std::size_t member = 0;
  std::uint64_t round = 0;
  Result<wire::ProbeReply> reply;
};
struct MemberAssigned {
  std::size_t member = 0;
  std::uint64_t round = 0;
  Result<void> result;
};
// A member says that this node is not the one that it stands for. It counts while no member accepts
// this node: two nodes of different clusters say so of each other.
struct IdentityRefused {
  std::string reason;  // for people
};

// The node drains its clients and then ends; the actors go on until then.
struct Stopping {};
// Whether the members know this node's client address.
struct CheckOwnEntry {};

using NodeProtocol = actor::Protocol<GetNode, InitCluster, PlaceAssigned, MemberProbed,
                                     MemberAssigned, PeerLinkChanged, IdentityRefused, Stopping,
                                     CheckOwnEntry, GetUnpublishedAddresses>;

}  // namespace aspen::replica
