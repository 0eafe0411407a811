#include "operator/kube/informer.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "operator/kube/fields.h"

namespace aspen::kube {
namespace {

constexpr BackoffOptions backoff_bounds{std::chrono::milliseconds(800), std::chrono::seconds(30)};
// A connection that held so long was a healthy one: the next failure is a new one.
constexpr Duration healthy_after = std::chrono::minutes(2);
// A watch that ended sooner and brought nothing would be asked for again without a pause.
constexpr Duration watch_life_min = std::chrono::seconds(1);
constexpr Duration forbidden_wait = std::chrono::seconds(30);
constexpr Duration retry_after_max = std::chrono::minutes(5);
constexpr std::uint64_t watch_seconds_min = 300;
constexpr std::uint64_t watch_seconds_max = 600;

MetricSpec metric(const char* name, const char* help, const Store& store) {
  return {name, help, {{"resource", std::string(store.resource().cache_name())}}};
}

// With several namespaces a watch that lives must not hide one that does not.
MetricSpec metric_of_watch(const char* name, const char* help, const Store& store,
                           const std::string& space) {
  MetricSpec spec = metric(name, help, store);
  if (!space.empty()) spec.labels.emplace_back("namespace", space);
  return spec;
}

// The server is behind the version that was asked for: another one answered before.
bool is_from_the_future(const ApiError& error) {
  return error.status >= 500 &&
         error.message.find("Too large resource version") != std::string::npos;
}

}  // namespace

// Of one watch: what it brought, and how it ended if the server said so within the stream.
struct Informer::Session {
  Instant began;
  std::size_t events = 0;
  std::optional<ApiError> error;
  bool malformed = false;
};

Informer::Informer(const Ports& ports, Store& store, Selection selection, Sink sink)
    : ports_(ports),
      store_(store),
      selection_(std::move(selection)),
      sink_(std::move(sink)),
      backoff_(backoff_bounds),
      jitter_(
          ports.prng.split(std::string(store.resource().cache_name()) + "/" + selection_.space)),
      restarts_(ports.telemetry.counter(
          metric("aspen_operator_watch_restarts_total", "Watches started.", store))),
      malformed_(ports.telemetry.counter(metric("aspen_operator_watch_malformed_total",
                                                "Watch lines that could not be parsed as events.",
                                                store))),
      last_event_(ports.telemetry.gauge(metric_of_watch(
          "aspen_operator_watch_last_event_timestamp_seconds",
          "Time of the last list, event, bookmark or accepted watch.", store, selection_.space))),
      objects_(ports.telemetry.gauge(
          metric("aspen_operator_cache_objects", "Objects in the cache.", store))) {
  store_.add_scope(selection_.space);
  ports_.prng = ports.prng.split(std::string(store.resource().cache_name()), 1);
}

InformerStatus Informer::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

void Informer::note(const std::optional<ApiError>& error) {
  const std::lock_guard lock(mutex_);
  status_.listed = status_.listed || !error;
  if (error && !status_.error) status_.failing_since = ports_.clock.now();
  status_.error = error;
}

void Informer::note_event() {
  last_event_.set(static_cast<double>(ports_.clock.wall().ns) / 1e9);
  objects_.set(static_cast<double>(store_.size()));
}

void Informer::run(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const Duration wait = step(stop);
    if (wait > Duration{0}) ports_.sleeper.sleep(wait, stop);
  }
}

Duration Informer::step(const std::stop_token& stop) {
  return version_.empty() ? list(stop) : watch(stop);
}

Duration Informer::list(const std::stop_token& stop) {
  auto list = ports_.api.list_packed(store_.resource(), selection_, stop);
  if (!list) {
    if (stop.stop_requested()) return Duration{0};
    note(list.error());
    ports_.log.warn("informer", "list failed",
                    {{"resource", std::string(store_.resource().cache_name())},
                     {"namespace", selection_.space},
                     {"error", to_string(list.error())}});
    return wait_after(list.error());
  }
  version_ = list->resource_version;
  const auto replaced = store_.replace(selection_.space, list->items, version_);
  if (replaced.refused > 0) {
    ports_.log.error("informer", "the cache is full",
                     {{"resource", std::string(store_.resource().cache_name())},
                      {"refused", std::uint64_t{replaced.refused}}});
  }
  note(std::nullopt);
  note_event();
  for (const Change& change : replaced.changes) report(change);
  return Duration{0};
}

