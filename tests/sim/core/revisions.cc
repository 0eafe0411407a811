#include "tests/sim/core/revisions.h"

#include <algorithm>
#include <string>

#include "node/base/assert.h"
#include "node/kv/layout.h"
#include "node/wire/event_codec.h"

namespace aspen::sim {

namespace {

std::string key_text(const Change& change) {
  return "k" + std::to_string(change.key);
}

kv::layout::Meta meta_of(const Change& change) {
  if (change.value == 0) return {.mod = change.revision};
  return {change.revision, change.revision, 1, 0};
}

}  // namespace

Changes Revisions::add(Changes changes) {
  const auto first = std::ranges::upper_bound(changes, newest(), {}, &Change::revision);
  const Changes fresh(first, changes.end());
  ASPEN_ASSERT(fresh.empty() || fresh.front().revision == newest() + 1);
  changes_.insert(changes_.end(), fresh.begin(), fresh.end());
  return fresh;
}

std::size_t Revisions::place_from(kv::Revision revision) const noexcept {
  const auto at = std::ranges::lower_bound(changes_, revision, {}, &Change::revision);
  return static_cast<std::size_t>(at - changes_.begin());
}

Changes Revisions::between(kv::Revision first, kv::Revision last) const noexcept {
  ASPEN_ASSERT(first <= last && last <= newest());
  const std::size_t from = place_from(first);
  return Changes(changes_).subspan(from, place_from(last + 1) - from);
}

kv::History history_of(Changes changes) {
  ASPEN_ASSERT(!changes.empty());
  kv::History history{changes.front().revision, changes.back().revision, {}};
  kv::layout::ChangeId id;
  for (const Change& change : changes) {
    id.sub = change.revision == id.revision ? id.sub + 1 : 0;
    id.revision = change.revision;
    const std::string key = key_text(change);
    const bool erased = change.value == 0;
    history.rows.put(
        kv::layout::version_row(key, change.revision),
        erased ? kv::layout::encode_tombstone()
               : kv::layout::encode_version(meta_of(change), std::to_string(change.value)));
    history.rows.put(kv::layout::change_row(id),
                     kv::layout::encode(kv::layout::Change{erased, false, 0, key}));
  }
  return history;
}

Bytes event_of(const Change& change) {
  const std::string key = key_text(change);
  const bool erased = change.value == 0;
  const std::string value = erased ? std::string() : std::to_string(change.value);
  return wire::encode_event(kv::Event{erased, meta_of(change), 0, key, value});
}

}  // namespace aspen::sim
