// The actor that runs one type's entities on one node.
//
// Ownership (host.cc): it holds a lease, claims the free shards that rendezvous hashing gives it,
// and releases the others once their entities have committed. If it learns that it has lost the
// lease or a shard, it drops everything and starts again with another lease. No clock decides who
// may write: every commit compares the fences of its shards.
//
// Entities (host_entities.cc):   loading -> runnable -> ready -> committing -> idle or runnable
// Handlers run in time slices, between which the host commits and renews its lease.
//
// Commits (host_commits.cc): each lane has one in flight. The commit compares and increments the
// version of the lane's key, so the host can repeat it after a lost reply. The key's value tells
// which commit was applied. It also compares the other lanes' keys, which fails in a restored store
// that lacks one of the host's commits, and its entities' records, which fails after a prefix
// restore or a manual edit.
//
// Mail (host_inbox.cc): it reads what its Inbox asks for.
//
// Effects (host_effects.cc):   waiting -> marked in the store -> sent -> started -> result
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
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "node/actors/durable/activation.h"
#include "node/actors/durable/effect_queue.h"
#include "node/actors/durable/late_effects.h"
#include "node/actors/durable/layout.h"
#include "node/actors/durable/setup.h"
#include "node/actors/runtime/actor.h"
#include "node/actors/runtime/inspection.h"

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
struct Resume {
  static constexpr actor::Priority priority = actor::Priority::high;
};
struct GetHostMetrics {
  using Reply = HostMetrics;
};
struct EffectAnswered {
  std::string idempotency_key;
  std::uint64_t attempt = 0;
  Result<Message> result;
};
using HostProtocol = actor::Protocol<Call, ViewChanged, Leave, Tick, Resume, GetHostMetrics,
                                     EffectAnswered, AttemptQueued, AttemptStarted, AttemptSkipped>;
using HostRef = actor::Ref<HostProtocol>;

