// What a node reports about other nodes, and who is subscribed to that.
//
// Threads: events are published on the hub's; add() and Subscription are for any.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/actors/runtime/detail/endpoint.h"
#include "node/actors/runtime/detail/thread_lock.h"

namespace aspen::remote {

struct NodeEvent {
  enum class Kind : std::uint8_t {
    opened,         // a stream to or from that address
    authenticated,  // the other side knows the secret
    ready,          // messages go both ways; after `disconnected` where they had stopped
    disconnected,   // there is no link: messages wait for the next one
    down,           // what waited was given up; its actors have left their groups
    refused,        // by either side; text says why
  };
  Kind kind = Kind::opened;
  std::string node;  // its name; empty if it is not known yet
  std::string address;
  std::string text;
};

class Subscriber {
 public:
  // `actor`: the subscription ends with that actor; empty for a plain callback.
  explicit Subscriber(std::function<void(const NodeEvent&)> callback, actor::Address actor = {})
      : callback_(std::move(callback)), actor_(actor) {}

  [[nodiscard]] bool active();
  void deliver(const NodeEvent& event);
  // Waits for a call that runs on another thread.
  void cancel() noexcept;
  [[nodiscard]] const actor::Address& actor() const noexcept { return actor_; }

 private:
  const std::function<void(const NodeEvent&)> callback_;
  const actor::Address actor_;
  actor::CallbackLock lock_;
  bool cancelled_ = false;
};

// Destroying it cancels: the callback is not running then, and is not called again. It may outlive
// the node.
class [[nodiscard]] Subscription {
 public:
  Subscription() noexcept = default;
  explicit Subscription(std::shared_ptr<Subscriber> subscriber) noexcept
      : subscriber_(std::move(subscriber)) {}
  Subscription(Subscription&&) noexcept = default;
  Subscription& operator=(Subscription&& other) noexcept {
    if (this != &other) {
      cancel();
      subscriber_ = std::move(other.subscriber_);
    }
    return *this;
  }
  ~Subscription() { cancel(); }

  void cancel() noexcept {
    if (subscriber_ != nullptr) std::exchange(subscriber_, nullptr)->cancel();
  }

 private:
  std::shared_ptr<Subscriber> subscriber_;
};

class Subscribers {
 public:
  // It gets nothing before the next admit().
  void add(std::shared_ptr<Subscriber> subscriber);
  // Gives each new subscriber the events that describe the present state. A new subscription of an
  // actor replaces its former one.
  void admit(const std::function<std::vector<NodeEvent>()>& present);
  void publish(const NodeEvent& event);

 private:
  actor::ThreadLock lock_;  // of new_
  std::vector<std::shared_ptr<Subscriber>> new_;
  std::vector<std::shared_ptr<Subscriber>> admitted_;
};

}  // namespace aspen::remote
