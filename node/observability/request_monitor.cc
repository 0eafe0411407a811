#include "node/observability/request_monitor.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "node/base/protobuf.h"
#include "node/observability/keys.h"
#include "node/observability/stages.h"

namespace aspen::observability {
namespace {

constexpr Duration sampling_period = std::chrono::milliseconds(100);
constexpr Duration sample_interval = std::chrono::milliseconds(1);
constexpr std::size_t always_sampled_bytes = 256 * 1024;
constexpr std::size_t principal_bytes_max = 64;
constexpr std::size_t lagging_streams_max = 256;
// A stream that lags is reported at least once a second.
constexpr Duration lag_expiry = std::chrono::milliseconds(2500);

std::uint64_t whole_seconds(Duration time) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(time / std::chrono::seconds(1), 0));
}

// Without the port, so that a client that reconnects stays the same.
std::string client_of(const Requester& requester) {
  std::string host(requester.address.substr(0, requester.address.rfind(':')));
  if (requester.principal.empty()) return host;
  return truncated(requester.principal, principal_bytes_max) + "@" + host;
}

// Event{kv = 2}, KeyValue{key = 1}.
std::string_view key_of_event(std::string_view event) {
  for (const std::uint32_t tag : {2U, 1U}) {
    const std::optional<ProtoFields> fields = ProtoFields::parse(event);
    event = fields ? fields->text(tag) : "";
  }
  return event;
}

}  // namespace

RequestMonitor::RequestMonitor(Options options, const Ports& ports, const std::string& version)
    : options_(std::move(options)),
      ports_(ports),
      slow_requests_(
          ports.telemetry.counter({"aspen_slow_requests_total",
                                   "Requests that exceeded a threshold of the slow request log."})),
      slow_log_(ports.log),
      period_start_ns_(ports.clock.now().ns),
      compacted_at_ns_(ports.clock.now().ns),
      activity_(ports.clock.now(), options_.prefix_depth) {
  for (std::size_t i = 0; i < request_stages; ++i) {
    stage_seconds_[i] =
        &ports.telemetry.counter({"aspen_request_stage_seconds_total",
                                  "Estimated time that key-value requests spent in each stage.",
                                  {{"stage", stage_names[i]}}});
  }
  if (options_.tracing_url.empty()) return;
  exporter_.emplace(TraceExporter::Options{options_.tracing_url,
                                           {options_.service_name, options_.instance_id, version},
                                           ports.entropy.u64()},
                    ports.telemetry, ports.log);
}

Prng& RequestMonitor::dice() {
  static thread_local Prng of_thread(ports_.entropy.u64());
  return of_thread;
}

std::uint64_t RequestMonitor::sample(Instant now) {
  std::int64_t start = period_start_ns_.load(std::memory_order_relaxed);
  const Duration elapsed(now.ns - start);
  if (elapsed >= sampling_period && period_start_ns_.compare_exchange_strong(start, now.ns)) {
    const auto samples = static_cast<std::uint64_t>(elapsed / sample_interval);
    one_in_ = std::max<std::uint64_t>(sampled_weight_.exchange(0) / samples, 1);
  }
  const std::uint64_t one_in = one_in_.load(std::memory_order_relaxed);
  if (one_in > 1 && dice().below(one_in) != 0) return 0;
  sampled_weight_ += one_in;
  return one_in;
}

bool RequestMonitor::is_slow(const FinishedRequest& request) const noexcept {
  const auto exceeds = [](Duration time, Duration limit) {
    return limit > Duration::zero() && time > limit;
  };
  const Duration executing = request.stages[static_cast<std::size_t>(RequestStage::apply)] +
                             request.stages[static_cast<std::size_t>(RequestStage::read)];
  return exceeds(request.end - request.start, options_.slow_request) ||
         (!request.keys.empty() && exceeds(executing, options_.slow_apply));
}

v1::RequestSummary RequestMonitor::summarize(const FinishedRequest& request) const {
  v1::RequestSummary out;
  out.set_start_unix_nanos(ports_.clock.wall().ns - (ports_.clock.now() - request.start).count());
  out.set_nanos(static_cast<std::uint64_t>((request.end - request.start).count()));
  out.set_operation(std::string(request.service).append("/").append(request.method));
  if (!request.keys.empty() && options_.shown_keys == ShownKeys::full) {
    out.set_key(request.keys.front().key);
    out.set_range_end(request.keys.front().range_end);
  } else if (!request.keys.empty() && options_.shown_keys == ShownKeys::prefix) {
    out.set_key(std::string(prefix_of(request.keys.front().key, options_.prefix_depth)));
  }
  out.set_request_bytes(request.request_bytes);
  out.set_response_bytes(request.response_bytes);
  out.set_status_code(request.status_code);
  out.set_status(request.status);
  out.set_principal(truncated(request.requester.principal, principal_bytes_max));
  out.set_address(readable(request.requester.address));
  add_times(request.stages, *out.mutable_stages());
  return out;
}

