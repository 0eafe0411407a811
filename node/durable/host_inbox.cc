#include <algorithm>

#include "node/base/assert.h"
#include "node/durable/host.h"

namespace aspen::durable {

namespace {

// Keep the reply within what a cluster sends, even if all mail has the largest size.
constexpr std::int64_t page_mail_max = 32;
constexpr std::size_t pages_max = 16;
constexpr Duration redelivery_delay = std::chrono::seconds(1);
constexpr Duration reread_delay = std::chrono::milliseconds(100);

}  // namespace

void Host::watch_inboxes(const Ctx& context) {
  if (session_.watched == 0 || std::exchange(session_.watching, true)) return;
  const std::string inbox = setup_.layout.inbox();
  store::Watch watch{inbox, store::prefix_end(inbox), session_.watched};
  ask(context, std::move(watch), [this](auto& changes, const Ctx& own) {
    session_.watching = false;
    if (!changes) {  // the next tick or view starts it again
      if (changes.error().code == Code::compacted) session_.watched = 0;
      return;
    }
    for (const store::Event& event : changes->events) {
      const std::optional<Layout::Slot> slot = setup_.layout.slot_of(event.item.key);
      if (event.deleted || !slot) continue;
      WallTime& next_pass = session_.shards[slot->shard].inbox.next_pass;
      next_pass = std::min(next_pass, slot->due);
    }
    session_.watched = changes->revision;
    watch_inboxes(own);
  });
}

void Host::read_inboxes(const Ctx& context) {
  const WallTime now = setup_.options.clock->wall();
  std::vector<std::pair<std::size_t, store::Revision>> read;  // shards and their fences
  store::Txn txn;
  // The start varies, so that busy shards cannot starve the others.
  const std::size_t first = context.prng().below(shard_count);
  for (std::size_t n = 0; n < shard_count && read.size() < pages_max; ++n) {
    const std::size_t i = (first + n) % shard_count;
    Inbox& inbox = session_.shards[i].inbox;
    if (!session_.shards[i].open() || inbox.reading || inbox.taken > 0) continue;
    if (inbox.cursor.empty() && inbox.next_pass > now) continue;
    if (inbox.cursor.empty()) inbox = {.cursor = setup_.layout.inbox(i), .blocked = {}};
    inbox.reading = true;
    read.emplace_back(i, session_.shards[i].fence);
    txn.then.emplace_back(
        store::Get{inbox.cursor, store::prefix_end(setup_.layout.inbox(i)), page_mail_max});
  }
  if (read.empty()) return;
  ask(context, std::move(txn), [this, read](auto& result, const Ctx& own) {
    for (std::size_t i = 0; i < read.size(); ++i) {
      Shard& shard = session_.shards[read[i].first];
      if (shard.fence != read[i].second) continue;
      shard.inbox.reading = false;
      if (result && shard.open()) {
        on_page(read[i].first, result->ranges[i], own);
      } else {
        shard.inbox.cursor.clear();
        shard.inbox.next_pass = setup_.options.clock->wall() + reread_delay;
      }
    }
  });
}

void Host::on_page(std::size_t shard, const store::Range& page, const Ctx& context) {
  Inbox& inbox = session_.shards[shard].inbox;
  const WallTime now = setup_.options.clock->wall();
  if (inbox.pass == 0) inbox.pass = page.revision;
  inbox.cursor = page.more && !page.items.empty() ? page.items.back().key + '\0' : std::string();
  for (const store::KeyValue& item : page.items) {
    const std::optional<Layout::Slot> slot = setup_.layout.slot_of(item.key);
    if (slot && slot->due > now) {
      inbox.next_pass = std::min(inbox.next_pass, slot->due);
      return inbox.cursor.clear();
    }
    Result<Mail> mail = decode_mail(item.value);
    if (!mail || shard_of(mail->to) != shard) {
      warn("skipping a key in an inbox", item.key, {Code::corrupt, "it is not a message"}, context);
    } else if (item.mod_revision <= inbox.pass && !inbox.blocked.contains(mail->to)) {
      ++inbox.taken;
      Entity& entity = activate(mail->to);
      entity.queue.emplace_back(Delivery{item.key, std::move(*mail)});
      work(entity, context);
    }
  }
}

void Host::deliver(Entity& entity, const Delivery& delivery, const Ctx& context) {
  if (session_.shards[entity.shard].inbox.blocked.contains(entity.activation.key())) {
    return set_aside(entity, 1);
  }
  const auto refusal = entity.activation.deliver(delivery.place, delivery.mail, environment_);
  if (!refusal) {
    warn("a message cannot be handled and will be retried", delivery.place, refusal.error(),
         context);
    return set_aside(entity, 1);
  }
  if (*refusal) warn("an entity rejected a message", delivery.place, **refusal, context);
  ++entity.deliveries;
}

// The mail stays in the store. The entity's later mail waits too, to keep the order.
void Host::set_aside(const Entity& entity, std::size_t deliveries) {
  Inbox& inbox = session_.shards[entity.shard].inbox;
  ASPEN_ASSERT(inbox.taken >= deliveries);
  inbox.taken -= deliveries;
  inbox.blocked.insert(entity.activation.key());
  inbox.next_pass = std::min(inbox.next_pass, setup_.options.clock->wall() + redelivery_delay);
}

}  // namespace aspen::durable
