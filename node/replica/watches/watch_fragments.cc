// Watches: a revision of any size, for a watch that accepts fragments. Each fragment is encoded
// when the client has read the one before.
#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/replica/watches/watch_parts.h"
#include "node/replica/watches/watches.h"

namespace aspen::replica {

Result<void> Watches::tell_fragment(Watch& watch, const kv::History& page) {
  ASPEN_ASSERT(watch.ready && watch.streamed);
  ASPEN_ASSERT(!large_);
  const Revision revision = watch.next;
  ready_.erase({revision, watch.number});
  watch.ready = false;
  turn_ = revision + 1;
  if (!has_room(watch) || !memory_.fits(tuning_.fragment_bytes)) {
    wait_for_memory(watch, tuning_.fragment_bytes);
    return {};
  }
  const Result<bool> last = fill_fragment(watch, page);
  if (!last) return tl::unexpected(last.error());
  Stream& stream = watch.stream;
  // The last fragment can be empty.
  if (*last || !watch.events.empty()) {
    WatchMessage& message = stream.messages.emplace_back(WatchMessage{watch.id, revision});
    message.fragment = !*last;
    message.events = std::exchange(watch.events, {});
    stream.streaming = &watch;
    deliver(stream);
  }
  if (!*last) {
    make_ready(watch);
    return {};
  }
  end_fragments(stream);
  watch.streamed.reset();
  watch.in_page = true;
  told_through(watch, revision);
  return {};
}

Result<bool> Watches::fill_fragment(Watch& watch, const kv::History& page) {
  const Revision revision = watch.next;
  ASPEN_ASSERT(page.first <= revision && revision <= page.last);
  ASPEN_ASSERT(watch.events.empty());
  const auto all = kv::events_of(page);
  if (!all) return tl::unexpected(all.error());
  const auto before = [revision](const kv::Event& event) { return event.meta.mod < revision; };
  const std::span<const kv::Event> events(std::partition_point(all->begin(), all->end(), before),
                                          all->end());
  Watch::Cursor& at = *watch.streamed;
  const auto more = [&] {
    return at.events < events.size() && events[at.events].meta.mod == revision;
  };
  Writer out;
  for (; more(); ++at.events) {
    const kv::Event& event = events[at.events];
    const KeyRange& range = watch.range;
    const bool inside = range.begin <= event.key && (!range.end || event.key < *range.end);
    if (!inside || !(event.erased ? watch.deletes : watch.puts)) continue;
    const Result<Bytes> encoded = encode_stored(event, watch.previous && revision > compacted_);
    if (!encoded) return tl::unexpected(encoded.error());
    if (out.size() > 0 && out.size() + encoded->size() > tuning_.fragment_bytes) break;
    out.raw(encoded->view());
    ++events_;
  }
  watch.begin_revision(revision);
  if (out.size() > 0) gather(watch, Bytes(out.view()));
  if (more()) return false;
  at = {page.next_change, 0};
  return page.next_change == 0;
}

void Watches::end_fragments(Stream& stream) {
  ASPEN_ASSERT(stream.messages.empty());
  stream.streaming = nullptr;
  stream.messages = std::exchange(stream.deferred, {});
  deliver(stream);
}

}  // namespace aspen::replica
