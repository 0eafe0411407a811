// The messages of the WatchActor and its HistoryReader.
#pragma once

#include <cstdint>
#include <memory>
#include <variant>

#include "node/auth/fencing.h"
#include "node/kv/history.h"
#include "node/port/watch.h"
#include "node/replica/messages/client.h"

namespace aspen::replica {

// A stream of watches for a client of this node. Possible errors: uninitialised, unavailable (this
// member has not caught up), shutting_down (it has fallen behind), no_leader (if it is needed),
// overloaded.
struct WatchesOpened {
  ReplyHeader header;
  std::shared_ptr<WatchStream> stream;
};
struct OpenWatches {
  using Reply = WatchesOpened;
  static constexpr actor::Priority priority = actor::Priority::normal;
  std::shared_ptr<WatchSink> sink;
  bool needs_leader = false;
  Term term{};  // added by the RaftActor
};

// To the WatchActor. Of the Applier: the changes of its last batch; empty: only how far it is.
struct StateChanged {
  kv::History history;
  kv::Revision revision = 0;
  kv::Revision compact_revision = 0;
  Instant applied_at{};
  auth::PolicyPtr policy{};              // after these changes; null: as before
  std::shared_ptr<const void> charge{};  // counts `history` until the message is handled
  auth::Fencing fencing{};               // after these changes
};
// Of a client, by way of its WatchStream.
struct CancelWatch {
  WatchId id = 0;
};
struct AskProgress {};
struct TakenBytes {
  std::size_t bytes = 0;
};
struct CloseStream {};
struct StreamRequest {
  std::uint64_t stream = 0;
  std::variant<WatchSpec, CancelWatch, AskProgress, TakenBytes, CloseStream> what;
};
// Of the RaftActor: this node cannot go on with the streams.
enum class WhichStreams : std::uint8_t { all, those_that_need_a_leader };
struct EndStreams {
  WhichStreams which = WhichStreams::all;
  Error why;
};
struct TermChanged {
  Term term;
};
struct WatchTick {};
struct CatchUpMore {
  static constexpr actor::Priority priority = actor::Priority::low;
};

// To the HistoryReader: kv::read_history. Possible errors: compacted (detail: the floor), io_error,
// corrupt.
struct HistoryPage {
  kv::History history;
};
struct ReadHistory {
  using Reply = HistoryPage;
  kv::HistoryRange range;
};

using WatchProtocol = actor::Protocol<OpenWatches, StateChanged, StreamRequest, EndStreams,
                                      TermChanged, WatchTick, CatchUpMore>;
using HistoryReaderProtocol = actor::Protocol<ReadHistory>;

}  // namespace aspen::replica
