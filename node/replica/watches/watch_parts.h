// What Watches keeps of each watch and each stream. Its own files include it, and nobody else.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "node/replica/watches/watches.h"

namespace aspen::replica {

struct Watches::Watch {
  Stream& stream;
  std::uint64_t number = 0;
  WatchId id = 0;
  KeyRange range;
  bool previous = false;
  bool progress = false;
  bool fragments = false;
  bool puts = true;
  bool deletes = true;

  Revision next = 0;            // nothing below it is told
  bool lags = false;            // told page by page, from `next` on
  bool ready = false;           // in ready_
  bool in_page = false;         // the page that is being told is for it as well
  Revision telling = 0;         // the revision whose events come in now
  Instant asked{};              // whether there is progress to tell
  bool busy = false;            // was told something since
  std::vector<Bytes> events{};  // to be sent
  Revision last_event = 0;      // of them

  auth::CallerPtr caller{};
  std::vector<auth::RoleId> roles{};  // whose limits it counts against

  std::uint64_t event_count = 0;  // in `events`
  // How to take the revision `telling` back out of `events`, and the memory that it takes.
  struct Gathered {
    std::size_t pieces_before = 0;
    std::uint64_t events_before = 0;
    Revision revision_before = 0;
    std::size_t bytes = 0;
  };
  Gathered gathered{};
  std::size_t needs_bytes = 0;             // > 0: in waiting_
  Instant waits_since = Instant::never();  // the first tick that saw it there
  // Where the next fragment begins, if the revision `next` is streamed.
  struct Cursor {
    std::uint32_t change = 0;  // as in kv::HistoryRange
    std::size_t events = 0;    // behind that change
  };
  std::optional<Cursor> streamed{};

  void begin_revision(Revision revision) noexcept {
    telling = revision;
    gathered = {events.size(), event_count, last_event, 0};
  }
};

struct Watches::Stream {
  StreamId id = 0;
  std::shared_ptr<WatchSink> sink;
  bool needs_leader = false;
  std::map<WatchId, std::unique_ptr<Watch>> watches{};
  WatchId next_id = 0;
  std::size_t outstanding_bytes = 0;
  std::size_t window_factor = 1;         // see WatchTuning
  std::vector<WatchMessage> messages{};  // of this call
  bool blocked = false;                  // some lag and wait for room

  std::deque<WatchMemory::Unread> unread{};
  std::size_t taken_bytes = 0;               // of the first of them
  Instant stalled_since = Instant::never();  // the first tick that saw that one unread
  // etcd's clients drop what comes between the fragments of a response, so other messages wait.
  Watch* streaming = nullptr;
  std::vector<WatchMessage> deferred{};
};

}  // namespace aspen::replica
