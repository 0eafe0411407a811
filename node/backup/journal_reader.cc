#include "node/backup/journal_reader.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "node/history/ancestry.h"
#include "node/platform/posix/clock.h"

namespace aspen::backup {

void JournalReader::resume(std::string_view archived, std::int64_t unix_ms) {
  read_ms_ = unix_ms;
  entries_ = kv::decode_journal(archived).value_or(std::vector<kv::JournalEntry>());
  std::erase_if(entries_,
                [this](const kv::JournalEntry& each) { return each.revision != read_.revision; });
  archived_ = entries_.size();
}

Outcome<kv::Revision> JournalReader::pull(kv::Revision position) {
  // A cluster may grant and revoke leases for ever without a revision.
  constexpr std::size_t repeated_max = 1000;
  v1::PullRequest request;
  request.set_after_revision(position);
  request.set_journal_revision(read_.revision);
  request.set_journal_index(read_.index);
  const platform::posix::PosixClock clock;
  const std::int64_t asked_ms = clock.wall().ns / 1'000'000;
  // The checkpoint gets the time of the last entry, so it must not hide those of an outage.
  request.set_sync(archived_ > repeated_max && entries_.front().revision == read_.revision &&
                   asked_ms - read_ms_ <= kv::Journal::precision_ms);
  const auto answer = client_.pull(request);
  if (!answer && client::may_pass(answer.error())) return tl::unexpected(answer.error());
  unavailable_ = !answer || answer->journal_index() == 0;
  if (unavailable_) return position;
  auto batch = kv::decode_batch(answer->batch());
  auto entries = kv::decode_journal(answer->journal());
  if (!batch || !entries) return client::refused((batch ? entries.error() : batch.error()).what);
  const kv::SourceState& source = batch->source;
  if (source.cluster != cluster_)
    return client::refused("the endpoints now serve a different cluster: restart the command");
  if (source.role == ClusterRole::copying)
    return client::refused("the cluster's base copy is incomplete", Code::unavailable);

  if (request.sync() && source.revision == read_.revision && !entries->empty()) {
    entries->erase(entries->begin(), entries->end() - 1);
    entries->back().unix_ms = entries_.back().unix_ms;
    entries_.clear();
    archived_ = 0;
  }
  const std::int64_t now_ms = clock.wall().ns / 1'000'000;
  for (kv::JournalEntry& each : *entries) {
    const kv::JournalEntry* last = archived_ > 0 ? &entries_[archived_ - 1] : nullptr;
    if (last != nullptr && each.revision == last->revision && each.index <= last->index) continue;
    each.earliest_ms = each.unix_ms == 0 ? read_ms_ : each.unix_ms;
    if (each.unix_ms == 0) each.unix_ms = now_ms;
    entries_.push_back(std::move(each));
  }
  read_ = {answer->journal_index(), source.revision};
  read_ms_ = asked_ms;
  timelines_ = source.timelines;
  // Safety: after a base copy, the revisions below the compaction are of another history.
  if (source.compact_revision > position) return position;
  return std::min(batch->through, history::next_failover(timelines_, position));
}

std::string JournalReader::encode(kv::Revision last) const {
  std::string text;
  for (const kv::JournalEntry& each : entries_) {
    const bool in_gap = each.kind == kv::JournalEntry::Kind::checkpoint && each.gap_from <= last;
    if (each.revision <= last || in_gap) text += kv::encode(each);
  }
  return text;
}

void JournalReader::note_archived(kv::Revision last) {
  std::erase_if(entries_, [last](const kv::JournalEntry& each) { return each.revision < last; });
  archived_ =
      static_cast<std::size_t>(std::ranges::count(entries_, last, &kv::JournalEntry::revision));
}

}  // namespace aspen::backup
