// Connects an attempt of an effect to its host while it waits in mailboxes and pools, on any node.
// The host learns when the handler starts, and can cancel the attempt until then.
//
// Copies in one process share a flag. A node that decodes a token asks the host to answer when the
// attempt is over, and sets its own flag then, or when it loses the host. Thread: any.
#pragma once

#include <cstdint>
#include <memory>

#include "node/actors/remote/codec.h"
#include "node/actors/runtime/ref.h"

namespace aspen::durable {

struct AttemptStarted {
  std::uint64_t attempt = 0;
};
// It was cancelled before its handler started, so it will never run.
struct AttemptSkipped {
  std::uint64_t attempt = 0;
};
// Answered when the attempt is over.
struct AttemptQueued {
  using Reply = void;
  std::uint64_t attempt = 0;
};

class AttemptToken {
 public:
  explicit AttemptToken(const actor::AnyRef& host, std::uint64_t attempt);
  AttemptToken() : AttemptToken({}, 0) {}

  void cancel() const noexcept;
  [[nodiscard]] bool cancelled() const noexcept;
  // False once a handler or another node has taken the attempt.
  [[nodiscard]] bool cancellable() const noexcept;
  void report_queued() const;
  // Possible errors, after which the handler must not run: cancelled, overloaded (the host is
  // busy or disconnected).
  [[nodiscard]] Result<void> start() const;

 private:
  friend struct remote::Codec<AttemptToken>;
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace aspen::durable

template <>
struct aspen::remote::Codec<aspen::durable::AttemptToken> {
  template <class...>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    return mark_of("AttemptToken");
  }
  static void write(Encoder& out, const durable::AttemptToken& token);
  static void read(Decoder& in, durable::AttemptToken& token);
};
