#include "node/api/pipeline/known_policy.h"

#include "node/api/pipeline/footprint.h"
#include "node/api/pipeline/operations.h"

namespace aspen::pipeline {
namespace {

template <class R>
bool submits_only(const Operation& operation) {
  return operation.requests == type_of(static_cast<const R*>(nullptr));
}

// The control socket and --root-common-name have their rights under any policy.
bool depends_on_policy(const RequestContext& context) {
  const Principal& principal = context.principal;
  if (principal.kind != Principal::Kind::client) return false;
  if (principal.caller != nullptr && principal.caller->trusted) return false;
  if (context.operation == nullptr || context.operation->service == watch_service) return true;
  return context.operation->access == Access::user || context.operation->access == Access::admin;
}

// The operator and monitoring need the status most when a member is cut off.
bool is_probe_with_credentials(const RequestRef& request, RequestContext& context) {
  if (!is_status_probe(context.operation)) return false;
  const bool certified = context.client != nullptr && context.client->certificate.has_value();
  return (certified || context.policy != nullptr) && admit(request, context).has_value();
}

// A renewal must not wait for this member's disk. It reads nothing here, and its caller is checked
// again at its position in the log. Only a refusal needs the current policy.
bool is_admitted_renewal(const RequestRef& request, RequestContext& context) {
  return context.operation != nullptr && submits_only<RenewLease>(*context.operation) &&
         admit(request, context).has_value();
}

}  // namespace

bool knows_policy(const Security& security, const Operation* called) {
  const auth::PolicyBoard& board = *security.policy;
  if (board.has_users()) return board.confirmed_at(security.clock->now());
  if (board.has_state()) return true;
  // A member without a state can be probed and initialized. Reads and writes wait for the state,
  // and the replica checks them by its policy. Nothing checks an admin's operations again.
  return called == nullptr || called->access != Access::admin || submits_only<InitRequest>(*called);
}

bool is_status_probe(const Operation* called) {
  return called != nullptr && called->access == Access::user && submits_only<GetStatus>(*called);
}

bool is_new_from_client(const RequestRef& request, const RequestContext& context) {
  if (request_as<OpenWatchSession>(request) != nullptr) return false;
  return request_as<StartCall>(request) != nullptr || context.operation == nullptr ||
         context.operation->shape == Shape::bidi;
}

Result<void> confirmed(const RequestContext& context) {
  if (!context.refreshed) return tl::unexpected(needs_refresh);
  if (context.unconfirmed.code != Code::ok) return tl::unexpected(context.unconfirmed);
  return {};
}

Result<void> require_known_policy(const RequestRef& request, RequestContext& context) {
  const bool passes = context.policy_known || !is_new_from_client(request, context) ||
                      !depends_on_policy(context) || is_probe_with_credentials(request, context) ||
                      is_admitted_renewal(request, context);
  return passes ? Result<void>() : confirmed(context);
}

}  // namespace aspen::pipeline
