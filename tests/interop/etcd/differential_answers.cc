#include "tests/interop/etcd/differential_answers.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

namespace aspen::interop {
namespace {

constexpr std::size_t text_bytes_max = 3000;
constexpr std::size_t same_bytes_shown = 200;
constexpr std::size_t different_bytes_shown = 600;
constexpr std::int64_t lease_seconds_apart_max = 3600;

using etcdserverpb::RangeRequest;

// The response of each request, and its method.
template <class Request>
struct Method;
#define ASPEN_METHOD(service, method, request, response)                     \
  template <>                                                                \
  struct Method<etcdserverpb::request> {                                     \
    using Response = etcdserverpb::response;                                 \
    static constexpr const char* path = "/etcdserverpb." service "/" method; \
  }
ASPEN_METHOD("KV", "Range", RangeRequest, RangeResponse);
ASPEN_METHOD("KV", "Put", PutRequest, PutResponse);
ASPEN_METHOD("KV", "DeleteRange", DeleteRangeRequest, DeleteRangeResponse);
ASPEN_METHOD("KV", "Txn", TxnRequest, TxnResponse);
ASPEN_METHOD("KV", "Compact", CompactionRequest, CompactionResponse);
ASPEN_METHOD("Lease", "LeaseGrant", LeaseGrantRequest, LeaseGrantResponse);
ASPEN_METHOD("Lease", "LeaseRevoke", LeaseRevokeRequest, LeaseRevokeResponse);
ASPEN_METHOD("Lease", "LeaseTimeToLive", LeaseTimeToLiveRequest, LeaseTimeToLiveResponse);
ASPEN_METHOD("Lease", "LeaseLeases", LeaseLeasesRequest, LeaseLeasesResponse);
ASPEN_METHOD("Maintenance", "Alarm", AlarmRequest, AlarmResponse);
#undef ASPEN_METHOD

// What a range is sorted by, so that the same rank means: in any order.
std::string rank(const RangeRequest& request, const mvccpb::KeyValue& pair) {
  const auto target = request.sort_target();
  if (target == RangeRequest::VERSION) return std::to_string(pair.version());
  if (target == RangeRequest::CREATE) return std::to_string(pair.create_revision());
  if (target == RangeRequest::MOD) return std::to_string(pair.mod_revision());
  // If only the keys are asked for, values are empty, and all pairs equal.
  return target == RangeRequest::VALUE ? pair.value() : pair.key();
}

void normalise(const RangeRequest& request, etcdserverpb::RangeResponse& response) {
  auto& pairs = *response.mutable_kvs();
  if (request.keys_only()) {
    for (auto& pair : pairs) pair.clear_lease();
  }
  if (request.sort_target() == RangeRequest::KEY) return;
  for (auto begin = pairs.begin(); begin != pairs.end();) {
    const std::string run = rank(request, *begin);
    const auto end = std::find_if(begin, pairs.end(),
                                  [&](const auto& pair) { return rank(request, pair) != run; });
    std::sort(begin, end, [](const auto& a, const auto& b) { return a.key() < b.key(); });
    if (end == pairs.end() && response.more()) {
      std::for_each(begin, end, [](auto& pair) { pair.Clear(); });
    }
    begin = end;
  }
}

void normalise(const etcdserverpb::TxnRequest& request, etcdserverpb::TxnResponse& response) {
  const auto& branch = response.succeeded() ? request.success() : request.failure();
  for (int i = 0; i < std::min(branch.size(), response.responses_size()); ++i) {
    auto& answer = *response.mutable_responses(i);
    if (branch[i].has_request_range() && answer.has_response_range()) {
      normalise(branch[i].request_range(), *answer.mutable_response_range());
    }
    if (branch[i].has_request_txn() && answer.has_response_txn()) {
      normalise(branch[i].request_txn(), *answer.mutable_response_txn());
    }
  }
}

void normalise(const etcdserverpb::LeaseLeasesRequest&,
               etcdserverpb::LeaseLeasesResponse& response) {
  std::sort(response.mutable_leases()->begin(), response.mutable_leases()->end(),
            [](const auto& a, const auto& b) { return a.id() < b.id(); });
}

void normalise(const etcdserverpb::LeaseTimeToLiveRequest&,
               etcdserverpb::LeaseTimeToLiveResponse& response) {
  std::sort(response.mutable_keys()->begin(), response.mutable_keys()->end());
  const std::int64_t passed = response.grantedttl() - response.ttl();
  if (passed >= 0 && passed <= lease_seconds_apart_max) response.set_ttl(response.grantedttl());
}

template <class Request, class Response>
void normalise(const Request&, Response&) {}

std::string refusal(const grpc::Status& status) {
  return fmt::format("error {}: {}", static_cast<int>(status.error_code()), status.error_message());
}

// Both texts from a little before the place where they differ.
std::string difference_of(std::string_view etcd, std::string_view aspen) {
  const auto [at, other] = std::mismatch(etcd.begin(), etcd.end(), aspen.begin(), aspen.end());
  const auto same = static_cast<std::size_t>(at - etcd.begin());
  const std::size_t from = same < same_bytes_shown ? 0 : same - same_bytes_shown;
  return fmt::format("  etcd:  {}{}\n  Aspen: {}{}\n", from > 0 ? "..." : "",
                     etcd.substr(from, different_bytes_shown), from > 0 ? "..." : "",
                     aspen.substr(from, different_bytes_shown));
}

template <class Request>
Compared compare_as(const Request& request, const Answer& etcd, const Answer& aspen) {
  typename Method<Request>::Response of_etcd;
  typename Method<Request>::Response of_aspen;
  Compared compared;
  for (const auto& [answer, response] :
       {std::pair(&etcd, &of_etcd), std::pair(&aspen, &of_aspen)}) {
    if (!answer->status.ok()) continue;
    decode(answer->body, *response);
    if (response->has_header()) drop_identity(*response->mutable_header());
    normalise(request, *response);
  }
  compared.revision = of_etcd.header().revision();
  const bool same = etcd.status.error_code() == aspen.status.error_code() &&
                    etcd.status.error_message() == aspen.status.error_message() &&
                    of_etcd.SerializeAsString() == of_aspen.SerializeAsString();
  if (same) return compared;
  const std::string first = etcd.status.ok() ? of_etcd.ShortDebugString() : refusal(etcd.status);
  const std::string second =
      aspen.status.ok() ? of_aspen.ShortDebugString() : refusal(aspen.status);
  compared.difference = difference_of(first, second);
  return compared;
}

}  // namespace

void drop_identity(etcdserverpb::ResponseHeader& header) {
  header.clear_cluster_id();
  header.clear_member_id();
  header.clear_raft_term();
}

const char* path_of(const Request& request) {
  return std::visit(
      [](const auto& message) { return Method<std::decay_t<decltype(message)>>::path; }, request);
}

grpc::ByteBuffer encoded(const Request& request) {
  return std::visit([](const auto& message) { return interop::encoded(message); }, request);
}

std::string text_of(const google::protobuf::Message& message) {
  std::string text = message.ShortDebugString();
  if (text.size() > text_bytes_max) {
    text = fmt::format("{}... ({} characters)", text.substr(0, text_bytes_max), text.size());
  }
  return text;
}

std::string text_of(const Request& request) {
  return std::visit(
      [](const auto& message) {
        return fmt::format("{} {{{}}}", message.GetTypeName(), text_of(message));
      },
      request);
}

Compared compare(const Request& request, const Answer& etcd, const Answer& aspen) {
  return std::visit([&](const auto& message) { return compare_as(message, etcd, aspen); }, request);
}

}  // namespace aspen::interop
