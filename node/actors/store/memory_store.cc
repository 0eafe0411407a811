#include "node/actors/store/memory_store.h"

#include <algorithm>
#include <compare>
#include <string_view>

#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::store {

namespace {

std::size_t footprint(const KeyValue& item) noexcept {
  return item.key.size() + item.value.size() + sizeof(KeyValue);
}

template <class R>
bool covers(const R& range, std::string_view key) noexcept {
  if (range.end.empty()) return key == range.key;
  return key >= range.key && (key < range.end || range.end == std::string_view("\0", 1));
}

Result<void> check_branch(const std::vector<Operation>& branch, std::size_t& bytes) {
  std::set<std::string_view> put;
  bool twice = false;
  for (const Operation& operation : branch) {
    bytes += size_bytes(operation);
    if (std::visit([](const auto& each) { return each.key.empty(); }, operation)) {
      return fail(Code::invalid_argument, "a key must not be empty");
    }
    if (const auto* each = std::get_if<Put>(&operation)) twice |= !put.insert(each->key).second;
  }
  for (const Operation& operation : branch) {
    const auto* range = std::get_if<Delete>(&operation);
    const auto first = range == nullptr ? put.end() : put.lower_bound(range->key);
    twice |= first != put.end() && covers(*range, *first);
  }
  if (twice) return fail(Code::invalid_argument, "a transaction writes the same key twice");
  return {};
}

Result<void> check_txn(const Txn& txn) {
  if (std::max({txn.when.size(), txn.then.size(), txn.otherwise.size()}) >
      limits::txn_operations_max) {
    return fail(Code::invalid_argument, "too many operations in a transaction (limit 128)");
  }
  std::size_t bytes = 0;
  for (const Compare& compare : txn.when) {
    if (compare.key.empty()) return fail(Code::invalid_argument, "a key must not be empty");
    bytes += compare.key.size() + compare.value.size();
  }
  Result<void> sound = check_branch(txn.then, bytes);
  if (sound) sound = check_branch(txn.otherwise, bytes);
  if (sound && bytes > limits::request_bytes_max) {
    return fail(Code::invalid_argument, "the request is too large (limit 1.5 MiB)", bytes);
  }
  return sound;
}

std::strong_ordering order_against(const KeyValue& item, const Compare& compare) noexcept {
  switch (compare.target) {
    case Compare::Target::version:
      return item.version <=> compare.number;
    case Compare::Target::create_revision:
      return item.create_revision <=> compare.number;
    case Compare::Target::mod_revision:
      return item.mod_revision <=> compare.number;
    case Compare::Target::lease:
      return item.lease <=> compare.number;
    case Compare::Target::value:
      break;
  }
  return item.value.compare(compare.value) <=> 0;
}

}  // namespace

Result<Response> MemoryStore::apply(const Request& request, Instant now) {
  if (const auto* txn = std::get_if<Txn>(&request)) return run(*txn);
  if (const auto* ended = std::get_if<Revoke>(&request)) return revoke(ended->lease);
  if (const auto* grant = std::get_if<Grant>(&request)) {
    leases_[++last_lease_] = {grant->ttl, now + grant->ttl};
    return Response{.lease = {last_lease_, grant->ttl}};
  }
  const auto lease = leases_.find(std::get<Renew>(request).lease);
  if (lease == leases_.end()) return tl::unexpected(lease_not_found);
  lease->second.end = now + lease->second.ttl;
  return Response{};
}

std::vector<LeaseId> MemoryStore::expired(Instant now) const {
  std::vector<LeaseId> ids;
  for (const auto& [id, lease] : leases_) {
    if (lease.end <= now) ids.push_back(id);
  }
  return ids;
}

Result<Response> MemoryStore::run(const Txn& txn) {
  if (const Result<void> sound = check_txn(txn); !sound) return tl::unexpected(sound.error());
  Response response;
  response.succeeded =
      std::ranges::all_of(txn.when, [this](const Compare& each) { return holds(each); });
  const std::vector<Operation>& branch = response.succeeded ? txn.then : txn.otherwise;
  for (const Operation& operation : branch) {
    const auto* each = std::get_if<Put>(&operation);
    if (each != nullptr && each->lease != 0 && !leases_.contains(each->lease)) {
      return tl::unexpected(lease_not_found);
    }
    const auto* get = std::get_if<Get>(&operation);
    const Revision wanted = get != nullptr ? get->revision.value_or(0) : 0;
    if (wanted > revision_) return fail(Code::future_revision, "the revision is in the future");
    if (wanted > 0 && (wanted < revision_ || writes(txn))) {
      return fail(Code::compacted, "this store keeps no past values");
    }
  }
  const Revision next = revision_ + 1;
  for (const Operation& operation : branch) {
    if (const auto* get = std::get_if<Get>(&operation)) response.ranges.push_back(read(*get));
    if (const auto* each = std::get_if<Put>(&operation)) put(*each, next);
    if (const auto* range = std::get_if<Delete>(&operation)) {
      auto item = items_.lower_bound(range->key);
      while (item != items_.end() && covers(*range, item->first)) item = erase(item, next);
    }
  }
  response.revision = revision_;
  for (Range& range : response.ranges) range.revision = revision_;
  return response;
}

