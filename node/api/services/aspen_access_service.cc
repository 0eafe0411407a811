#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "aspen/v1/access.pb.h"
#include "node/api/services/services.h"
#include "node/auth/codec.h"
#include "node/auth/errors.h"
#include "node/auth/rights.h"
#include "node/history/revision_bump.h"
#include "node/wire/etcd_codec.h"

namespace aspen::services {
namespace {

void set_limits(const CallPtr& call, const aspen::v1::SetLimitsRequest& request) {
  const aspen::v1::Limits& given = request.limits();
  const auth::Limits limits{given.prefix(),
                            given.max_bytes(),
                            given.max_keys(),
                            given.max_leases(),
                            given.max_requests_per_second(),
                            given.max_watches()};
  const auth::Change change{
      .kind = auth::Change::Kind::set_limits, .role = request.role(), .limits = limits};
  serve<aspen::v1::SetLimitsResponse>(call, pipeline::ChangeAuth{change}, no_body);
}

void encode_role(const auth::Role& role, const pipeline::AuthView& view,
                 aspen::v1::RoleUsage& out) {
  out.set_role(role.name);
  aspen::v1::Limits& limits = *out.mutable_limits();
  limits.set_prefix(role.limits.prefix);
  limits.set_max_bytes(role.limits.bytes);
  limits.set_max_keys(role.limits.keys);
  limits.set_max_leases(role.limits.leases);
  limits.set_max_requests_per_second(role.limits.requests_per_second);
  limits.set_max_watches(role.limits.watches);
  const auto used = view.usage.find(role.id);
  if (used == view.usage.end()) return;
  out.set_bytes(static_cast<std::uint64_t>(used->second.bytes));
  out.set_keys(static_cast<std::uint64_t>(used->second.keys));
  out.set_leases(static_cast<std::uint64_t>(used->second.leases));
}

void get_limits(const CallPtr& call, const aspen::v1::GetLimitsRequest& request) {
  submit(call, pipeline::ReadAuth{pipeline::ReadAuth::Scope::role, request.role(), true},
         [call, name = request.role()](const pipeline::Reply<pipeline::AuthView>& view) {
           const auth::Role* role = view.body.policy->role(name);
           if (role == nullptr) return call->end(auth::errors::role_not_found);
           aspen::v1::RoleUsage out;
           encode_role(*role, view.body, out);
           respond(*call, out);
         });
}

void encode_use(const rpc::FairQueue::Use& use, aspen::v1::ClientUsage& out) {
  const auto& [requests, refused, received_bytes, sent_bytes] = use.totals;
  const bool principal = use.kind == rpc::FairQueue::Of::principal;
  *(principal ? out.mutable_principal() : out.mutable_address()) = use.name;
  out.set_requests(requests);
  out.set_refused(refused);
  out.set_received_bytes(received_bytes);
  out.set_sent_bytes(sent_bytes);
  out.set_running(use.running);
  out.set_waiting(use.waiting);
}

void get_usage(const rpc::FairQueue& queue, const CallPtr& call, const aspen::v1::UsageRequest&) {
  const auto encode = [uses = queue.uses()](const pipeline::AuthView& view, auto& out) {
    for (const rpc::FairQueue::Use& use : uses) encode_use(use, *out.add_clients());
    for (const auth::Role* role : view.policy->roles()) {
      if (role->limits != auth::Limits()) encode_role(*role, view, *out.add_roles());
    }
  };
  serve<aspen::v1::UsageResponse>(
      call, pipeline::ReadAuth{pipeline::ReadAuth::Scope::all, {}, true}, encode);
}

void send_policy(const CallPtr& call) {
  const auto encode = [](const pipeline::AuthView& view, auto& out) {
    out.set_version(view.policy->settings().version());
    auth::Update all = view.policy->dump();
    all.settings.token_key = all.settings.key_generation();
    out.set_policy(auth::encode(all));
  };
  serve<aspen::v1::ExportResponse>(
      call, pipeline::ReadAuth{.scope = pipeline::ReadAuth::Scope::all, .with_hashes = true},
      encode);
}

// Continuous backup polls every second. A poll that returns nothing is audited as a plain read.
void export_policy(const CallPtr& call, const aspen::v1::ExportRequest& request) {
  if (request.known_version() == 0) return send_policy(call);
  submit(call, pipeline::ReadAuth{pipeline::ReadAuth::Scope::all},
         [call, known = request.known_version()](const auto& view) {
           if (view.body.policy->settings().version() != known) return send_policy(call);
           aspen::v1::ExportResponse unchanged;
           unchanged.set_version(known);
           respond(*call, unchanged);
         });
}

// The clients of a moved prefix come back with the revisions of another cluster.
void lift_moved(const CallPtr& call, auth::Fence moved, kv::FenceRequest lift,
                kv::Revision bumped) {
  lift.revision_min = std::max(lift.revision_min, bumped);
  const auto finish = [call, lift](const auto&...) {
    serve<aspen::v1::SetFenceResponse>(call, kv::FenceRequest(lift), no_body);
  };
  if (moved.return_revision <= bumped) return finish();
  // Its margin would put the cluster ahead of the clock, where a later bump could miss it.
  moved.return_revision = bumped;
  submit(call, kv::FenceRequest{std::move(moved)}, finish);
}

void set_fence(const Clock& clock, const CallPtr& call, const aspen::v1::SetFenceRequest& request) {
  const aspen::v1::Fence& given = request.fence();
  const auto state = static_cast<auth::Fence::State>(
      std::min<unsigned>(static_cast<unsigned>(given.state()), UINT8_MAX));
  const kv::FenceRequest asked{
      {given.prefix(), state, given.token(), given.return_revision(), request.copied_revision()},
      request.min_revision(),
      request.require_empty()};
  if (state != auth::Fence::State::none || given.token() != 0)
    return serve<aspen::v1::SetFenceResponse>(call, kv::FenceRequest(asked), no_body);
  submit(call, pipeline::ReadAuth{}, [call, asked, now = clock.wall()](const auto& view) {
    const auth::Fences* fences = view.body.fences.get();
    const auth::Fence* fence =
        fences != nullptr ? fences->overlapping({asked.fence.prefix, {}}) : nullptr;
    if (fence != nullptr && auth::is_hidden(*fence))
      return call->end(auth::errors::prefix_incomplete);
    if (fence == nullptr || fence->state != auth::Fence::State::moved ||
        fence->prefix != asked.fence.prefix)
      return serve<aspen::v1::SetFenceResponse>(call, kv::FenceRequest(asked), no_body);
    const kv::Revision known =
        std::max(view.header.revision, fence->return_revision - history::return_margin);
    lift_moved(call, *fence, asked, history::bumped_revision(known, now));
  });
}

void list_fences(const CallPtr& call, const aspen::v1::ListFencesRequest&) {
  const auto encode = [](const pipeline::AuthView& view, auto& out) {
    if (view.fences == nullptr) return;
    for (const auth::Fence& fence : view.fences->fences) {
      aspen::v1::Fence& each = *out.add_fences();
      each.set_prefix(fence.prefix);
      each.set_state(static_cast<aspen::v1::FenceState>(fence.state));
      each.set_token(fence.token);
      each.set_return_revision(fence.return_revision);
      if (fence.state == auth::Fence::State::restoring)
        each.set_completed_revision(fence.frozen_at);
    }
  };
  serve<aspen::v1::ListFencesResponse>(call, pipeline::ReadAuth{pipeline::ReadAuth::Scope::all},
                                       encode);
}

void fenced_txn(const CallPtr& call, aspen::v1::FencedTxnRequest& request) {
  kv::TxnRequest txn = wire::decode(std::move(*request.mutable_txn()));
  const bool single = txn.success.size() == 1 && txn.compare.empty();
  // A single read stays out of the log.
  if (auto* range = single ? std::get_if<kv::RangeRequest>(&txn.success[0].request) : nullptr) {
    range->fence_token = request.token();
    return serve<etcdserverpb::TxnResponse>(call, std::move(*range), [](auto& body, auto& out) {
      kv::TxnResponse all{body.revision, true, {}};
      all.responses.push_back({std::move(body)});
      wire::encode(std::move(all), out);
    });
  }
  serve<etcdserverpb::TxnResponse>(
      call, kv::FencedTxnRequest{request.prefix(), request.token(), std::move(txn)},
      [](auto& body, auto& out) { wire::encode(std::move(body), out); });
}

}  // namespace

void add_access_service(rpc::Router& router, const Environment& environment) {
  const ServiceRoutes routes{router, pipeline::access_service, aspen_status};
  routes.add("SetLimits", on<aspen::v1::SetLimitsRequest>(set_limits));
  routes.add("GetLimits", on<aspen::v1::GetLimitsRequest>(get_limits));
  routes.add("Usage", on<aspen::v1::UsageRequest>(get_usage, std::cref(router.fair_queue())));
  routes.add("Export", on<aspen::v1::ExportRequest>(export_policy));
  routes.add("SetFence",
             on<aspen::v1::SetFenceRequest>(set_fence, std::cref(environment.ports.clock)));
  routes.add("ListFences", on<aspen::v1::ListFencesRequest>(list_fences));
  routes.add("FencedTxn", on<aspen::v1::FencedTxnRequest>(fenced_txn));
}

}  // namespace aspen::services
