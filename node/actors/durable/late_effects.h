// What a host remembers of effects whose attempt it has stopped waiting for, so that a late success
// still counts. It outlives the host's lease.
//
// Owner: a Host. No I/O. Bound: the latest `capacity` effects; a forgotten one runs again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "node/actors/durable/message.h"

namespace aspen::durable {

class LateEffects {
 public:
  static constexpr std::size_t capacity = 4096;

  struct Entry {
    std::optional<Message> success;
    std::string place;                 // the key of its retry or dead letter, if known
    std::uint64_t running = 0;         // an attempt that may still be running
    Instant running_until;             // its timeout
    std::string timed_out_in;          // the name of its queue
    std::size_t unknown_outcomes = 0;  // attempts that may have taken effect, with `running`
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
  // Does nothing unless the attempt is some entry's `running`.
  void ended(std::uint64_t attempt, Code code) {
    for (auto& [key, entry] : entries_) {
      if (entry.running != attempt) continue;
      entry.running = 0;
      entry.running_until = {};
      if (!outcome_unknown(code)) --entry.unknown_outcomes;
    }
  }
  // The idempotency keys of those that have succeeded.
  [[nodiscard]] std::set<std::string> successes() const {
    std::set<std::string> keys;
    for (const auto& [key, entry] : entries_) {
      if (entry.success) keys.insert(key);
    }
    return keys;
  }

 private:
  std::map<std::string, Entry> entries_;
  std::deque<std::string> order_;
};

}  // namespace aspen::durable
