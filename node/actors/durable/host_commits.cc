#include <algorithm>
#include <iterator>

#include "node/actors/durable/host.h"
#include "node/actors/durable/mutants.h"
#include "node/actors/store/backend.h"
#include "node/base/assert.h"

namespace aspen::durable {

namespace {

// So many commits start at once. Further ones wait until they are worth their cost.
constexpr std::size_t eager_lanes = 2;
constexpr std::size_t worthwhile_batch = 60;
// Its record and the fence of its shard.
constexpr std::size_t guards_of_entity = 2;
// After a conflict with a purge or a cancellation. Effect results are only in memory meanwhile.
constexpr Duration conflict_retry_delay = std::chrono::milliseconds(10);

}  // namespace

void Host::commit(const Ctx& context) {
  Batch queries;
  std::erase_if(session_.ready, [&queries](Entity* entity) {
    if (!entity->changes.operations.empty()) return false;
    entity->phase = Entity::Phase::committing;
    queries.push_back(entity);
    return true;
  });
  for (auto from = queries.begin(); from != queries.end();) {
    const auto end =
        from + std::min<std::ptrdiff_t>(queries.end() - from, conditions_max / guards_of_entity);
    confirm({std::exchange(from, end), end}, context);
  }
  for (Lane& lane : session_.lanes) {
    if (session_.ready.empty() || !lane.batch.empty()) continue;
    const auto busy = static_cast<std::size_t>(std::ranges::count_if(
        session_.lanes, [](const Lane& each) { return each.in_flight && !each.in_doubt; }));
    if (busy >= eager_lanes && session_.ready.size() < worthwhile_batch) return;
    fill(lane);
    send_commit(lane, context);
  }
}

// Entities that changed nothing answer when the store confirms their records and their owner.
// That takes no write, so it works while the store is full.
void Host::confirm(const Batch& batch, const Ctx& context) {
  // A cluster serves a transaction without a Get from any member's possibly stale state.
  store::Txn txn{.then = {store::Get{setup_.layout.host(session_.lease)}}};
  guard(batch, nullptr, txn);
  ask(context, std::move(txn), [this, batch](auto& result, const Ctx& own) {
    if (result && !result->succeeded) return lose_session(own, !result->ranges[0].items.empty());
    for (Entity* entity : batch) {
      if (result) complete(*entity);
      result ? rest(*entity, own) : drop(*entity, read_failure(result.error()));
    }
  });
}

// If a condition fails, the reply has the host's key, and then that of its `own` lane.
void Host::guard(const Batch& batch, const Lane* own, store::Txn& txn) const {
  using store::Compare;
  txn.otherwise.emplace_back(store::Get{setup_.layout.host(session_.lease)});
  for (std::size_t i = 0; i < lane_count; ++i) {
    const Lane& lane = session_.lanes[i];
    if (&lane == own) {
      txn.when.push_back(
          {setup_.layout.lane(session_.lease, i), Compare::Target::version, lane.version});
      txn.otherwise.emplace_back(store::Get{txn.when.back().key});
    } else if (lane.version > 0 && !mutant_active(Mutant::no_restore_check)) {
      txn.when.push_back({setup_.layout.lane(session_.lease, i),
                          Compare::Target::version,
                          lane.version - 1,
                          {},
                          Compare::Relation::greater});
    }
  }
  if (mutant_active(Mutant::no_fence)) return;
  std::array<bool, shard_count> seen{};
  for (const Entity* entity : batch) {
    const store::Revision fence = session_.shards[entity->shard].fence;
    ASPEN_ASSERT(fence != 0);
    if (!mutant_active(Mutant::no_record_check) && !mutant_active(Mutant::no_restore_check)) {
      // A repetition of fall_back() finds the record deleted.
      const bool erases = own != nullptr && own->refusal && !entity->changes.deletions.empty();
      txn.when.push_back({.key = setup_.layout.state(entity->activation.key()),
                          .number = entity->revision + (erases ? 1 : 0),
                          .relation = erases ? Compare::Relation::less : Compare::Relation::equal});
    }
    if (std::exchange(seen[entity->shard], true)) continue;
    txn.when.push_back({.key = setup_.layout.owner(entity->shard), .number = fence});
  }
}

void Host::fill(Lane& lane) {
  store::Txn& txn = lane.txn = {};
  std::size_t bytes = 0;
  std::size_t operations = 0;
  std::size_t conditions = 0;
  for (; !session_.ready.empty(); session_.ready.pop_front()) {
    Entity& entity = *session_.ready.front();
    Changes& changes = entity.changes;
    for (const store::Operation& each : changes.operations) bytes += store::size_bytes(each);
    // With what fall_back() may need instead.
    operations += std::max(changes.operations.size(), changes.deletions.size());
    conditions += guards_of_entity + changes.conditions.size();
    const bool fits = operations <= commit_operations_max && conditions <= conditions_max &&
                      bytes <= commit_bytes_max;
    if (!fits && !lane.batch.empty()) break;
    std::ranges::move(changes.operations, std::back_inserter(txn.then));
    std::ranges::move(changes.conditions, std::back_inserter(txn.when));
    entity.phase = Entity::Phase::committing;
    lane.batch.push_back(&entity);
  }
  guard(lane.batch, &lane, txn);
  // Unique among hosts, because a restored store may give a second one the same lease id.
  lane.serial = hex(environment_.host + ++serials_);
  txn.then.emplace_back(store::Put{std::get<store::Get>(txn.otherwise.back()).key, lane.serial,
                                   mutant_active(Mutant::no_fence) ? 0 : session_.lease});
  if (mutant_active(Mutant::effect_before_commit)) start_uncommitted_effects(txn);
}

// Commits only the deletions, which a full store accepts. This transaction cannot mark its lane, so
// it is idempotent instead, and a late copy fails once an entity is written again. It also fails if
// the refused commit was applied after all, as etcd does with the write that exceeds its quota.
void Host::fall_back(Lane& lane, const Error& refusal, const Ctx& context) {
  lane.refusal = refusal;
  store::Txn& txn = lane.txn = {.then = {store::Get{setup_.layout.host(session_.lease)}}};
  for (const Entity* entity : lane.batch) {
    txn.then.insert(txn.then.end(), entity->changes.deletions.begin(),
                    entity->changes.deletions.end());
  }
  guard(lane.batch, &lane, txn);
  send_commit(lane, context);
}

void Host::send_commit(Lane& lane, const Ctx& context) {
  lane.in_flight = true;
  store::Txn txn = lane.txn;
  store::Txn later;
  if (mutant_active(Mutant::outbox_after_commit)) {
    std::erase_if(txn.then, [&](const store::Operation& each) {
      const auto* put = std::get_if<store::Put>(&each);
      if (put != nullptr && setup_.layout.slot_of(put->key)) later.then.push_back(each);
      return put != nullptr && setup_.layout.slot_of(put->key);
    });
  }
  ask(context, std::move(txn), [this, &lane, later](auto& result, const Ctx& own) {
    if (result && !later.then.empty()) ask(own, later, [](auto&, const Ctx&) {});
    lane.in_flight = false;
    result ? on_commit(lane, *result, own) : on_commit_error(lane, result.error(), own);
  });
}

void Host::on_commit(Lane& lane, const store::TxnResult& result, const Ctx& context) {
  if (result.succeeded && lane.refusal) {
    return on_deleted(std::exchange(lane, {.version = lane.version}), context);
  }
  const auto marked = [&lane](const store::Range& marker) {
    return !marker.items.empty() && marker.items.front().value == lane.serial;
  };
  if (!result.succeeded && !marked(result.ranges[1])) {
    const bool registered = !result.ranges[0].items.empty();
    if (!registered || lane.refusal || lane.in_doubt) return lose_session(context, registered);
    // If the other conditions hold, only mail is missing, as after a purge.
    for (Entity* entity : lane.batch) entity->changes = {};
    return fall_back(lane, {Code::unavailable, "a message in the same commit was purged"}, context);
  }
  const Lane done = std::exchange(lane, {.version = lane.version + 1});
  ++counted_.commits;
  for (const store::Operation& each : done.txn.then)
    counted_.committed_bytes += store::size_bytes(each);
  const store::Revision applied =
      result.succeeded ? result.revision : result.ranges[1].items.front().mod_revision;
  for (Entity* entity : done.batch) {
    if (entity->changes.record == Changes::RecordChange::put) entity->revision = applied;
    if (entity->changes.record == Changes::RecordChange::deleted) entity->revision = 0;
    complete(*entity);
    rest(*entity, context);
  }
}

void Host::on_commit_error(Lane& lane, const Error& why, const Ctx& context) {
  if (why.code == Code::not_found) return lose_session(context);
  if (!is_transient(why.code)) warn("the store refused a commit", {}, why, context);
  // Whatever refuses this attempt, an earlier one may still be applied. The next tick tries again;
  // if that is futile, only a new lease can fence the earlier attempt.
  lane.in_doubt |= outcome_unknown(why.code);
  const bool futile =
      why.code == Code::invalid_argument ||
      (why.code == Code::no_space && std::ranges::all_of(session_.lanes, &Lane::in_doubt));
  if (lane.in_doubt && futile) return lose_session(context);
  if (lane.in_doubt || (lane.refusal && is_transient(why.code))) return;
  if (why.code == Code::no_space && !lane.refusal) return fall_back(lane, why, context);
  const Lane refused = std::exchange(lane, {.version = lane.version});
  for (Entity* entity : refused.batch) drop(*entity, why);
}

// No entity stays in memory, because no lane would show that a restore has undone the deletions.
void Host::on_deleted(const Lane& lane, const Ctx& context) {
  for (Entity* entity : lane.batch) {
    const bool deleted = !entity->changes.deletions.empty();
    if (entity->changes.erases) {
      tombstones_[entity->activation.key()] = {entity->activation.tombstone(),
                                               context.now() + setup_.options.dedup_window};
    }
    if (deleted) complete(*entity);
    // What it has not handled yet may be an erasure, so it is not refused.
    auto waiting = std::exchange(entity->queue, {});
    for (auto& work : waiting) {
      if (auto* mail = std::get_if<Delivery>(&work)) entity->consumed.push_back(mail->place);
    }
    if (lane.refusal->code != Code::no_space) {
      for (const std::string& place : std::exchange(entity->consumed, {}))
        session_.inbox.defer(place, setup_.options.clock->wall() + conflict_retry_delay);
    }
    const std::string key = entity->activation.key();
    drop(*entity, *lane.refusal);
    for (auto& work : waiting) {
      if (std::holds_alternative<Asked>(work)) enqueue(key, std::move(work));
    }
  }
}

void Host::complete(Entity& entity) {
  ASPEN_ASSERT(entity.phase == Entity::Phase::committing);
  for (auto& [responder, answer] : std::exchange(entity.answers, {}))
    responder.reply(std::move(answer));
  for (const std::string& place : std::exchange(entity.consumed, {})) {
    session_.inbox.consumed(place);
    session_.results.erase(place);
  }
  for (const auto& [key, place] : entity.changes.failed_effects) {
    if (late_.find(key) == nullptr) continue;
    late_[key].place = place;
    to_requeue_.insert(key);
  }
  for (const DeadLetter& failure : entity.changes.failures) announce(failure);
  entity.changes = {};
}

// The log does not get the message's fields, which may be confidential.
void Host::announce(const DeadLetter& failure) {
  ++counted_.failed_attempts;
  const LogField type{"type", failure.type};
  const LogField entity{"entity", failure.entity};
  const LogField message{"message", failure.message};
  const LogField why{"why", failure.reason};
  if (failure.id.empty()) {
    if (failure.attempts > 1) return;
    return setup_.log.warn("durable", "a message failed and will be retried",
                           {type, entity, message, why});
  }
  setup_.log.warn("durable", "dead letter", {type, entity, message, {"id", failure.id}, why});
  try {
    if (setup_.options.on_dead_letter) setup_.options.on_dead_letter(failure);
  } catch (...) {
    setup_.log.error("durable", "on_dead_letter threw an exception", {{"id", failure.id}});
  }
}

}  // namespace aspen::durable
