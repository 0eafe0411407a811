// What goes on between this node and one incarnation of another one, over all links that they have:
// what is sent arrives once and in order, or its sender hears why not.
//
// A life of a session is what both sides count on. When the other node is gone, or silent for too
// long, the life ends: open requests are answered, what did not arrive is reported, and the next
// link begins a new life. Each side numbers its own lives and names them in a greeting; who hears
// of a new one ends its own.
//
// Threads: actors send from any; what comes from links, and time, on the hub's alone. Owner: the
// Switchboard, for as long as refs may lead here. Bounds: SessionLimits, asks_max, window_bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/actors/remote/awaited.h"
#include "node/actors/remote/notices.h"
#include "node/actors/remote/outbox.h"
#include "node/actors/remote/speaker.h"
#include "node/actors/runtime/detail/thread_lock.h"
#include "node/actors/runtime/ref.h"
#include "node/actors/runtime/responder.h"
#include "node/base/bytes.h"
#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/base/time.h"

namespace aspen::remote {

// An actor of another node as this one knows it.
struct Distant {
  std::uint64_t id = 0;
  const Speaker* speaks = nullptr;
  Outbox::Lane lane = {};
  bool full = false;
  bool ended = false;
  std::vector<actor::Responder<void>> watchers = {};
  std::vector<actor::Responder<void>> waiting = {};  // for room in its mailbox
  struct Face {
    const void* protocol;
    Represented represented;
  };
  std::vector<Face> faces = {};  // one for each protocol that refs have
};

struct SessionLimits {
  // What waits for one node, there or here, before senders are refused.
  std::size_t waiting_bytes_max = 16 * 1024 * 1024;
  std::size_t message_bytes_max = 16 * 1024 * 1024;
  friend bool operator==(const SessionLimits&, const SessionLimits&) = default;
};

// Messages that were accepted and did not arrive, or may not have.
struct Undelivered {
  std::string message;  // the type's name
  std::uint64_t count = 0;
  Error error;
};

// Whom a session belongs to.
class SessionOwner {
 public:
  // Any thread. The session has something to collect().
  virtual void wake(Session& session) noexcept = 0;
  [[nodiscard]] virtual RefPort& refs() noexcept = 0;
  [[nodiscard]] virtual Instant now() const noexcept = 0;

  // The hub's thread.
  [[nodiscard]] virtual KnownActor find_actor(std::uint64_t id) noexcept = 0;
  // Calls Session::unpark() when the actor's mailbox has room, or it has ended.
  virtual void await_room(Session& session, std::uint64_t id) = 0;
  virtual void on_notice(Session& session, Notice&& notice) = 0;
  // Both sides have greeted each other.
  virtual void on_open(Session& session) = 0;
  virtual void on_life_ended(Session& session) = 0;
  // The other side sent what no session says: a mistake in one of the two programs.
  virtual void on_nonsense(Session& session, const char* what) = 0;
  virtual void on_undelivered(Session& session, const Undelivered& what) = 0;

 protected:
  ~SessionOwner() = default;
};

class Session {
 public:
  Session(SessionOwner& owner, const PeerId& peer, SessionLimits limits);
  // The System is gone, and with it all who wait for something. What refs point to is kept until
  // the process ends.
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  [[nodiscard]] const PeerId& peer() const noexcept { return peer_; }

  // ---- any thread
  // Of the other node; empty until it is known.
  [[nodiscard]] std::string name() const;
  void set_name(const std::string& name);
  // The connection was lost, and messages are buffered until the node reconnects or is down.
  [[nodiscard]] bool disconnected() const;
  // Possible errors: overloaded (the actor's mailbox is full, or too much waits for its node),
  // not_found (the actor or its node has ended), unavailable (the node has been silent for too
  // long), invalid_argument (the message is too large), unsupported (it is not serializable, or the
  // other node cannot tell it from another message), those of RefPort::address_of.
  Result<void> tell(Distant& to, const MessageKind& kind, const void* message) noexcept;
  Result<void> ask(Distant& to, const MessageKind& kind, const void* message,
                   const Awaited::Source& responder) noexcept;
  void answer(const Caller& caller, void (*write)(Encoder&, const void*),
              const void* answer) noexcept;
  Result<void> await_end(Distant& actor, actor::Responder<void>&& responder) noexcept;
  Result<void> await_room(Distant& actor, actor::Responder<void>&& responder) noexcept;
  // What refs of that protocol lead to.
  struct Seen {
    Distant* actor;
    void* target;
    bool made;  // just now
  };
  [[nodiscard]] Seen represent(std::uint64_t id, const Speaker& speaks);
  void notify(const Notice& notice);

