#include "node/replica/watches/watch_memory.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"

namespace aspen::replica {

namespace {

constexpr std::size_t piece_overhead_bytes = 96;
constexpr std::size_t unread_overhead_bytes = 256;
// Other threads use the node's budget too, so it is updated in steps.
constexpr std::size_t charge_step_bytes = std::size_t{64} * 1024;

bool is_shared_piece(const Bytes& piece) noexcept {
  return piece.size() > WatchMessage::copied_bytes_max;
}

// What each holder of the piece adds.
std::size_t holder_bytes(const Bytes& piece) noexcept {
  return piece_overhead_bytes + (is_shared_piece(piece) ? 0 : 2 * piece.size());
}

}  // namespace

WatchMemory::~WatchMemory() {
  set_used(0);
}

void WatchMemory::set_used(std::size_t bytes) noexcept {
  used_bytes_ = bytes;
  const std::size_t due = bytes - bytes % charge_step_bytes;
  if (node_ == nullptr || due == charged_bytes_) return;
  const std::size_t before = std::exchange(charged_bytes_, due);
  due > before ? node_->charge(due - before) : node_->give_back(before - due);
}

std::size_t WatchMemory::hold(const Bytes& piece) {
  const std::size_t shared = is_shared_piece(piece) ? piece.size() : 0;
  const bool first = shared > 0 && ++holders_[piece.data()] == 1;
  set_used(used_bytes_ + holder_bytes(piece) + (first ? shared : 0));
  return holder_bytes(piece) + shared;
}

void WatchMemory::release(const Bytes& piece) {
  std::size_t bytes = holder_bytes(piece);
  if (is_shared_piece(piece) && --holders_.at(piece.data()) == 0) {
    holders_.erase(piece.data());
    bytes += piece.size();
  }
  ASPEN_ASSERT(used_bytes_ >= bytes);
  set_used(used_bytes_ - bytes);
}

WatchMemory::Unread WatchMemory::delivered(const WatchMessage& message) {
  Unread unread{message.size_bytes(), unread_overhead_bytes};
  for (const Bytes& piece : message.events) {
    if (is_shared_piece(piece)) {
      unread.shared.push_back(piece);
    } else {
      unread.own_bytes += holder_bytes(piece);
    }
  }
  set_used(used_bytes_ + unread_overhead_bytes);
  ASPEN_ASSERT(used_bytes_ >= unread.own_bytes);
  return unread;
}

void WatchMemory::release(const Unread& message) {
  for (const Bytes& piece : message.shared) release(piece);
  ASPEN_ASSERT(used_bytes_ >= message.own_bytes);
  set_used(used_bytes_ - message.own_bytes);
}

std::size_t WatchMemory::left_bytes(std::size_t revision_bytes) const noexcept {
  const std::size_t reserve = bytes_max_ / 8;
  std::size_t limit = bytes_max_;
  // Unread responses cannot stop all watches.
  if (node_ != nullptr)
    limit = std::clamp(charged_bytes_ + node_->left_bytes(), 2 * reserve, limit);
  ASPEN_ASSERT(limit >= reserve);
  if (revision_bytes > reserve / 8) limit -= reserve;
  return limit - std::min(limit, used_bytes_);
}

bool WatchMemory::check_pressure() noexcept {
  const std::uint64_t refusals = node_ != nullptr ? node_->refusals() : 0;
  const bool refused = std::exchange(refusals_, refusals) != refusals;
  return left_bytes(bytes_max_) == 0 || (refused && used_bytes_ > bytes_max_ / 4);
}

}  // namespace aspen::replica
