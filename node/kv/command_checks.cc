#include "node/kv/command_checks.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>

#include "node/auth/fences.h"
#include "node/base/limits.h"
#include "node/kv/errors.h"
#include "node/kv/floor.h"
#include "node/kv/replication.h"
#include "node/kv/replication_batch.h"
#include "node/kv/validate.h"

namespace aspen::kv {
namespace {

// Looks at both branches and at nested transactions. Depth: limits::txn_depth_max.
template <class R>
bool any_operation(const TxnRequest& request, bool (*matches)(const R&)) {
  const auto found = [matches](const RequestOp& operation) {
    if (const auto* one = std::get_if<R>(&operation.request)) return matches(*one);
    const auto* nested = std::get_if<TxnRequest>(&operation.request);
    return nested != nullptr && any_operation(*nested, matches);
  };
  return std::ranges::any_of(request.success, found) || std::ranges::any_of(request.failure, found);
}

Result<void> validate_fenced_prefix(const std::string& prefix, std::uint64_t token) {
  if (prefix.empty() && !auth::is_import_token(token)) return tl::unexpected(errors::empty_key);
  if (prefix.size() > limits::permission_key_bytes_max)
    return tl::unexpected(errors::prefix_too_long);
  return {};
}

}  // namespace

Result<void> validate_fenced_txn(const FencedTxnRequest& request) {
  return validate_fenced_prefix(request.prefix, request.token).and_then([&request] {
    return validate(request.txn);
  });
}

Result<void> validate_fence(const FenceRequest& request) {
  const auth::Fence& fence = request.fence;
  const bool known = fence.state <= auth::Fence::State::moved;
  const bool held = fence.token != 0 || fence.state == auth::Fence::State::none;
  const auto [low, high] = std::minmax(request.revision_min, fence.return_revision);
  const bool completes = fence.state == auth::Fence::State::restoring && fence.frozen_at > 0;
  const bool returns = (fence.return_revision == 0 && (fence.frozen_at == 0 || completes)) ||
                       fence.state == auth::Fence::State::moved;
  if (!known || !held || !returns || low < 0 || high > raised_revision_max)
    return tl::unexpected(errors::invalid_fence);
  const bool imports = fence.state <= auth::Fence::State::restoring && !completes;
  if (fence.prefix.empty() && !imports) return tl::unexpected(errors::empty_key);
  return validate_fenced_prefix(fence.prefix, fence.token);
}

bool claims_new_cluster(const FenceRequest& request) {
  return request.fence.prefix.empty() && auth::is_import(request.fence) && request.require_empty;
}

Result<void> validate_role_change(const RoleRequest& request) {
  using enum RoleRequest::Action;
  const bool bumps = request.revision_bump > 0 && request.revision_bump <= failover_bump_max;
  const bool valid = request.action <= fail_over && request.source.size() <= source_bytes_max &&
                     request.unix_ms >= 0 && (request.action != fail_over || bumps) &&
                     (request.action > demote || request.nonce != 0);
  return valid ? Result<void>() : tl::unexpected(errors::invalid_role_change);
}

Result<void> validate_replay(const ReplayRequest& request) {
  const bool valid =
      request.part < replay_parts_max && request.data.size() <= replay_part_bytes_max;
  return valid ? Result<void>() : tl::unexpected(errors::invalid_batch);
}

Result<void> validate_lease_grant(const LeaseGrantRequest& request) {
  if (request.ttl_s > limits::lease_seconds_max) return tl::unexpected(errors::lease_too_long);
  return {};
}

Result<void> validate_erase(const EraseRequest& request) {
  if (request.key.empty()) return tl::unexpected(errors::empty_key);
  return {};
}

Result<void> validate_alarm(const AlarmRequest& request) {
  if (!is_known(request.alarm.kind)) return tl::unexpected(errors::unknown_alarm);
  return {};
}

// Whatever a put could write, a restore can write back.
std::size_t fenced_txn_bytes(const FencedTxnRequest& request) {
  const TxnRequest& txn = request.txn;
  const bool single = txn.success.size() == 1 && txn.compare.empty() && txn.failure.empty();
  const auto* put = single ? std::get_if<PutRequest>(&txn.success.front().request) : nullptr;
  return put != nullptr ? etcd_size_bytes(*put) : etcd_size_bytes(txn);
}

// A list at any depth is longer than the first formats allow. Depth: limits::txn_depth_max.
bool is_wide(const TxnRequest& request) {
  const std::size_t longest =
      std::max({request.compare.size(), request.success.size(), request.failure.size()});
  return longest > limits::txn_operations_max || any_operation(request, is_wide);
}

// Before format 9, a member refuses such a change when it applies it, and would diverge.
bool has_long_name(const Request& request) {
  const auto* one = std::get_if<AuthRequest>(&request);
  return one != nullptr &&
         std::max(one->change.user.size(), one->change.role.size()) > limits::auth_name_bytes_max;
}

bool txn_has_no_put(const TxnRequest& request) {
  return !any_operation<PutRequest>(request, [](const PutRequest&) { return true; });
}

bool range_reads_history(const RangeRequest& request) {
  return request.revision > 0;
}

bool txn_reads_history(const TxnRequest& request) {
  return any_operation(request, range_reads_history);
}

}  // namespace aspen::kv
