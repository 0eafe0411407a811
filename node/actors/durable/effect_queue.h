// The effects of one type that a host has read from the store, in FIFO order, and their attempts.
// It keeps retries from adding load to a slow actor:
//
// - An attempt's timeout begins when its handler starts.
// - An attempt that a full mailbox or pool rejects does not count, and shrinks the window.
// - While the actor answers nothing in time, one attempt is retried per timeout, as in TCP.
//   Each late success doubles the wait before such a retry.
//
// One entity gets at most half of the attempts, so that its effects cannot hold up all others.
//
// Owner: a Host. No I/O. Bounds: below; further effects wait in the store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/actors/durable/attempt_token.h"
#include "node/actors/durable/inbox.h"

namespace aspen::durable {

class EffectQueue {
 public:
  static constexpr std::size_t waiting_max = 1024;
  static constexpr std::size_t waiting_of_entity_max = 128;

  // An effect that has left the queue. Its attempt is cancelled.
  struct Removed {
    Delivery effect;
    std::uint64_t sent = 0;  // the attempt, if it was sent: its handler may be starting right now
    Duration timeout = {};
  };
  using Filter = std::function<bool(const Delivery&, bool started)>;

  EffectQueue() = default;
  EffectQueue(const EffectQueue&) = delete;
  EffectQueue& operator=(const EffectQueue&) = delete;
  ~EffectQueue();

  void push(Delivery effect);
  // The next that may get an attempt.
  [[nodiscard]] std::optional<Delivery> pop(Instant now);
  // Attempts have increasing numbers.
  void reserve(std::uint64_t attempt, Delivery effect, const EffectOptions& options);
  // Null if the attempt is over.
  [[nodiscard]] Delivery* find(std::uint64_t attempt);
  void sent(std::uint64_t attempt, const AttemptToken& token, Instant now);
  void queued(std::uint64_t attempt, actor::Responder<void>&& watcher);
  void started(std::uint64_t attempt, Instant now);
  // Nothing if the attempt was rejected: the effect waits again.
  [[nodiscard]] std::optional<Delivery> answered(std::uint64_t attempt, Code code, Instant now);
  void succeeded_late();
  [[nodiscard]] std::vector<Delivery> expired(Instant now);
  [[nodiscard]] Removed remove(std::uint64_t attempt);
  [[nodiscard]] std::vector<Removed> remove_if(const Filter& matches);

  [[nodiscard]] std::size_t waiting() const noexcept { return waiting_.size(); }
  [[nodiscard]] std::size_t waiting(const std::string& entity) const;

  bool recording = false;  // the host is writing reserved attempts to the store

 private:
  struct Attempt {
    Delivery effect;
    std::optional<AttemptToken> token = {};
    std::vector<actor::Responder<void>> watchers = {};
    std::optional<Instant> started = {};
    Instant deadline = Instant::never();
  };

  std::list<Delivery> waiting_;
  std::map<std::uint64_t, Attempt> attempts_;
  // By entity, without zeros.
  std::map<std::string, std::size_t> waiting_of_;
  std::map<std::string, std::size_t> attempts_of_;
  EffectOptions options_;
  std::optional<std::size_t> window_;  // after a rejection
  Instant resume_at_;
  std::uint64_t answered_in_time_ = 0;  // the latest such attempt
  Instant retry_at_;
  Duration grace_{};  // beyond the timeout
};

}  // namespace aspen::durable
