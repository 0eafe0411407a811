// NodeServer: the actor that owns this node's listener and its links to the other members. It dials
// members, proves and admits links, keeps one per member, watches them, carries casts, and asks
// nodes that are no members yet who they are.
//
// Owner: the assembly spawns it, on the worker whose poller serves the transport; permanent. When
// it restarts, its links are lost, as in a short partition. Messages: node_messages.h. Bounds: one
// link per member (links_max), limits::links_pending_max others that called, limits::
// node_requests_max requests, limits::links_pending_max that it dialled and closes; per link
// frame_reader.h and send_queue.h. What it knows of members and of a link lies in PeerTable and
// Link; the rest of its members are lists of what is due in this turn, and their bounds.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/actors/links/link.h"
#include "node/actors/links/node_messages.h"
#include "node/actors/links/peer_table.h"
#include "node/actors/runtime/actor.h"
#include "node/base/limits.h"
#include "node/port/entropy.h"
#include "node/port/log.h"
#include "node/port/telemetry.h"
#include "node/port/transport.h"

namespace aspen::cluster {

struct NodeServerOptions {
  std::string listen_address = ":2380";  // empty: nobody can dial this node
  LinkTiming timing;
  BackoffOptions backoff;
  // From the start of a dial, or from an accepted stream, to a link that is ready.
  Duration handshake_timeout = std::chrono::milliseconds(2000);
  // How often deadlines, heartbeats and dials are looked at.
  Duration tick_interval = std::chrono::milliseconds(50);
  // Announced to peers. The layers above may understand more than this one.
  std::uint8_t format = wire::understood_format;
  // A member that refuses connections is reported down when it has had no link for this long. That
  // exceeds backoff.min + tick_interval, within which a live member dials this node: so a firewall
  // that rejects connections in one direction does not make the member look down.
  Duration down_after = std::chrono::milliseconds(125);
  // Added to the report of a dial that nobody answered: what to check with this transport.
  std::string unanswered_hint = {};
  FormatFloor floor = {};
};

// All outlive the actor.
struct NodeServerDeps {
  Transport& transport;
  const Authenticator& authenticator;
  Entropy& entropy;
  LogSink& log;
  Telemetry& telemetry;
  NodeMemory& memory;
};

class NodeServer final : public actor::Actor<NodeServer, NodeProtocol>,
                         public LinkOwner,
                         public ListenerSink {
 public:
  using Ctx = actor::Context<NodeServer>;

  NodeServer(NodeServerDeps deps, NodeServerOptions options);

  // Possible errors: those of Transport::listen.
  Result<void> pre_start(Ctx& context) noexcept;
  void post_stop(Ctx& context) noexcept;
  void batch_end(Ctx& context) noexcept;

  void on(SetIdentity&& message, Ctx& context) noexcept;
  void on(SetMembers&& message, Ctx& context) noexcept;
  void on(MembersChanged&& message, Ctx& context) noexcept;
  void on(UseStream&& message, Ctx& context) noexcept;
  void on(Cast&& cast, Ctx& context) noexcept;
  void on(Casts&& casts, Ctx& context) noexcept;
  void on(SetCastHandler&& message, Ctx& context) noexcept;
  void on(SetAssignHandler&& message, Ctx& context) noexcept;
  void on(Subscribe&& message, Ctx& context) noexcept;
  void on(Probe&& message, actor::Responder<wire::ProbeReply>&& responder, Ctx&) noexcept;
  void on(AssignTo&& message, actor::Responder<wire::AssignReply>&& responder, Ctx&) noexcept;
  void on(GetStatus&& message, actor::Responder<NodeStatus>&& responder, Ctx&) noexcept;
  // The work is done in batch_end(): a message only makes a turn.
  void on(Readable&&, Ctx&) noexcept { readable_told_ = false; }
  void on(Tick&& message, Ctx& context) noexcept;
  void on(AssignAnswered&& message, Ctx& context) noexcept;

  void on_link_ready(Link& link) override;
  void on_frame(Link& link, wire::Frame& frame) override;
  void on_accept(std::unique_ptr<Stream> stream) override;

 private:
  static constexpr std::string_view component = "cluster";  // in the log
  struct Request {
    std::string address;
    Instant deadline;
    bool sent = false;
    std::optional<wire::Assign> assign;  // empty: a probe
    actor::Responder<wire::ProbeReply> probe_responder;
    actor::Responder<wire::AssignReply> assign_responder;
  };
  // A refusal that concerns no member.
  struct Stranger {
    std::string text;
    Instant logged;
  };
  struct PeerMetrics {
    Histogram& round_trip_seconds;
    Counter& sent_failures;
    Counter& sent_bytes;
    Counter& received_bytes;
    std::uint64_t bytes_out = 0;  // added to the counters so far
    std::uint64_t bytes_in = 0;
  };
  struct Dial {
    std::string address;
    wire::LinkUse use = wire::LinkUse::member;
    NodeId expected;
  };

  // node_server.cc: life, members, time
  [[nodiscard]] Result<void> listen();
  void tell_self();
  void take_members(Config config);
  // Heartbeats, deadlines and silence of every link.
  void check_links();
  void count_traffic();
  void check_link(Link& link);
  // Dials members without a link whose time has come.
  void dial_members();
  [[nodiscard]] bool may_dial(NodeId member) const;
  // Tells the subscribers of members whose process seems to have exited.
  void report_down_members();
  void publish_links();
  // Ends probes and assignments whose deadline has passed.
  void check_requests();
  // Tells the subscribers.
  void emit(NodeEvent event);
  // Logs a refusal once for a member, until it changes.
  void report(const Refusal& refusal, NodeId member);
  // False if the same was logged lately, or too much was.
  [[nodiscard]] bool note_stranger(const std::string& text);
  // Destroys links that are gone. Nobody may hold one then.
  void sweep();
  void name_metrics(const Config& members);

  // node_links.cc: streams and links
  [[nodiscard]] Result<LinkNumber> dial(const Dial& dial);
  Link& add_link(std::unique_ptr<Stream> stream, HandshakeSetup setup);
  void serve_accepted();
  // Drops the oldest link that called and is not ready, if there are too many.
  void make_room_for_stranger();
  // Reads links in turn, each for a bounded time.
  void serve_readable();
  void read_link(Link& link);
  void on_stream_failed(Link& link);
  // One write for each link that has something to send.
  void flush_links();
  // The link is written at the end of the turn.
  void mark_flush(Link& link);
  // Whether this node took the place of that member, at the same address.
  [[nodiscard]] bool replaced_here(NodeId id) const;
  void on_greeting(Link& link, wire::Frame& frame);
  // The other side has proved that it knows the secret: what it wants decides what follows.
  void after_handshake(Link& link);
  // Where the membership is open, it may be that of a node that was no member.
  void welcome(const Link& link);
  // Of the two members the one with the greater id admits the link, or drops it as one too many.
  void on_proven_member(Link& link);
  void on_admitted(Link& link);
  // From now on it carries the casts between the two.
  void make_ready(Link& link);
  void on_cast(Link& link, const wire::Frame& frame);
  void on_error_frame(Link& link, const wire::Frame& frame);
  void on_heartbeat(Link& link, const wire::Frame& frame);
  // The other side sent nonsense: the link ends and says so.
  void refuse_frame(Link& link, const char* what);
  // False if the link has no room for it.
  [[nodiscard]] bool send_control(Link& link, wire::FrameType type, std::string_view meta);
  // Drops a link for a reason that people should hear of.
  void refuse_link(Link& link, const Refusal& why);
  // Nothing counts on the link any more; it ends when the other side has heard the reason.
  void drop_link(Link& link, const Refusal& why);
  void end_link(Link& link) noexcept;
  // Ends the oldest links that wait for the other side to close, if there are too many.
  void bound_farewells();
  void on_pong(Link& link, const wire::Heartbeat& heartbeat);
  [[nodiscard]] Link* find_link(LinkNumber number) noexcept;

  // node_casts.cc: casts to members and from them
  void on_bulk(Link& link, const wire::Frame& frame);
  void on_bulk_credit(Link& link, const wire::Frame& frame);
  void send_cast(const Cast& cast);
  // The ready link to a member, null if there is none.
  [[nodiscard]] Link* route(NodeId to) noexcept;
  void forget_route() noexcept { routed_link_ = nullptr; }
  // Counts it, and tells whoever wants to know.
  void refuse_cast(const Cast& cast);
  void count_unsent(NodeId to) noexcept;

  // node_requests.cc: probes and assignments
  void start_request(Request request);
  // The node at the address has proved itself: the question is sent.
  void request_proven(Link& link);
  // Answers the request of this link with a reason.
  void fail_request(LinkNumber link, const Refusal& why);
  void on_request_frame(Link& link, const wire::Frame& frame);
  [[nodiscard]] wire::ProbeReply probe_reply() const;
  void on_probe(Link& link);
  void on_assign(Link& link, const wire::Frame& frame);
  void on_reply(Link& link, const wire::Frame& frame);

  NodeServerDeps deps_;
  NodeServerOptions options_;
  Instant now_;
  Instant last_tick_;
  NodeRef self_;
  actor::TimerHandle tick_;
  std::array<CastHandler, limits::cast_handlers_max> handlers_;
  PeerTable peers_;
  std::map<NodeId, PeerMetrics> metrics_;  // of every member there was; bounded by the memberships
  LinkNumber next_link_ = 1;
  std::map<LinkNumber, std::unique_ptr<Link>> links_;
  std::vector<Link*> to_read_;
  std::vector<Link*> to_flush_;
  std::vector<Link*> round_;  // of those two the one that is being served; kept for its memory
  std::vector<std::unique_ptr<Stream>> accepted_;
  bool readable_told_ = false;
  bool gone_links_ = false;
  std::map<LinkNumber, Request> requests_;
  std::deque<Stranger> strangers_;
  Instant stranger_minute_;
  std::size_t strangers_logged_ = 0;  // in that minute
  std::uint64_t casts_unhandled_ = 0;
  std::uint64_t streams_turned_away_ = 0;
  NodeId routed_id_;
  Link* routed_link_ = nullptr;
  std::string head_;                    // of the cast being sent
  std::unique_ptr<Listener> listener_;  // last: closed first
};

}  // namespace aspen::cluster
