#include "node/kv/footprint.h"

#include <type_traits>
#include <variant>

#include "node/kv/command.h"

namespace aspen::kv {
namespace {

using auth::Footprint;

void add_keys(const RangeRequest& request, Footprint& out) {
  out.reads.push_back({request.key, request.range_end});
  if (request.revision > 0) out.past_reads.emplace_back(out.reads.back(), request.revision);
}

void add_keys(const PutRequest& request, Footprint& out) {
  out.writes.push_back({request.key, {}});
  if (request.prev_kv) out.reads.push_back({request.key, {}});
  if (request.lease != 0) out.lease_writes.push_back(request.lease);
}

void add_keys(const DeleteRangeRequest& request, Footprint& out) {
  out.writes.push_back({request.key, request.range_end});
  if (request.prev_kv) out.reads.push_back({request.key, request.range_end});
}

void add_keys(const EraseRequest& request, Footprint& out) {
  out.writes.push_back({request.key, request.range_end});
}

void add_keys(const LeaseRevokeRequest& request, Footprint& out) {
  out.lease_writes.push_back(request.id);
}

void add_keys(const LeaseRenewRequest& request, Footprint& out) {
  out.lease_writes = request.ids;
}

template <class R, class... Types>
concept OneOf = (std::is_same_v<R, Types> || ...);

template <OneOf<CompactRequest, AlarmRequest, AuthRequest, LeaseClockRequest, FenceRequest,
                RoleRequest, ReplayRequest, ReplayEraseRequest>
              R>
void add_keys(const R&, Footprint& out) {
  out.admin = true;
}

// These touch no keys.
template <OneOf<std::monostate, LeaseGrantRequest> R>
void add_keys(const R&, Footprint&) {}

void add_keys(const TxnRequest& request, Footprint& out) {
  for (const Compare& compare : request.compare) {
    out.reads.push_back({compare.key, compare.range_end});
  }
  for (const auto* branch : {&request.success, &request.failure}) {
    for (const RequestOp& operation : *branch) {
      std::visit([&out](const auto& nested) { add_keys(nested, out); }, operation.request);
    }
  }
}

void add_keys(const FencedTxnRequest& request, Footprint& out) {
  add_keys(request.txn, out);
  out.admin = true;
}

}  // namespace

Footprint footprint_of(const Request& request) {
  Footprint footprint;
  std::visit([&footprint](const auto& command) { add_keys(command, footprint); }, request);
  footprint.frees_space = traits_of(request).frees_space;
  return footprint;
}

Footprint footprint_of(const RangeRequest& request) {
  Footprint footprint;
  add_keys(request, footprint);
  return footprint;
}

Footprint footprint_of(const TxnRequest& request) {
  Footprint footprint;
  add_keys(request, footprint);
  return footprint;
}

}  // namespace aspen::kv
