#include "node/observability/otlp.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "node/base/bytes.h"
#include "node/base/protobuf.h"
#include "node/observability/keys.h"
#include "node/observability/stages.h"

namespace aspen::observability {
namespace {

enum SpanField : std::uint32_t {
  span_trace_id = 1,
  span_id = 2,
  span_parent_id = 4,
  span_name = 5,
  span_kind = 6,
  span_start = 7,
  span_end = 8,
  span_attributes = 9,
  span_status = 15,
};
enum SpanKind : std::uint64_t { kind_internal = 1, kind_server = 2 };

std::string big_endian(std::uint64_t number) {
  std::string bytes = Writer().u64(number).take();
  std::ranges::reverse(bytes);
  return bytes;
}

// KeyValue{key = 1, value = 2}, with AnyValue{string_value = 1, int_value = 3}.
std::string attribute(std::string_view key, std::string_view text) {
  return ProtoWriter().bytes(1, key).bytes(2, ProtoWriter().bytes(1, readable(text)).view()).take();
}
std::string attribute(std::string_view key, std::uint64_t number) {
  return ProtoWriter().bytes(1, key).bytes(2, ProtoWriter().varint(3, number).view()).take();
}

struct SpanHead {
  TraceParent parent;
  std::uint64_t id = 0;
  std::string_view name;
  SpanKind kind = kind_internal;
  std::uint64_t start_nanos = 0;
  std::uint64_t nanos = 0;
};

std::string encode_head(const SpanHead& head) {
  ProtoWriter span;
  span.bytes(span_trace_id, big_endian(head.parent.trace[0]) + big_endian(head.parent.trace[1]));
  span.bytes(span_id, big_endian(head.id));
  if (head.parent.span != 0) span.bytes(span_parent_id, big_endian(head.parent.span));
  span.bytes(span_name, head.name).varint(span_kind, head.kind);
  constexpr std::uint32_t fixed64 = 1;  // the wire type
  Writer times;
  times.varint(span_start << 3U | fixed64).u64(head.start_nanos);
  times.varint(span_end << 3U | fixed64).u64(head.start_nanos + head.nanos);
  return span.take().append(times.view());
}

// The names are OpenTelemetry's semantic conventions for gRPC servers.
std::string encode_details(const v1::RequestSummary& request) {
  const std::string_view operation = request.operation();
  const std::size_t slash = operation.find('/');
  ProtoWriter span;
  for (const auto& [key, text] : {std::pair<const char*, std::string_view>("rpc.system", "grpc"),
                                  {"rpc.service", operation.substr(0, slash)},
                                  {"rpc.method", operation.substr(slash + 1)},
                                  {"client.address", request.address()},
                                  {"enduser.id", request.principal()},
                                  {"aspen.key", request.key()},
                                  {"aspen.range_end", request.range_end()}}) {
    if (!text.empty()) span.bytes(span_attributes, attribute(key, text));
  }
  span.bytes(span_attributes,
             attribute("rpc.grpc.status_code", std::uint64_t{request.status_code()}));
  span.bytes(span_attributes, attribute("aspen.request_bytes", request.request_bytes()));
  span.bytes(span_attributes, attribute("aspen.response_bytes", request.response_bytes()));
  // UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE and DATA_LOSS.
  const std::uint32_t code = request.status_code();
  if (code == 2 || code == 4 || (code >= 12 && code <= 15)) {
    constexpr std::uint64_t status_error = 2;
    span.bytes(span_status,
               ProtoWriter().bytes(2, request.status()).varint(3, status_error).view());
  }
  return span.take();
}

}  // namespace

std::string encode_spans(const TraceResource& resource, std::span<const TracedRequest> requests,
                         Prng& span_ids) {
  const auto new_id = [&span_ids] { return span_ids.next() | 1U; };
  ProtoWriter scope;  // ScopeSpans{scope = 1, spans = 2}
  scope.bytes(1, ProtoWriter().bytes(1, "aspen").bytes(2, resource.version).view());
  for (const auto& [parent, request] : requests) {
    auto start = static_cast<std::uint64_t>(request.start_unix_nanos());
    const SpanHead server{parent,      new_id(), request.operation(),
                          kind_server, start,    request.nanos()};
    scope.bytes(2, encode_head(server) + encode_details(request));
    const StageTimes times = times_of(request.stages());
    for (std::size_t i = 0; i < request_stages; ++i) {
      const auto nanos = static_cast<std::uint64_t>(times[i].count());
      if (nanos == 0) continue;
      scope.bytes(
          2,
          encode_head(
              {{parent.trace, server.id}, new_id(), stage_names[i], kind_internal, start, nanos}));
      start += nanos;
    }
  }
  ProtoWriter attributes;
  attributes.bytes(1, attribute("service.name", resource.service_name));
  attributes.bytes(1, attribute("service.instance.id", resource.instance_id));
  attributes.bytes(1, attribute("service.version", resource.version));
  // ResourceSpans{resource = 1, scope_spans = 2}
  const std::string spans = ProtoWriter().bytes(1, attributes.view()).bytes(2, scope.view()).take();
  return ProtoWriter().bytes(1, spans).take();
}

}  // namespace aspen::observability
