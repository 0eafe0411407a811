// OTLP's ExportTraceServiceRequest (opentelemetry/proto/collector/trace/v1), for the few fields
// that a member uses. Pure.
#pragma once

#include <span>
#include <string>

#include "aspen/v1/diagnostics.pb.h"
#include "node/base/prng.h"
#include "node/observability/trace_context.h"

namespace aspen::observability {

struct TraceResource {
  std::string service_name;
  std::string instance_id;
  std::string version;
};

struct TracedRequest {
  TraceParent parent;  // span 0: the request starts the trace
  v1::RequestSummary request;
};

// A server span for each request, with a child for each stage that took time. A request may enter a
// stage several times: the children have the sums, one after the other.
[[nodiscard]] std::string encode_spans(const TraceResource& resource,
                                       std::span<const TracedRequest> requests, Prng& span_ids);

}  // namespace aspen::observability
