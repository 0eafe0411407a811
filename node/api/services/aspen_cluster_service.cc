#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/api/services/aspen_codec.h"
#include "node/api/services/node_watch.h"
#include "node/api/services/services.h"
#include "node/base/limits.h"

namespace aspen::services {
namespace {

using pipeline::NodeView;

// For a method that shows the node's status, by `encode(view, response)`.
template <class Request, class Response>
rpc::Handler viewing(void (*encode)(const NodeView&, Response&)) {
  return on<Request>([encode](const CallPtr& call, const Request&) {
    serve<Response>(call, pipeline::GetStatus{}, encode);
  });
}

template <class Request, class Response>
rpc::Handler changing(Result<membership::Change> (*decode)(const Request&),
                      void (*encode)(const membership::Changed&, Response&)) {
  return on<Request>([decode, encode](const CallPtr& call, const Request& request) {
    Result<membership::Change> change = decode(request);
    if (!change) return call->end(change.error());
    serve<Response>(call, pipeline::ChangeMembers{std::move(*change)}, encode);
  });
}

void init(const CallPtr& call, const v1::InitRequest& request) {
  Result<pipeline::InitRequest> decoded = decode_init(request);
  if (!decoded) return call->end(decoded.error());
  std::vector<std::string> names;
  for (const membership::Founder& member : decoded->members) names.push_back(member.name);
  auto done = [call, names = std::move(names)](const auto& reply) {
    if (!reply) {
      return call->end(reply.error(), [&](const Error& why) { return init_status(why, names); });
    }
    v1::InitResponse out;
    encode_init(reply->body, out);
    respond(*call, out);
  };
  call->pipeline().submit(std::move(*decoded), call->context(), std::move(done));
}

void encode_links(const std::vector<PeerLink>& links, v1::PeerLinks& out) {
  for (const PeerLink& link : links) {
    v1::PeerLink& up = *out.add_up();
    up.set_node_id(link.peer.value);
    up.set_transport(transport_name(link.transport));
    up.set_encrypted(link.encrypted);
  }
}

void node_state(const Environment& environment, const CallPtr& call, const v1::StateRequest&) {
  const auto encode = [&environment](const NodeView& view, v1::StateResponse& out) {
    const Ports& ports = environment.ports;
    encode_state(view, out);
    out.set_version(environment.options.version);
    const Health health = ports.pipeline.health();
    if (!health.ready) out.set_reason(health.reason);
    out.set_awaits_init(health.member.awaits_init && health.live);
    const DiskSpace disk = ports.disk ? ports.disk() : DiskSpace();
    out.set_disk_size_bytes(disk.size_bytes);
    out.set_disk_free_bytes(disk.free_bytes);
    out.set_disk_free_least_bytes(disk.free_least_bytes);
    if (ports.links) encode_links(ports.links(), *out.mutable_links());
    const Instant now = ports.clock.now();
    if (const auto* of = ports.certificates) {
      encode_certificates(*of->current(), now, *out.mutable_client_certificates());
    }
    if (const auto* of = ports.peer_certificates) {
      encode_certificates(*of->current(), now, *out.mutable_peer_certificates());
    }
  };
  serve<v1::StateResponse>(call, pipeline::GetStatus{}, encode);
}

void ping(const CallPtr& call, const v1::PingRequest& request) {
  if (request.payload().size() > limits::ping_bytes_max) {
    return call->end({Code::invalid_argument, "the ping payload must be at most 1024 bytes"});
  }
  const auto encode = [payload = request.payload()](const NodeView& view, auto& out) {
    out.set_payload(payload);
    out.set_node_id(view.self.id.value);
  };
  serve<v1::PingResponse>(call, pipeline::GetStatus{}, encode);
}

// The new leader's name and addresses come from the status. Without one, its id has to do.
void transfer(const CallPtr& call, const v1::TransferLeadershipRequest& request) {
  const auto describe = [call](const pipeline::Reply<membership::TransferResult>& reply) {
    const auto encode = [call, result = reply.body](const auto& view) {
      v1::TransferLeadershipResponse out;
      encode_leader(result.leader, view ? view->body.config : Config(), *out.mutable_leader());
      out.set_term(result.term.value);
      respond(*call, out);
    };
    call->pipeline().submit(pipeline::GetStatus{}, call->context(), encode);
  };
  submit(call, pipeline::TransferLeadership{NodeId(request.node_id())}, describe);
}

void trigger_snapshot(const CallPtr& call, const v1::TriggerSnapshotRequest&) {
  const auto encode = [](const pipeline::SnapshotResult& result, auto& out) {
    out.mutable_through()->set_term(result.through.term.value);
    out.mutable_through()->set_index(result.through.index.value);
    out.set_bytes(result.state_bytes);
  };
  serve<v1::TriggerSnapshotResponse>(call, pipeline::TakeSnapshot{}, encode);
}

void drain(const std::function<void()>& on_drained, const CallPtr& call, const v1::DrainRequest&) {
  submit(call, pipeline::Drain{}, [call, on_drained](const auto&) {
    if (on_drained) call->unless_ended(on_drained);
    respond(*call, v1::DrainResponse());
  });
}

}  // namespace

void add_aspen_cluster_service(rpc::Router& router, Environment& environment) {
  const ServiceRoutes routes{router, pipeline::aspen_cluster_service, aspen_status};
  routes.add("Init", on<v1::InitRequest>(init));
  routes.add("State", on<v1::StateRequest>(node_state, std::cref(environment)));
  routes.add("Metrics", viewing<v1::MetricsRequest>(encode_metrics));
  routes.add("NodeId", viewing<v1::NodeIdRequest>(encode_node_id));
  routes.add("Ping", on<v1::PingRequest>(ping));
  routes.add("AddLearner", changing(decode_add, encode_add), change_status);
  routes.add("ChangeMembership", changing(decode_change, encode_change), change_status);
  routes.add("RemoveNode", changing(decode_remove, encode_remove), change_status);
  routes.add("TransferLeadership", on<v1::TransferLeadershipRequest>(transfer));
  routes.add("TriggerSnapshot", on<v1::TriggerSnapshotRequest>(trigger_snapshot));
  routes.add("Drain", on<v1::DrainRequest>(drain, environment.ports.on_drained));
  const auto limit = std::make_shared<StreamLimit>(limits::node_watches_max);
  routes.add("WatchNodes", [&environment, limit](const CallPtr& call, std::string_view) {
    if (!limit->take())
      return call->end({Code::overloaded, "too many WatchNodes streams are open"});
    const auto watch = std::make_shared<NodeWatch>(call, *limit);
    call->attach(watch);
    environment.background.add(watch);
  });
}

}  // namespace aspen::services
