#include "node/actors/durable/attempt_token.h"

#include <tuple>
#include <utility>

#include "node/actors/durable/host.h"
#include "node/actors/durable/mutants.h"
#include "node/actors/remote/remote_ref.h"
#include "node/actors/runtime/detail/thread_lock.h"

namespace aspen::durable {

struct AttemptToken::State {
  HostRef host;
  std::uint64_t attempt = 0;
  actor::ThreadLock lock;  // of the flags
  bool cancelled = false;
  bool taken = false;  // by the handler, or by another node

  [[nodiscard]] bool take() {
    const actor::ThreadLockGuard guard(lock);
    taken = true;
    return !cancelled;
  }
  [[nodiscard]] bool host_disconnected() const {
    // Only the codec makes a remote ref to a host.
    const auto* const proxy = static_cast<remote::Sending<HostProtocol>*>(host.remote_actor());
    return proxy != nullptr && proxy->session != nullptr && proxy->session->disconnected() &&
           !mutant_active(Mutant::runs_without_host);
  }
};

AttemptToken::AttemptToken(const actor::AnyRef& host, std::uint64_t attempt)
    : state_(std::make_shared<State>()) {
  state_->host = HostRef(host);
  state_->attempt = attempt;
}

void AttemptToken::cancel() const noexcept {
  if (mutant_active(Mutant::cancelled_attempt_runs)) return;
  {
    const actor::ThreadLockGuard guard(state_->lock);
    if (std::exchange(state_->cancelled, true) || state_->taken) return;
  }
  // If this is lost, the host assumes that the attempt may have run.
  static_cast<void>(state_->host.tell(AttemptSkipped{state_->attempt}));
}

bool AttemptToken::cancelled() const noexcept {
  if (state_ == nullptr) return false;
  const actor::ThreadLockGuard guard(state_->lock);
  return state_->cancelled;
}

bool AttemptToken::cancellable() const noexcept {
  const actor::ThreadLockGuard guard(state_->lock);
  return !state_->taken && !mutant_active(Mutant::attempt_waits_encoded);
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
  if (!state_->take()) return fail(Code::cancelled, "the attempt was cancelled before it started");
  // If the host has crashed, the result would be lost. Otherwise it sends the attempt again.
  if (state_->host_disconnected())
    return fail(Code::overloaded, "the effect's host is disconnected");
  const Result<void> told = state_->host.tell(AttemptStarted{state_->attempt});
  return !told && told.error().code == Code::overloaded ? told : Result<void>();
}

}  // namespace aspen::durable

namespace aspen::remote {

void Codec<durable::AttemptToken>::write(Encoder& out, const durable::AttemptToken& token) {
  const durable::HostRef host = out.port() != nullptr ? token.state_->host : durable::HostRef();
  std::tuple fields(host, token.state_->attempt, false, false);
  {
    const actor::ThreadLockGuard guard(token.state_->lock);
    std::get<2>(fields) = token.state_->cancelled;
    std::get<3>(fields) = std::exchange(token.state_->taken, true);
  }
  remote::write(out, fields);
}

void Codec<durable::AttemptToken>::read(Decoder& in, durable::AttemptToken& token) {
  std::tuple<durable::HostRef, std::uint64_t, bool, bool> fields;
  remote::read(in, fields);
  const auto& [host, attempt, cancelled, taken] = fields;
  token = durable::AttemptToken(host.any(), attempt);
  token.state_->cancelled = cancelled;
  token.state_->taken = taken;
  if (in.ok()) token.report_queued();
}

}  // namespace aspen::remote