  // ---- the hub's thread
  void on_linked();
  void on_unlinked() noexcept;
  // The node is not waited for any longer, has left for good, or has begun a new life itself. `why`
  // is told to those whose requests may have had an effect.
  enum class End : std::uint8_t { silent, gone, renewed };
  void end_life(End end, const char* why);
  void on_cast(std::string_view bytes);
  // These casts, as collect() gave them, did not leave this node.
  void on_unsent(std::string_view bytes) noexcept;
  // What is to be cast now.
  [[nodiscard]] std::vector<Bytes> collect();
  // Time has passed: what was refused or forgotten is tried again.
  void on_tick();
  // Something is to be sent, or an answer is awaited.
  [[nodiscard]] bool waits() noexcept;
  // For a node that stops, called until it is true: what was sent before the first call has been
  // acknowledged or cannot be, and what has arrived is acknowledged.
  [[nodiscard]] bool flush();
  // It was given up, and is known to be there: what is sent waits for a link again.
  void revive(Instant now) noexcept;
  // Nobody misses the link as yet.
  void rest(Instant now) noexcept { unlinked_since_ = now; }
  // Whether anything went to the other side or came from there since the last call.
  [[nodiscard]] bool take_used() noexcept { return std::exchange(used_, false); }
  // Delivers what waited for a full mailbox.
  void unpark(std::uint64_t id);

  // The other side has said that it stops: it is not waited for as long as one that went silent.
  void on_farewell() noexcept { parting_ = true; }
  [[nodiscard]] bool parting() const noexcept { return parting_; }

  [[nodiscard]] bool linked() const noexcept { return linked_; }
  [[nodiscard]] bool open() const noexcept { return open_; }
  // Since when there is no link that somebody waits for.
  [[nodiscard]] Instant unlinked_since() const noexcept { return unlinked_since_; }
  // False once it was given up, until there is a new link.
  [[nodiscard]] bool living() const noexcept { return refusal_.code == Code::ok; }

 private:
  // What is answered and reported at the end of a life.
  struct LifeLeft {
    std::vector<OpenAsks::Numbered> asks;
    std::vector<std::uint64_t> unsent_asks;  // ascending
    struct Told {
      std::string_view message;
      bool sent;
      auto operator<=>(const Told&) const noexcept = default;
    };
    std::map<Told, std::uint64_t> tells;
    std::vector<actor::Responder<void>> watchers;
    std::vector<actor::Responder<void>> waiting;
  };

  // Under the lock.
  [[nodiscard]] Result<void> admit(const Distant& to) const noexcept;
  [[nodiscard]] Result<void> admit(const Distant& to, const MessageKind& kind) const noexcept;
  // Gives where the entry begins. Nothing was written on an error.
  template <class W>
  [[nodiscard]] Result<std::size_t> write_entry(const EntryHead& head, const W& write);
  void write_reply(std::uint64_t number, void (*write)(Encoder&, const void*), const void* answer);
  void write_notice(const Notice& notice);
  [[nodiscard]] bool tell_owner() noexcept { return !std::exchange(told_, true); }
  [[nodiscard]] std::vector<actor::Responder<void>> take_waiting_if_roomy();
  [[nodiscard]] LifeLeft begin_life();

  void greet();
  void wake_owner();
  void on_greeting(const Greeting& greeting);
  void on_parcel(std::string_view bytes);
  void on_receipt(const Receipt& receipt);
  void on_entry(const Entry& entry);
  void on_piece(std::string_view body);
  void on_reply(const Entry& entry);
  void on_own_notice(Notice&& notice);
  void set_full(std::uint64_t id, bool full);
  void on_ended(std::uint64_t id);
  [[nodiscard]] Result<void> deliver(const Entry& entry);
  void park(const Entry& entry);
  void refuse(const Entry& entry, const Error& why);
  void report(LifeLeft&& left, End end, const char* why);

  SessionOwner& owner_;
  const PeerId peer_;
  const SessionLimits limits_;
  const Error buffer_full_;

  mutable actor::ThreadLock lock_;  // of these
  std::string name_;
  std::optional<std::uint64_t> flushed_at_;  // the parcel that flush() waits for
  std::uint32_t life_ = 1;
  Outbox outbox_{1};
  OpenAsks asks_;
  std::map<std::uint64_t, Distant> actors_;
  std::vector<actor::Responder<void>> waiting_;  // for room in the outbox
  Error refusal_;                                // of what is sent now; ok: none
  std::uint64_t parked_there_bytes_ = 0;
  Instant ticked_;
  bool link_lost_ = false;
  bool told_ = false;  // the owner was woken and has not collected yet

  // The hub's.
  bool linked_ = false;
  bool open_ = false;
  bool parting_ = false;
  bool greeting_due_ = false;
  bool receipt_due_ = false;
  bool unsent_ = false;  // something was refused by the link
  bool used_ = false;
  bool opened_in_life_ = false;
  Instant unlinked_since_;
  std::uint32_t known_ = 0;  // the other side's life; 0: not heard of
  std::uint64_t received_ = 0;
  std::size_t unreceipted_bytes_ = 0;
  std::string gathered_;                                     // pieces of one entry
  std::map<std::uint64_t, std::deque<std::string>> parked_;  // entries, by actor
  std::size_t parked_bytes_ = 0;
  std::size_t parked_told_bytes_ = 0;  // to the other side
  std::uint64_t last_id_ = 0;          // of the actor that was delivered to last
  KnownActor last_;
};

}  // namespace aspen::remote
