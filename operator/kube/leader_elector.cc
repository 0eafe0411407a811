#include "operator/kube/leader_elector.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/backoff.h"
#include "operator/kube/fields.h"
#include "operator/kube/timestamps.h"

namespace aspen::kube {
namespace {

// No call of a candidate takes longer.
constexpr Duration call_max = std::chrono::seconds(5);
constexpr Duration call_min = std::chrono::milliseconds(100);

std::string holder_of(const Json& lease) {
  return text_field(lease, {"spec", "holderIdentity"});
}

std::int64_t whole_seconds(Duration duration) {
  return std::chrono::duration_cast<std::chrono::seconds>(duration).count();
}

// What is left of a renew deadline has room for another call after one that hangs.
Duration call_limit(Duration left, const LeaseTerms& terms) {
  return std::max(std::min(left, std::max(left / 2, terms.retry)), call_min);
}

// A lease to write back, from whatever the server gave: it has its name, and `record` where its own
// is missing.
Json writable(Json lease, const NamespacedName& name, const Json& record) {
  ASPEN_ASSERT(lease.is_object());
  Json& metadata = lease["metadata"];
  if (!metadata.is_object()) metadata = Json::object();
  metadata["name"] = name.name;
  metadata["namespace"] = name.space;
  if (!lease["spec"].is_object()) lease["spec"] = record;
  return lease;
}

}  // namespace

bool LeaseTerms::sound() const noexcept {
  return lease > renew_deadline && renew_deadline > retry * 12 / 10 && retry > Duration{0};
}

LeaderElector::LeaderElector(const Ports& ports, Candidate candidate, Callbacks callbacks)
    : ports_(ports),
      candidate_(std::move(candidate)),
      callbacks_(std::move(callbacks)),
      prng_(ports.prng.split("leader_elector")),
      standing_(ports.telemetry.gauge({"aspen_operator_leader_election_master_status",
                                       "1 if this process holds the lease, 0 if not.",
                                       {{"name", candidate_.lease.name}}})) {
  ASPEN_ASSERT(candidate_.terms.sound());
  ASPEN_ASSERT(!candidate_.identity.empty());
  standing_.set(0);
}

void LeaderElector::run(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const Duration wait = step(stop);
    if (ports_.sleeper.sleep(wait, stop) == SleepEnd::stopped) return;
  }
}

bool LeaderElector::leads() const noexcept {
  return leading_ && left_at(ports_.clock.now()) > Duration{0};
}

Duration LeaderElector::step(const std::stop_token& stop) {
  return leading_ ? renew(stop) : seek(stop);
}

Duration LeaderElector::lose(const char* why) {
  ASPEN_ASSERT(leading_);
  leading_ = false;
  standing_.set(0);
  ports_.log.warn("leader_elector",
                  "lost the leader lease; reconciling stops until it is acquired again",
                  {{"lease", to_string(candidate_.lease)}, {"why", why}});
  if (callbacks_.lost) callbacks_.lost();
  return Duration{0};
}

// The record as it is to be written, without the metadata that a lease already has.
Json LeaderElector::record() const {
  const std::string now = format_micros(ports_.clock.wall());
  return {{"holderIdentity", candidate_.identity},
          {"leaseDurationSeconds", whole_seconds(candidate_.terms.lease)},
          {"acquireTime", now},
          {"renewTime", now},
          {"leaseTransitions", 0}};
}

Duration LeaderElector::seek(const std::stop_token& stop) {
  // Up to a fifth more, so that candidates do not meet each time.
  const Duration pace = candidate_.terms.retry + jittered(candidate_.terms.retry / 10, 99, prng_);
  const Instant began = ports_.clock.now();
  auto lease = ports_.api.within(call_max).get(resources::leases, candidate_.lease, stop);
  if (stop.stop_requested()) return pace;
  if (!lease) {
    if (lease.error().kind == ApiErrorKind::not_found) {
      create(began, stop);
      return pace;
    }
    ports_.log.warn("leader_elector", "failed to read the leader lease",
                    {{"lease", to_string(candidate_.lease)}, {"error", to_string(lease.error())}});
    return pace;
  }
  observe(*lease);
  const std::string holder = holder_of(*lease);
  const bool expired = ports_.clock.now() - observed_at_ >= observed_lease_;
  // One's own name stands there after an answer was lost on the way, after a renewal that came too
  // late, and after an earlier process of the same pod: it is as good as expired.
  if (holder.empty() || holder == candidate_.identity || expired) {
    take_over(std::move(*lease), ports_.clock.now(), stop);
  }
  return pace;
}

void LeaderElector::observe(const Json& lease) {
  const std::string version = version_of(lease);
  if (version == observed_) return;
  observed_ = version;
  observed_at_ = ports_.clock.now();
  // A holder with longer terms than ours has a right to them; a broken record has not.
  const auto asked = number_field(lease, {"spec", "leaseDurationSeconds"});
  const std::int64_t longest = asked && *asked > 0 && *asked <= 3600 ? *asked : 0;
  observed_lease_ = std::max(candidate_.terms.lease, Duration(std::chrono::seconds(longest)));
}

