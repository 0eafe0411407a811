// The actor that runs one type's entities on one node.
//
// Ownership (host.cc): it holds a lease, claims the free shards that rendezvous hashing gives it,
// and releases the others once their entities have committed. If it learns that it has lost the
// lease or a shard, it drops everything and starts again with another lease. No clock decides who
// may write: every commit compares the fences of its shards.
//
// Entities (host_entities.cc):   loading -> idle <-> ready -> committing -> idle
// Each lane has one commit in flight. The commit compares and increments the version of the lane's
// key, so the host can repeat it after a lost reply. The key's value tells which commit was
// applied.
//
// Inboxes (host_inbox.cc): a sender's commit puts a mail, and the receiver's commit deletes it. A
// watch tells which shard to read.
//
// Bounds: options.h.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "node/actor/actor.h"
#include "node/actor/inspection.h"
#include "node/durable/activation.h"
#include "node/durable/layout.h"
#include "node/port/log.h"

namespace aspen::durable {

// Not an aggregate, so that it cannot come from another node.
struct ViewChanged {
  explicit ViewChanged(std::shared_ptr<const View> latest) noexcept : view(std::move(latest)) {}
  std::shared_ptr<const View> view;
};
// Answered when the host has handed its shards over.
struct Leave {
  using Reply = void;
};
struct Tick {};
using HostProtocol = actor::Protocol<Call, ViewChanged, Leave, Tick>;
using HostRef = actor::Ref<HostProtocol>;

// From a host to the router of its node.
struct HostStatus {
  HostId id = 0;
  HostRef host;
  Error trouble = {};  // why the store refuses to let it own shards
};

// What the router and the host of a type share.
struct Setup {
  store::StoreRef store;
  DurableOptions options;
  Layout layout;
  LogSink& log;
};

// The store's client answers earlier, by its own timeout.
inline constexpr Duration store_timeout = std::chrono::seconds(60);
// Whether the same request may succeed soon.
[[nodiscard]] bool is_transient(Code code) noexcept;

// As Context::ask(), but `then(Result<Reply>&&, Context<A>&)` also gets an error of the sending.
template <class A, class M, class F>
void ask_store(const actor::Context<A>& context, const Setup& setup, M request, F then) {
  using Reply = Result<typename M::Reply>;
  const Result<void> sent = context.ask(
      setup.store, std::move(request), store_timeout,
      [then](A&, Reply&& reply, actor::Context<A>& own) mutable { then(std::move(reply), own); });
  if (!sent)
    then(Reply(fail(Code::unavailable, "the store's client is busy or has stopped")), context);
}

class Host final : public actor::Actor<Host, HostProtocol> {
 public:
  using Ctx = actor::Context<Host>;
  Host(Setup setup, Environment environment, actor::Recipient<HostStatus> router);

  void post_start(Ctx& context);
  void batch_end(Ctx& context);
  void describe(actor::Description& of) const;

  void on(Call&& call, actor::Responder<std::string>&& responder, Ctx& context);
  void on(ViewChanged&& changed, Ctx& context);
  void on(Leave, actor::Responder<void>&& responder, Ctx& context);
  void on(Tick, Ctx& context);

 private:
  static constexpr std::size_t lane_count = 8;
  static constexpr WallTime never{INT64_MAX};

  struct Asked {
    Call call;
    actor::Responder<std::string> responder;
  };
  struct Delivery {
    std::string place;
    Mail mail;
  };
  struct Entity {
    enum class Phase : std::uint8_t { loading, idle, ready, committing };
    explicit Entity(const std::string& key) : activation(key), shard(shard_of(key)) {}
    Activation activation;
    std::size_t shard;
    Phase phase = Phase::loading;
    std::list<std::variant<Asked, Delivery>> queue;
    // What the next commit completes.
    std::vector<std::pair<actor::Responder<std::string>, std::string>> answers;
    std::size_t deliveries = 0;
    Instant idle_since;
    std::list<Entity*>::iterator idle_place;
  };
  // Only drop() and release() destroy an entity within a session, and neither does so while it is
  // in a batch or a list. Continuations of an earlier session do not run.
  using Batch = std::vector<Entity*>;

