#include "node/observability/trace_exporter.h"

#include <curl/curl.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "node/base/bytes.h"
#include "node/base/text.h"
#include "node/observability/keys.h"
#include "node/port/sleep.h"
#include "node/port/thread_name.h"

namespace aspen::observability {
namespace {

constexpr std::size_t traces_queued_max = 4096;
constexpr std::size_t traces_per_export = 1024;  // well below a collector's limit of 4 MiB
constexpr Duration export_interval = std::chrono::seconds(1);
constexpr Duration last_export_time = std::chrono::milliseconds(500);
constexpr long export_timeout_ms = 10'000;

struct ExportCall {
  const std::stop_token& stop;
  std::chrono::steady_clock::time_point began = std::chrono::steady_clock::now();
  std::string status{};
  std::string message{};
};

// libcurl passes trailers as headers.
std::size_t read_trailer(char* line, std::size_t, std::size_t length, void* argument) {
  auto& call = *static_cast<ExportCall*>(argument);
  const std::string_view header(line, length);
  const std::string_view value = trimmed(header.substr(header.find(':') + 1));
  if (header.starts_with("grpc-status:")) call.status = value;
  if (header.starts_with("grpc-message:")) call.message = percent_decoded(value);
  return length;
}

std::size_t skip_body(char*, std::size_t, std::size_t length, void*) {
  return length;
}

int abort_if_stopping(void* argument, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  const auto& call = *static_cast<const ExportCall*>(argument);
  const bool late = std::chrono::steady_clock::now() - call.began > last_export_time;
  return call.stop.stop_requested() && late ? 1 : 0;
}

// Returns why it failed. Each call has its own connection: libcurl 7.88 cannot reuse one with
// HTTP/2 prior knowledge.
std::optional<std::string> call_export(const std::string& base, std::string_view message,
                                       const std::stop_token& stop) {
  std::string body = Writer().u32(static_cast<std::uint32_t>(message.size())).u8(0).take();
  std::ranges::reverse(body);  // uncompressed, and the length in big-endian order
  body.append(message);
  const std::unique_ptr<CURL, void (*)(CURL*)> handle(::curl_easy_init(), ::curl_easy_cleanup);
  const std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers(
      ::curl_slist_append(::curl_slist_append(nullptr, "content-type: application/grpc"),
                          "te: trailers"),
      ::curl_slist_free_all);
  CURL* const curl = handle.get();
  if (curl == nullptr) return "cannot initialize libcurl";
  ExportCall call{stop};
  const std::string url = base + "/opentelemetry.proto.collector.trace.v1.TraceService/Export";
  ::curl_easy_setopt(curl, CURLOPT_URL, url.c_str());
  ::curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE});
  ::curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
  ::curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  ::curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, export_timeout_ms);
  ::curl_easy_setopt(curl, CURLOPT_USERAGENT, "aspen-node");
  ::curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  ::curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body.data());
  ::curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE, static_cast<long>(body.size()));
  ::curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, skip_body);
  ::curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, read_trailer);
  ::curl_easy_setopt(curl, CURLOPT_HEADERDATA, &call);
  ::curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  ::curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, abort_if_stopping);
  ::curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &call);
  const CURLcode result = ::curl_easy_perform(curl);
  if (call.status == "0") return std::nullopt;
  if (!call.status.empty()) return readable("gRPC status " + call.status + ": " + call.message);
  return result != CURLE_OK ? ::curl_easy_strerror(result) : "the response is not gRPC";
}

}  // namespace

TraceExporter::TraceExporter(Options options, Telemetry& telemetry, LogSink& log)
    : options_(std::move(options)),
      log_(log),
      exported_(telemetry.counter({"aspen_traces_exported_total",
                                   "Traced requests whose spans the collector has accepted."})),
      dropped_(
          telemetry.counter({"aspen_traces_dropped_total",
                             "Traced requests dropped because the collector was slow or failed."})),
      span_ids_(options_.seed),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

void TraceExporter::add(TracedRequest&& request) {
  const std::lock_guard lock(mutex_);
  if (queue_.size() >= traces_queued_max) return dropped_.add(1);
  queue_.push_back(std::move(request));
}

void TraceExporter::run(const std::stop_token& stop) {
  name_this_thread("traces");
  for (bool running = true; running;) {
    running = sleep_unless_stopped(stop, export_interval);
    std::unique_lock lock(mutex_);
    const std::vector<TracedRequest> requests = std::exchange(queue_, {});
    lock.unlock();
    send(requests, stop);
  }
}

void TraceExporter::send(std::span<const TracedRequest> requests, const std::stop_token& stop) {
  while (!requests.empty()) {
    const auto batch = requests.first(std::min(requests.size(), traces_per_export));
    const std::optional<std::string> failure =
        call_export(options_.url, encode_spans(options_.resource, batch, span_ids_), stop);
    if (failure) {
      dropped_.add(static_cast<double>(requests.size()));
      return log_.warn("tracing",
                       "cannot export spans: check that the endpoint serves OTLP over gRPC",
                       {{"endpoint", options_.url}, {"error", *failure}});
    }
    exported_.add(static_cast<double>(batch.size()));
    requests = requests.subspan(batch.size());
  }
}

}  // namespace aspen::observability
