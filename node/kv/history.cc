#include "node/kv/history.h"

#include <algorithm>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <utility>

#include "node/base/assert.h"

namespace aspen::kv {

namespace {

// Changes are small and their versions may be large: more would often be read only to be dropped.
constexpr std::size_t page_changes_max = 512;

// Rows of the store that wait for their versions, which are read together.
struct Page {
  std::vector<std::string> changes;  // values of change rows
  std::vector<layout::ChangeId> ids;
  std::size_t bytes = 0;
  Revision last = 0;
  std::uint32_t next_change = 0;  // as in History

  [[nodiscard]] bool of_large_delete() const {
    return !changes.empty() && layout::holds_erased_keys(changes.front());
  }
  // Whether it is complete without this row.
  [[nodiscard]] bool ends_before(const layout::ChangeId& id, std::string_view change,
                                 std::size_t bytes_max) const {
    if (ids.empty()) return false;
    const bool full = bytes >= bytes_max;
    if (ids.back().revision == id.revision) return full && of_large_delete();
    return full || ids.size() >= page_changes_max || of_large_delete() ||
           layout::holds_erased_keys(change);
  }
};

Result<Page> read_changes(const StateView& view, const HistoryRange& wanted,
                          std::size_t bytes_max) {
  ASPEN_ASSERT(wanted.from <= wanted.last);
  ASPEN_ASSERT(bytes_max > 0);
  const layout::RowRange range = layout::change_rows({wanted.from, wanted.change});
  const auto rows = view.iterator(range.lower, range.upper);
  Page page;
  page.last = wanted.last;
  for (rows->seek(range.lower); rows->valid(); rows->next()) {
    const auto id = layout::id_of_change_row(rows->key());
    if (!id) return tl::unexpected(id.error());
    if (id->revision > wanted.last) break;
    if (page.ends_before(*id, rows->value(), bytes_max)) {
      const bool divided = page.ids.back().revision == id->revision;
      page.last = divided ? id->revision : id->revision - 1;
      page.next_change = divided ? id->sub : 0;
      break;
    }
    page.ids.push_back(*id);
    page.changes.emplace_back(rows->value());
    page.bytes += rows->value().size();
  }
  if (const auto sound = rows->status(); !sound) return tl::unexpected(sound.error());
  return page;
}

// Of a large delete. Its keys have no versions in this revision, and none comes twice.
Result<void> add_erased_keys(std::vector<Event>& events, Revision revision, std::string_view row) {
  const auto keys = layout::decode_erased_keys(row);
  if (!keys) return tl::unexpected(keys.error());
  for (const layout::ErasedKey& erased : *keys) {
    events.push_back({true, {.mod = revision}, erased.previous, erased.key, {}});
  }
  return {};
}

// The row that holds the version of a put.
std::string row_of_put(const layout::ChangeId& id, const layout::Change& change) {
  ASPEN_ASSERT(!change.tombstone);
  return change.superseded ? layout::superseded_row(id)
                           : layout::version_row(change.key, id.revision);
}

// Without a copy of the value. A malformed row is added whole, for events_of() to report.
void add_version(StateBatch& rows, const std::string& row, std::string&& version) {
  const Bytes text = Bytes::adopt(std::move(version));
  const auto decoded = layout::decode_version(std::numeric_limits<Revision>::max(), text.view());
  const std::size_t size = decoded ? decoded->value.size() : 0;
  ASPEN_ASSERT(size <= text.size());
  const std::size_t head = text.size() - size;
  rows.put(row, text.view().substr(0, head), text.slice(head, size));
}

// Reads the versions of a page's puts in their order, several with one lookup.
class PutVersions {
 public:
  PutVersions(const StateView& view, const Page& page) : view_(view) {
    for (std::size_t i = 0; i < page.ids.size() && !page.of_large_delete(); ++i) {
      const auto change = layout::decode_change(page.changes[i]);
      if (change && !change->tombstone) rows_.push_back(row_of_put(page.ids[i], *change));
    }
  }

  // Adds the next one, if it is stored. Reads ahead about as many as fit into `bytes_max`.
  Result<bool> add_next(StateBatch& out, std::size_t bytes_max) {
    ASPEN_ASSERT(next_ < rows_.size());
    if (read_.empty()) {
      const std::size_t left_bytes = bytes_max - std::min(bytes_max, out.size_bytes());
      // The batches grow slowly, because a few small values say little about the next ones.
      const std::size_t fitting = std::min(left_bytes / largest_bytes_, next_ / 2) + 1;
      const auto rows = std::span(rows_).subspan(next_, std::min(fitting, rows_.size() - next_));
      auto versions = view_.multi_get(rows, bytes_max);
      if (!versions) return tl::unexpected(versions.error());
      ASPEN_ASSERT(!versions->empty());
      read_ = std::move(*versions);
      std::ranges::reverse(read_);
    }
    std::optional<std::string> version = std::move(read_.back());
    read_.pop_back();
    const std::string& row = rows_[next_++];
    if (!version) return false;
    largest_bytes_ = std::max(largest_bytes_, version->size() + 2 * row.size());
    add_version(out, row, std::move(*version));
    return true;
  }

