#include "node/client/held_lease.h"

#include <grpcpp/support/status_code_enum.h>

#include <algorithm>

#include "node/base/assert.h"
#include "node/port/sleep.h"
#include "node/port/thread_name.h"

namespace aspen::client {
namespace {

constexpr Duration retry_wait = std::chrono::milliseconds(100);

}  // namespace

Outcome<std::unique_ptr<HeldLease>> HeldLease::grant(Client& client, std::chrono::seconds ttl) {
  etcdserverpb::LeaseGrantRequest request;
  request.set_ttl(ttl.count());
  const auto sent = Clock::now();
  const auto granted = client.grant_lease(request, Repeat::freely);
  if (!granted) return tl::unexpected(granted.error());
  return std::make_unique<HeldLease>(client, *granted, sent);
}

HeldLease::HeldLease(Client& client, const etcdserverpb::LeaseGrantResponse& granted,
                     Clock::time_point sent)
    : client_(client),
      id_(granted.id()),
      ttl_(std::chrono::seconds(granted.ttl())),
      renewed_(sent),
      thread_([this](const std::stop_token& stop) {
        name_this_thread("renew-lease");
        renew_until(stop);
      }) {
  ASPEN_ASSERT(ttl_ > Duration::zero());
}

// The lease's end is reckoned from when a renewal was sent: the cluster counts from later on.
void HeldLease::renew_until(const std::stop_token& stop) {
  Duration pause = ttl_ / parts;
  while (sleep_unless_stopped(stop, pause)) {
    const auto sent = Clock::now();
    const Duration left = renewed_.load() + ttl_ - grace() - sent;
    if (left <= Duration::zero()) break;
    const auto answer = client_.renew_lease(id_, std::min<Duration>(left, ttl_ / parts));
    if (answer && answer->ttl() <= 0) break;
    if (answer) renewed_ = sent;
    pause = answer ? ttl_ / parts : retry_wait;
  }
  if (!stop.stop_requested()) lost_.request_stop();
}

Outcome<void> HeldLease::release() {
  thread_.request_stop();
  const auto revoked = client_.revoke_lease(id_);
  if (revoked || revoked.error().status == ::grpc::StatusCode::NOT_FOUND) return {};
  return tl::unexpected(revoked.error());
}

}  // namespace aspen::client
