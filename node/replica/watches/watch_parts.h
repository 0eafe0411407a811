// What Watches keeps of each watch and each stream. Its own files include it, and nobody else.
#pragma once

#include <map>
#include <memory>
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
};

struct Watches::Stream {
  StreamId id = 0;
  std::shared_ptr<WatchSink> sink;
  bool needs_leader = false;
  std::map<WatchId, std::unique_ptr<Watch>> watches{};
  WatchId next_id = 0;
  std::size_t outstanding_bytes = 0;
  std::vector<WatchMessage> messages{};  // of this call
  bool blocked = false;                  // some lag and wait for room
};

}  // namespace aspen::replica