  // It is read in passes, page by page. A page is read when the last one is committed or set aside.
  struct Inbox {
    WallTime next_pass = never;
    std::string cursor;             // empty: no pass is under way
    store::Revision pass = 0;       // later mail waits for the next pass, to keep its order
    std::set<std::string> blocked;  // entities whose mail failed in this pass
    std::size_t taken = 0;
    bool reading = false;
  };
  struct Shard {
    store::Revision fence = 0;     // 0: not owned
    store::Revision released = 0;  // a fence that was given up
    bool leaving = false;
    std::size_t busy = 0;  // entities that are not idle
    Inbox inbox;
    [[nodiscard]] bool open() const noexcept { return fence != 0 && !leaving; }
  };
  struct Lane {
    std::int64_t version = 0;
    std::string serial = {};  // the value that `txn` gives the lane's key
    store::Txn txn = {};
    Batch batch = {};  // empty: the lane is free
    bool in_flight = false;
    bool in_doubt = false;  // an attempt had an unknown outcome
  };
  // All that ends with a lease.
  struct Session {
    store::LeaseId lease = 0;
    store::Revision registered = 0;
    Instant renew_at;
    bool asking = false;  // a change of lease, registration or ownership is in flight
    bool rebalance = false;
    std::array<Shard, shard_count> shards;
    std::map<std::string, Entity> entities;
    std::list<Entity*> idle;  // the least recently used first
    Batch to_load;
    std::deque<Entity*> ready;
    std::array<Lane, lane_count> lanes;
    store::Revision watched = 0;  // 0: to be taken from the next view
    bool watching = false;
  };

  // `then` does not run if the session has ended meanwhile.
  template <class M, class F>
  void ask(const Ctx& context, M request, F then) {
    ask_store(context, setup_, std::move(request),
              [this, epoch = epoch_, then](auto&& reply, const Ctx& own) mutable {
                if (epoch == epoch_) then(reply, own);
              });
  }

  // ---- host.cc
  void join(const Ctx& context);
  void renew(const Ctx& context);
  void end_session(const Ctx& context);
  void lose_session(const Ctx& context);
  void adopt_view(const Ctx& context);
  void rebalance(const Ctx& context);
  void release(std::size_t shard);
  void report(const Error& trouble, const Ctx& context);
  void warn(const char* message, const std::string& key, const Error& why, const Ctx& context);

  // ---- host_entities.cc
  [[nodiscard]] Entity& activate(const std::string& key);
  void work(Entity& entity, const Ctx& context);
  void rest(Entity& entity, const Ctx& context);
  void drop(Entity& entity, const Error& why);
  void passivate(Instant now);
  void load(const Ctx& context);
  void confirm_queries(const Ctx& context);
  void fill(Lane& lane, std::size_t number);
  void fence(const Batch& batch, store::Txn& txn) const;
  void commit(const Ctx& context);
  void send_commit(Lane& lane, const Ctx& context);
  void on_commit(Lane& lane, const Result<store::TxnResult>& result, const Ctx& context);
  void complete(const Batch& batch, const Ctx& context);

  // ---- host_inbox.cc
  void watch_inboxes(const Ctx& context);
  void read_inboxes(const Ctx& context);
  void on_page(std::size_t shard, const store::Range& page, const Ctx& context);
  void deliver(Entity& entity, const Delivery& delivery, const Ctx& context);
  void set_aside(const Entity& entity, std::size_t deliveries);

  Setup setup_;
  Environment environment_;
  actor::Recipient<HostStatus> router_;
  std::shared_ptr<const View> view_;
  std::uint64_t epoch_ = 0;
  Session session_;
  bool leaving_ = false;
  std::vector<actor::Responder<void>> leavers_;
  Error trouble_;
  Instant join_at_;
  Instant warn_at_;
  std::uint64_t serials_ = 0;
  std::uint64_t commits_ = 0;
  actor::TimerHandle tick_;
};

}  // namespace aspen::durable
