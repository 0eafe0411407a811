#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "etcd/election.pb.h"
#include "node/api/services/election_observer.h"
#include "node/api/services/first_place_call.h"
#include "node/api/services/status.h"
#include "node/api/services/tables.h"

namespace aspen::services {
namespace {

using pipeline::Call;
using pipeline::Effect;
using pipeline::Shape;

constexpr const char* election_service = "v3electionpb.Election";

constexpr Error leader_missing{Code::invalid_argument, "\"leader\" field must be provided"};
constexpr Error not_leader{Code::failed_precondition, "election: not leader"};
constexpr Error nobody_leads{Code::not_found, "election: no leader"};

std::optional<pipeline::Candidacy> read_campaign(std::string_view message) {
  v3electionpb::CampaignRequest request;
  if (!parse({&message, 1}, request)) return std::nullopt;
  return pipeline::Candidacy{std::move(*request.mutable_name()), request.lease(),
                             std::move(*request.mutable_value())};
}

std::string encode(const std::string& name, const pipeline::Reply<pipeline::FirstPlace>& first) {
  v3electionpb::CampaignResponse response;
  set_header(first.header, *response.mutable_header());
  v3electionpb::LeaderKey& leader = *response.mutable_leader();
  leader.set_name(name);
  leader.set_key(first.body.key);
  leader.set_rev(first.body.revision);
  leader.set_lease(first.body.lease);
  return response.SerializeAsString();
}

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

pipeline::MakeStreamHandler campaign(pipeline::Service& service) {
  return [&service](std::shared_ptr<pipeline::Stream> stream, std::string_view request) {
    std::optional<pipeline::Candidacy> asked = read_campaign(request);
    const std::string name = asked ? asked->name : std::string();
    return std::make_shared<FirstPlaceCall>(
        service, std::move(stream), std::move(asked),
        [name](const auto& first) { return encode(name, first); });
  };
}

pipeline::ServeCall proclaim(pipeline::Service& service) {
  using v3electionpb::ProclaimRequest;
  return on<ProclaimRequest>([&service](Call& call, ProclaimRequest&& request) {
    if (!request.has_leader()) return call.refuse(leader_missing);
    kv::PutRequest put;
    put.key = request.leader().key();
    put.value = std::move(*request.mutable_value());
    put.ignore_lease = true;  // it stays with the one that the leader campaigned with
    const auto fill = [](kv::TxnResponse&& done, auto&) {
      return done.succeeded ? std::nullopt : std::optional<Error>(not_leader);
    };
    service.txn(if_still_leader(request.leader(), {std::move(put)}), call.caller(),
                recipe_done<v3electionpb::ProclaimResponse, kv::TxnResponse>(call, fill));
  });
}

pipeline::ServeCall leader(pipeline::Service& service) {
  using v3electionpb::LeaderRequest;
  return on<LeaderRequest>([&service](Call& call, LeaderRequest&& request) {
    const auto fill = [](kv::RangeResponse&& found, auto& out) -> std::optional<Error> {
      if (found.kvs.empty()) return nobody_leads;
      set_leader(std::move(found), out);
      return std::nullopt;
    };
    service.range(pipeline::first_under(request.name()), call.caller(),
                  recipe_done<v3electionpb::LeaderResponse, kv::RangeResponse>(call, fill));
  });
}

pipeline::ServeCall resign(pipeline::Service& service) {
  using v3electionpb::ResignRequest;
  return on<ResignRequest>([&service](Call& call, ResignRequest&& request) {
    if (!request.has_leader()) return call.refuse(leader_missing);
    kv::DeleteRangeRequest remove;
    remove.key = request.leader().key();
    // Who does not lead has nothing to resign.
    const auto fill = [](auto&&, auto&) -> std::optional<Error> { return std::nullopt; };
    service.txn(if_still_leader(request.leader(), {std::move(remove)}), call.caller(),
                recipe_done<v3electionpb::ResignResponse, kv::TxnResponse>(call, fill));
  });
}

}  // namespace

pipeline::MethodTable etcd_election_methods(pipeline::Service& service) {
  const auto observe = [&service](std::shared_ptr<pipeline::Stream> stream,
                                  std::string_view request) {
    return std::make_shared<ElectionObserver>(service, std::move(stream), std::string(request));
  };
  return {
      {{election_service, "Campaign"}, Shape::unary, campaign(service), recipe_status},
      {{election_service, "Proclaim"},
       Shape::unary,
       proclaim(service),
       recipe_status,
       Effect::etcd_write},
      {{election_service, "Leader"}, Shape::unary, leader(service), recipe_status},
      {{election_service, "Observe"}, Shape::server_stream, observe, recipe_status},
      {{election_service, "Resign"},
       Shape::unary,
       resign(service),
       recipe_status,
       Effect::etcd_write},
  };
}

}  // namespace aspen::services
