#include <algorithm>

#include "node/actors/durable/host.h"
#include "node/base/assert.h"

namespace aspen::durable {

namespace {

// With so many uncommitted results, no further effect starts.
constexpr std::size_t results_max = 4096;

}  // namespace

void Host::watch_inboxes(const Ctx& context) {
  if (session_.watched == 0 || std::exchange(session_.watching, true)) return;
  const std::string inbox = setup_.layout.inbox();
  store::Watch watch{inbox, store::prefix_end(inbox), session_.watched};
  ask(context, std::move(watch), [this](auto& changes, const Ctx& own) {
    session_.watching = false;
    if (!changes) {  // the next tick or view starts it again
      if (changes.error().code != Code::compacted) return;
      session_.watched = 0;
      return confirm({}, own);  // a restore compacts the history too
    }
    session_.inbox.notice(*changes);
    session_.watched = changes->revision;
    watch_inboxes(own);
  });
}

bool Host::may_read(const Inbox::ScanId& scan) const {
  if (!session_.shards[scan.shard].open()) return false;
  const auto found = scan.effect ? session_.effects.find(*scan.effect) : session_.effects.end();
  if (found == session_.effects.end()) return true;
  // No queue moves until the effects that have results are read again.
  if (scan.entity && session_.results.size() >= results_max) return true;
  const EffectQueue& queue = found->second;
  return queue.waiting() < EffectQueue::waiting_max / 2 &&
         (!scan.entity || queue.waiting(*scan.entity) < EffectQueue::waiting_of_entity_max / 2);
}

void Host::read_inboxes(const Ctx& context) {
  const auto allowed = [this](const Inbox::ScanId& scan) { return may_read(scan); };
  store::Txn txn;
  while (auto read = session_.inbox.next_read(setup_.options.clock->wall(), allowed, txn)) {
    ask(context, std::exchange(txn, {}), [this, read, allowed](auto& result, const Ctx& own) {
      if (!result && !is_transient(result.error().code)) {
        warn("cannot read the inboxes", {}, result.error(), own);
      }
      Inbox::Found found =
          session_.inbox.on_read(*read, result, setup_.options.clock->wall(), allowed);
      for (const std::string& key : found.damaged) {
        warn("skipping a key in an inbox", key, {Code::corrupt, "it is not a message"}, own);
      }
      for (Delivery& delivery : found.deliveries) take(std::move(delivery));
    });
  }
}

void Host::take(Delivery&& delivery) {
  const std::string key = delivery.mail.to;
  if (!delivery.mail.effect) return enqueue(key, std::move(delivery));
  if (const auto known = session_.results.find(delivery.place); known != session_.results.end()) {
    delivery.result = known->second;
    return enqueue(key, std::move(delivery));
  }
  EffectQueue& queue = session_.effects[delivery.mail.signature->name];
  if (queue.waiting(key) >= EffectQueue::waiting_of_entity_max) {
    return session_.inbox.defer(delivery.place,
                                setup_.options.clock->wall() + std::chrono::milliseconds(50));
  }
  if (queue.waiting() >= EffectQueue::waiting_max) return session_.inbox.defer_type(delivery.place);
  queue.push({session_.shards[shard_of(key)].fence, std::move(delivery)});
}

// The entity's later posts wait for one that is to be retried, to keep their order.
void Host::deliver(Entity& entity, Delivery& delivery) {
  const std::optional<WallTime> retry_at = entity.activation.deliver(delivery, environment_);
  if (!retry_at) return entity.consumed.push_back(std::move(delivery.place));
  session_.inbox.defer(delivery.place, *retry_at);
  entity.queue.remove_if([&](const std::variant<Asked, Delivery>& work) {
    const auto* const later = std::get_if<Delivery>(&work);
    if (later == nullptr || mail_kind(later->mail) != MailKind::post) return false;
    session_.inbox.defer(later->place, *retry_at);
    return true;
  });
}

// ---- effects

void Host::start_effects(const Ctx& context) {
  if (session_.results.size() >= results_max) return;
  for (auto& [name, queue] : session_.effects) {
    while (std::optional<EffectQueue::Item> item = queue.pop()) {
      const Shard& shard = session_.shards[shard_of(item->effect.mail.to)];
      if (shard.fence != item->fence) continue;
      shard.open() ? start_effect(queue, std::move(*item), context)
                   : session_.inbox.defer_type(item->effect.place);
    }
  }
}

void Host::start_effect(EffectQueue& queue, EffectQueue::Item&& item, const Ctx& context) {
  const Mail& mail = item.effect.mail;
  const Result<EffectRunner> runner = environment_.runner_of(*mail.signature);
  if (!runner) return finish_effect(std::move(item), tl::unexpected(runner.error()));
  const std::uint64_t attempt = ++serials_;
  auto answer = [host = context.self(), name = mail.signature->name,
                 attempt](Result<Message>&& result) {
    ASPEN_MAYBE(host.tell(EffectAnswered{name, attempt, std::move(result)}));  // else it times out
  };
  runner->start({mail.payload, *mail.effect, mail.to, mail.failures.value_or(0) + 1},
                actor::Responder<Message>::calling(std::move(answer)));
  queue.started(attempt, std::move(item), runner->options, context.now());
}

void Host::on(EffectAnswered&& answer, Ctx& context) {
  std::optional<EffectQueue::Item> item =
      session_.effects[answer.name].answered(answer.attempt, context.now());
  if (item) finish_effect(std::move(*item), answer.result);
}

void Host::expire_effects(Instant now) {
  for (auto& [name, queue] : session_.effects) {
    while (std::optional<EffectQueue::Item> item = queue.expired(now)) {
      finish_effect(std::move(*item),
                    fail(Code::timed_out, "the effect's actor did not answer in time"));
    }
  }
}

// A shard does not wait for an attempt. If it has moved meanwhile, its new owner repeats that.
void Host::finish_effect(EffectQueue::Item&& item, const Result<Message>& result) {
  if (session_.shards[shard_of(item.effect.mail.to)].fence != item.fence) return;
  session_.results[item.effect.place] = result;
  take(std::move(item.effect));
}

// Mutant::effect_before_commit.
void Host::start_uncommitted_effects(const store::Txn& txn) const {
  for (const store::Operation& each : txn.then) {
    const auto* put = std::get_if<store::Put>(&each);
    const Mail mail = put != nullptr ? decode_mail(put->value).value_or(Mail()) : Mail();
    if (!mail.effect || mail.failures) continue;
    environment_.runner_of(*mail.signature)->start({mail.payload, *mail.effect, mail.to}, {});
  }
}

}  // namespace aspen::durable
