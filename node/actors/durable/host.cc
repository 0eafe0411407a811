#include "node/actors/durable/host.h"

#include <algorithm>

#include "node/base/assert.h"

namespace aspen::durable {

namespace {

constexpr Duration host_tick = std::chrono::milliseconds(50);
constexpr Duration join_retry = std::chrono::milliseconds(200);
constexpr Duration warning_interval = std::chrono::seconds(10);
constexpr Duration history_check_interval = std::chrono::hours(3);
constexpr int renewals_per_lease = 4;

}  // namespace

bool is_transient(Code code) noexcept {
  constexpr std::array lasting{Code::invalid_argument,  Code::no_space,
                               Code::unauthenticated,   Code::unsupported,
                               Code::permission_denied, Code::failed_precondition};
  return std::ranges::find(lasting, code) == lasting.end() && !durability_failure(code);
}

Host::Host(Setup setup, Environment environment, actor::Recipient<HostStatus> router)
    : setup_(std::move(setup)), environment_(std::move(environment)), router_(router) {}

void Host::post_start(Ctx& context) {
  tick_ = context.every(host_tick, Tick{});
  report({}, context);
  join(context);
}

void Host::describe(actor::Description& of) const {
  of.show("keys", setup_.layout.root());
  of.show("shards", std::ranges::count_if(session_.shards, &Shard::open));
  of.show("active entities", session_.entities.size());
  of.show("commits", counted_.commits);
}

HostMetrics Host::on(GetHostMetrics) const {
  HostMetrics metrics = counted_;
  metrics.shards = static_cast<std::uint64_t>(std::ranges::count_if(session_.shards, &Shard::open));
  metrics.active_entities = session_.entities.size();
  metrics.active_bytes = session_.bytes;
  return metrics;
}

// The renewal does not wait for a Tick, which may be far back in the mailbox.
void Host::batch_end(Ctx& context) {
  renew(context);
  run_handlers(context);
  read_inboxes(context);
  if (session_.rebalance || leaving_) hand_over_effects(context);
  if (session_.rebalance && session_.recordings == 0) rebalance(context);
  start_effects(context);
  load(context);
  commit(context);
  passivate(context.now());
  if (leaving_ && session_.lease != 0 && session_.recordings == 0 &&
      session_.idle.size() == session_.entities.size()) {
    end_session(context);
  }
}

void Host::on(Tick, Ctx& context) {
  join(context);
  watch_inboxes(context);
  ticked_at_ = context.now();
  expire_effects(ticked_at_);
  drop_orphaned_results();
  requeue_late_successes(context);
  for (Lane& lane : session_.lanes) {
    if (!lane.batch.empty() && !lane.in_flight) send_commit(lane, context);
  }
}

void Host::on(Leave, actor::Responder<void>&& responder, Ctx&) {
  leaving_ = true;
  for (Shard& shard : session_.shards) shard.leaving = true;
  if (session_.lease == 0 && leavers_.empty()) return responder.reply();
  leavers_.push_back(std::move(responder));
}

// ---- the lease

void Host::join(const Ctx& context) {
  if (leaving_ || session_.asking || context.now() < join_at_) return;
  if (session_.registered != 0) {
    session_.rebalance |= std::exchange(join_at_, Instant{}) != Instant{};  // after an error
    return;
  }
  if (view_ == nullptr) return;
  if (const Result<void> admitted = view_->admits(setup_.application); !admitted) {
    join_at_ = context.now() + join_retry;
    return report(admitted.error(), context);
  }
  session_.asking = true;
  if (session_.lease != 0) return register_host(context);
  ask(context, store::Grant{setup_.options.lease}, [this](auto& lease, const Ctx& own) {
    session_.asking = false;
    if (lease) {
      session_.lease = lease->id;
      return join(own);
    }
    join_at_ = own.now() + join_retry;
    report(lease.error(), own);
  });
}

// Each host rewrites the application's key, so that of two applications that start together, the
// second sees the first.
void Host::register_host(const Ctx& context) {
  const Layout& layout = setup_.layout;
  Application claim = setup_.application;
  if (view_->application && claim.name.empty()) claim.name = view_->application->name;
  if (view_->application && claim.name.empty() && view_->application->secret != claim.secret) {
    warn("taking over entities from nodes with another secret", {},
         {Code::already_exists, "set DurableOptions::application to keep other applications out"},
         context);
  }
  store::Txn txn{{{.key = layout.application(), .number = view_->application_revision}},
                 {store::Put{layout.application(), encode(claim)},
                  store::Put{layout.host(session_.lease), hex(environment_.host) + host_format,
                             session_.lease}}};
  ensure_attempts_epoch(txn);
  ask(context, std::move(txn), [this](auto& result, const Ctx& own) {
    session_.asking = false;
    if (!result) {
      join_at_ = own.now() + join_retry;
      return report(result.error(), own);
    }
    if (result->succeeded) session_.registered = result->revision;
    adopt_view(own);
  });
}

// Renewals may overlap, so that one lost request does not cost the lease.
void Host::renew(const Ctx& context) {
  if (session_.lease == 0 || context.now() < session_.renew_at) return;
  const Duration interval = Duration(setup_.options.lease) / renewals_per_lease;
  session_.renew_at = context.now() + interval;
  ask(context, store::Renew{session_.lease}, [this](auto& renewed, const Ctx& own) {
    if (renewed) return;
    if (renewed.error().code == Code::not_found) return lose_session(own);
    session_.renew_at = std::min(session_.renew_at, own.now() + join_retry);
  });
}

void Host::lose_session(const Ctx& context, bool restored) {
  ++counted_.leases_lost;
  if (restored) tombstones_.clear();
  setup_.log.warn("durable",
                  restored ? "the store was restored or edited; this node discards its entities "
                             "and loads them again"
                           : "this node has lost its lease; its entities move to other hosts",
                  {{"keys", setup_.layout.root()}});
  end_session(context);
}

void Host::end_session(const Ctx& context) {
  const store::LeaseId lease = session_.lease;
  while (!session_.entities.empty()) {
    Entity& entity = session_.entities.begin()->second;
    // The responders say connection_lost: a commit in flight may still be applied.
    if (entity.phase == Entity::Phase::committing) entity.answers.clear();
    drop(entity, {Code::not_leader, "the entity is moving to another host"});
  }
  keep_effects_for_next_session();
  ++epoch_;
  session_ = Session(setup_.layout);
  ask_store(context, setup_, store::Revoke{lease}, [this](auto&&, const Ctx&) {
    for (actor::Responder<void>& each : std::exchange(leavers_, {})) each.reply();
  });
}

void Host::report(const Error& trouble, const Ctx& context) {
  if (trouble.code != Code::ok) warn("cannot host entities", {}, trouble, context);
  trouble_ = is_transient(trouble.code) ? Error{} : trouble;
  ASPEN_MAYBE(router_.tell({environment_.host, context.self(), trouble_}));
}

void Host::warn(const char* message, const std::string& key, const Error& why, const Ctx& context) {
  if (context.now() < warn_at_[message]) return;
  warn_at_[message] = context.now() + warning_interval;
  setup_.log.warn("durable", message,
                  {{"key", key.empty() ? setup_.layout.root() : key}, {"why", why}});
}

// The host does not compact, because the history belongs to all clients of the store.
void Host::check_compaction(const Ctx& context) {
  const std::int64_t kept = view_->revision - history_from_;
  const std::int64_t limit = setup_.options.uncompacted_revisions_max;
  if (limit == 0 || kept <= limit || context.now() < history_check_at_) return;
  history_check_at_ = context.now() + history_check_interval;
  store::Get past{.key = setup_.layout.application(), .revision = history_from_};
  history_from_ = view_->revision;
  ask_store(context, setup_, std::move(past), [this, kept](auto&& found, const Ctx&) {
    if (!found) return;
    setup_.log.warn("durable",
                    "the store's history is not compacted, and will fill the store unless "
                    "--auto-compaction is set (etcd: --auto-compaction-retention)",
                    {{"revisions", static_cast<std::uint64_t>(kept)}});
  });
}

// ---- shards

void Host::on(ViewChanged&& changed, Ctx& context) {
  const bool restored = view_ != nullptr && changed.view->revision < view_->revision;
  view_ = std::move(changed.view);
  if (restored && session_.lease != 0) lose_session(context, true);
  environment_.attempts_epoch = view_->attempts_epoch;
  check_compaction(context);
  join(context);
  adopt_view(context);
}

void Host::adopt_view(const Ctx& context) {
  if (view_ == nullptr || session_.registered == 0 || view_->revision < session_.registered) return;
  const auto self = view_->hosts.find(session_.lease);
  if (self == view_->hosts.end() || self->second != environment_.host) return lose_session(context);
  for (std::size_t i = 0; i < shard_count; ++i) {
    Shard& shard = session_.shards[i];
    const View::Owner& owner = view_->owners[i];
    if (shard.fence != 0 && owner.fence != shard.fence) return lose_session(context);
    const bool owned = owner.lease == session_.lease && owner.host == environment_.host &&
                       owner.fence != shard.released;
    if (owned && (shard.fence == 0 || session_.watched == 0)) {
      shard.fence = owner.fence;
      session_.inbox.open(i, view_->revision);
    }
    shard.leaving = leaving_ || view_->preferred(i) != environment_.host;
  }
  to_requeue_ = late_.successes();  // their shards may have come back
  if (session_.watched == 0) {
    session_.watched = view_->revision;
    watch_inboxes(context);
  }
  session_.rebalance = true;
}

// Whether the transaction succeeds or finds the view outdated, a newer view follows.
void Host::rebalance(const Ctx& context) {
  if (session_.asking || session_.watched == 0 || leaving_) return;
  session_.rebalance = false;
  store::Txn txn;
  for (std::size_t i = 0; i < shard_count; ++i) {
    const Shard& shard = session_.shards[i];
    const View::Owner& owner = view_->owners[i];
    if (shard.fence != 0 && shard.leaving && shard.busy == 0) release(i);
    if (owner.fence == 0 && !shard.leaving) {
      txn.then.emplace_back(
          store::Put{setup_.layout.owner(i), hex(environment_.host), session_.lease});
    } else if (owner.fence != 0 && owner.fence == shard.released) {
      txn.then.emplace_back(store::Delete{setup_.layout.owner(i)});
    } else {
      continue;
    }
    txn.when.push_back({.key = setup_.layout.owner(i), .number = owner.fence});
  }
  if (txn.then.empty()) {
    if (trouble_.code != Code::ok) report({}, context);
    return;
  }
  session_.asking = true;
  ask(context, std::move(txn), [this](auto& result, const Ctx& own) {
    session_.asking = false;
    if (result) return;
    join_at_ = own.now() + join_retry;
    report(result.error(), own);
  });
}

void Host::release(std::size_t shard) {
  ASPEN_ASSERT(session_.shards[shard].busy == 0);
  for (auto at = session_.idle.begin(); at != session_.idle.end();) {
    Entity& entity = **at++;
    if (entity.shard == shard) drop(entity, {});
  }
  const store::Revision fence = session_.shards[shard].fence;
  session_.shards[shard] = {.released = fence, .leaving = session_.shards[shard].leaving};
  session_.inbox.close(shard);
  const store::Get effects = setup_.layout.queue(shard, MessageKind::effect);
  session_.results.erase(session_.results.lower_bound(effects.key),
                         session_.results.lower_bound(effects.end));
}

}  // namespace aspen::durable
