#include "operator/kube/event_recorder.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/ids.h"
#include "node/base/limits.h"
#include "node/base/text.h"
#include "operator/kube/fields.h"
#include "operator/kube/timestamps.h"

namespace aspen::kube {
namespace {

constexpr const char* controller_name = "aspen.io/operator";
constexpr Duration write_interval = std::chrono::seconds(1);
constexpr Duration series_refresh = std::chrono::minutes(30);
constexpr Duration series_quiet = std::chrono::minutes(6);
constexpr TokenBucket::Rate burst_rate{1.0 / 10, 100};
constexpr std::size_t field_bytes_max = 128;
// A name of an object may have 253, of which a point and sixteen digits are ours.
constexpr std::size_t name_bytes_max = 236;

template <class Map, class Used>
void evict_oldest(Map& map, Used used) {
  if (map.size() < limits::event_series_max) return;
  map.erase(
      std::ranges::min_element(map, {}, [&used](const auto& entry) { return used(entry.second); }));
}

}  // namespace

ObjectReference ObjectReference::of(const Json& object) {
  return {text_field(object, {"apiVersion"}), text_field(object, {"kind"}), namespaced_name(object),
          uid_of(object), version_of(object)};
}

EventRecorder::EventRecorder(const Ports& ports, std::string instance)
    : ports_(ports),
      instance_(truncated(instance, field_bytes_max)),
      written_(ports.telemetry.counter(
          {"aspen_operator_events_written_total", "Kubernetes Events created or updated."})),
      dropped_(ports.telemetry.counter(
          {"aspen_operator_events_dropped_total",
           "Kubernetes Events dropped by the rate limit or rejected by the API server."})) {
  ASPEN_ASSERT(!instance_.empty());
  ports_.prng = ports.prng.split("event_recorder");
}

void EventRecorder::record(Event event) {
  ASPEN_ASSERT(!event.reason.empty() && event.reason.size() <= field_bytes_max);
  ASPEN_ASSERT(!event.action.empty() && event.action.size() <= field_bytes_max);
  event.note = truncated(event.note, limits::event_note_bytes_max);
  const std::lock_guard lock(mutex_);
  if (queue_.size() >= limits::events_queued_max) {
    dropped_.add(1);
    return;
  }
  const NamespacedName& about = event.regarding.name;
  const NamespacedName name{
      about.space.empty() ? "default" : about.space,
      truncated(about.name, name_bytes_max) + "." + to_hex(ports_.prng.next())};
  queue_.push_back({std::move(event), ports_.clock.wall(), ports_.clock.now(), name, false});
}

void EventRecorder::run(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    flush(stop);
    ports_.sleeper.sleep(write_interval, stop);
  }
}

EventRecorder::Identity EventRecorder::identity_of(const Event& event) {
  const ObjectReference& about = event.regarding;
  return {event.type, about.uid + "/" + about.kind + "/" + to_string(about.name), event.reason,
          event.action, event.note};
}

bool EventRecorder::flush(const std::stop_token& stop) {
  std::deque<Occurrence> queued;
  {
    const std::lock_guard lock(mutex_);
    queued.swap(queue_);
  }
  while (!queued.empty()) {
    const Outcome outcome = take(queued.front(), stop);
    if (outcome == Outcome::unreachable) {
      const std::lock_guard lock(mutex_);
      // What came meanwhile is newer; what is too much of it is not written.
      while (!queue_.empty() && queue_.size() + queued.size() > limits::events_queued_max) {
        queue_.pop_back();
        dropped_.add(1);
      }
      queue_.insert(queue_.begin(), std::make_move_iterator(queued.begin()),
                    std::make_move_iterator(queued.end()));
      return false;
    }
    (outcome == Outcome::written ? written_ : dropped_).add(1);
    queued.pop_front();
  }
  return refresh(stop);
}

EventRecorder::Outcome EventRecorder::take(Occurrence& occurrence, const std::stop_token& stop) {
  const auto known = series_.find(identity_of(occurrence.event));
  if (known == series_.end() || occurrence.seen - known->second.seen >= series_quiet) {
    return create(occurrence, stop);
  }
  Series& series = known->second;
  Series next = series;
  ++next.count;
  next.last = occurrence.at;
  next.seen = occurrence.seen;
  if (next.count > 2) {
    series = next;
    return Outcome::written;
  }
  const Outcome outcome = write_series(next, stop);
  if (outcome == Outcome::written) {
    series = next;
  } else if (outcome == Outcome::dropped) {
    // Events live for an hour on the server: the next one begins anew.
    series_.erase(known);
  }
  return outcome;
}

