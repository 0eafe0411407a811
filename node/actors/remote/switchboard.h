// What the threads of a node share to reach actors on others: its sessions, and who is known where.
// The hub (hub.h) drives it.
//
// Threads: what implements RefPort, wake() and the directory's expose() and share() any; all else
// the hub's, which is also the NodeServer's. Owner: a Node; it outlives the System, as refs lead
// here. Sessions and what refs have led to are kept until then: some hundred bytes for each start
// of another node, and for each actor there that a ref has led to.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/actors/links/node_messages.h"
#include "node/actors/remote/acquaintances.h"
#include "node/actors/remote/address_book.h"
#include "node/actors/remote/directory.h"
#include "node/actors/remote/node_events.h"
#include "node/actors/remote/session.h"
#include "node/actors/runtime/system.h"
#include "node/port/log.h"

namespace aspen::remote {

// What one node tells another by casts of node/actors/links.
inline constexpr wire::CastType cast_actors = 16;

// A node's incarnation names the newest message format that it understands. A node without this
// marker gets no link.
[[nodiscard]] Incarnation with_format(Incarnation random) noexcept;
[[nodiscard]] bool has_named_format(const Incarnation& incarnation) noexcept;

struct UndeliveredEvent {
  std::string node;
  Undelivered what;
};

struct SwitchboardOptions {
  SessionLimits limits;
  std::function<void(const NodeEvent&)> on_event;
  std::function<void(const UndeliveredEvent&)> on_undelivered;
};

class Switchboard final : public SessionOwner, public RefPort {
 public:
  Switchboard(const PeerId& self, Acquaintances acquaintances, SwitchboardOptions options,
              LogSink& log);

  [[nodiscard]] Directory& directory() noexcept { return directory_; }
  [[nodiscard]] Acquaintances& acquaintances() noexcept { return acquaintances_; }
  // Any thread. The directory has changed here.
  void look_again() noexcept;
  // Any thread.
  void subscribe(std::shared_ptr<Subscriber> subscriber);

  // ---- the hub's
  void attach(actor::System& system, const actor::Address& its_hub) noexcept;
  // The NodeServer is made anew, and has no links.
  void on_links_lost() noexcept;
  void on_link_event(const cluster::NodeEvent& event);
  void on_cast(const PeerId& from, const Bytes& payload);
  void on_unsent(const cluster::Cast& cast) noexcept;
  void admit_subscribers();
  // This node is about to stop; called until it is true: other nodes have acknowledged what was
  // sent to them, or `linger` has passed since the first call.
  [[nodiscard]] bool flush(Duration linger);
  // This node stops: whoever waits for others is told.
  void stop();
  // Time has passed; who was silent for longer than that is given up.
  void on_tick(Duration failure_timeout);
  void on_actor_ended(std::uint64_t id);
  [[nodiscard]] std::vector<AddressBook::New> take_new_actors() { return book_.take_new(); }
  // Tells others what has changed here.
  void publish();
  // True if there is more to be found than at the last call.
  [[nodiscard]] bool take_found() noexcept { return std::exchange(found_, false); }
  void emit(const NodeEvent& event);
  // The session has something to send, and may have no link.
  void need(Session& session);
  struct Figures {
    std::size_t nodes = 0;  // with which there is a session now
    std::uint64_t undelivered = 0;
    std::uint64_t nonsense = 0;
  };
  [[nodiscard]] Figures figures() const;

  // ---- SessionOwner
  void wake(Session& session) noexcept override;
  [[nodiscard]] RefPort& refs() noexcept override { return *this; }
  [[nodiscard]] Instant now() const noexcept override;
  [[nodiscard]] KnownActor find_actor(std::uint64_t id) noexcept override { return book_.find(id); }
  void await_room(Session& session, std::uint64_t id) override;
  void on_notice(Session& session, Notice&& notice) override;
  void on_open(Session& session) override;
  void on_life_ended(Session& session) override;
  void on_undelivered(Session& session, const Undelivered& what) override;
  void on_nonsense(Session& session, const char* what) override;

  // ---- RefPort
  [[nodiscard]] Result<ActorAddress> address_of(const actor::AnyRef& actor,
                                                const Speaker& speaks) noexcept override;
  [[nodiscard]] Result<actor::AnyRef> actor_at(const ActorAddress& address,
                                               const Speaker& speaks) noexcept override;

 private:
  static constexpr std::string_view component = "remote";  // in the log

  [[nodiscard]] actor::Address hub() const noexcept;
  [[nodiscard]] Session* session_with(const PeerId& peer);
  void on_linked(const PeerId& peer);
  void on_unlinked(const cluster::NodeEvent& event);
  void on_refused(const cluster::NodeEvent& event, const std::string& name);
  void end_life(Session& session, Session::End end, const char* why);
  void check_session(Session& session, Duration failure_timeout);
  // Those whose node was heard of again need no link for that.
  void revive_parted();
  void reinstate_current_session(NodeId id);
  // Nobody waits for those any longer that have ended or are silent.
  void part_with_gone();
  // To all that pass news on, but for the one that it came from.
  void spread(const Notice& notice, const Session* from = nullptr);
  void on_met(Session& session, const Met& met);
  void on_news(Session& session, News&& news);
  void on_tally(Session& session, const Tally& tally);
  void on_marks(Session& session, Marks&& marks);
  [[nodiscard]] News list_of(const PeerId& peer);

  const PeerId self_;
  const SwitchboardOptions options_;
  LogSink& log_;
  AddressBook book_;
  Directory directory_;
  Acquaintances acquaintances_;
  actor::System* system_ = nullptr;
  mutable actor::ThreadLock hub_lock_;
  actor::Address hub_;
  std::map<PeerId, std::unique_ptr<Session>> sessions_;
  std::vector<Session*> live_;    // whose node may come back
  std::vector<Session*> busy_;    // of these: with a link, or something that waits for one
  std::vector<Session*> parted_;  // of these: given up
  std::map<std::uint64_t, std::set<PeerId>> watched_;  // actors of this node, and by whom
  Subscribers subscribers_;
  std::optional<Instant> flush_deadline_;
  Instant next_refusal_logged_;
  bool found_ = false;
  Met heard_;  // since the last tick, among many nodes: to be passed on together
  Instant next_review_;
  Instant next_sum_;
  std::size_t sums_ = 0;  // that were sent
  Instant next_marks_;
  std::uint64_t undelivered_ = 0;
  std::uint64_t nonsense_ = 0;
};

}  // namespace aspen::remote
