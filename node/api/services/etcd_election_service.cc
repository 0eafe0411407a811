#include <memory>
#include <string>
#include <utility>

#include "etcd/election.pb.h"
#include "node/api/services/contender_handler.h"
#include "node/api/services/election_observer.h"
#include "node/api/services/services.h"

namespace aspen::services {
namespace {

constexpr Error leader_missing{Code::invalid_argument, "\"leader\" field must be provided"};
constexpr Error not_leader{Code::failed_precondition, "election: not leader"};
constexpr Error nobody_leads{Code::not_found, "election: no leader"};

// Its key is that of the campaign that it won.
kv::TxnRequest if_still_leader(const v3electionpb::LeaderKey& leader, kv::RequestOp change) {
  kv::Compare same;
  same.key = leader.key();
  same.target = kv::CompareTarget::create;
  same.number = leader.rev();
  kv::TxnRequest request;
  request.compare = {std::move(same)};
  request.success = {std::move(change)};
  return request;
}

void campaign(const CallPtr& call, const v3electionpb::CampaignRequest& request) {
  const auto elected = [call, name = request.name()](const pipeline::Reply<FirstPlace>& first) {
    v3electionpb::CampaignResponse response;
    set_header(first.header, *response.mutable_header());
    v3electionpb::LeaderKey& leader = *response.mutable_leader();
    leader.set_name(name);
    leader.set_key(first.body.key);
    leader.set_rev(first.body.revision);
    leader.set_lease(first.body.lease);
    respond(*call, response);
  };
  call->attach(std::make_shared<ContenderHandler>(
      call, Candidacy{request.name(), request.lease(), request.value()}, elected));
}

void proclaim(const CallPtr& call, const v3electionpb::ProclaimRequest& request) {
  if (!request.has_leader()) return call->end(leader_missing);
  kv::PutRequest put;
  put.key = request.leader().key();
  put.value = request.value();
  put.ignore_lease = true;  // the key keeps the lease of the campaign
  submit(call, if_still_leader(request.leader(), {std::move(put)}), [call](const auto& reply) {
    if (!reply.body.succeeded) return call->end(not_leader);
    v3electionpb::ProclaimResponse response;
    set_header(reply.header, *response.mutable_header());
    respond(*call, response);
  });
}

void find_leader(const CallPtr& call, const v3electionpb::LeaderRequest& request) {
  submit(call, first_under(request.name()), [call](auto& reply) {
    if (reply.body.kvs.empty()) return call->end(nobody_leads);
    v3electionpb::LeaderResponse response;
    set_leader(std::move(reply.body), response);
    set_header(reply.header, *response.mutable_header());
    respond(*call, response);
  });
}

void observe(const CallPtr& call, const v3electionpb::LeaderRequest& request) {
  call->attach(std::make_shared<ElectionObserver>(call, request.name()));
}

// It also succeeds for a client that does not lead.
void resign(const CallPtr& call, const v3electionpb::ResignRequest& request) {
  if (!request.has_leader()) return call->end(leader_missing);
  const kv::DeleteRangeRequest remove{request.leader().key(), {}, false};
  serve<v3electionpb::ResignResponse>(call, if_still_leader(request.leader(), {remove}), no_body);
}

}  // namespace

void add_election_service(rpc::Router& router) {
  const ServiceRoutes routes{router, pipeline::election_service, recipe_status};
  routes.add("Campaign", on<v3electionpb::CampaignRequest>(campaign));
  routes.add("Proclaim", on<v3electionpb::ProclaimRequest>(proclaim));
  routes.add("Leader", on<v3electionpb::LeaderRequest>(find_leader));
  routes.add("Observe", on<v3electionpb::LeaderRequest>(observe));
  routes.add("Resign", on<v3electionpb::ResignRequest>(resign));
}

}  // namespace aspen::services
