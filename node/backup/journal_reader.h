// Reads a cluster's journal (node/kv/journal.h), and holds its entries until a change log has them.
//
// Owner: continuous backup; the client outlives it. Thread: one; pull() blocks.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "node/backup/failure.h"
#include "node/kv/journal.h"

namespace aspen::backup {

class JournalReader {
 public:
  // It begins with the entries of `revision`.
  JournalReader(client::Client& client, ClusterId cluster, kv::Revision revision)
      : client_(client), cluster_(cluster), read_{0, revision} {}

  // Takes over the entries of the last change log, which have their true times. That change log
  // was current at `unix_ms`.
  void resume(std::string_view archived, std::int64_t unix_ms);

  // Returns `position`, or the end of the revisions that the cluster has skipped after it, up to a
  // failover. A login that may not read all keys gets no entries and no failure.
  [[nodiscard]] Outcome<kv::Revision> pull(kv::Revision position);
  // Whether it has all the entries that it can get before the changes of this revision.
  [[nodiscard]] bool covers(kv::Revision revision) const noexcept {
    return unavailable_ || revision <= read_.revision;
  }
  [[nodiscard]] const std::vector<kv::JournalEntry>& entries() const noexcept { return entries_; }

  // As of the last pull.
  [[nodiscard]] bool available() const noexcept { return !unavailable_ && read_.index != 0; }
  [[nodiscard]] kv::Revision revision() const noexcept { return read_.revision; }
  [[nodiscard]] const Timelines& timelines() const noexcept { return timelines_; }

  // For a change log that ends at `last`.
  [[nodiscard]] bool has_news(kv::Revision last) const noexcept {
    return archived_ < entries_.size() && entries_[archived_].revision <= last;
  }
  [[nodiscard]] std::string encode(kv::Revision last) const;
  // The entries of `last` itself are repeated until a revision follows, because retention and
  // restores skip change logs without revisions.
  void note_archived(kv::Revision last);

 private:
  client::Client& client_;
  const ClusterId cluster_;
  kv::JournalPosition read_;
  std::int64_t read_ms_ = 0;  // unread entries are of a later time
  Timelines timelines_;
  bool unavailable_ = false;
  std::vector<kv::JournalEntry> entries_;
  std::size_t archived_ = 0;  // how many of them a change log has
};

}  // namespace aspen::backup