Result<Response> MemoryStore::revoke(LeaseId lease) {
  const auto ended = leases_.extract(lease);
  if (ended.empty()) return tl::unexpected(lease_not_found);
  const Revision next = revision_ + 1;
  for (const std::string& key : ended.mapped().keys) erase(items_.find(key), next);
  return Response{.revision = revision_};
}

bool MemoryStore::holds(const Compare& compare) const {
  const auto found = items_.find(compare.key);
  const bool missing = found == items_.end();
  if (missing && compare.target == Compare::Target::value) return false;
  const auto order = missing ? order_against({}, compare) : order_against(found->second, compare);
  switch (compare.relation) {
    case Compare::Relation::greater:
      return std::is_gt(order);
    case Compare::Relation::less:
      return std::is_lt(order);
    case Compare::Relation::not_equal:
      return std::is_neq(order);
    case Compare::Relation::equal:
      break;
  }
  return std::is_eq(order);
}

Range MemoryStore::read(const Get& get) const {
  Range range;
  if (get.count_only == true) range.count = 0;
  for (auto at = items_.lower_bound(get.key); at != items_.end() && covers(get, at->first); ++at) {
    if (range.count) {
      ++*range.count;
      continue;
    }
    range.more = get.limit > 0 && std::ssize(range.items) == get.limit;
    if (range.more) break;
    range.items.push_back(at->second);
  }
  return range;
}

void MemoryStore::put(const Put& put, Revision revision) {
  KeyValue item{put.key, put.value, revision, revision, 1, put.lease};
  if (const auto former = items_.find(put.key); former != items_.end()) {
    item.create_revision = former->second.create_revision;
    item.version = former->second.version + 1;
  }
  remember({false, item});
  restore(std::move(item));
}

void MemoryStore::restore(KeyValue item) {
  const auto [place, added] = items_.try_emplace(item.key);
  KeyValue& stored = place->second;
  if (!added) live_bytes_ -= footprint(stored);
  if (stored.lease != 0) leases_[stored.lease].keys.erase(item.key);
  if (item.lease != 0) leases_[item.lease].keys.insert(item.key);
  live_bytes_ += footprint(item);
  stored = std::move(item);
}

void MemoryStore::restore(Revision revision, LeaseId last_lease, const std::vector<Lease>& leases) {
  revision_ = revision;
  compacted_ = revision;
  last_lease_ = last_lease;
  for (const Lease& lease : leases) leases_[lease.id].ttl = lease.ttl;
}

MemoryStore::Items::iterator MemoryStore::erase(Items::iterator item, Revision revision) {
  ASPEN_ASSERT(item != items_.end());
  const auto lease = leases_.find(item->second.lease);
  if (lease != leases_.end()) lease->second.keys.erase(item->first);
  live_bytes_ -= footprint(item->second);
  remember({true, {.key = item->first, .value = {}, .mod_revision = revision}});
  return items_.erase(item);
}

void MemoryStore::remember(Event event) {
  revision_ = event.item.mod_revision;
  history_bytes_ += footprint(event.item);
  history_.push_back(std::move(event));
  while (history_bytes_ > history_bytes_max) {
    compacted_ = history_.front().item.mod_revision;
    history_bytes_ -= footprint(history_.front().item);
    history_.pop_front();
  }
}

void MemoryStore::watch(Watch watch, Instant now, Done answer) {
  const Instant end = now + watch.wait;
  watchers_.push_back({std::move(watch), end, std::move(answer)});
}

void MemoryStore::notify(Instant now) {
  watchers_.remove_if([&](Watcher& watcher) { return try_to_answer(watcher, now); });
}

bool MemoryStore::try_to_answer(Watcher& watcher, Instant now) {
  Watch& watch = watcher.watch;
  if (watch.after < compacted_) {
    watcher.answer.fail(revision_compacted);
    return true;
  }
  Response response;
  auto event = std::ranges::partition_point(
      history_, [&watch](const Event& each) { return each.item.mod_revision <= watch.after; });
  for (; event != history_.end(); ++event) {
    if (covers(watch, event->item.key)) response.events.push_back(*event);
  }
  watch.after = std::max(watch.after, revision_);
  if (response.events.empty() && now < watcher.end) return false;
  response.revision = watch.after;
  watcher.answer.reply(std::move(response));
  return true;
}

}  // namespace aspen::store
