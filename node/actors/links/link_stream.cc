#include "node/actors/links/link_stream.h"

#include <utility>

#include "node/base/assert.h"

namespace aspen::cluster {

LinkStream::LinkStream(std::unique_ptr<Stream> stream, StreamSink& sink, Framing& framing,
                       Instant now)
    : stream_(std::move(stream)),
      framing_(framing),
      last_heard_(now),
      last_whole_(now),
      last_taken_(now) {
  ASPEN_ASSERT(stream_ != nullptr);
  stream_->set_sink(&sink);
}

Result<Framing::Filled> LinkStream::fill(Instant now) {
  ASPEN_ASSERT(stream_ != nullptr);
  if (!framing_.amid_frame()) last_whole_ = now;
  const Result<Framing::Filled> filled = framing_.fill(*stream_);
  if (filled && filled->bytes > 0) last_heard_ = now;
  return filled;
}

Result<std::size_t> LinkStream::flush(Instant now) {
  ASPEN_ASSERT(stream_ != nullptr);
  const bool was_idle = !framing_.queued();
  const Result<std::size_t> taken = framing_.flush(*stream_);
  if (!taken) return taken;
  if (*taken > 0 || was_idle) last_taken_ = now;
  blocked_ = framing_.queued();
  return taken;
}

void LinkStream::close() noexcept {
  stream_.reset();
}

bool LinkStream::silent(Instant now, Duration silence_max, Duration frame_max) const noexcept {
  if (now - last_heard_ >= silence_max) return true;
  if (framing_.amid_frame() && now - last_whole_ >= frame_max) return true;
  return framing_.queued() && now - last_taken_ >= silence_max;
}

void LinkStream::excuse(Duration away) noexcept {
  ASPEN_ASSERT(away >= Duration::zero());
  last_heard_ += away;
  last_whole_ += away;
  last_taken_ += away;
}

}  // namespace aspen::cluster
