#include "node/actors/runtime/detail/worker.h"

#include "node/actors/runtime/detail/cell.h"
#include "node/actors/runtime/system.h"
#include "node/base/assert.h"

namespace aspen::actor {

void RunQueue::push(Cell& cell) {
  if (size_ == ring_.size()) {
    std::vector<Cell*> larger(2 * ring_.size());
    for (std::size_t i = 0; i < size_; ++i) larger[i] = at(i);
    ring_.swap(larger);
    first_ = 0;
  }
  ASPEN_ASSERT(size_ < ring_.size());
  at(size_++) = &cell;
}

Cell& RunQueue::take(std::size_t position) noexcept {
  ASPEN_ASSERT(position < size_);
  Cell* const taken = at(position);
  at(position) = at(0);
  first_ = (first_ + 1) & (ring_.size() - 1);
  --size_;
  ASPEN_ASSERT(taken != nullptr);
  return *taken;
}

void Worker::submit(Cell& cell) noexcept {
  if (inbox_.push(cell)) {
    ASPEN_ASSERT(poller_ != nullptr);
    poller_->wake();
  }
}

void Worker::collect() noexcept {
  Cell* cell = inbox_.take();
  while (cell != nullptr) {
    Cell* const later = cell->next.load(std::memory_order_relaxed);
    cell->set_submitted();
    if (cell->schedule()) runnable_.push(*cell);
    cell = later;
  }
}

void Worker::run(std::size_t position, std::size_t limit) noexcept {
  ASPEN_ASSERT(current() == this);
  ASPEN_ASSERT(limit > 0 && limit <= limits::turn_messages_max);
  Cell& cell = runnable_.take(position);
  now_known_ = false;
  cell_.set(cell.number());
  turns_.add();
  const bool measured = system_.observed();
  if (measured) cell.begin_measured_turn(now());
  const bool more = cell.turn(limit);
  turns_.add();
  if (measured) cell.end_measured_turn(system_.now());
  if (more || !cell.rest()) {
    runnable_.push(cell);
  } else if (measured) {
    cell.note_rest();
  }
}

std::optional<Worker::Present> Worker::present() const noexcept {
  const std::uint64_t turn = turns_.get();
  const std::size_t cell = cell_.get();
  if (turn % 2 == 0 || turns_.get() != turn) return std::nullopt;
  return Present{turn, cell};
}

void Worker::note_hang(std::uint64_t turn, Instant since) noexcept {
  ASPEN_ASSERT(turn % 2 == 1);
  noted_since_.set(static_cast<std::uint64_t>(since.ns));
  noted_turn_.set(turn);
}

std::optional<Instant> Worker::hangs_since() const noexcept {
  const std::uint64_t turn = turns_.get();
  if (turn % 2 == 0 || noted_turn_.get() != turn) return std::nullopt;
  return Instant{static_cast<std::int64_t>(noted_since_.get())};
}

void Worker::fire_timers(Instant now) noexcept {
  ASPEN_ASSERT(current() == this);
  now_known_ = false;
  while (timers_.fire_one(now)) {
    // Each timer fires at most once for an instant: a periodic one moves behind it.
  }
}

Instant Worker::now() noexcept {
  if (!now_known_) {
    now_ = system_.now();
    now_known_ = true;
  }
  return now_;
}

}  // namespace aspen::actor
