#include <algorithm>

#include "node/actors/durable/host.h"
#include "node/base/assert.h"

namespace aspen::durable {

namespace {

// Keeps the reply within what a cluster sends, even if all records have the largest size.
constexpr std::size_t load_batch_max = 32;
// What an entity may turn out to need.
constexpr std::size_t loading_bytes = 2 * state_bytes_max;
constexpr Duration slice_max = std::chrono::milliseconds(5);
constexpr Duration redelivery_delay = std::chrono::seconds(1);

}  // namespace

Host::Entity& Host::Turns::pop() {
  if (!queues_[1 - last_].empty()) last_ = 1 - last_;
  Entity& next = *queues_[last_].front();
  queues_[last_].pop_front();
  return next;
}

void Host::on(Call&& call, actor::Responder<std::string>&& responder, Ctx&) {
  if (call.key.size() > key_bytes_max || call.id.size() > name_bytes_max) {
    return responder.fail(key_too_long);
  }
  if (!session_.shards[shard_of(call.key)].open()) {
    return responder.fail({Code::not_leader, "the entity is moving to another host"});
  }
  if (call.message.kind == withdraw_kind) {
    withdraw_effect(call.message.payload);
    return responder.reply({});
  }
  const std::string key = call.key;
  enqueue(key, Asked{std::move(call), std::move(responder)});
}

void Host::enqueue(const std::string& key, std::variant<Asked, Delivery>&& work) {
  const auto [place, added] = session_.entities.try_emplace(key, key);
  Entity& entity = place->second;
  if (auto* asked = std::get_if<Asked>(&work);
      asked != nullptr && entity.queue.size() >= queued_max) {
    return asked->responder.fail(
        {Code::overloaded, "too many requests wait at the entity (limit 512)"});
  }
  entity.queue.push_back(std::move(work));
  if (added) {
    session_.to_load.push(entity);
    ++session_.shards[entity.shard].busy;
  } else if (entity.phase == Entity::Phase::idle) {
    session_.idle.erase(entity.idle_place);
    session_.idle_bytes -= entity.bytes;
    entity.phase = Entity::Phase::runnable;
    session_.runnable.push(entity);
    ++session_.shards[entity.shard].busy;
  }
}

// Idle entities make way for those that are loaded, so only the busy ones count against the bound.
void Host::load(const Ctx& context) {
  const std::size_t bound = setup_.options.active_bytes_max;
  const std::size_t free = bound - std::min(bound, session_.bytes - session_.idle_bytes);
  const std::size_t loading_max = std::max<std::size_t>(free / loading_bytes, 1);
  const auto has_more = [&] { return !session_.to_load.empty() && session_.loading < loading_max; };
  while (has_more()) {
    Batch batch;
    store::Txn txn;
    for (; has_more() && batch.size() < load_batch_max; ++session_.loading) {
      const std::string& key = batch.emplace_back(&session_.to_load.pop())->activation.key();
      txn.then.emplace_back(store::Get{setup_.layout.state(key)});
      txn.then.emplace_back(all_below(setup_.layout.receipts(key)));
    }
    ask(context, std::move(txn), [this, batch](auto& result, const Ctx& own) {
      session_.loading -= batch.size();
      for (std::size_t i = 0; i < batch.size(); ++i) {
        if (result) on_loaded(*batch[i], result->ranges[2 * i], result->ranges[2 * i + 1]);
        result ? rest(*batch[i], own) : drop(*batch[i], read_failure(result.error()));
      }
    });
  }
}

void Host::on_loaded(Entity& entity, const store::Range& record, const store::Range& receipt_log) {
  const std::string* bytes = record.items.empty() ? nullptr : &record.items.front().value;
  const auto erased = tombstones_.find(entity.activation.key());
  if (bytes == nullptr && erased != tombstones_.end()) bytes = &erased->second.record;
  entity.activation.load(bytes, receipt_log.items);
  entity.revision = record.items.empty() ? 0 : record.items.front().mod_revision;
  ++counted_.activations;
  measure(entity);
}

void Host::run_handlers(const Ctx& context) {
  if (session_.runnable.empty() || resume_) return;
  const Clock& clock = *setup_.options.clock;
  environment_.now = clock.wall();
  Instant now = clock.now();
  const Instant end = now + slice_max;
  while (!session_.runnable.empty() && now < end) {
    Entity& entity = session_.runnable.pop();
    while (!entity.queue.empty() && !entity.activation.full() && now < end) {
      run_next(entity);
      now = clock.now();
    }
    if (now - end > Duration(setup_.options.lease) / 4) {
      warn("a handler blocks its host", setup_.layout.state(entity.activation.key()),
           {Code::timed_out, "it ran for over a quarter of the lease: use an effect for slow work"},
           context);
    }
    entity.changes = entity.activation.take_changes(environment_);
    entity.phase = Entity::Phase::ready;
    session_.ready.push_back(&entity);
    measure(entity);
  }
  // Unlike a message to itself, a timer lets the thread serve the network first.
  if (now >= end) resume_ = context.after(Duration::zero(), Resume{});
}

void Host::run_next(Entity& entity) {
  std::variant<Asked, Delivery> work = std::move(entity.queue.front());
  entity.queue.pop_front();
  auto* const asked = std::get_if<Asked>(&work);
  if (asked == nullptr) return deliver(entity, std::get<Delivery>(work));
  if (asked->call.message.kind == purge_kind) session_.inbox.resume(asked->call.key);
  Result<std::string> answer = entity.activation.call(asked->call, environment_);
  // An error waits for the store too: a restore may have repaired the record.
  entity.answers.emplace_back(std::move(asked->responder), std::move(answer));
}

void Host::measure(Entity& entity) {
  session_.bytes -= std::exchange(entity.bytes, sizeof(Entity) + entity.activation.bytes());
  session_.bytes += entity.bytes;
}

// After a load or a commit.
void Host::rest(Entity& entity, const Ctx& context) {
  if (!entity.queue.empty()) {
    entity.phase = Entity::Phase::runnable;
    return session_.runnable.push(entity);
  }
  entity.phase = Entity::Phase::idle;
  entity.idle_since = context.now();
  entity.idle_place = session_.idle.insert(session_.idle.end(), &entity);
  session_.idle_bytes += entity.bytes;
  Shard& shard = session_.shards[entity.shard];
  session_.rebalance |= --shard.busy == 0 && shard.leaving;
}

// Precondition: nothing that it has handled since its last commit can still be applied.
void Host::drop(Entity& entity, const Error& why) {
  for (auto& [responder, answer] : entity.answers) responder.fail(why);
  for (auto& waiting : entity.queue) {
    if (auto* const asked = std::get_if<Asked>(&waiting)) asked->responder.fail(why);
    if (auto* const mail = std::get_if<Delivery>(&waiting)) entity.consumed.push_back(mail->place);
  }
  for (const std::string& place : entity.consumed) {
    session_.inbox.defer(place, setup_.options.clock->wall() + redelivery_delay);
  }
  if (entity.phase == Entity::Phase::idle) {
    session_.idle.erase(entity.idle_place);
    session_.idle_bytes -= entity.bytes;
  } else {
    Shard& shard = session_.shards[entity.shard];
    session_.rebalance |= --shard.busy == 0 && shard.leaving;
  }
  session_.bytes -= entity.bytes;
  session_.entities.erase(session_.entities.find(entity.activation.key()));
}

void Host::passivate(Instant now) {
  const DurableOptions& options = setup_.options;
  if (now >= sweep_at_) {
    sweep_at_ = now + options.lease;
    std::erase_if(tombstones_, [now](const auto& each) { return each.second.until < now; });
  }
  while (!session_.idle.empty()) {
    Entity& oldest = *session_.idle.front();
    const bool crowded =
        session_.entities.size() > options.active_max || session_.bytes > options.active_bytes_max;
    if (!crowded && now - oldest.idle_since < options.idle_after) return;
    drop(oldest, {});
  }
}

}  // namespace aspen::durable
