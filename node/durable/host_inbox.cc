#include <algorithm>

#include "node/base/assert.h"
#include "node/durable/host.h"

namespace aspen::durable {

namespace {

// Of one type, in memory. More wait in the store, and are read when half of these have started.
constexpr std::size_t effects_waiting_max = 1024;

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
  if (scan.kind != MailKind::effect || !scan.group) return true;
  const auto queue = session_.effects.find(*scan.group);
  return queue == session_.effects.end() || queue->second.waiting.size() < effects_waiting_max / 2;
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
  EffectQueue& queue = session_.effects[delivery.mail.signature->name];
  if (queue.waiting.size() >= effects_waiting_max) return session_.inbox.defer(delivery.place, {});
  queue.waiting.emplace_back(session_.shards[shard_of(key)].fence, std::move(delivery));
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
  for (auto& [name, queue] : session_.effects) {
    for (; !queue.waiting.empty() && queue.running < queue.concurrency; queue.waiting.pop_front()) {
      auto& [fence, effect] = queue.waiting.front();
      const Shard& shard = session_.shards[shard_of(effect.mail.to)];
      if (shard.fence != fence) continue;
      if (shard.open()) {
        start_effect(queue, fence, std::move(effect), context);
      } else {
        session_.inbox.defer(effect.place, {});
      }
    }
  }
}

// A shard does not wait for an attempt. If it moves meanwhile, its new owner repeats the attempt.
void Host::start_effect(EffectQueue& queue, store::Revision fence, Delivery&& effect,
                        const Ctx& context) {
  const Mail& mail = effect.mail;
  const Result<EffectRunner> runner = environment_.runner_of(*mail.signature);
  const EffectOptions options = runner ? runner->options : EffectOptions();
  const EffectAttempt attempt{mail.payload, *mail.effect, mail.to, mail.failures.value_or(0) + 1};
  StartEffect request{[runner, attempt](actor::Responder<Message>&& responder) {
    runner ? runner->start(attempt, std::move(responder)) : responder.fail(runner.error());
  }};
  const std::string place = effect.place;
  auto then = [&queue, fence, epoch = epoch_, done = std::make_unique<Delivery>(std::move(effect))](
                  Host& self, Result<Message>&& result, Ctx&) mutable {
    if (epoch != self.epoch_) return;
    --queue.running;
    const std::string key = done->mail.to;
    done->result = std::move(result);
    if (self.session_.shards[shard_of(key)].fence == fence) self.enqueue(key, std::move(*done));
  };
  queue.concurrency = options.concurrency;
  if (!context.ask(context.self(), std::move(request), options.timeout, std::move(then))) {
    return session_.inbox.defer(place, setup_.options.clock->wall() + options.retry.delay_min);
  }
  ++queue.running;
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
