// What the NodeServer takes and gives: the cluster layer's face towards the other actors of its
// node. All functions handed over here are called on the NodeServer's thread, must not throw or
// block, and outlive nothing: they are kept until the node ends, through restarts of the actor.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/actors/links/handshake.h"
#include "node/actors/runtime/protocol.h"
#include "node/actors/runtime/ref.h"
#include "node/actors/runtime/responder.h"
#include "node/actors/wire/cluster_codec.h"
#include "node/base/bytes.h"
#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/base/membership.h"
#include "node/base/time.h"
#include "node/port/peer_link.h"
#include "node/port/transport.h"

namespace aspen::cluster {

// ---- what arrives from other nodes

// Decodes the payload and tells the right actor. The payload is foreign: the sender is who it says,
// what it says may be wrong.
using CastHandler = std::function<void(const PeerId& from, GroupId group, Bytes payload)>;

// A node that wants to give this one its place. Answer when it is durable, or refuse.
using AssignHandler =
    std::function<void(const wire::Assign& assign, actor::Responder<wire::AssignReply> answer)>;

struct NodeEvent {
  enum class Kind : std::uint8_t {
    opened,         // a stream, of whomever
    authenticated,  // the other side knows the secret and is whom it says
    ready,          // casts go both ways
    disconnected,   // casts of this epoch that were not delivered are lost
    refused,        // by us or by the other side; text says why and what to do
    down,           // a member's process seems to have exited; repeated at each refused dial
  };
  Kind kind = Kind::opened;
  PeerId peer;              // empty until authenticated
  std::uint64_t epoch = 0;  // counts the links with this peer that became ready
  std::string address;
  wire::LinkError error = wire::LinkError::none;
  std::string text;
  // refused: what a peer that proved itself doubts of this node, or this node of it
  Refusal::About about = Refusal::About::peer;
  std::uint8_t format = 0;  // ready: the newest that both ends understand
  Code code = Code::ok;     // refused: unauthenticated for a wrong secret or certificate
};
using NodeSubscriber = std::function<void(const NodeEvent& event)>;

// ---- messages

// Who this node is, once it has a cluster. Precondition: the same cluster and node id if it had
// one.
struct SetIdentity {
  LocalIdentity identity;
};
// The membership in force. Members are dialled, others are refused.
struct SetMembers {
  Config config;
};

// The membership is another one than before. Precondition: it is open.
struct MembersChanged {};
// A stream that the program brings, instead of one that the transport makes. Its other end is
// brought likewise, with the other role. Precondition: the membership is open.
struct UseStream {
  // Called on the NodeServer's thread.
  std::function<Result<std::unique_ptr<Stream>>()> make;
  LinkRole role = LinkRole::dialler;
};

// One message for an actor of another member: delivered once or not at all, in the order of casts
// to that member while a link lives. Not delivered: there is no link, its queue is full, it breaks
// before (then subscribers are told), the member has another incarnation.
enum class Lane : std::uint8_t {
  normal,
  bulk,  // leaves when nothing else waits, and keeps its own order
};
struct Cast {
  NodeId to;
  Incarnation incarnation;  // empty: whoever is the member
  GroupId group;
  wire::CastType type = 0;
  Bytes payload;  // at most limits::frame_payload_bytes_max
  Lane lane = Lane::normal;
  // The rest of the payload, so that casts to several members can share it. Not on the bulk lane.
  Bytes tail{};
};
// At most limits::link_casts_max. What one message holds leaves in one write per member.
struct Casts {
  std::vector<Cast> list;
};

// Told of a cast that certainly did not leave this node: there was no link, its queue was full, or
// the member has another incarnation. Called on the NodeServer's thread.
using UnsentHandler = std::function<void(const Cast& cast)>;

struct SetCastHandler {
  wire::CastType type = 0;  // below limits::cast_handlers_max
  CastHandler handler;      // empty: no longer
};
struct SetAssignHandler {
  AssignHandler handler;
};
// Refused, with a line in the log, beyond limits::node_subscribers_max.
struct Subscribe {
  NodeSubscriber subscriber;
};

// Asks the node at an address who it is. It works with and without a cluster on either side; this
// node itself answers too. Possible errors: unavailable (not reachable, or it refused),
// unauthenticated, unsupported, timed_out, invalid_argument (the address), overloaded.
struct Probe {
  using Reply = wire::ProbeReply;
  std::string address;
  Duration timeout = std::chrono::seconds(5);
};
// Gives the node at an address its place. Possible errors: as Probe, none of which means that it
// was done, and connection_lost and timed_out once it was sent: the outcome is unknown, assigning
// the same again is safe. The reply may itself be a refusal.
struct AssignTo {
  using Reply = wire::AssignReply;
  std::string address;
  wire::Assign assign;
  Duration timeout = std::chrono::seconds(10);
};

struct PeerStatus {
  enum class State : std::uint8_t { waiting, dialling, ready };
  NodeId id;
  std::string name;
  std::string address;
  State state = State::waiting;
  std::uint64_t epoch = 0;
  std::uint64_t frames_in = 0;
  std::uint64_t frames_out = 0;
  std::uint64_t bytes_in = 0;
  std::uint64_t bytes_out = 0;
  std::uint64_t casts_unsent = 0;  // no link, or its queue was full
  std::size_t queued_bytes = 0;
  std::optional<Duration> round_trip;
  std::string last_error;  // empty while ready
};
struct NodeStatus {
  std::string listen_address;
  std::vector<PeerStatus> peers;
  std::vector<std::string> refusals;      // the last ones, at most limits::strangers_max
  std::uint64_t casts_unhandled = 0;      // nobody handles their type, or they have a target
  std::uint64_t streams_turned_away = 0;  // there were limits::links_pending_max
};
struct GetStatus {
  using Reply = NodeStatus;
};

// The NodeServer's own: a stream has something to tell; time has passed.
struct Readable {
  static constexpr actor::Priority priority = actor::Priority::high;
};
struct Tick {
  static constexpr actor::Priority priority = actor::Priority::urgent;
};
struct AssignAnswered {
  std::uint64_t link = 0;
  wire::AssignReply reply;
};

using NodeProtocol = actor::Protocol<SetIdentity, SetMembers, MembersChanged, UseStream, Cast,
                                     Casts, SetCastHandler, SetAssignHandler, Subscribe, Probe,
                                     AssignTo, GetStatus, Readable, Tick, AssignAnswered>;
using NodeRef = actor::Ref<NodeProtocol>;

// Instead of a membership that is decided elsewhere: whoever proves that it knows the secret may be
// a member. All empty: it is not like that.
struct OpenMembership {
  // As it is now.
  std::function<Config()> members;
  // A node has proved itself, on a stream of the transport or one that the program `brought`. It is
  // among the members then, unless there is no room for it.
  std::function<void(const PeerId& peer, const std::string& name, bool brought)> welcome;
  // Knowing a member's address is no permission to dial it.
  std::function<bool(NodeId member)> may_dial;
};

// What a NodeServer must still know after a restart. Owner: the assembly; after the start only the
// NodeServer touches it.
struct NodeMemory {
  LocalIdentity identity;
  std::string client_address;  // told to whoever asks who this node is; may be empty
  wire::Candidacy candidacy;   // likewise, while it has no cluster
  Config members;
  // Until the first SetMembers, accepted streams are closed: by an outdated membership, the node
  // would tell members that they are none.
  bool awaits_members = false;
  OpenMembership open;
  std::map<wire::CastType, CastHandler> handlers;
  AssignHandler assign_handler;
  UnsentHandler unsent_handler;  // may be empty
  std::vector<NodeSubscriber> subscribers;
  // Given all ready links whenever they change. May be empty.
  std::function<void(std::vector<PeerLink>)> links_handler;
};

}  // namespace aspen::cluster