void RequestMonitor::on_finished(const FinishedRequest& request) {
  if (exporter_) trace(request);
  if (request.status_code == 0 && request.method == "Compact") compacted_at_ns_ = request.end.ns;
  const bool slow = is_slow(request);
  if (slow) {
    const v1::RequestSummary summary = summarize(request);
    slow_requests_.add(1);
    slow_log_.add(summary, request.end);
    const std::lock_guard lock(mutex_);
    activity_.advance(request.end);
    activity_.add_slow(summary);
  }
  if (request.keys.empty() || request.denied) return;
  const bool large = request.request_bytes + request.response_bytes >= always_sampled_bytes;
  if (const std::uint64_t weight = slow || large ? 1 : sample(request.end)) record(request, weight);
}

void RequestMonitor::record(const FinishedRequest& request, std::uint64_t weight) {
  StageTimes times = request.stages;
  for (std::size_t i = 0; i < request_stages; ++i) {
    times[i] *= static_cast<std::int64_t>(weight);
    stage_seconds_[i]->add(std::chrono::duration<double>(times[i]).count());
  }
  const std::string client = client_of(request.requester);
  const auto writes =
      static_cast<std::size_t>(std::ranges::count(request.keys, Access::write, &KeyAccess::access));
  const std::size_t read_bytes =
      request.response_bytes / std::max<std::size_t>(request.keys.size() - writes, 1);
  const std::lock_guard lock(mutex_);
  activity_.advance(request.end);
  activity_.add_stages(writes > 0 ? Access::write : request.keys.front().access, weight, times);
  for (const KeyAccess& each : request.keys) {
    const std::size_t bytes = each.access == Access::write ? each.bytes : read_bytes;
    activity_.add(each.access, each.key, client, {weight, weight * bytes});
  }
}

// As OpenTelemetry's ParentBased sampler: a caller's decision stands.
void RequestMonitor::trace(const FinishedRequest& request) {
  const bool sampled = request.parent ? request.parent->sampled
                                      : dice().below(sampling_rate_max) < options_.sampling_rate;
  if (!sampled) return;
  const TraceParent root{{dice().next(), dice().next() | 1U}};
  exporter_->add({request.parent.value_or(root), summarize(request)});
}

void RequestMonitor::on_events(const Requester& watcher, std::span<const Bytes> events) {
  std::size_t bytes = 0;
  for (const Bytes& piece : events) bytes += piece.size();
  const Instant now = ports_.clock.now();
  const std::uint64_t weight = sample(now);
  if (weight == 0) return;
  // A few events from a random position stand for all of the message.
  constexpr std::size_t events_max = 8;
  std::vector<std::string_view> chosen;
  std::size_t chosen_bytes = 0;
  const std::size_t first = events.size() > events_max ? dice().below(events.size()) : 0;
  for (std::size_t i = 0; i < std::min(events.size(), events_max); ++i) {
    const std::string_view piece = events[(first + i) % events.size()].view();
    std::string_view rest = piece;
    while (const auto event = chosen.size() < observed_keys_max ? take_field(rest) : std::nullopt) {
      chosen.push_back(event->text);
    }
    chosen_bytes += piece.size() - rest.size();
  }
  if (chosen_bytes == 0) return;
  const std::string client = client_of(watcher);
  const std::uint64_t count = (weight * bytes + dice().below(chosen_bytes)) / chosen_bytes;
  const std::lock_guard lock(mutex_);
  activity_.advance(now);
  for (const std::string_view event : chosen) {
    activity_.add(Access::watch, key_of_event(event), client, {count, count * event.size()});
  }
}

void RequestMonitor::on_lag(const Requester& watcher, const void* stream, const WatchLag& lag) {
  const Instant now = ports_.clock.now();
  const std::lock_guard lock(mutex_);
  std::erase_if(lags_, [now](const auto& each) { return now - each.second.seen > lag_expiry; });
  if (lags_.size() >= lagging_streams_max && !lags_.contains(stream)) return;
  Lag& known = lags_.try_emplace(stream, Lag{now, now, {}}).first->second;
  known.seen = now;
  v1::LaggingWatch& watch = known.watch;
  watch.set_principal(truncated(watcher.principal, principal_bytes_max));
  watch.set_address(readable(watcher.address));
  watch.set_key(std::string(lag.key.substr(0, observed_key_bytes_max)));
  watch.set_range_end(std::string(lag.range_end.substr(0, observed_key_bytes_max)));
  watch.set_lag_revisions(lag.revisions);
  watch.set_unread_bytes(lag.unread_bytes);
  watch.set_lag_seconds(whole_seconds(now - known.since));
  watch.set_stalled_seconds(whole_seconds(lag.stalled));
}

void RequestMonitor::on_incident(Incident kind, const Requester& requester) {
  ports_.incidents.record(kind, client_of(requester));
}

void RequestMonitor::on_held(Incident limit, const Requester& holder, std::int64_t change) {
  ports_.incidents.hold(limit, client_of(holder), change);
}

v1::ActivityResponse RequestMonitor::activity(Duration window) {
  const Instant now = ports_.clock.now();
  v1::ActivityResponse out;
  out.set_compaction_age_seconds(whole_seconds(now - Instant{compacted_at_ns_.load()}));
  const std::lock_guard lock(mutex_);
  activity_.advance(now);
  activity_.describe(window, out);
  for (const auto& [stream, lag] : lags_) {
    if (now - lag.seen <= lag_expiry) *out.add_lagging_watches() = lag.watch;
  }
  return out;
}

}  // namespace aspen::observability
