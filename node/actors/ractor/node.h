// Node: this process as a node of a ractor cluster (ractor_cluster 0.16, in its isolated mode). The
// actor owns a listener and sessions, shows chosen actors of this process to its peers, and carries
// casts and calls both ways. There is none unless a program spawns it; each has a transport, a
// listener and a cookie of its own.
//
// The protocol has no errors, no bounds and no liveness. Here a peer that says nonsense, goes
// silent or takes no answers is let go with a reason; one that sends faster than an actor of this
// process reads is read more slowly, and nothing is lost; lost peers are dialled again.
//
// Owner: whoever spawns it, on the worker whose poller serves the transport, with a mailbox for all
// casts that may come at once. When it restarts, its sessions are lost, and what was exposed by
// messages is exposed no longer. Messages: messages.h. Bounds: those below, and session.h.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/actors/ractor/messages.h"
#include "node/actors/ractor/session.h"
#include "node/actors/runtime/actor.h"
#include "node/actors/runtime/inspection.h"
#include "node/base/backoff.h"
#include "node/port/entropy.h"
#include "node/port/log.h"
#include "node/port/transport.h"

namespace aspen::ractor {

inline constexpr std::size_t peers_max = 64;
// Callers that have not proved that they know the cookie.
inline constexpr std::size_t strangers_max = 64;
inline constexpr std::size_t calls_max = 65'536;  // to one peer, without an answer yet
// What waits for one peer: beyond the first, casts and calls to it are refused; answers may go up
// to the second, and beyond that the peer is let go.
inline constexpr std::size_t queue_bytes_max = 16 * 1024 * 1024;
inline constexpr std::size_t answers_bytes_max = 64 * 1024 * 1024;

struct NodeOptions {
  // Peers know this node as name@host and dial it at host and the listener's port. No two nodes of
  // a cluster have the same of either.
  std::string name;
  std::string host;
  // The secret of the cluster, the same on all nodes.
  std::string cookie;
  std::string listen_address = {};      // host:port; empty: nobody can dial this node
  std::vector<std::string> peers = {};  // host:port, dialled until there is a session
  std::vector<Exposed> exposed = {};
  // Called on the Node's thread; must not block.
  std::function<void(const Event&)> on_event = {};
  std::size_t frame_bytes_max = 16 * 1024 * 1024;  // ractor's default
  Duration handshake_timeout = std::chrono::seconds(5);
  Duration ping_interval = std::chrono::seconds(1);
  Duration silence_max = std::chrono::seconds(10);
  BackoffOptions backoff = {std::chrono::milliseconds(100), std::chrono::seconds(5)};
  bool allow_short_cookie = false;  // of fewer than 16 bytes, beyond loopback
};

// Possible errors: invalid_argument.
[[nodiscard]] Result<void> check_options(const NodeOptions& options);

// All outlive the actor.
struct NodeDeps {
  Transport& transport;
  Entropy& entropy;
  LogSink& log;
};

class Node final : public actor::Actor<Node, NodeProtocol>,
                   public SessionOwner,
                   public ListenerSink {
 public:
  using Ctx = actor::Context<Node>;

  Node(NodeDeps deps, NodeOptions options);

  // Possible errors: invalid_argument (an option), those of Transport::listen and of Expose.
  Result<void> pre_start(Ctx& context) noexcept;
  void post_stop(Ctx& context) noexcept;
  void batch_end(Ctx& context) noexcept;
  void describe(actor::Description& of) const;

  Result<void> on(Expose&& message, Ctx& context) noexcept;
  std::vector<Found> on(Find&& wanted, Ctx& context) noexcept;
  void on(SendCast&& message, Ctx& context) noexcept;
  void on(SendCall&& message, actor::Responder<std::string>&& responder, Ctx& context) noexcept;
  // The work is done in batch_end(): a message only makes a turn.
  void on(Readable&&, Ctx&) noexcept { readable_told_ = false; }
  void on(Tick&&, Ctx& context) noexcept;
  void on(Ended&& message, Ctx& context) noexcept;

  void on_session_ready(Session& session) override;
  void on_accept(std::unique_ptr<Stream> stream) override;

 private:
  static constexpr std::string_view component = "ractor";  // in the log
  struct Dial {
    Backoff backoff;
    Instant next;
    SessionNumber session = 0;  // 0: none
  };

  // node.cc: life, exposed actors, time
  [[nodiscard]] Result<void> listen();
  void tell_self();
  [[nodiscard]] Result<void> expose(const Exposed& exposed, Ctx& context);
  // Tells a peer of an exposed actor.
  static void introduce(Session& session, std::uint64_t pid, const Exposed& exposed);
  void check_session(Session& session);
  void dial_peers();
  [[nodiscard]] bool linked(const std::string& address) const;
  void emit(Event::Kind kind, const Session& session, const Error& error = {});

  // node_sessions.cc: streams, and who is behind them
  Session& add_session(std::unique_ptr<Stream> stream, Role role, std::string address);
  void serve_accepted();
  void make_room_for_stranger();
  void read_session(Session& session, Ctx& context);
  // False if the session has ended or waits for an actor.
  [[nodiscard]] bool serve_frames(Session& session, Ctx& context);
  void flush_sessions(Ctx& context);
  void on_handshake(Session& session, const wire::Message& message);
  // Whether the caller may go on, by the name it claims.
  [[nodiscard]] wire::Status verdict(const Session& session) const;
  void on_proven(Session& session);
  // The open sessions with the peer of this one, and this one.
  [[nodiscard]] std::vector<Candidate> candidates(const Session& session) const;
  void end_session(Session& session, const Error& error);
  // False if too many callers were refused in this minute.
  [[nodiscard]] bool worth_a_line(const Session& session, const Error& error);
  [[nodiscard]] Session* find_session(SessionNumber number) noexcept;

  // node_traffic.cc: what peers say once they are open
  // False if the message has to come again: the session has ended or waits for an actor.
  [[nodiscard]] bool take(Session& session, const wire::Message& message, Ctx& context);
  [[nodiscard]] bool deliver(Session& session, const wire::Cast& cast, Ctx& context);
  [[nodiscard]] bool deliver(Session& session, const wire::Call& call, Ctx& context);
  // What an actor did not take: whether the session waits until it does.
  [[nodiscard]] bool wait_for_room(Session& session, const ActorRef& actor, Error error,
                                   Ctx& context);
  void resume(SessionNumber number);
  void answer(SessionNumber number, wire::Reply reply, const Result<std::string>& answer);
  void on_reply(Session& session, const wire::Reply& reply);
  void on_control(Session& session, const wire::Message& message);
  void on_groups(Session& session, const Result<void>& taken);
  void list_nodes(Session& session);
  // The session that leads to an actor and has room for so much.
  [[nodiscard]] Result<Session*> route(const ActorId& to, std::string_view variant,
                                       std::size_t size_bytes) noexcept;

  NodeDeps deps_;
  NodeOptions options_;
  NodeName name_;
  Instant now_;
  Instant last_tick_;
  Prng prng_{0};
  NodeRef self_;
  actor::TimerHandle tick_;
  std::map<std::uint64_t, Exposed> exposed_;  // by pid
  std::uint64_t last_pid_ = 0;
  std::map<std::string, Dial> dials_;  // by address
  SessionNumber last_session_ = 0;
  std::map<SessionNumber, std::unique_ptr<Session>> sessions_;
  std::vector<std::unique_ptr<Stream>> accepted_;
  bool readable_told_ = false;
  std::uint64_t casts_unsent_ = 0;
  std::uint64_t undelivered_ = 0;  // to actors that are not exposed or have ended
  std::uint64_t unanswered_ = 0;   // calls to actors of this process
  Instant log_minute_;
  std::size_t logged_ = 0;              // refused callers, in that minute
  std::unique_ptr<Listener> listener_;  // last: closed first
};

}  // namespace aspen::ractor