bool EventRecorder::within_burst(const std::string& uid, Instant now) {
  auto found = bursts_.find(uid);
  if (found == bursts_.end()) {
    evict_oldest(bursts_, [](const auto& burst) { return burst.second; });
    found = bursts_.emplace(uid, std::pair(TokenBucket(burst_rate), now)).first;
  }
  found->second.second = now;
  return found->second.first.try_take(now);
}

EventRecorder::Outcome EventRecorder::create(Occurrence& occurrence, const std::stop_token& stop) {
  const Instant now = ports_.clock.now();
  const Event& event = occurrence.event;
  const char* const kind = event.type == EventType::normal ? "/normal" : "/warning";
  if (!occurrence.admitted && !within_burst(event.regarding.uid + kind, now)) {
    ports_.log.info("events", "dropped an event: too many events for this object",
                    {{"object", to_string(event.regarding.name)},
                     {"reason", event.reason},
                     {"note", event.note}});
    return Outcome::dropped;
  }
  occurrence.admitted = true;
  const auto created = ports_.api.create(resources::events, object_of(occurrence), stop);
  // The name is random: what exists already is the same event, whose answer was lost.
  if (!created && created.error().kind != ApiErrorKind::already_exists) {
    return outcome_of(created.error());
  }
  const Identity identity = identity_of(occurrence.event);
  series_.erase(identity);
  evict_oldest(series_, [](const Series& series) { return series.seen; });
  series_[identity] = Series{occurrence.name, 1, 1, occurrence.at, occurrence.seen, now};
  return Outcome::written;
}

EventRecorder::Outcome EventRecorder::write_series(Series& series, const std::stop_token& stop) {
  ASPEN_ASSERT(series.count >= 2);
  Patch patch;
  patch.body = {
      {"series", {{"count", series.count}, {"lastObservedTime", format_micros(series.last)}}}};
  const auto patched = ports_.api.patch(resources::events, series.name, patch, stop);
  if (!patched) return outcome_of(patched.error());
  series.written = series.count;
  series.written_at = ports_.clock.now();
  return Outcome::written;
}

EventRecorder::Outcome EventRecorder::outcome_of(const ApiError& error) {
  switch (error.kind) {
    case ApiErrorKind::unavailable:
    case ApiErrorKind::throttled:
    case ApiErrorKind::unknown_outcome:
    case ApiErrorKind::unauthenticated:
    case ApiErrorKind::cancelled:
      return Outcome::unreachable;
    case ApiErrorKind::not_found:
    case ApiErrorKind::already_exists:
    case ApiErrorKind::conflict:
    case ApiErrorKind::gone:
    case ApiErrorKind::forbidden:
    case ApiErrorKind::over_budget:
    case ApiErrorKind::invalid:
    case ApiErrorKind::unexpected:
      break;
  }
  ports_.log.warn("events", "the API server rejected an event", {{"error", to_string(error)}});
  return Outcome::dropped;
}

bool EventRecorder::refresh(const std::stop_token& stop) {
  const Instant now = ports_.clock.now();
  for (auto at = series_.begin(); at != series_.end();) {
    Series& series = at->second;
    const bool quiet = now - series.seen >= series_quiet;
    const bool due = quiet || now - series.written_at >= series_refresh;
    const bool behind = series.count > series.written;
    const Outcome outcome = due && behind ? write_series(series, stop) : Outcome::written;
    if (outcome == Outcome::unreachable) return false;
    if (due && behind) (outcome == Outcome::written ? written_ : dropped_).add(1);
    at = quiet || outcome == Outcome::dropped ? series_.erase(at) : std::next(at);
  }
  return true;
}

Json EventRecorder::object_of(const Occurrence& occurrence) const {
  const Event& event = occurrence.event;
  const ObjectReference& about = event.regarding;
  Json regarding = {{"apiVersion", about.api_version},
                    {"kind", about.kind},
                    {"name", about.name.name},
                    {"uid", about.uid},
                    {"resourceVersion", about.resource_version}};
  if (!about.name.space.empty()) regarding["namespace"] = about.name.space;
  return {{"apiVersion", api_version(resources::events)},
          {"kind", resources::events.kind},
          {"metadata", {{"name", occurrence.name.name}, {"namespace", occurrence.name.space}}},
          {"eventTime", format_micros(occurrence.at)},
          {"reportingController", controller_name},
          {"reportingInstance", instance_},
          {"type", event.type == EventType::normal ? "Normal" : "Warning"},
          {"reason", event.reason},
          {"action", event.action},
          {"note", event.note},
          {"regarding", std::move(regarding)}};
}

}  // namespace aspen::kube
