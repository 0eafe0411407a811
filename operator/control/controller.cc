#include "operator/control/controller.h"

#include <utility>

#include "node/base/assert.h"
#include "node/port/thread_name.h"
#include "operator/control/fields.h"

namespace aspen::control {

namespace {

constexpr int worker_threads = 4;
constexpr Duration retry_denied = std::chrono::seconds(2);
constexpr Duration stuck = std::chrono::minutes(10);  // a pass's calls all have limits far below

Prng prng_of(Entropy& entropy) {
  return Prng(entropy.u64());
}

PassResult result_of(const Reconciler::Outcome& outcome) {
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
          {options_.lease, options_.identity, {}}, {[this] { begin(); }, [this] { end_work(); }}),
      queue_(ports.clock, ports.telemetry, prng_of(ports.entropy)),
      caches_(
          {api_, ports.clock, ports.sleeper, ports.log, ports.telemetry, prng_of(ports.entropy)},
          options_.namespaces, [this](const Change& change) { saw(change); }),
      reconciler_({api_, caches_, ports.nodes, ports.authority, events_, ports.clock, ports.entropy,
                   ports.log, ports.telemetry, [this] { return elector_.leads(); }},
                  options_.defaults),
      backups_({api_, caches_, events_, ports.clock, ports.sleeper, ports.log, ports.telemetry,
                [this] { return elector_.leads(); }, ports.time_zones},
               options_.namespaces, options_.defaults),
      clients_({api_, caches_, ports.authority, ports.clock, ports.sleeper, ports.log,
                [this] { return elector_.leads(); }},
               options_.namespaces),
      takeovers_(
          {api_, caches_, events_, ports.sleeper, ports.log, [this] { return elector_.leads(); }},
          options_.defaults) {
  caches_.add(resources::aspen_clusters, {});
  for (const ApiResource* resource :
       {&resources::stateful_sets, &resources::pods, &resources::claims, &resources::services,
        &resources::config_maps, &resources::secrets, &resources::disruption_budgets}) {
    caches_.add(*resource, {{}, cluster_label, {}});
  }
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
  queue_.shut_down();
  end_work();
  caches_.stop();
  recording_.request_stop();
  recording_.join();
  std::stop_source never;
  events_.flush(never.get_token());
  elector_.release(never.get_token());
}

Health Controller::health() const {
  Health health;
  health.live = queue_.longest_turn() < stuck;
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
void Controller::begin() {
  ASPEN_ASSERT(workers_.empty());
  for (const Object& object : caches_.store(resources::aspen_clusters).all()) {
    queue_.add({text_field(*object, {"metadata", "namespace"}),
                text_field(*object, {"metadata", "name"})});
  }
  for (int i = 0; i < worker_threads; ++i) {
    workers_.emplace_back([this, i](const std::stop_token& stop) {
      name_this_thread("reconcile-" + std::to_string(i));
      work(stop);
    });
  }
  backup_worker_ = std::jthread([this](const std::stop_token& stop) {
    name_this_thread("backups");
    backups_.run(stop);
  });
  client_worker_ = std::jthread([this](const std::stop_token& stop) {
    name_this_thread("clients");
    clients_.run(stop);
  });
  takeover_worker_ = std::jthread([this](const std::stop_token& stop) {
    name_this_thread("takeovers");
    takeovers_.run(stop);
  });
}

// Calls to the API server are broken off; those to nodes have their limits.
void Controller::end_work() {
  for (std::jthread& worker : workers_) worker.request_stop();
  client_worker_.request_stop();
  takeover_worker_.request_stop();
  backup_worker_ = std::jthread();
  client_worker_ = std::jthread();
  takeover_worker_ = std::jthread();
  workers_.clear();
}

// On an informer's thread.
void Controller::saw(const Change& change) {
  if (*change.resource == resources::aspen_clusters) {
    queue_.add(change.name);
    return;
  }
  const std::string cluster = text_field(*change.object, {"metadata", "labels", cluster_label});
  if (!cluster.empty()) queue_.add({change.name.space, cluster});
}

void Controller::work(const std::stop_token& stop) {
  while (const std::optional<NamespacedName> key = queue_.take(stop)) {
    reconcile(*key, stop);
    queue_.done(*key);
  }
}

std::string Controller::denied(const NamespacedName& key) const {
  std::string list;
  for (const Caches::Trouble& trouble : caches_.troubles()) {
    const bool here = trouble.space.empty() || trouble.space == key.space;
    if (!here || trouble.error.kind != ApiErrorKind::forbidden) continue;
    list += (list.empty() ? "" : "; ") + trouble.resource + ": " + to_string(trouble.error);
  }
  return list.empty() ? list : "The operator lacks RBAC permission to watch: " + list;
}

void Controller::reconcile(const NamespacedName& key, const std::stop_token& stop) {
  // What was seen before the right was taken away would be older with each pass.
  if (const std::string why = denied(key); !why.empty()) {
    reconciler_.explain(key, why, stop);
    queue_.add_after(key, retry_denied);
    return;
  }
  if (!caches_.synced(key.space)) {
    queue_.add_after(key, std::chrono::milliseconds(200));
    return;
  }
  const Instant began = ports_.clock.now();
  const Reconciler::Outcome outcome = reconciler_.reconcile(key, stop);
  reconciler_.metrics().passed(result_of(outcome), ports_.clock.now() - began);
  if (outcome.failed || outcome.outdated) {
    queue_.add_after_failure(key, outcome.again);
    return;
  }
  queue_.forget(key);
  if (outcome.again > Duration(0)) queue_.add_after(key, outcome.again);
}

}  // namespace aspen::control
