#include "node/actors/durable/inbox.h"

#include <algorithm>

#include "node/actors/durable/mutants.h"
#include "node/base/assert.h"

namespace aspen::durable {

namespace {

// Keep the reply within what a cluster sends, even if all mail has the largest size.
constexpr std::int64_t page_mail_max = 32;
constexpr std::size_t pages_max = 16;
constexpr std::size_t reads_max = 4;
constexpr std::size_t handling_max = 2048;
constexpr Duration reread_delay = std::chrono::milliseconds(50);

// With one span for each, many waiting entities would all read each other's posts. Other mail needs
// no gaps, and ends a pass where it is not due.
std::size_t spans_max(const Inbox::ScanId& id) noexcept {
  return id.kind == MessageKind::post && id.is_group() ? 256 : 1;
}

}  // namespace

void Inbox::open(std::size_t shard, store::Revision revision) {
  for (const MessageKind kind : {MessageKind::post, MessageKind::reminder, MessageKind::effect}) {
    const store::Get all = layout_.queue(shard, kind);
    scans_[{shard, kind}].opened = revision;
    add({shard, kind}, {all.key, all.end}, {});
  }
}

// Precondition: none of its posts and reminders is being handled.
void Inbox::close(std::size_t shard) {
  for (auto at = scans_.lower_bound({shard}); at != scans_.end() && at->first.shard == shard;) {
    ASPEN_ASSERT(at->second.taken == 0);
    agenda_.erase({at->second.scheduled, at->first});
    at = scans_.erase(at);
  }
  std::erase_if(taken_, [shard](const auto& each) { return each.second.scan.shard == shard; });
}

void Inbox::notice(const store::Changes& changes) {
  for (const auto& [deleted, item] : changes.events) {
    if (deleted || item.create_revision != item.mod_revision) continue;
    const std::optional<Layout::Slot> slot = layout_.slot_of(item.key);
    if (!slot || !scans_.contains({slot->shard})) continue;
    add({slot->shard, slot->kind()}, KeySpans::only(item.key), slot->due);
  }
  watched_ = changes.revision;
}

// ---- the agenda

// New mail does not end the wait of a group.
void Inbox::add(const ScanId& id, const Span& span, WallTime due) {
  Scan& scan = scans_.at(id);
  scan.unread.add(span, spans_max(id));
  if (!id.is_group() || scan.due == never) scan.due = std::min(scan.due, due);
  schedule(id);
}

// Abandons the current pass.
void Inbox::postpone(const ScanId& id, const Span& span, WallTime until) {
  Scan& scan = scans_[id];
  scan.unread.add(span, spans_max(id));
  scan.unread.take(scan.pass, spans_max(id));
  scan.read = 0;
  scan.due = id.is_group() && scan.due != never ? std::max(scan.due, until) : until;
  schedule(id);
}

// A group that has caught up loses its scan.
void Inbox::schedule(const ScanId& id) {
  Scan& scan = scans_.at(id);
  const bool busy = scan.queued || scan.read != 0 || scan.taken > 0;
  WallTime at = scan.pass.empty() ? scan.due : WallTime{};
  if (busy) at = never;
  if (at != scan.scheduled) {
    agenda_.erase({std::exchange(scan.scheduled, at), id});
    if (at != never) agenda_.emplace(at, id);
  }
  if (id.is_group() && !busy && at == never) scans_.erase(id);
}

// ---- reading

std::optional<Inbox::Read> Inbox::next_read(WallTime now, const Filter& allowed, store::Txn& txn) {
  if (reads_.size() >= reads_max || handling_ >= handling_max) return std::nullopt;
  while (!agenda_.empty() && agenda_.begin()->first <= now) {
    const ScanId id = agenda_.begin()->second;
    scans_.at(id).queued = true;
    schedule(id);
    due_[id.is_group() ? 1 : 0].push_back(id);
  }
  Read read{last_read_ + 1};
  for (std::size_t turn = 0; read.scans.size() < pages_max; ++turn) {
    std::deque<ScanId>& queue = due_[due_[turn % 2].empty() ? (turn + 1) % 2 : turn % 2];
    if (queue.empty()) break;
    if (std::optional<store::Get> get = next_page(queue.front(), now, allowed)) {
      txn.then.emplace_back(std::move(*get));
      scans_.at(read.scans.emplace_back(queue.front())).read = read.number;
    }
    queue.pop_front();
  }
  if (read.scans.empty()) return std::nullopt;
  reads_.insert(++last_read_);
  return read;
}

std::optional<store::Get> Inbox::next_page(const ScanId& id, WallTime now, const Filter& allowed) {
  const auto found = scans_.find(id);
  if (found == scans_.end() || !std::exchange(found->second.queued, false)) return std::nullopt;
  Scan& scan = found->second;
  if (!allowed(id) || (scan.pass.empty() && scan.due > now)) {
    postpone(id, {}, now + reread_delay);
    return std::nullopt;
  }
  if (scan.pass.empty()) {
    scan.pass = std::exchange(scan.unread, {});
    scan.due = never;
    scan.limit =
        id.is_group() ? scans_.at({id.shard, id.kind}).completed : std::max(watched_, scan.opened);
  }
  ASPEN_ASSERT(!scan.pass.empty());
  return store::Get{scan.pass.front().first, scan.pass.front().second, page_mail_max};
}

Inbox::Found Inbox::on_read(const Read& read, const Result<store::TxnResult>& result, WallTime now,
                            const Filter& allowed) {
  Found found;
  for (std::size_t i = 0; i < read.scans.size(); ++i) {
    const ScanId& id = read.scans[i];
    const auto scan = scans_.find(id);
    if (scan == scans_.end() || scan->second.read != read.number) continue;
    if (result && allowed({id.shard})) {
      on_page(id, result->ranges[i], now, found);
    } else {
      postpone(id, {}, now + reread_delay);
    }
  }
  const bool oldest = *reads_.begin() == read.number;
  reads_.erase(read.number);
  if (!oldest) return found;
  const std::uint64_t first = reads_.empty() ? last_read_ + 1 : *reads_.begin();
  std::erase_if(consumed_, [first](const auto& each) { return each.second < first; });
  return found;
}

void Inbox::on_page(const ScanId& id, const store::Range& page, WallTime now, Found& found) {
  Scan& scan = scans_.at(id);
  const auto too_new = [&scan](const auto& item) { return item.create_revision > scan.limit; };
  // The first pass has no end, and would follow a flood of posts without taking any.
  if (id == ScanId{id.shard} && page.more && watched_ > scan.limit &&
      std::ranges::all_of(page.items, too_new) &&
      scan.pass.front().second == layout_.queue(id.shard, id.kind).end) {
    return postpone(id, {}, {});
  }
  const std::string end = scan.pass.front().second;
  scan.pass.advance(page.more && !page.items.empty() ? page.items.back().key + '\0' : end);
  for (const store::KeyValue& item : page.items) {
    const std::optional<Layout::Slot> slot = layout_.slot_of(item.key);
    if (slot && slot->due > now) {
      scan.pass = {};
      add(id, {item.key, end}, slot->due);
      break;
    }
    if (taken_.contains(item.key) || consumed_.contains(item.key)) continue;
    Result<Mail> mail = decode_mail(item.value);
    if (mail && shard_of(mail->to) == id.shard && mail_kind(*mail) == id.kind &&
        (!mail->effect || mail->signature)) {
      on_mail(id, {item.key, std::move(*mail), item.create_revision}, now, found);
    } else {
      found.damaged.push_back(item.key);
    }
  }
  if (scan.pass.empty()) scan.completed = scan.limit;
  scan.read = 0;
  schedule(id);
}

void Inbox::on_mail(const ScanId& id, Delivery delivery, WallTime now, Found& found) {
  Scan& scan = scans_.at(id);
  ScanId own{id.shard, id.kind};
  if (id.kind != MessageKind::reminder) own.entity = delivery.mail.to;
  if (id.kind == MessageKind::effect) own.effect = delivery.mail.signature->name;
  if ((id.entity && id.entity != own.entity) || (id.effect && id.effect != own.effect)) return;
  if (id.kind == MessageKind::post && delivery.created > scan.limit) {
    // The watch tells the shard's scan of it.
    if (id.is_group()) add(id, KeySpans::only(delivery.place), now + reread_delay);
    return;
  }
  if (id != own && scans_.contains(own) && !mutant_active(Mutant::posts_overtake)) {
    return add(own, KeySpans::only(delivery.place), {});
  }
  // An effect may take long, so the next page does not wait for it.
  if (id.kind != MessageKind::effect) {
    ++scan.taken;
    ++handling_;
  }
  taken_[delivery.place] = {id, own};
  found.deliveries.push_back(std::move(delivery));
}

// ---- outcomes

void Inbox::consumed(const std::string& place) {
  if (!reads_.empty()) consumed_[place] = last_read_;
  release(taken_.at(place));
  taken_.erase(place);
}

void Inbox::defer(const std::string& place, WallTime until) {
  const Taken& taken = taken_.at(place);
  if (taken.group.is_group()) {
    postpone(taken.group, KeySpans::only(place), until);
  } else {
    add(taken.scan, KeySpans::only(place), until);
  }
  release(taken);
  taken_.erase(place);
}

void Inbox::defer_type(const std::string& place) {
  taken_.at(place).group.entity.reset();
  defer(place, {});
}

void Inbox::resume(const std::string& entity) {
  const ScanId id{shard_of(entity), MessageKind::post, entity};
  const auto found = scans_.find(id);
  if (found == scans_.end() || found->second.due == never) return;
  found->second.due = {};
  schedule(id);
}

void Inbox::release(const Taken& taken) {
  if (taken.scan.kind == MessageKind::effect) return;
  --handling_;
  if (--scans_.at(taken.scan).taken == 0) schedule(taken.scan);
}

}  // namespace aspen::durable
