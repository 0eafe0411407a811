#include "node/actors/links/link.h"

#include <array>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::cluster {

namespace {

constexpr Duration farewell_time = std::chrono::milliseconds(500);

std::uint64_t to_us(Instant at) {
  return static_cast<std::uint64_t>(at.ns) / 1000;
}

}  // namespace

void LinkFigures::add(const LinkFigures& other) noexcept {
  frames_in += other.frames_in;
  frames_out += other.frames_out;
  bytes_in += other.bytes_in;
  bytes_out += other.bytes_out;
  casts_refused += other.casts_refused;
  if (other.round_trip.has_value()) round_trip = other.round_trip;
}

Link::Link(Start start, LinkOwner& owner)
    : number_(start.number),
      owner_(owner),
      handshake_(std::move(start.handshake)),
      stream_(std::move(start.stream), *this, frames_, start.now),
      next_beat_(start.now) {
  ASPEN_ASSERT(number_ > 0);
  if (handshake_.role() == LinkRole::dialler) {
    std::string out;
    handshake_.start(out);
    frames_.queue.push_encoded(out);
  }
}

Result<Framing::Filled> Link::Frames::fill(Stream& stream) {
  if (reader.error().code == Code::ok) return reader.fill(stream);
  std::array<char, 4096> space;
  const Result<std::size_t> bytes = stream.read(space);
  if (!bytes) return tl::unexpected(bytes.error());
  return Filled{*bytes, *bytes < space.size()};
}

const PeerId& Link::peer() const noexcept {
  ASPEN_ASSERT(handshake_.phase() == Handshake::Phase::proven);
  return handshake_.peer()->self;
}

bool Link::take_frames() {
  wire::Frame frame;
  for (;;) {
    const FrameReader::Next next = frames_.reader.next(frame);
    if (next == FrameReader::Next::none) return true;
    if (next == FrameReader::Next::failed) {
      error_ = frames_.reader.error();
      malformed_ = true;
      return false;
    }
    ++figures_.frames_in;
    owner_.on_frame(*this, frame);
    if (phase_ == Phase::gone) return true;
  }
}

Link::Read Link::read(Instant now) {
  ASPEN_ASSERT(phase_ != Phase::gone);
  for (std::size_t i = 0; i < limits::link_reads_per_turn_max; ++i) {
    const Result<Framing::Filled> filled = stream_.fill(now);
    if (!filled) {
      error_ = filled.error();
      return Read::failed;
    }
    figures_.bytes_in += filled->bytes;
    const std::uint64_t frames_before = figures_.frames_in;
    if (!malformed_ && !take_frames()) return Read::failed;
    if (phase_ == Phase::gone) return Read::over;
    if (figures_.frames_in > frames_before) stream_.on_frame(now);
    if (filled->drained) return Read::drained;
  }
  return Read::more;
}

bool Link::send(const SendQueue::Item& item, SendQueue::Kind kind) {
  ASPEN_ASSERT(phase_ != Phase::gone);
  if (!frames_.queue.push(item, kind)) {
    if (kind == SendQueue::Kind::cast) ++figures_.casts_refused;
    return false;
  }
  ++figures_.frames_out;
  return true;
}

bool Link::send_bulk(SendQueue::BulkItem item) {
  ASPEN_ASSERT(phase_ == Phase::ready);
  return frames_.queue.push_bulk(std::move(item));
}

bool Link::credit(const wire::BulkCredit& credit) noexcept {
  return frames_.queue.credit(credit.bytes);
}

void Link::send_encoded(std::string_view frames) {
  ASPEN_ASSERT(phase_ != Phase::gone);
  frames_.queue.push_encoded(frames);
}

bool Link::flush(Instant now) {
  ASPEN_ASSERT(phase_ != Phase::gone);
  const Result<std::size_t> taken = stream_.flush(now);
  if (!taken) {
    error_ = taken.error();
    return false;
  }
  figures_.bytes_out += *taken;
  return true;
}

void Link::set_proven() noexcept {
  ASPEN_ASSERT(phase_ == Phase::greeting);
  ASPEN_ASSERT(handshake_.phase() == Handshake::Phase::proven);
  phase_ = Phase::proven;
  frames_.reader.set_body_max(wire::frame_bytes_max - wire::frame_header_bytes);
}

void Link::set_ready(Instant now) noexcept {
  ASPEN_ASSERT(phase_ == Phase::proven);
  ASPEN_ASSERT(use() == wire::LinkUse::member);
  phase_ = Phase::ready;
  deadline_ = Instant::never();
  next_beat_ = now;
}

void Link::set_serving() noexcept {
  ASPEN_ASSERT(phase_ == Phase::proven);
  ASPEN_ASSERT(use() == wire::LinkUse::request);
  phase_ = Phase::serving;
}

void Link::close(const Farewell& farewell, Instant now) {
  ASPEN_ASSERT(phase_ != Phase::gone);
  if (phase_ == Phase::closing) return;
  frames_.queue.drop_bulk();
  if (farewell.error != wire::LinkError::none) {
    std::string out;
    append_error_frame(farewell.error, farewell.detail, farewell.self, out);
    frames_.queue.push_encoded(out);
  }
  phase_ = Phase::closing;
  deadline_ = now + farewell_time;
}

void Link::end() noexcept {
  stream_.close();
  phase_ = Phase::gone;
}

void Link::beat(Instant now, const LinkTiming& timing) {
  ASPEN_ASSERT(phase_ == Phase::ready);
  if (now < next_beat_) return;
  next_beat_ = now + timing.heartbeat_interval;
  const std::string meta = encode(wire::Heartbeat{to_us(now)});
  // A queue without room for a heartbeat is itself watched by silent().
  ASPEN_MAYBE(send({wire::FrameType::ping, GroupId(), meta, Bytes()}, SendQueue::Kind::control));
}

std::optional<Duration> Link::on_pong(const wire::Heartbeat& heartbeat, Instant now) noexcept {
  const std::uint64_t now_us = to_us(now);
  // Foreign bytes: what is not an echo of ours is ignored.
  if (heartbeat.time_us > now_us) return std::nullopt;
  figures_.round_trip = std::chrono::microseconds(now_us - heartbeat.time_us);
  return figures_.round_trip;
}

bool Link::silent(Instant now, const LinkTiming& timing) const noexcept {
  return stream_.silent(now, timing.silence_max, timing.frame_max);
}

void Link::excuse(Duration away) noexcept {
  stream_.excuse(away);
  if (deadline_ != Instant::never()) deadline_ += away;
}

}  // namespace aspen::cluster
