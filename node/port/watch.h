// Watches: what a client asks for on a stream of them, and what it is told. A service speaks with
// the client, the node's replica knows what happens.
//
// A stream's messages come in their order, and nobody waits for anybody: what a sink was given is
// outstanding until taken() says that the client has it, and beyond a window of such bytes the
// replica holds the rest back.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/bytes.h"
#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/base/time.h"

namespace aspen::auth {
struct Caller;
}

namespace aspen {

using WatchId = std::int64_t;  // unique in its stream
inline constexpr WatchId watch_id_none = -1;

// etcd's WatchCreateRequest. Revisions are those of the key-value store.
struct WatchSpec {
  WatchId id = 0;  // 0: chosen by the node
  std::string key;
  std::string range_end;
  std::int64_t start_revision = 0;  // 0: what happens from now on
  bool previous = false;            // with the pair before each change
  bool progress = false;            // told now and then that nothing has happened
  bool fragments = false;           // large messages may be divided
  bool puts = true;
  bool deletes = true;
  std::shared_ptr<const auth::Caller> caller{};  // set by the pipeline; null: trusted
  Error refusal{};                               // the pipeline has refused it: it is only answered
  // For the audit log: whether the caller's rights and limits allow it. Must not block.
  std::function<void(const Error&)> on_verdict{};
};

// All events up to `revision` have been told by then, but for a watch that lags, where `revision`
// is that of its last event.
struct WatchMessage {
  // A sink copies smaller pieces of `events` into one buffer, and shares larger ones.
  static constexpr std::size_t copied_bytes_max = 1024;

  WatchId id = watch_id_none;
  std::int64_t revision = 0;
  bool created = false;
  bool cancelled = false;
  bool fragment = false;              // more of the same follows
  std::int64_t compact_revision = 0;  // cancelled: the history that it wanted begins here
  const char* reason = "";            // cancelled, for people
  std::vector<Bytes> events{};        // pieces of etcd's WatchResponse, each of one event or more
  Term term{};                        // this member's when the message was made
  Error refusal{};                    // cancelled: the caller lacks the right, or is over a limit

  // What it counts as outstanding.
  [[nodiscard]] std::size_t size_bytes() const noexcept {
    std::size_t bytes = 64;
    for (const Bytes& event : events) bytes += event.size();
    return bytes;
  }
};

// The watch of a stream that is furthest behind. The views are valid during the call.
struct WatchLag {
  std::string_view key;
  std::string_view range_end;
  std::int64_t revisions = 0;
  std::size_t unread_bytes = 0;  // of the stream
  Duration stalled{};            // since the client last took a message
};

// Where the messages of a stream go. Called by one thread at a time, perhaps before the stream is
// known to who opened it; must not block.
class WatchSink {
 public:
  virtual ~WatchSink() = default;
  virtual void deliver(std::vector<WatchMessage>&& messages) noexcept = 0;
  // The last call: this node cannot go on with the stream.
  virtual void end(const Error& error) noexcept = 0;
  // Like end(), and frees the unread messages without waiting for the client.
  virtual void abort(const Error& error) noexcept { end(error); }
  // About once a second, while a watch is behind or the client takes nothing.
  virtual void lags(const WatchLag& /*lag*/) noexcept {}
};

// The client's end of a stream; destroying it closes the stream. Any thread may call; nothing
// blocks. Answers come to the sink. Bound: the replica's mailbox; beyond it the stream ends.
class WatchStream {
 public:
  virtual ~WatchStream() = default;
  virtual void create(WatchSpec spec) = 0;
  virtual void cancel(WatchId id) = 0;  // of an id that is not there: ignored
  // Answered by a message without an id if all watches of the stream keep up, otherwise not.
  virtual void ask_progress() = 0;
  // The client has taken messages of so many bytes.
  virtual void taken(std::size_t bytes) = 0;
};

}  // namespace aspen