void Informer::report(const Change& change) {
  if (sink_) sink_(change);
}

Duration Informer::watch(const std::stop_token& stop) {
  Session session;
  session.began = ports_.clock.now();
  restarts_.add(1);
  KubeApi::WatchRequest request;
  request.selection = selection_;
  request.resource_version = version_;
  request.timeout = std::chrono::seconds(
      static_cast<std::int64_t>(ports_.prng.between(watch_seconds_min, watch_seconds_max)));
  const auto ended =
      ports_.api.watch(store_.resource(), request, stop,
                       [this, &session](std::string_view line) { return take(session, line); });
  if (stop.stop_requested()) return Duration{0};
  std::optional<ApiError> error = session.error;
  if (!ended) error = ended.error();
  return conclude(session, error);
}

bool Informer::take(Session& session, std::string_view line) {
  if (line.empty()) {
    // A quiet watch that is renewed is no stale one.
    note(std::nullopt);
    note_event();
    return true;
  }
  auto event = parse_json(line);
  const std::string type = event ? text_field(*event, {"type"}) : std::string();
  const bool has_object = event && event->is_object() && event->contains("object");
  if (type.empty() || !has_object || !(*event)["object"].is_object()) {
    session.malformed = true;
    malformed_.add(1);
    return false;
  }
  Json object = std::move((*event)["object"]);
  if (type == "ERROR") {
    session.error = error_of_status(to_text(object));
    return false;
  }
  ++session.events;
  take_event(session, type, std::move(object));
  return true;
}

void Informer::take_event(Session& session, std::string_view type, Json object) {
  const std::string version = version_of(object);
  std::optional<Change> change;
  if (type == "ADDED" || type == "MODIFIED") {
    change = store_.put(selection_.space, std::move(object));
  } else if (type == "DELETED") {
    change = store_.remove(selection_.space, std::move(object));
  } else if (type == "BOOKMARK") {
    store_.reach(selection_.space, version);
  } else {
    session.malformed = true;
    malformed_.add(1);
  }
  if (!version.empty()) version_ = version;
  note(std::nullopt);
  note_event();
  if (change) report(*change);
}

Duration Informer::conclude(const Session& session, const std::optional<ApiError>& error) {
  const Duration lived = ports_.clock.now() - session.began;
  if (lived >= healthy_after) backoff_.reset();
  if (error && error->kind == ApiErrorKind::gone) {
    // Normal after a long silence of a rare kind: no more than a hint for people.
    version_.clear();
    ports_.log.info("informer", "resource version expired, listing again",
                    {{"resource", std::string(store_.resource().cache_name())}});
    return session.events > 0 ? Duration{0} : backoff_.next_full_jitter(jitter_);
  }
  if (error) {
    note(error);
    // The first list that succeeds says that the right is there again; events may be long in
    // coming.
    if (error->kind == ApiErrorKind::forbidden) version_.clear();
    ports_.log.warn("informer", "watch failed",
                    {{"resource", std::string(store_.resource().cache_name())},
                     {"namespace", selection_.space},
                     {"lived_ms", std::uint64_t(lived / std::chrono::milliseconds(1))},
                     {"events", std::uint64_t{session.events}},
                     {"error", to_string(*error)}});
    return wait_after(*error);
  }
  if (session.malformed) {
    // What was lost with the line is found by a list.
    version_.clear();
    return backoff_.next_full_jitter(jitter_);
  }
  note(std::nullopt);
  return session.events > 0 || lived >= watch_life_min ? Duration{0}
                                                       : backoff_.next_full_jitter(jitter_);
}

Duration Informer::wait_after(const ApiError& error) {
  if (error.retry_after > Duration{0}) {
    return jittered(std::min(error.retry_after, retry_after_max), 10, ports_.prng);
  }
  if (is_from_the_future(error)) return std::chrono::seconds(1);
  if (error.kind == ApiErrorKind::forbidden) return jittered(forbidden_wait, 10, ports_.prng);
  return backoff_.next_full_jitter(jitter_);
}

}  // namespace aspen::kube
