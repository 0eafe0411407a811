// One stream to another node, whatever is spoken on it: when the other side was heard last, when it
// took something, and whether it may be written to now. What the bytes mean is known to a Framing
// alone, which each wire protocol has: that of Aspen's nodes, and ractor's.
//
// Owner: a Link or a ractor::Session; its thread.
#pragma once

#include <cstddef>
#include <memory>

#include "node/base/error.h"
#include "node/base/time.h"
#include "node/port/transport.h"

namespace aspen::cluster {

// The frames of one stream, in both directions.
class Framing {
 public:
  // One read of the stream; `drained` says that it gave less than was asked for. Possible errors:
  // those of Stream::read.
  struct Filled {
    std::size_t bytes = 0;
    bool drained = false;
  };
  [[nodiscard]] virtual Result<Filled> fill(Stream& stream) = 0;
  // A frame has begun to arrive and is not whole.
  [[nodiscard]] virtual bool amid_frame() const noexcept = 0;
  // Writes what is queued, as far as there is room. Gives the bytes taken. Possible errors: those
  // of Stream::write.
  [[nodiscard]] virtual Result<std::size_t> flush(Stream& stream) = 0;
  // Something may be written now.
  [[nodiscard]] virtual bool queued() const noexcept = 0;

 protected:
  ~Framing() = default;
};

class LinkStream {
 public:
  // Both outlive it.
  LinkStream(std::unique_ptr<Stream> stream, StreamSink& sink, Framing& framing, Instant now);

  // Precondition of all four: it was not closed.
  [[nodiscard]] const Stream& below() const noexcept { return *stream_; }
  [[nodiscard]] Result<Framing::Filled> fill(Instant now);
  [[nodiscard]] Result<std::size_t> flush(Instant now);
  void close() noexcept;
  // A whole frame was found in what had been read.
  void on_frame(Instant now) noexcept { last_whole_ = now; }

  // After a write that was not taken whole, nothing is tried before the stream tells of room.
  [[nodiscard]] bool wants_flush() const noexcept { return !blocked_ && framing_.queued(); }
  void unblock() noexcept { blocked_ = false; }

  // Nothing was heard or nothing of what is queued was taken for `silence_max`, or a frame did not
  // end within `frame_max`.
  [[nodiscard]] bool silent(Instant now, Duration silence_max, Duration frame_max) const noexcept;
  // This node did not listen for so long: the other side is not to blame.
  void excuse(Duration away) noexcept;

 private:
  std::unique_ptr<Stream> stream_;
  Framing& framing_;
  bool blocked_ = false;
  Instant last_heard_;
  Instant last_whole_;  // nothing of a frame was waiting for its rest
  Instant last_taken_;  // by the stream, or nothing was queued
};

}  // namespace aspen::cluster
