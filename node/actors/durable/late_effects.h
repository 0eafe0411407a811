// What a host remembers of effects whose attempt it has stopped waiting for, so that a late success
// still counts. It outlives the host's lease.
//
// Owner: a Host. No I/O. Bound: the latest `capacity` effects; a forgotten one runs again.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "node/actors/durable/message.h"

namespace aspen::durable {

class LateEffects {
 public:
  static constexpr std::size_t capacity = 4096;

  struct Entry {
    std::optional<Message> success;
    std::string place;         // the key of its retry or dead letter, if known
    Instant running_until;     // the timeout of an attempt that is still running
    std::string timed_out_in;  // the name of its queue
    bool needs_probe = false;
  };

  [[nodiscard]] Entry* find(const std::string& idempotency_key) {
    const auto found = entries_.find(idempotency_key);
    return found == entries_.end() ? nullptr : &found->second;
  }
  [[nodiscard]] Entry& operator[](const std::string& idempotency_key) {
    if (Entry* const known = find(idempotency_key)) return *known;
    if (order_.size() == capacity) {
      entries_.erase(order_.front());
      order_.pop_front();
    }
    return entries_[order_.emplace_back(idempotency_key)];
  }

 private:
  std::map<std::string, Entry> entries_;
  std::deque<std::string> order_;
};

}  // namespace aspen::durable