 private:
  const StateView& view_;
  std::vector<std::string> rows_;
  std::size_t next_ = 0;
  std::vector<std::optional<std::string>> read_;  // the last one is that of `next_`
  std::size_t largest_bytes_ = 1;
};

// `before` is the row in front of the change. Returns no event for a superseded put whose value was
// not stored, as by an older release.
Result<std::optional<Event>> event_of(const layout::ChangeId& id, const layout::Change& change,
                                      const StateBatch::Operation& before) {
  ASPEN_ASSERT(id.revision > 0);
  Event event{change.tombstone, {.mod = id.revision}, change.previous, change.key, {}};
  if (change.tombstone) return event;
  if (change.superseded && before.key != layout::superseded_row(id)) return std::nullopt;
  const auto version = layout::decode_version(id.revision, before.value);
  if (!version) return tl::unexpected(version.error());
  if (version->tombstone) return fail(Code::corrupt, "state store: a put without its version");
  event.meta = version->meta;
  event.value = before.tail.empty() ? version->value : before.tail;
  return event;
}

}  // namespace

Result<std::vector<Event>> events_of(const History& history) {
  std::vector<Event> events;
  layout::ChangeId last;
  // For each key that the current revision changes more than once: its version before the revision.
  std::map<std::string_view, Revision> carried;
  ASPEN_ASSERT(!history.empty() || history.first == history.last + 1);
  for (std::size_t i = 0; i < history.rows.size(); ++i) {
    const StateBatch::Operation row = history.rows[i];
    if (row.kind != StateBatch::Kind::put || !row.key.starts_with('r')) continue;
    const auto id = layout::id_of_change_row(row.key);
    if (!id) return tl::unexpected(id.error());
    if (layout::holds_erased_keys(row.value)) {
      const auto added = add_erased_keys(events, id->revision, row.value);
      if (!added) return tl::unexpected(added.error());
      continue;
    }
    const auto change = layout::decode_change(row.value);
    if (!change) return tl::unexpected(change.error());
    if (id->revision != last.revision) carried.clear();
    if (change->superseded) carried.emplace(change->key, change->previous);
    // A batch writes a change's row a second time to mark it as superseded.
    if (std::tie(id->revision, id->sub) <= std::tie(last.revision, last.sub)) continue;
    last = *id;
    const auto found =
        event_of(*id, *change, i > 0 ? history.rows[i - 1] : StateBatch::Operation{});
    if (!found) return tl::unexpected(found.error());
    if (!*found) continue;
    Event& event = events.emplace_back(**found);
    // As in etcd, a put that creates its key has no previous pair.
    const bool made = !event.erased && event.meta.create == id->revision;
    const auto first = carried.find(change->key);
    if (first != carried.end() && !made) event.previous = first->second;
    ASPEN_ASSERT(history.first <= id->revision && id->revision <= history.last);
  }
  return events;
}

Result<History> read_history(const StateView& view, const HistoryRange& range,
                             std::size_t bytes_max) {
  ASPEN_ASSERT(range.from > 0 && range.from <= range.last);
  const auto page = read_changes(view, range, bytes_max);
  if (!page) return tl::unexpected(page.error());
  History history{range.from, page->last, {}, page->next_change, {}};
  PutVersions versions(view, *page);
  for (std::size_t i = 0; i < page->ids.size(); ++i) {
    const layout::ChangeId id = page->ids[i];
    // A revision is whole, however large.
    const bool begins = i > 0 && page->ids[i - 1].revision < id.revision;
    if (begins && history.rows.size_bytes() >= bytes_max) {
      history.last = id.revision - 1;
      break;
    }
    if (page->of_large_delete()) {
      history.rows.put(layout::change_row(id), page->changes[i]);
      continue;
    }
    const auto change = layout::decode_change(page->changes[i]);
    if (!change) return tl::unexpected(change.error());
    if (!change->tombstone) {
      const auto stored = versions.add_next(history.rows, bytes_max);
      if (!stored) return tl::unexpected(stored.error());
      if (!*stored && !change->superseded) {
        return fail(Code::corrupt, "state store: a version is missing");
      }
    }
    history.rows.put(layout::change_row(id), page->changes[i]);
  }
  ASPEN_ASSERT(history.first <= history.last);
  return history;
}

std::size_t History::size_bytes() const noexcept {
  std::size_t bytes = rows.size_bytes();
  for (const Replaced& each : replaced) bytes += sizeof(each) + each.key.size() + each.value.size();
  return bytes;
}

const Replaced* replaced_by(const History& history, const Event& event) noexcept {
  const auto found = std::ranges::lower_bound(history.replaced, event.key, {}, &Replaced::key);
  const bool is_it = found != history.replaced.end() && found->key == event.key &&
                     found->meta.mod == event.previous;
  return is_it ? &*found : nullptr;
}

Result<std::optional<Replaced>> pair_before(const StateView& view, const Event& event) {
  if (event.previous == 0) return std::optional<Replaced>();
  const std::string name = layout::version_row(event.key, event.previous);
  auto row = view.get(name);
  if (!row) return tl::unexpected(row.error());
  if (!*row) return std::optional<Replaced>();
  const Bytes text = Bytes::adopt(std::move(**row));
  const auto version = layout::decode_version(event.previous, text.view());
  if (!version) return tl::unexpected(version.error());
  if (version->tombstone) return fail(Code::corrupt, "state store: a deleted key was replaced");
  const std::size_t size = version->value.size();
  return Replaced{std::string(event.key), version->meta, text.slice(text.size() - size, size)};
}

}  // namespace aspen::kv
