// Lagging watches catch up page by page, from memory or from the disk.
#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "node/base/assert.h"
#include "node/replica/mutants.h"
#include "node/replica/watches/watch_parts.h"
#include "node/replica/watches/watches.h"

namespace aspen::replica {
namespace {

// Of changes that lie in memory, told before others have their turn.
constexpr std::size_t turn_bytes = 64 * 1024;
// From the disk: enough for several clients that are at different places.
constexpr std::size_t pages_held = 4;
constexpr std::size_t page_held_bytes_max = 4 * 1024 * 1024;

}  // namespace

std::shared_ptr<const kv::History> Watches::held(Revision revision) const noexcept {
  const auto at = std::ranges::partition_point(
      recent_, [revision](const auto& history) { return history->last < revision; });
  if (at != recent_.end() && (*at)->first <= revision) return *at;
  const auto page = std::ranges::find_if(read_, [revision](const auto& history) {
    return history->first <= revision && revision <= history->last;
  });
  return page != read_.end() ? *page : nullptr;
}

void Watches::keep_read(std::shared_ptr<const kv::History> page) {
  if (page->rows.size_bytes() > page_held_bytes_max) return;  // one huge revision
  read_.push_back(std::move(page));
  if (read_.size() > pages_held) read_.pop_front();
}

Result<std::optional<Watches::Page>> Watches::catch_up() {
  if (reading_) return std::optional<Page>();
  end_waits();
  if (large_) {
    reading_ = Page{large_->revision, large_->revision, large_->next_change};
    return reading_;
  }
  std::size_t told_bytes = 0;
  while (!ready_.empty() && told_bytes < turn_bytes) {
    // One after the other, so that who begins far back does not hold up who is nearly there.
    auto at = ready_.lower_bound({turn_, 0});
    if (at == ready_.end()) at = ready_.begin();
    const Revision from = at->first.first;
    Watch& watch = *at->second;
    ASPEN_ASSERT(from <= revision_);
    if (from < compacted_ && !mutant_active(Mutant::compaction_not_told)) {
      cancel_compacted(watch, compacted_);
      continue;
    }
    if (const auto page = held(from)) {
      told_bytes += watch.streamed ? turn_bytes : page->rows.size_bytes();
      const Result<void> told = watch.streamed ? tell_fragment(watch, *page) : tell_page(*page);
      if (!told) return tl::unexpected(told.error());
      continue;
    }
    if (watch.streamed) {
      reading_for_ = at->first;
      reading_ = Page{from, from, watch.streamed->change};
      return reading_;
    }
    const Revision last = recent_.empty() ? revision_ : recent_.front()->first - 1;
    ASPEN_ASSERT(from <= last);
    reading_ = Page{from, last};
    return reading_;
  }
  return std::optional<Page>();
}

std::optional<Watches::Page> Watches::read_ahead(const kv::History& page) {
  ASPEN_ASSERT(reading_.has_value() && !ahead_);
  if (large_ || page.next_change > 0 || page.last >= reading_->last || ready_.empty() ||
      page.rows.size_bytes() > page_held_bytes_max || held(page.last + 1) || !waiting_.empty()) {
    return std::nullopt;
  }
  // A watch at another place gets the next turn.
  const bool serves_all = std::ranges::all_of(ready_, [&page](const auto& each) {
    const Revision next = each.first.first;
    return page.first <= next && next <= page.last && !each.second->streamed;
  });
  if (serves_all) ahead_ = Page{page.last + 1, reading_->last};
  return ahead_;
}

Result<void> Watches::read(Result<kv::History>&& page) {
  ASPEN_ASSERT(reading_.has_value());
  const bool rest = std::exchange(reading_, std::exchange(ahead_, std::nullopt))->change > 0;
  if (const auto position = std::exchange(reading_for_, std::nullopt); position && page) {
    const auto at = ready_.find(*position);
    return at == ready_.end() ? Result<void>() : tell_fragment(*at->second, *page);
  }
  if (page) {
    if (rest && !large_) return {};  // nobody waits for it any more
    if (rest || page->next_change > 0) return tell_part(*page);
    const auto kept = std::make_shared<const kv::History>(std::move(*page));
    if (lagging_ > 0) keep_read(kept);
    return tell_page(*kept);
  }
  if (page.error().code != Code::compacted) return tl::unexpected(page.error());
  compacted_ = std::max(compacted_, static_cast<Revision>(page.error().detail));
  if (large_) give_up_large_delete();
  return {};
}

Watches::Group Watches::group_for(const kv::History& page) {
  Group group;
  for (auto at = ready_.lower_bound({page.first, 0});
       at != ready_.end() && at->first.first <= page.last;) {
    Watch* watch = at->second;
    ++at;
    if (watch->streamed) continue;
    ready_.erase({watch->next, watch->number});
    watch->ready = false;
    watch->in_page = true;
    group.emplace(watch->number, watch);
  }
  // The group continues at page.last + 1, and has its next turn after all others.
  turn_ = page.last + 2;
  return group;
}

void Watches::told_through(Watch& watch, Revision last) {
  if (!watch.in_page) return;  // its stream has no room
  watch.in_page = false;
  watch.lags = last < revision_;
  watch.next = watch.lags ? last + 1 : 0;
  if (watch.lags) make_ready(watch);
  if (!watch.lags) one_lags_no_more();
}

Result<void> Watches::tell_page(const kv::History& page) {
  const Group group = group_for(page);
  const Result<void> told = spread(page, false);
  for (const auto& [number, watch] : group) told_through(*watch, page.last);
  return told;
}

}  // namespace aspen::replica
