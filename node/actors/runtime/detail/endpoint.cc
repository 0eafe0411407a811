#include "node/actors/runtime/detail/endpoint.h"

#include "node/actors/runtime/detail/cell.h"
#include "node/actors/runtime/detail/worker.h"

namespace aspen::actor {

Admission Endpoint::admit(std::uint32_t generation) noexcept {
  if (at_home()) {
    if (!open(generation)) return Admission::closed;
    return mailbox_.admit_local() ? Admission::granted : Admission::full;
  }
  // The count comes first, as it claims the cache line that open() would fetch a copy of.
  const bool admitted = mailbox_.admit_remote();
  if (!open(generation)) {
    if (admitted) mailbox_.forgo_remote();
    return Admission::closed;
  }
  return admitted ? Admission::granted : Admission::full;
}

void Endpoint::push(Letter& letter) noexcept {
  ASPEN_ASSERT(letter.type != nullptr);
  ASPEN_ASSERT(letter.generation != 0);
  if (at_home()) {
    mailbox_.push_local(letter);
    if (mailbox_.overfull()) turn_away_surplus();
    if (!std::exchange(scheduled_, true)) home().enqueue(static_cast<Cell&>(*this));
  } else if (mailbox_.push_remote(letter)) {
    home().submit(static_cast<Cell&>(*this));
  }
}

void Endpoint::turn_away_surplus() noexcept {
  ASPEN_ASSERT(at_home());
  while (mailbox_.overfull()) {
    Letter* const oldest = mailbox_.pop_oldest_of_lowest();
    if (oldest == nullptr) return;
    count_refused();
    drop_letter(*oldest, Code::overloaded);
  }
}

}  // namespace aspen::actor
