#include "operator/control/controller.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/port/thread_name.h"
#include "operator/control/wakeups.h"

namespace aspen::control {

namespace {

constexpr Duration retry_denied = std::chrono::seconds(2);
// Above the informers' longest backoff, so that a restart of the API server changes no status.
constexpr Duration watch_outage_max = std::chrono::seconds(90);
constexpr Duration retry_unsynced = std::chrono::milliseconds(200);
constexpr Duration stuck = std::chrono::minutes(10);  // a pass's calls all have limits far below

Prng prng_of(Entropy& entropy) {
  return Prng(entropy.u64());
}

PassResult result_of(const ReconcileResult& outcome) {
  if (outcome.failed) return PassResult::error;
  return outcome.again > Duration(0) ? PassResult::requeue_after : PassResult::success;
}

}  // namespace

Controller::Controller(const Ports& ports, Options options)
    : ports_(ports),
      options_(std::move(options)),
      api_({ports.transport, ports.clock, ports.sleeper, ports.telemetry}),
      events_(
          {api_, ports.clock, ports.sleeper, ports.log, ports.telemetry, prng_of(ports.entropy)},
          options_.identity),
      elector_(
          {api_, ports.clock, ports.sleeper, ports.log, ports.telemetry, prng_of(ports.entropy)},
          {options_.lease, options_.identity, {}},
          {[this] { start_workers(); }, [this] { stop_workers(); }}),
      queue_(ports.clock, ports.telemetry, prng_of(ports.entropy)),
      caches_(
          {api_, ports.clock, ports.sleeper, ports.log, ports.telemetry, prng_of(ports.entropy)},
          options_.namespaces, [this](const Change& change) { enqueue(change); }),
      reconciler_ports_{
          api_,
          caches_,
          ports.nodes,
          ports.authority,
          events_,
          ports.clock,
          ports.entropy,
          ports.log,
          ports.telemetry,
          [this] { return elector_.leads(); },
          ports.time_zones,
          [this](const WorkKey& key, Priority priority) { queue_.add(key, priority); }},
      clusters_(reconciler_ports_, options_.defaults),
      backups_(reconciler_ports_, options_.defaults, options_.concurrent_backups),
      clients_(reconciler_ports_),
      migrations_(reconciler_ports_, options_.defaults),
      volume_jobs_(reconciler_ports_, options_.defaults),
      standbys_(reconciler_ports_, options_.defaults) {
  add_caches(caches_);
}

Controller::~Controller() {
  stop();
}

void Controller::start() {
  ASPEN_ASSERT(!started_);
  started_ = true;
  caches_.start();
  recording_ = std::jthread([this](const std::stop_token& stop) {
    name_this_thread("events");
    events_.run(stop);
  });
  election_ = std::jthread([this](const std::stop_token& stop) {
    name_this_thread("election");
    elector_.run(stop);
  });
}

void Controller::stop() {
  if (!std::exchange(started_, false)) return;
  // No worker is started any more once this thread has ended.
  election_.request_stop();
  election_.join();
  stop_workers();
  caches_.stop();
  recording_.request_stop();
  recording_.join();
  std::stop_source never;
  events_.flush(never.get_token());
  elector_.release(never.get_token());
}

Health Controller::health() const {
  Health health;
  health.live = queue_.longest_running() < stuck;
  health.ready = caches_.usable();
  if (!health.live) {
    health.reason = "a reconcile is stuck";
  } else if (!health.ready) {
    health.reason = "the informer caches have not synced yet";
    for (const Caches::Trouble& trouble : caches_.troubles()) {
      health.reason += "; " + trouble.resource + ": " + to_string(trouble.error);
    }
  }
  return health;
}

// On the elector's thread: the lease is held now.
void Controller::start_workers() {
  ASPEN_ASSERT(workers_.empty());
  for (const ApiResource* resource :
       {&resources::aspen_clusters, &resources::aspen_backups, &resources::aspen_clients}) {
    for (const PackedObject& object : caches_.store(*resource).all())
      enqueue({resource, ChangeKind::added, object, {}});
  }
  for (std::size_t i = 0; i < queue_.workers(); ++i) {
    workers_.emplace_back([this, i](const std::stop_token& stop) {
      name_this_thread("reconcile-" + std::to_string(i));
      while (const auto key = queue_.take(stop)) queue_.done(*key, reconcile(*key, stop));
    });
  }
}

// Cancels the calls to the API server. Changes of nodes run into their timeouts.
void Controller::stop_workers() {
  for (std::jthread& worker : workers_) worker.request_stop();
  workers_.clear();
}

// On an informer's thread.
void Controller::enqueue(const Change& change) {
  for (const auto& [key, priority] : keys_to_wake(change, caches_)) queue_.add(key, priority);
}

// With an empty cache, a reconciler would take every object for missing.
bool Controller::has_caches_for(const WorkKey& key) const {
  const auto synced = [&](const ApiResource& resource) {
    return caches_.store(resource).synced(key.name.space);
  };
  // An AspenClient may refer to a namespace that is not watched.
  const bool watched =
      options_.namespaces.empty() || std::ranges::count(options_.namespaces, key.name.space) > 0;
  if (key.kind == WorkKind::clients)
    return !watched || (caches_.synced(key.name.space) && synced(resources::aspen_clients));
  if (!caches_.synced(key.name.space)) return false;
  if (key.kind == WorkKind::migration) return true;
  if (key.kind == WorkKind::standby) return synced(resources::deployments);
  return synced(resources::jobs) && synced(resources::job_pods) &&
         (key.kind == WorkKind::volume_jobs || synced(resources::aspen_backups));
}

std::string Controller::denied(const NamespacedName& key) const {
  std::string list;
  bool forbidden = false;
  for (const Caches::Trouble& trouble : caches_.troubles()) {
    const bool here = trouble.space.empty() || trouble.space == key.space;
    const bool stale = ports_.clock.now() - trouble.since >= watch_outage_max;
    if (!here || (trouble.error.kind != ApiErrorKind::forbidden && !stale)) continue;
    forbidden = forbidden || trouble.error.kind == ApiErrorKind::forbidden;
    list += (list.empty() ? "" : "; ") + trouble.resource + ": " + to_string(trouble.error);
  }
  if (list.empty()) return list;
  return (forbidden ? "The operator lacks RBAC permission to watch: "
                    : "The operator cannot watch: ") +
         list;
}

ReconcileResult Controller::reconcile(const WorkKey& key, const std::stop_token& stop) {
  if (key.kind == WorkKind::cluster) return reconcile_cluster(key.name, stop);
  if (!has_caches_for(key)) {
    const bool failing = !caches_.troubles(Need::optional).empty() || !caches_.troubles().empty();
    return ReconcileResult::suspend(failing ? retry_denied : retry_unsynced);
  }
  if (key.kind == WorkKind::backups) return backups_.reconcile(key.name, stop);
  if (key.kind == WorkKind::clients) return clients_.reconcile(key.name, stop);
  if (key.kind == WorkKind::volume_jobs) return volume_jobs_.reconcile(key.name, stop);
  if (key.kind == WorkKind::standby) return standbys_.reconcile(key.name, stop);
  return migrations_.reconcile(key.name, stop);
}

ReconcileResult Controller::reconcile_cluster(const NamespacedName& key,
                                              const std::stop_token& stop) {
  // Without a watch, the caches only get older.
  if (const std::string why = denied(key); !why.empty()) {
    clusters_.explain(key, why, stop);
    return {false, retry_denied};
  }
  if (!caches_.synced(key.space)) return {false, retry_unsynced};
  const Instant began = ports_.clock.now();
  const ReconcileResult result = clusters_.reconcile(key, stop);
  if (!result.suspended) clusters_.metrics().passed(result_of(result), ports_.clock.now() - began);
  return result;
}

}  // namespace aspen::control
