#include <algorithm>

#include "node/actors/durable/host.h"
#include "node/base/assert.h"

namespace aspen::durable {

void Host::watch_inboxes(const Ctx& context) {
  if (session_.watched == 0 || std::exchange(session_.watching, true)) return;
  const std::string inbox = setup_.layout.inbox();
  store::Watch watch{inbox, store::prefix_end(inbox), session_.watched};
  ask(context, std::move(watch), [this](auto& changes, const Ctx& own) {
    session_.watching = false;
    if (!changes) {  // the next tick or view starts it again
      if (changes.error().code != Code::compacted) return;
      session_.watched = 0;
      for (auto& [place, known] : session_.results) known.deleted = true;
      withdraw_effects([](const Delivery&, bool started) { return !started; });
      return confirm({}, own);  // a restore compacts the history too
    }
    session_.inbox.notice(*changes);
    withdraw_deleted_effects(*changes);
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
  delivery.mail.effect ? take_effect(std::move(delivery)) : enqueue(key, std::move(delivery));
}

// The entity's later posts wait for one that is to be retried, to keep their order.
void Host::deliver(Entity& entity, Delivery& delivery) {
  const std::optional<WallTime> retry_at = entity.activation.deliver(delivery, environment_);
  if (!retry_at) return entity.consumed.push_back(std::move(delivery.place));
  session_.inbox.defer(delivery.place, *retry_at);
  entity.queue.remove_if([&](const std::variant<Asked, Delivery>& work) {
    const auto* const later = std::get_if<Delivery>(&work);
    if (later == nullptr || mail_kind(later->mail) != MessageKind::post) return false;
    session_.inbox.defer(later->place, *retry_at);
    return true;
  });
}

}  // namespace aspen::durable
