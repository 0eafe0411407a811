// The node itself: its identity and how it gets one. Before Init it answers probes, and takes its
// place in a cluster from a peer that executes Init or executes Init itself: ask every member for
// its incarnation, write down a plan, assign every other member its place, then take the own one.
// The same Init again goes on where it stopped, or answers what it did.
//
// Owner: the root of the supervision tree. Bound: one Init at a time, limits::voters_max members.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/actors/runtime/actor.h"
#include "node/membership/request.h"
#include "node/port/clock.h"
#include "node/port/entropy.h"
#include "node/port/fatal.h"
#include "node/port/identity_store.h"
#include "node/port/log.h"
#include "node/replica/members/node_protocol.h"
#include "node/replica/peers.h"
#include "node/replica/protocols.h"

namespace aspen::replica {

// How this node believes to be reached; empty: it has no opinion. At each start the client address
// goes into its entry of the membership, if that has another one.
struct Advertised {
  std::string peer_address;
  std::string client_address;
  std::vector<std::string> more_client_addresses{};
  bool renamed = false;    // the name of its identity goes into that entry too
  bool exclusive = false;  // other client addresses leave that entry, as in etcd
};

class NodeActor final : public actor::Actor<NodeActor, NodeProtocol> {
 public:
  using Context = actor::Context<NodeActor>;
  struct Parts {
    const Clock& clock;
    Entropy& entropy;
    IdentityStore& identity;
    Peers& peers;
    LogSink& log;
    Fatal& fatal;
    actor::Ref<RaftProtocol> raft;
    Advertised advertised = {};
    std::optional<Error> init_refusal{};                 // while the node has no cluster
    std::vector<membership::Founder> initial_members{};  // a new cluster must include them
  };
  explicit NodeActor(const Parts& parts) : parts_(parts) {}

  Result<void> pre_start(Context& context) noexcept;
  void on(GetNode&& message, actor::Responder<NodeState>&& responder, Context& context) noexcept;
  void on(InitCluster&& message, actor::Responder<Identity>&& responder, Context& context) noexcept;
  void on(PlaceAssigned&& message, Context& context) noexcept;
  void on(MemberProbed&& message, Context& context) noexcept;
  void on(MemberAssigned&& message, Context& context) noexcept;
  void on(PeerLinkChanged&& message, Context& context) noexcept;
  void on(IdentityRefused&& message, Context& context) noexcept;
  void on(Stopping&&, Context&) noexcept { stopping_ = true; }
  void on(CheckOwnEntry&& message, Context& context) noexcept;
  void on(GetUnpublishedAddresses&&, actor::Responder<ClientAddresses>&& responder,
          Context&) noexcept {
    responder.reply(publishes_addresses_ ? advertised_addresses() : ClientAddresses());
  }

 private:
  static constexpr Duration view_timeout = std::chrono::seconds(2);
  // probing -> assigning -> done; any failure ends it with an answer to the caller.
  struct Init {
    enum class Phase : std::uint8_t { probing, assigning } phase = Phase::probing;
    InitCluster request;
    actor::Responder<Identity> responder;
    std::size_t self = 0;  // among request.members
    std::vector<std::optional<wire::ProbeReply>> probes;
    std::size_t open = 0;  // answers awaited
    actor::TimerHandle delay;
    Identity plan;
    bool all_placed = true;  // of those who answered
    bool half_done = false;  // a member took its place, or may have
  };

  void probe_others(Context& context) noexcept;
  void plan_and_assign(Context& context) noexcept;
  [[nodiscard]] Result<Identity> make_plan() noexcept;
  [[nodiscard]] Result<Identity> new_plan() noexcept;
  void assign_others(Context& context) noexcept;
  [[nodiscard]] std::optional<Error> founding_refusal(const Config& founders) const;
  void finish_init() noexcept;
  void end_assigning(const char* what) noexcept;
  void end_init(const Error& error) noexcept;
  void doubt(std::string reason) noexcept;
  [[nodiscard]] Result<void> take_place(const Identity& place) noexcept;
  // ---- node_actor_address.cc
  void compare_addresses() noexcept;
  void update_own_entry(const ReplicaView& view, Context& context) noexcept;
  [[nodiscard]] ClientAddresses advertised_addresses() const;
  void publish_name(Context& context) noexcept;

  const Parts parts_;
  Identity identity_;
  std::optional<Init> init_;
  // Members have places by this node's plan: it takes none from another node, so that the same Init
  // again can end what it began.
  bool half_done_ = false;
  std::uint64_t round_ = 0;  // of Inits, so that late answers to a former one are told apart
  bool stopping_ = false;
  actor::TimerHandle entry_check_;     // until the members know this node's client address
  bool publishes_addresses_ = false;   // the membership may lack the advertised ones
  bool updates_entry_ = false;         // a request for that is under way
  bool entry_refused_ = false;         // at least once, as the log says
  bool name_refused_ = false;          // likewise
  std::set<NodeId> linked_;            // members that accept this node: at most limits::members_max
  Instant claimed_until_{};            // a running cluster has a member at this address
  actor::TimerHandle delayed_assign_;  // until then
  std::string doubt_;  // why the members refuse this node's identity; empty: they do not
};

}  // namespace aspen::replica
