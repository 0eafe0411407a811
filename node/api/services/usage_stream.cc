#include "node/api/services/usage_stream.h"

#include <chrono>

#include "node/auth/rights.h"

namespace aspen::services {
namespace {

constexpr Duration usage_progress_interval = std::chrono::milliseconds(100);

}  // namespace

UsageStream::~UsageStream() {
  if (limit_ != nullptr) limit_->give_back();
}

void UsageStream::on_open() {
  submit(call_, pipeline::ReadAuth{},
         [self = shared_from_this()](const auto& view) { self->start(view.body.policy); });
}

void UsageStream::start(const auth::PolicyPtr& policy) {
  const auth::CallerPtr caller = call_->context().principal.caller;
  const Result<auth::Rights> rights = auth::Rights::of(*policy, caller.get());
  if (!rights) return call_->end(rights.error());
  StreamLimit& limit = rights->admin() ? streams_->of_admins : streams_->of_users;
  if (!limit.take()) {
    return call_->end(
        {Code::overloaded, "too many counts of the key space are running: try again later"});
  }
  limit_ = &limit;
  observability::KeyUsageCount::Filter readable;
  if (!rights->admin()) {
    // The rights point into the policy and the caller.
    readable = [policy, caller, allowed = *rights](std::string_view key) {
      return allowed.covers(auth::Mode::read, {key, {}});
    };
  }
  call_->unless_ended([&] {
    streams_->scanner.start(request_, readable, [self = shared_from_this()](const auto& usage) {
      return self->on_step(usage);
    });
  });
}

bool UsageStream::on_step(const Result<const v1::KeyUsageResponse*>& usage) {
  const Instant now = streams_->clock.now();
  if (!usage) {
    call_->end(usage.error());
  } else if ((*usage)->done()) {
    call_->send({to_bytes(**usage)});
    call_->end({});
  } else if (now >= next_progress_ && !unsent_.exchange(true)) {
    next_progress_ = now + usage_progress_interval;
    call_->send({to_bytes(**usage)});
  }
  return !call_->ended();
}

}  // namespace aspen::services
