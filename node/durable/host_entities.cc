#include <algorithm>
#include <iterator>

#include "node/base/assert.h"
#include "node/durable/host.h"
#include "node/durable/mutants.h"
#include "node/store/backend.h"

namespace aspen::durable {

namespace {

// Keeps the reply within what a cluster sends, even if all states have the largest size.
constexpr std::size_t load_batch_max = 64;
// So many commits start at once. Further ones wait until they are worth their cost.
constexpr std::size_t eager_lanes = 2;
constexpr std::size_t worthwhile_batch = 64;

// A read changes nothing, so its failure never leaves a request in doubt.
Error read_failure(const Error& error) noexcept {
  return outcome_unknown(error.code) ? Error{Code::unavailable, error.what} : error;
}

}  // namespace

void Host::on(Call&& call, actor::Responder<std::string>&& responder, Ctx& context) {
  if (call.key.size() > key_bytes_max || call.id.size() > name_bytes_max) {
    return responder.fail(key_too_long);
  }
  if (!session_.shards[shard_of(call.key)].open()) {
    return responder.fail({Code::not_leader, "the entity is moving to another host"});
  }
  Entity& entity = activate(call.key);
  if (entity.queue.size() >= queued_max) {
    return responder.fail({Code::overloaded, "too many requests wait at the entity (limit 512)"});
  }
  entity.queue.emplace_back(Asked{std::move(call), std::move(responder)});
  work(entity, context);
}

Host::Entity& Host::activate(const std::string& key) {
  const auto [place, added] = session_.entities.try_emplace(key, key);
  Entity& entity = place->second;
  if (added) {
    session_.to_load.push_back(&entity);
    ++session_.shards[entity.shard].busy;
  } else if (entity.phase == Entity::Phase::idle) {
    session_.idle.erase(entity.idle_place);
    entity.phase = Entity::Phase::ready;
    session_.ready.push_back(&entity);
    ++session_.shards[entity.shard].busy;
  }
  return entity;
}

void Host::work(Entity& entity, const Ctx& context) {
  if (entity.phase != Entity::Phase::ready) return;
  environment_.now = setup_.options.clock->wall();
  for (; !entity.queue.empty(); entity.queue.pop_front()) {
    if (entity.activation.full() || entity.answers.size() >= queued_max) return;
    auto* const asked = std::get_if<Asked>(&entity.queue.front());
    if (asked == nullptr) {
      deliver(entity, std::get<Delivery>(entity.queue.front()), context);
    } else if (Result<std::string> answer = entity.activation.call(asked->call, environment_)) {
      entity.answers.emplace_back(std::move(asked->responder), std::move(*answer));
    } else {
      asked->responder.fail(answer.error());
    }
  }
}

// After a load or a commit.
void Host::rest(Entity& entity, const Ctx& context) {
  if (!entity.queue.empty()) {
    entity.phase = Entity::Phase::ready;
    session_.ready.push_back(&entity);
    return work(entity, context);
  }
  entity.phase = Entity::Phase::idle;
  entity.idle_since = context.now();
  entity.idle_place = session_.idle.insert(session_.idle.end(), &entity);
  Shard& shard = session_.shards[entity.shard];
  session_.rebalance |= --shard.busy == 0 && shard.leaving;
}

// Precondition: nothing that it has handled since its last commit can still be applied.
void Host::drop(Entity& entity, const Error& why) {
  for (auto& [responder, answer] : entity.answers) responder.fail(why);
  std::size_t deliveries = entity.deliveries;
  for (auto& waiting : entity.queue) {
    auto* const asked = std::get_if<Asked>(&waiting);
    if (asked != nullptr) asked->responder.fail(why);
    deliveries += asked == nullptr ? 1 : 0;
  }
  if (deliveries > 0) set_aside(entity, deliveries);
  if (entity.phase == Entity::Phase::idle) {
    session_.idle.erase(entity.idle_place);
  } else {
    Shard& shard = session_.shards[entity.shard];
    session_.rebalance |= --shard.busy == 0 && shard.leaving;
  }
  session_.entities.erase(session_.entities.find(entity.activation.key()));
}

void Host::passivate(Instant now) {
  while (!session_.idle.empty()) {
    Entity& oldest = *session_.idle.front();
    const bool crowded = session_.entities.size() > setup_.options.active_max;
    if (!crowded && now - oldest.idle_since < setup_.options.idle_after) return;
    drop(oldest, {});
  }
}

void Host::load(const Ctx& context) {
  while (!session_.to_load.empty()) {
    Batch batch;
    store::Txn txn;
    for (; !session_.to_load.empty() && batch.size() < load_batch_max;
         session_.to_load.pop_back()) {
      batch.push_back(session_.to_load.back());
      txn.then.emplace_back(store::Get{setup_.layout.state(batch.back()->activation.key())});
    }
    ask(context, std::move(txn), [this, batch](auto& result, const Ctx& own) {
      for (std::size_t i = 0; i < batch.size(); ++i) {
        Result<void> loaded;
        if (!result) {
          loaded = tl::unexpected(read_failure(result.error()));
        } else if (!result->ranges[i].items.empty()) {
          loaded = batch[i]->activation.load(result->ranges[i].items.front().value);
        }
        loaded ? rest(*batch[i], own) : drop(*batch[i], loaded.error());
      }
    });
  }
}

// ---- commits

void Host::fence(const Batch& batch, store::Txn& txn) const {
  if (mutant_active(Mutant::no_fence)) return;
  std::array<bool, shard_count> seen{};
  for (const Entity* entity : batch) {
    const store::Revision fence = session_.shards[entity->shard].fence;
    ASPEN_ASSERT(fence != 0);
    if (std::exchange(seen[entity->shard], true)) continue;
    txn.when.push_back({.key = setup_.layout.owner(entity->shard), .number = fence});
  }
}

// Entities that changed nothing answer when the store confirms that this host still owns them.
// That takes no write, so it works while the store is full.
void Host::confirm_queries(const Ctx& context) {
  Batch batch;
  std::erase_if(session_.ready, [&batch](Entity* entity) {
    if (entity->activation.dirty()) return false;
    entity->phase = Entity::Phase::committing;
    batch.push_back(entity);
    return true;
  });
  if (batch.empty()) return;
  // A cluster serves a transaction without a Get from any member's possibly stale state.
  store::Txn txn{.then = {store::Get{setup_.layout.host(session_.lease)}}};
  fence(batch, txn);
  ask(context, std::move(txn), [this, batch](auto& result, const Ctx& own) {
    if (result) return result->succeeded ? complete(batch, own) : lose_session(own);
    for (Entity* entity : batch) drop(*entity, read_failure(result.error()));
  });
}

void Host::commit(const Ctx& context) {
  confirm_queries(context);
  for (std::size_t i = 0; i < lane_count && !session_.ready.empty(); ++i) {
    Lane& lane = session_.lanes[i];
    if (!lane.batch.empty()) continue;
    const auto busy = static_cast<std::size_t>(std::ranges::count_if(
        session_.lanes, [](const Lane& each) { return each.in_flight && !each.in_doubt; }));
    if (busy >= eager_lanes && session_.ready.size() < worthwhile_batch) return;
    fill(lane, i);
    send_commit(lane, context);
  }
}

void Host::fill(Lane& lane, std::size_t number) {
  store::Txn& txn = lane.txn = {};
  std::size_t bytes = 0;
  for (; !session_.ready.empty(); session_.ready.pop_front()) {
    Entity& entity = *session_.ready.front();
    std::vector<store::Operation> operations = entity.activation.operations(setup_.layout);
    for (const store::Operation& operation : operations) bytes += store::size_bytes(operation);
    const bool fits =
        txn.then.size() + operations.size() <= commit_operations_max && bytes <= commit_bytes_max;
    if (!fits && !lane.batch.empty()) break;
    std::ranges::move(operations, std::back_inserter(txn.then));
    entity.phase = Entity::Phase::committing;
    lane.batch.push_back(&entity);
  }
  const std::string marker = setup_.layout.lane(session_.lease, number);
  fence(lane.batch, txn);
  txn.when.push_back({marker, store::Compare::Target::version, lane.version});
  lane.serial = hex(++serials_);
  txn.then.emplace_back(
      store::Put{marker, lane.serial, mutant_active(Mutant::no_fence) ? 0 : session_.lease});
  txn.otherwise.emplace_back(store::Get{marker});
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
    on_commit(lane, result, own);
  });
}

