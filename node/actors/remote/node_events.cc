#include "node/actors/remote/node_events.h"

#include "node/base/assert.h"

namespace aspen::remote {

bool Subscriber::active() {
  const actor::CallbackLockGuard guard(lock_);
  return !cancelled_ && (actor_.endpoint == nullptr || actor_.endpoint->open(actor_.generation));
}

void Subscriber::deliver(const NodeEvent& event) {
  const actor::CallbackLockGuard guard(lock_);
  if (active()) callback_(event);
}

void Subscriber::cancel() noexcept {
  const actor::CallbackLockGuard guard(lock_);
  cancelled_ = true;
}

void Subscribers::add(std::shared_ptr<Subscriber> subscriber) {
  ASPEN_ASSERT(subscriber != nullptr);
  const actor::ThreadLockGuard guard(lock_);
  new_.push_back(std::move(subscriber));
}

void Subscribers::admit(const std::function<std::vector<NodeEvent>()>& present) {
  std::vector<std::shared_ptr<Subscriber>> added;
  {
    const actor::ThreadLockGuard guard(lock_);
    added.swap(new_);
  }
  for (std::shared_ptr<Subscriber>& subscriber : added) {
    const actor::Address address = subscriber->actor();
    std::erase_if(admitted_, [&address](const auto& other) {
      return !other->active() || (address.endpoint != nullptr && other->actor() == address);
    });
    for (const NodeEvent& event : present()) subscriber->deliver(event);
    admitted_.push_back(std::move(subscriber));
  }
}

void Subscribers::publish(const NodeEvent& event) {
  for (const std::shared_ptr<Subscriber>& subscriber : admitted_) subscriber->deliver(event);
}

}  // namespace aspen::remote