bool LeaderElector::create(Instant began, const std::stop_token& stop) {
  const Json lease = {
      {"apiVersion", api_version(resources::leases)},
      {"kind", resources::leases.kind},
      {"metadata", {{"name", candidate_.lease.name}, {"namespace", candidate_.lease.space}}},
      {"spec", record()}};
  auto created = ports_.api.within(call_max).create(resources::leases, lease, stop);
  if (!created) {
    ports_.log.info("leader_elector", "failed to create the leader lease",
                    {{"error", to_string(created.error())}});
    return false;
  }
  win(std::move(*created), began);
  return true;
}

bool LeaderElector::take_over(Json lease, Instant began, const std::stop_token& stop) {
  const std::string before = holder_of(lease);
  const auto transitions = number_field(lease, {"spec", "leaseTransitions"}).value_or(0);
  // The API server takes no count beyond 32 bits.
  const std::int64_t counted = std::clamp<std::int64_t>(transitions, 0, INT32_MAX - 1);
  Json next = record();
  next["leaseTransitions"] = before == candidate_.identity ? counted : counted + 1;
  lease = writable(std::move(lease), candidate_.lease, next);
  lease["spec"] = std::move(next);
  auto taken = ports_.api.within(call_max).replace(resources::leases, lease, stop);
  if (!taken) {
    // A conflict is the normal way to come second.
    ports_.log.info("leader_elector", "failed to acquire the leader lease",
                    {{"from", before}, {"error", to_string(taken.error())}});
    return false;
  }
  win(std::move(*taken), began);
  return true;
}

void LeaderElector::win(Json lease, Instant began) {
  ASPEN_ASSERT(!leading_);
  held_ = std::move(lease);
  renewed_ns_ = began.ns;
  leading_ = true;
  // An answer may have taken longer than the lease is worth.
  if (!leads()) {
    leading_ = false;
    return;
  }
  standing_.set(1);
  ports_.log.info("leader_elector", "acquired the leader lease",
                  {{"lease", to_string(candidate_.lease)}, {"identity", candidate_.identity}});
  if (callbacks_.started) callbacks_.started();
}

Duration LeaderElector::renew(const std::stop_token& stop) {
  const Instant began = ports_.clock.now();
  const Duration left = left_at(began);
  if (left <= Duration{0}) return lose("it was not renewed in time");
  Json lease = writable(held_, candidate_.lease, record());
  lease["spec"]["renewTime"] = format_micros(ports_.clock.wall());
  auto renewed =
      ports_.api.within(call_limit(left, candidate_.terms)).replace(resources::leases, lease, stop);
  if (renewed) {
    held_ = std::move(*renewed);
    renewed_ns_ = began.ns;
    return candidate_.terms.retry;
  }
  if (stop.stop_requested()) return candidate_.terms.retry;
  ports_.log.warn("leader_elector", "failed to renew the leader lease",
                  {{"error", to_string(renewed.error())}});
  const bool differs = renewed.error().kind == ApiErrorKind::conflict ||
                       renewed.error().kind == ApiErrorKind::not_found;
  if (differs) return reread(stop);
  // Sooner than after a success, and a call that took long was wait enough.
  const Instant now = ports_.clock.now();
  return std::max(std::min(candidate_.terms.retry / 4 - (now - began), left_at(now)), call_min);
}

Duration LeaderElector::left_at(Instant now) const noexcept {
  return candidate_.terms.renew_deadline - (now - Instant{renewed_ns_});
}

// Another version stands there: an earlier renewal of ours whose answer was lost, someone's label,
// or another holder.
Duration LeaderElector::reread(const std::stop_token& stop) {
  auto lease = ports_.api.within(call_limit(left_at(ports_.clock.now()), candidate_.terms))
                   .get(resources::leases, candidate_.lease, stop);
  if (!lease && lease.error().kind == ApiErrorKind::not_found) return lose("it was deleted");
  if (lease && holder_of(*lease) != candidate_.identity) return lose("another process holds it");
  if (lease) held_ = std::move(*lease);
  return call_min;
}

void LeaderElector::release(const std::stop_token& stop) {
  if (!leading_) return;
  leading_ = false;
  standing_.set(0);
  Json lease = writable(held_, candidate_.lease, record());
  lease["spec"]["holderIdentity"] = "";
  lease["spec"]["leaseDurationSeconds"] = 1;
  lease["spec"]["renewTime"] = format_micros(ports_.clock.wall());
  const auto released = ports_.api.within(call_max).replace(resources::leases, lease, stop);
  if (!released) {
    ports_.log.warn(
        "leader_elector",
        "failed to release the leader lease; the next operator must wait for it to expire",
        {{"error", to_string(released.error())}});
  }
}

}  // namespace aspen::kube
