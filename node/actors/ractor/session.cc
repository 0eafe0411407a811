#include "node/actors/ractor/session.h"

#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::ractor {

namespace {

// A frame of the handshake: two names and a digest.
constexpr std::size_t greeting_bytes_max = 4096;
// What a frame may take longer than silence may: it can be large.
constexpr int frame_patience = 6;

}  // namespace

Session::Session(Start start, SessionOwner& owner)
    : next_ping(start.now),
      number_(start.number),
      address_(std::move(start.address)),
      owner_(owner),
      handshake_(std::move(start.handshake)),
      frames_(greeting_bytes_max),
      stream_(std::move(start.stream), *this, frames_, start.now),
      began_(start.now) {
  ASPEN_ASSERT(number_ > 0);
  if (handshake_.role() == Role::dialler) handshake_.start(frames_.out);
}

void Session::open(std::size_t body_bytes_max) noexcept {
  ASPEN_ASSERT(phase_ == Phase::greeting);
  ASPEN_ASSERT(handshake_.phase() == Handshake::Phase::proven);
  phase_ = Phase::open;
  frames_.reader.set_body_max(body_bytes_max);
}

void Session::end() noexcept {
  stream_.close();
  phase_ = Phase::over;
}

Result<cluster::Framing::Filled> Session::fill(Instant now) {
  ASPEN_ASSERT(phase_ != Phase::over);
  return stream_.fill(now);
}

void Session::pop(Instant now) noexcept {
  frames_.reader.pop();
  stream_.on_frame(now);
}

bool Session::flush(Instant now) {
  ASPEN_ASSERT(phase_ != Phase::over);
  return stream_.flush(now).has_value();
}

Result<std::size_t> Session::Frames::flush(Stream& stream) {
  const std::string_view parts[] = {std::string_view(out).substr(taken)};
  const Result<std::size_t> now_taken = stream.write(parts);
  if (!now_taken) return now_taken;
  taken += *now_taken;
  if (left() == 0) {
    taken = 0;
    out.clear();
    if (out.capacity() > limits::link_read_bytes) out.shrink_to_fit();
  } else if (taken > out.size() / 2) {
    out.erase(0, std::exchange(taken, 0));
  }
  return now_taken;
}

bool Session::silent(Instant now, Duration longest) const noexcept {
  return stream_.silent(now, longest, frame_patience * longest);
}

}  // namespace aspen::ractor