// From a host to the router of its node.
struct HostStatus {
  HostId id = 0;
  HostRef host;
  Error trouble = {};  // why the store refuses to let it own shards
};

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
  void on(Resume) { resume_.reset(); }  // batch_end() runs the next slice
  [[nodiscard]] HostMetrics on(GetHostMetrics) const;
  void on(EffectAnswered&& answer, Ctx& context);
  void on(AttemptQueued queued, actor::Responder<void>&& watcher, Ctx& context);
  void on(AttemptStarted started, Ctx& context);
  void on(AttemptSkipped skipped, Ctx& context);

 private:
  static constexpr std::size_t lane_count = 8;
  // Of a transaction, besides those on the lanes.
  static constexpr std::size_t conditions_max = limits::txn_operations_max - lane_count;
  // With so many uncommitted results, no further effect starts.
  static constexpr std::size_t results_max = 4096;

  struct Asked {
    Call call;
    actor::Responder<std::string> responder;
  };
  struct Entity {
    enum class Phase : std::uint8_t { loading, idle, runnable, ready, committing };
    explicit Entity(const std::string& key) : activation(key), shard(shard_of(key)) {}
    Activation activation;
    std::size_t shard;
    Phase phase = Phase::loading;
    std::list<std::variant<Asked, Delivery>> queue;
    std::size_t bytes = 0;
    store::Revision revision = 0;  // the mod_revision of its record; 0: it has none
    // What the next commit completes.
    Changes changes;
    std::vector<std::pair<actor::Responder<std::string>, Result<std::string>>> answers;
    std::vector<std::string> consumed;
    Instant idle_since;
    std::list<Entity*>::iterator idle_place;
  };
  // Only drop() and release() destroy an entity within a session, and neither does so while it is
  // in a batch or a list. Continuations of an earlier session do not run.
  using Batch = std::vector<Entity*>;

  // Entities with a request and entities with mail take turns, so that neither starves the other.
  class Turns {
   public:
    void push(Entity& entity) { queues_[entity.queue.front().index()].push_back(&entity); }
    [[nodiscard]] Entity& pop();
    [[nodiscard]] bool empty() const noexcept { return queues_[0].empty() && queues_[1].empty(); }

   private:
    std::array<std::deque<Entity*>, 2> queues_;
    std::size_t last_ = 0;
  };
  struct Shard {
    store::Revision fence = 0;     // 0: not owned
    store::Revision released = 0;  // a fence that was given up
    bool leaving = false;
    std::size_t busy = 0;  // entities that are not idle
    [[nodiscard]] bool open() const noexcept { return fence != 0 && !leaving; }
  };
  struct Lane {
    std::int64_t version = 0;
    std::string serial = {};  // the value that `txn` gives the lane's key
    store::Txn txn = {};
    Batch batch = {};  // empty: the lane is free
    bool in_flight = false;
    bool in_doubt = false;              // an attempt had an unknown outcome
    std::optional<Error> refusal = {};  // of the whole commit; `txn` is that of fall_back()
  };
  // The record of an entity that was erased in a full store.
  struct Tombstone {
    std::string record;
    Instant until;
  };
  struct EffectResult {
    std::string idempotency_key;
    Result<Message> result;
    bool deleted = false;  // the effect may have left the store
  };
  // All that ends with a lease.
  struct Session {
    explicit Session(const Layout& layout) : inbox(layout) {}
    store::LeaseId lease = 0;
    store::Revision registered = 0;
    Instant renew_at;
    bool asking = false;  // a change of lease, registration or ownership is in flight
    bool rebalance = false;
    std::array<Shard, shard_count> shards;
    std::map<std::string, Entity> entities;
    std::list<Entity*> idle;  // the least recently used first
    std::size_t bytes = 0;
    std::size_t idle_bytes = 0;
    Turns to_load;
    std::size_t loading = 0;
    Turns runnable;
    std::deque<Entity*> ready;
    std::array<Lane, lane_count> lanes;
    store::Revision watched = 0;  // 0: to be taken from the next view
    bool watching = false;
    Inbox inbox;
    std::map<std::string, EffectQueue> effects;
    std::size_t recordings = 0;  // transactions in flight that mark or unmark attempts
    // By the effect's key, until they are committed: a refused commit repeats no attempt.
    std::map<std::string, EffectResult> results;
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
  void register_host(const Ctx& context);
  void renew(const Ctx& context);
  void end_session(const Ctx& context);
  void lose_session(const Ctx& context, bool restored = false);
  void check_compaction(const Ctx& context);
  void adopt_view(const Ctx& context);
  void rebalance(const Ctx& context);
  void release(std::size_t shard);
  void report(const Error& trouble, const Ctx& context);
  void warn(const char* message, const std::string& key, const Error& why, const Ctx& context);

  // ---- host_entities.cc
  void enqueue(const std::string& key, std::variant<Asked, Delivery>&& work);
  void load(const Ctx& context);
  void on_loaded(Entity& entity, const store::Range& record, const store::Range& receipt_log);
  void run_handlers(const Ctx& context);
  void run_next(Entity& entity);
  void measure(Entity& entity);
  void rest(Entity& entity, const Ctx& context);
  void drop(Entity& entity, const Error& why);
  void passivate(Instant now);

  // ---- host_commits.cc
  void commit(const Ctx& context);
  void confirm(const Batch& batch, const Ctx& context);
  void guard(const Batch& batch, const Lane* own, store::Txn& txn) const;
  void fill(Lane& lane);
  void fall_back(Lane& lane, const Error& refusal, const Ctx& context);
  void send_commit(Lane& lane, const Ctx& context);
  void on_commit(Lane& lane, const store::TxnResult& result, const Ctx& context);
  void on_commit_error(Lane& lane, const Error& why, const Ctx& context);
  void on_deleted(const Lane& lane, const Ctx& context);
  void complete(Entity& entity);
  void announce(const DeadLetter& failure);

  // ---- host_inbox.cc
  void watch_inboxes(const Ctx& context);
  void read_inboxes(const Ctx& context);
  [[nodiscard]] bool may_read(const Inbox::ScanId& scan) const;
  void take(Delivery&& delivery);
  void deliver(Entity& entity, Delivery& delivery);

  // ---- host_effects.cc
  void take_effect(Delivery&& effect);
  // These two move the effect to its entity.
  bool finish_if_known(Delivery& effect);
  void finish_effect(Delivery& effect, const Result<Message>& result);
  void start_effects(const Ctx& context);
  void ensure_attempts_epoch(store::Txn& txn);
  void guard_effect(const Delivery& effect, store::Txn& txn) const;
  void record_attempts(EffectQueue& queue, const std::vector<std::uint64_t>& attempts, bool mark,
                       const Ctx& context);
  void send_attempt(EffectQueue& queue, std::uint64_t attempt, const Ctx& context);
  [[nodiscard]] EffectQueue* queue_of(std::uint64_t attempt);
  void expire_effects(Instant now);
  void requeue_late_successes(const Ctx& context);
  void await_attempt(const EffectQueue::Removed& removed);
  void drop_orphaned_results();
  void put_back(EffectQueue::Removed&& removed);
  void withdraw_effects(const EffectQueue::Filter& matches);
  void withdraw_effect(const std::string& idempotency_key);
  void withdraw_deleted_effects(const store::Changes& changes);
  void keep_effects_for_next_session();
  void hand_over_effects(const Ctx& context);
  void unmark(EffectQueue::Removed&& removed, const Ctx& context);
  void start_uncommitted_effects(const store::Txn& txn) const;

  Setup setup_;
  Environment environment_;
  actor::Recipient<HostStatus> router_;
  std::shared_ptr<const View> view_;
  std::uint64_t epoch_ = 0;
  Session session_{setup_.layout};
  std::map<std::string, Tombstone> tombstones_;
  Instant sweep_at_;
  Instant ticked_at_;
  LateEffects late_;
  std::set<std::string> to_requeue_;  // idempotency keys
  bool leaving_ = false;
  std::vector<actor::Responder<void>> leavers_;
  Error trouble_;
  Instant join_at_;
  std::map<std::string_view, Instant> warn_at_;  // by message
  store::Revision history_from_ = 1;
  Instant history_check_at_;
  std::uint64_t serials_ = 0;
  HostMetrics counted_;
  actor::TimerHandle tick_;
  std::optional<actor::TimerHandle> resume_;  // no handler runs until it fires
};

}  // namespace aspen::durable
