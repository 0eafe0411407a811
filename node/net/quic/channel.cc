#include "node/net/quic/channel.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "node/base/assert.h"
#include "node/net/quic/connection.h"
#include "node/net/quic/options.h"

namespace aspen::net::quic {

namespace {

constexpr Error other_side_closed{Code::connection_lost, "quic: connection closed by the peer"};

}  // namespace

Channel::Channel(Connection& connection, tcp::EventLoop& events)
    : connection_(connection), events_(events), key_(events.add(*this)) {}

Channel::~Channel() {
  events_.remove(key_);
}

const std::string& Channel::peer_address() const noexcept {
  return connection_.peer_address();
}

void Channel::leave() {
  ASPEN_ASSERT(!left_);
  left_ = true;
  sink_ = nullptr;
  connection_.release(*this);
}

// ---- telling

void Channel::set_sink(StreamSink* sink) {
  sink_ = sink;
  if (sink != nullptr) tell();
}

void Channel::tell() {
  if (told_) return;
  told_ = true;
  events_.call_later(key_);
}

void Channel::on_later() {
  told_ = false;
  // Last: the sink may close this stream.
  if (sink_ != nullptr) sink_->on_ready();
}

// ---- reading

void Channel::receive(std::string_view bytes, bool last) {
  if (left_) {
    connection_.on_discarded(*this, bytes.size());
  } else {
    in_.append(bytes);
  }
  if (last) return end_reading(other_side_closed);
  tell();
}

void Channel::end_reading(const Error& why) {
  ASPEN_ASSERT(why.code != Code::ok);
  if (read_end_.code == Code::ok) read_end_ = why;
  tell();
}

Result<std::size_t> Channel::read(std::span<char> space) {
  ASPEN_ASSERT(!space.empty());
  std::size_t filled = 0;
  while (filled < space.size() && !in_.empty()) {
    const std::span<const std::uint8_t> next = in_.at(0);
    const std::size_t here = std::min(next.size(), space.size() - filled);
    std::memcpy(space.data() + filled, next.data(), here);
    in_.drop(here);
    filled += here;
  }
  if (filled > 0) connection_.on_read(*this, filled);
  if (filled == space.size() || read_end_.code == Code::ok) return filled;
  if (filled == 0) return tl::unexpected(read_end_);
  // What came before the end is given first, and the end is told again.
  tell();
  return filled;
}

// ---- writing

void Channel::open(std::int64_t number, std::unique_ptr<StreamIdentity> identity, bool announced) {
  ASPEN_ASSERT(number >= 0 && number_ < 0);
  ASPEN_ASSERT(identity != nullptr);
  number_ = number;
  identity_ = std::move(identity);
  unannounced_ = !announced;
  tell();
}

void Channel::end_writing(const Error& why) {
  ASPEN_ASSERT(why.code != Code::ok);
  if (write_end_.code == Code::ok) write_end_ = why;
  // Nobody takes it any more.
  out_.drop(out_.size());
  sent_ = 0;
  tell();
}

Result<std::size_t> Channel::write(std::span<const std::string_view> parts) {
  std::size_t taken = 0;
  for (std::string_view part : parts) {
    while (!part.empty()) {
      if (write_end_.code != Code::ok) return tl::unexpected(write_end_);
      const std::size_t room = number_ < 0 ? 0 : unsent_bytes_max - unsent();
      const std::size_t here = std::min(part.size(), room);
      out_.append(part.substr(0, here));
      part.remove_prefix(here);
      taken += here;
      if (part.empty()) break;
      // Full: what leaves now makes room for more.
      if (here > 0) connection_.flush();
      if (write_end_.code == Code::ok && unsent() < unsent_bytes_max && number_ >= 0) continue;
      wants_room_ = true;
      if (write_end_.code != Code::ok) return tl::unexpected(write_end_);
      return taken;
    }
  }
  if (taken > 0) connection_.flush();
  return taken;
}

bool Channel::offer(Engine::Offer& offer) {
  if (number_ < 0 || closed_ || blocked_ || finished_ || write_end_.code != Code::ok) return false;
  if (unsent() == 0 && !unannounced_ && !finishes_) return false;
  const std::span<std::uint8_t> first = out_.at(sent_);
  const std::span<std::uint8_t> second = out_.at(sent_ + first.size());
  offered_ = {ngtcp2_vec{first.data(), first.size()}, ngtcp2_vec{second.data(), second.size()}};
  offer.stream = number_;
  offer.bytes = std::span(offered_).first(first.empty() ? 0 : second.empty() ? 1 : 2);
  offer.last = finishes_ && first.size() + second.size() == unsent();
  return true;
}

void Channel::settle(const Engine::Written& written) {
  switch (written.fate) {
    case Engine::Fate::left:
      return;
    case Engine::Fate::blocked:
      blocked_ = true;
      return;
    case Engine::Fate::refused:
      finished_ = true;
      return end_writing(other_side_closed);
    case Engine::Fate::taken:
      break;
  }
  unannounced_ = false;
  sent_ += written.taken;
  ASPEN_ASSERT(sent_ <= out_.size());
  finished_ = finishes_ && unsent() == 0;
  if (wants_room_ && unsent() <= unsent_bytes_max / 2) {
    wants_room_ = false;
    tell();
  }
}

void Channel::acknowledged(std::size_t bytes) {
  // Of a stream that nobody takes any more, all was dropped.
  if (write_end_.code != Code::ok) return;
  ASPEN_ASSERT(bytes <= sent_);
  sent_ -= bytes;
  out_.drop(bytes);
}

}  // namespace aspen::net::quic
