#include "node/actors/durable/attempt_token.h"

#include <tuple>

#include "node/actors/durable/host.h"
#include "node/actors/durable/mutants.h"

namespace aspen::durable {

struct AttemptToken::State {
  HostRef host;
  std::uint64_t attempt = 0;
  actor::Tally cancelled;
};

AttemptToken::AttemptToken(const actor::AnyRef& host, std::uint64_t attempt)
    : state_(std::make_shared<State>()) {
  state_->host = HostRef(host);
  state_->attempt = attempt;
}

void AttemptToken::cancel() const noexcept {
  if (!mutant_active(Mutant::cancelled_attempt_runs)) state_->cancelled.set(1);
}

bool AttemptToken::cancelled() const noexcept {
  return state_ != nullptr && state_->cancelled.get() != 0;
}

// An attempt that was forwarded to a node which cannot reach the host must still run.
void AttemptToken::report_queued() const {
  if (!state_->host) return;
  state_->host.ask_from_outside(AttemptQueued{state_->attempt},
                                [token = *this](Result<void>&& over) {
                                  if (over || over.error().code == Code::connection_lost)
                                    token.cancel();
                                });
}

Result<void> AttemptToken::start() const {
  if (cancelled()) return fail(Code::cancelled, "the attempt was cancelled before it started");
  const Result<void> told = state_->host.tell(AttemptStarted{state_->attempt});
  return !told && told.error().code == Code::overloaded ? told : Result<void>();
}

}  // namespace aspen::durable

namespace aspen::remote {

void Codec<durable::AttemptToken>::write(Encoder& out, const durable::AttemptToken& token) {
  const durable::HostRef host = out.port() != nullptr ? token.state_->host : durable::HostRef();
  remote::write(out, std::tuple(host, token.state_->attempt, token.cancelled()));
}

void Codec<durable::AttemptToken>::read(Decoder& in, durable::AttemptToken& token) {
  std::tuple<durable::HostRef, std::uint64_t, bool> fields;
  remote::read(in, fields);
  const auto& [host, attempt, cancelled] = fields;
  token = durable::AttemptToken(host.any(), attempt);
  if (cancelled) token.cancel();
  if (in.ok()) token.report_queued();
}

}  // namespace aspen::remote
