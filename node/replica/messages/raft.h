// What peers and its own children tell the RaftActor.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/actors/wire/cluster_codec.h"
#include "node/replica/messages/client.h"
#include "node/replica/state/lease_clock.h"
#include "node/wire/forward_codec.h"
#include "node/wire/space_codec.h"

namespace aspen::replica {

struct PeerMessage {
  static constexpr actor::Priority priority = actor::Priority::high;
  PeerId from;
  raft::Message message;
};
struct PeerLinkChanged {
  static constexpr actor::Priority priority = actor::Priority::high;
  PeerId peer;
  bool up = false;
  std::uint8_t format = 1;  // the newest that both ends understand
  bool refused = false;     // there is no link, and the peer's address refuses connections
};
struct SpaceReported {
  static constexpr actor::Priority priority = actor::Priority::high;
  PeerId from;
  wire::SpaceReport report;
};
// A proposal that another node accepted, and the refusal of one that was sent to it.
struct ForwardReceived {
  static constexpr actor::Priority priority = actor::Priority::low;
  PeerId from;
  wire::Forward forward;
};
struct ForwardRefused {
  static constexpr actor::Priority priority = actor::Priority::high;
  PeerId from;
  wire::ForwardReply reply;
};
struct RenewalRelayed {
  static constexpr actor::Priority priority = actor::Priority::high;
  PeerId from;
  wire::Renewed renewed;
};
// A control request that another node accepted, and the answer to one that was sent to it.
struct ControlReceived {
  static constexpr actor::Priority priority = actor::Priority::normal;
  PeerId from;
  wire::Control control;
};
struct ControlAnswered {
  static constexpr actor::Priority priority = actor::Priority::high;
  PeerId from;
  wire::ControlReply reply;
};
// Who is at the address of a member to be added (`sequence`: the request), or of a member that is
// not bound or silent.
struct AddressProbed {
  std::uint64_t sequence = 0;
  Result<wire::ProbeReply> reply;
};
struct MemberFound {
  NodeId member;
  Result<wire::ProbeReply> reply;
};
struct MemberPlaced {
  NodeId member;
  Result<void> result;
};
// A node that leads, or wants to, says who the members are: this node's log may not know it yet.
struct Introduced {
  static constexpr actor::Priority priority = actor::Priority::high;
  raft::LoggedConfig members;
};
// A peer has applied a change of users or roles, which this node's log may lack.
struct UsersAnnounced {
  static constexpr actor::Priority priority = actor::Priority::high;
};
// The data directory has got its place in a cluster. `campaign`: this node executed Init.
struct Initialised {
  static constexpr actor::Priority priority = actor::Priority::high;
  bool campaign = false;
};

// Why the other members refuse this node, for people; empty: they do not.
struct IdentityDoubted {
  std::string reason;
};

// A peer says that it knows no such member as this node. Either may be behind.
struct MembershipDoubted {
  std::string reason;  // for people
};

// What the children tell carries the boot of the RaftActor that started them: its mailbox outlives
// a restart, and a former boot's completions mean nothing to the next.
struct LogDone {
  static constexpr actor::Priority priority = actor::Priority::urgent;
  std::uint64_t boot = 0;
  raft::IoId io;
};
// The log has no room for what waits to be written, or has room again.
struct LogStalled {
  static constexpr actor::Priority priority = actor::Priority::urgent;
  std::uint64_t boot = 0;
  bool stalled = false;
};
struct AppliedUpTo {
  static constexpr actor::Priority priority = actor::Priority::urgent;
  std::uint64_t boot = 0;
  Index applied;
  Index durable;
  kv::Revision revision = 0;
  std::optional<StateSizes> sizes;  // if they were just measured
  LeaseNews leases{};
  std::vector<kv::Alarm> alarms{};
};

struct RaftTick {
  static constexpr actor::Priority priority = actor::Priority::high;
};

// Messages or committed entries that were held back for batching are due.
struct BatchDue {
  static constexpr actor::Priority priority = actor::Priority::high;
};

// There was no room for the log: it is tried again.
struct OpenAgain {};

}  // namespace aspen::replica