void Host::on_commit(Lane& lane, const Result<store::TxnResult>& result, const Ctx& context) {
  lane.in_flight = false;
  if (result) {
    const auto marked = [&lane](const store::Range& marker) {
      return !marker.items.empty() && marker.items.front().value == lane.serial;
    };
    if (!result->succeeded && !marked(result->ranges.front())) return lose_session(context);
    const Lane done = std::exchange(lane, {.version = lane.version + 1});
    ++commits_;
    return complete(done.batch, context);
  }
  const Error& why = result.error();
  if (why.code == Code::not_found) return lose_session(context);
  // Whatever refuses this attempt, an earlier one may still be applied. The next tick tries again;
  // if that is futile, only a new lease can fence the earlier attempt.
  lane.in_doubt |= outcome_unknown(why.code);
  if (lane.in_doubt && why.code == Code::invalid_argument) return lose_session(context);
  if (lane.in_doubt) return;
  if (!is_transient(why.code)) warn("the store refused a commit", {}, why, context);
  for (Entity* entity : std::exchange(lane.batch, {})) drop(*entity, why);
}

void Host::complete(const Batch& batch, const Ctx& context) {
  for (Entity* entity : batch) {
    ASPEN_ASSERT(entity->phase == Entity::Phase::committing);
    entity->activation.committed();
    for (auto& [responder, answer] : entity->answers) responder.reply(std::move(answer));
    entity->answers.clear();
    session_.shards[entity->shard].inbox.taken -= std::exchange(entity->deliveries, 0);
    rest(*entity, context);
  }
}

}  // namespace aspen::durable
