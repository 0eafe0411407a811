#include "node/replication/migration/lease_replicator.h"

#include <grpcpp/support/status_code_enum.h>

#include <algorithm>
#include <utility>

#include "node/backup/cluster_calls.h"
#include "node/base/assert.h"
#include "node/base/ids.h"
#include "node/base/printable.h"
#include "node/port/sleep.h"
#include "node/port/thread_name.h"

namespace aspen::replication {
namespace {

constexpr std::int64_t ttl_s_max = 90;
constexpr int renewals_in_ttl = 3;
// Each takes as long as a write, and thousands are due within seconds.
constexpr std::size_t renewals_at_once = 16;

etcdserverpb::LeaseTimeToLiveRequest time_of(std::int64_t id) {
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_id(id);
  return request;
}

// In its last second a lease has 0 seconds left.
bool has_ended(const etcdserverpb::LeaseTimeToLiveResponse& lease) {
  return lease.ttl() < 0;
}

// One that has just ended is in the way until it is removed; and a grant whose answer was lost, and
// which was repeated, finds its own.
bool grant_may_pass(const Failure& failure) {
  return client::may_pass(failure) || failure.code == Code::already_exists ||
         failure.status == ::grpc::StatusCode::FAILED_PRECONDITION;
}

Outcome<void> refuse_foreign(client::Client& to, std::int64_t id, const std::string& prefix) {
  etcdserverpb::LeaseTimeToLiveRequest request = time_of(id);
  request.set_keys(true);
  const auto lease = to.lease_time_to_live(request);
  if (!lease) return tl::unexpected(lease.error());
  for (const std::string& key : lease->keys()) {
    if (key.starts_with(prefix)) continue;
    return client::refused("the destination has another lease with the id " +
                           to_hex(static_cast<std::uint64_t>(id)) + ", which holds the key " +
                           printable(key));
  }
  return {};
}

}  // namespace

Outcome<void> renew_or_grant(client::Client& to, std::int64_t id, std::int64_t ttl_s,
                             const std::string& prefix) {
  etcdserverpb::LeaseGrantRequest request;
  request.set_id(id);
  request.set_ttl(ttl_s);
  const auto make = [&]() -> Outcome<void> {
    const auto renewed = to.renew_lease(id);
    if (renewed && renewed->ttl() > 0)
      return renewed->ttl() == ttl_s ? Outcome<void>() : refuse_foreign(to, id, prefix);
    return to.grant_lease(request, client::Repeat::freely).map([](const auto&) {});
  };
  return retry_transient(make, {}, grant_may_pass);
}

LeaseReplicator::LeaseReplicator(client::Client& from, client::Client& to, std::string prefix)
    : from_(from),
      to_(to),
      prefix_(std::move(prefix)),
      shortest_ttl_s_(ttl_s_max),
      renewer_([this](const std::stop_token& stop) {
        name_this_thread("renew-leases");
        repeat(&LeaseReplicator::renew_all, stop);
      }),
      watcher_([this](const std::stop_token& stop) {
        name_this_thread("ended-leases");
        repeat(&LeaseReplicator::forget_ended, stop);
      }) {}

Outcome<bool> LeaseReplicator::copy(std::int64_t id) {
  ASPEN_ASSERT(id != 0);
  {
    const std::lock_guard guard(mutex_);
    if (copied_.contains(id)) return true;
  }
  const auto there = retry_transient([&] { return from_.lease_time_to_live(time_of(id)); });
  if (!there) return tl::unexpected(there.error());
  if (has_ended(*there)) return false;
  if (const auto here = renew_or_grant(to_, id, there->grantedttl(), prefix_); !here)
    return tl::unexpected(here.error());
  const std::lock_guard guard(mutex_);
  copied_.insert(id);
  shortest_ttl_s_ = std::clamp<std::int64_t>(there->grantedttl(), 1, shortest_ttl_s_);
  ASPEN_ASSERT(shortest_ttl_s_ > 0);
  return true;
}

std::size_t LeaseReplicator::count() const {
  const std::lock_guard guard(mutex_);
  return copied_.size();
}

std::vector<std::int64_t> LeaseReplicator::copied() const {
  const std::lock_guard guard(mutex_);
  return {copied_.begin(), copied_.end()};
}

std::stop_token LeaseReplicator::next_lapse() {
  const std::lock_guard guard(mutex_);
  lapse_ = std::stop_source();
  return lapse_.get_token();
}

void LeaseReplicator::repeat(Step step, const std::stop_token& stop) {
  constexpr Duration check_interval = std::chrono::milliseconds(300);
  auto taken = std::chrono::steady_clock::now();
  while (sleep_unless_stopped(stop, check_interval)) {
    const auto now = std::chrono::steady_clock::now();
    std::int64_t ttl_s = 0;
    {
      const std::lock_guard guard(mutex_);
      ttl_s = shortest_ttl_s_;
    }
    if (now - taken < std::chrono::seconds(ttl_s) / renewals_in_ttl) continue;
    taken = now;
    (this->*step)(stop);
  }
}

void LeaseReplicator::renew_all(const std::stop_token& stop) {
  const std::vector<std::int64_t> ids = copied();
  const std::size_t workers = std::min(ids.size(), renewals_at_once);
  std::vector<std::jthread> renewals;
  for (std::size_t worker = 0; worker < workers; ++worker) {
    renewals.emplace_back([&, worker] {
      for (std::size_t i = worker; i < ids.size() && !stop.stop_requested(); i += workers) {
        renew(ids[i]);
      }
    });
  }
}

// What fails is tried again the next time.
void LeaseReplicator::renew(std::int64_t id) {
  const auto renewed = to_.renew_lease(id);
  if (!renewed || renewed->ttl() > 0) return;
  std::stop_source lapse(std::nostopstate);
  {
    const std::lock_guard guard(mutex_);
    if (copied_.erase(id) > 0) lapse = lapse_;
  }
  lapse.request_stop();
}

// The member that lists them may not have heard of the newest, so each that it lacks is asked for.
void LeaseReplicator::forget_ended(const std::stop_token& stop) {
  const std::vector<std::int64_t> known = copied();
  if (known.empty()) return;
  const auto there = from_.leases();
  if (!there) return;
  std::set<std::int64_t> listed;
  for (const auto& lease : there->leases()) listed.insert(lease.id());
  for (const std::int64_t id : known) {
    if (stop.stop_requested()) return;
    if (listed.contains(id)) continue;
    const auto lease = from_.lease_time_to_live(time_of(id));
    if (!lease || !has_ended(*lease)) continue;
    const std::lock_guard guard(mutex_);
    copied_.erase(id);
  }
}

}  // namespace aspen::replication
