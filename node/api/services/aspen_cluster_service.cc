#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/api/services/aspen_codec.h"
#include "node/api/services/messages.h"
#include "node/api/services/node_watch.h"
#include "node/api/services/status.h"
#include "node/api/services/tables.h"
#include "node/base/limits.h"

namespace aspen::services {
namespace {

using pipeline::Call;
using pipeline::Effect;
using pipeline::NodeView;
using pipeline::Shape;

constexpr const char* cluster_service = "aspen.v1.Cluster";

// The Done of an aspen.v1 method: `fill(body, response)` writes all.
template <class Response, class Body, class Fill>
pipeline::Done<Body> aspen_done(Call& call, Fill fill) {
  return [to = &call, fill = std::move(fill)](Result<pipeline::Reply<Body>>&& reply) {
    if (!reply) return to->refuse(reply.error());
    answer_with<Response>(*to, [&](Response& response) { fill(std::move(reply->body), response); });
  };
}

// What the node's view says, by `fill(view, response)`.
template <class Request, class Response, class Fill>
pipeline::ServeCall viewing(pipeline::Service& service, Fill fill) {
  return on<Request>([&service, fill](Call& call, Request&&) {
    service.view(call.caller(), aspen_done<Response, NodeView>(call, fill));
  });
}

pipeline::ServeCall init(pipeline::Service& service) {
  return on<aspen::v1::InitRequest>([&service](Call& call, aspen::v1::InitRequest&& request) {
    Result<pipeline::InitRequest> decoded = decode_init(request);
    if (!decoded) return call.refuse(decoded.error());
    std::vector<std::string> names;
    for (const membership::Founder& member : decoded->members) names.push_back(member.name);
    auto done = [to = &call,
                 names = std::move(names)](Result<pipeline::Reply<pipeline::InitResult>>&& reply) {
      if (!reply) {
        return to->refuse(reply.error(),
                          [&names](const Error& error) { return init_status(error, names); });
      }
      answer_with<aspen::v1::InitResponse>(
          *to, [&](aspen::v1::InitResponse& out) { encode_init(reply->body, out); });
    };
    service.init(std::move(*decoded), call.caller(), std::move(done));
  });
}

pipeline::ServeCall state(const AspenClusterPorts& ports) {
  return on<aspen::v1::StateRequest>([ports](Call& call, aspen::v1::StateRequest&&) {
    const auto fill = [&ports, to = &call](NodeView&& view, aspen::v1::StateResponse& out) {
      encode_state(view, out);
      out.set_version(ports.version);
      const Health health = ports.service.health(to->caller());
      if (!health.ready) out.set_reason(health.reason);
      const DiskSpace disk = ports.disk ? ports.disk() : DiskSpace();
      out.set_disk_size_bytes(disk.size_bytes);
      out.set_disk_free_bytes(disk.free_bytes);
      out.set_disk_free_least_bytes(disk.free_least_bytes);
      const Instant now = ports.clock.now();
      if (const auto* of = ports.client_certificates) {
        encode_certificates(*of->current(), now, *out.mutable_client_certificates());
      }
      if (const auto* of = ports.peer_certificates) {
        encode_certificates(*of->current(), now, *out.mutable_peer_certificates());
      }
    };
    ports.service.view(call.caller(), aspen_done<aspen::v1::StateResponse, NodeView>(call, fill));
  });
}

pipeline::ServeCall ping(pipeline::Service& service) {
  return on<aspen::v1::PingRequest>([&service](Call& call, aspen::v1::PingRequest&& request) {
    if (request.payload().size() > limits::ping_bytes_max) {
      return call.refuse({Code::invalid_argument, "the ping payload must be at most 1024 bytes"});
    }
    const auto fill = [payload = request.payload()](NodeView&& view, auto& out) {
      out.set_payload(payload);
      out.set_node_id(view.self.id.value);
    };
    service.view(call.caller(), aspen_done<aspen::v1::PingResponse, NodeView>(call, fill));
  });
}

// A change of the membership: `decode(request)`, and `encode(result, response)` writes the answer.
template <class Request, class Response>
pipeline::ServeCall changing(pipeline::Service& service,
                             Result<membership::Change> (*decode)(const Request&),
                             void (*encode)(const membership::Changed&, Response&)) {
  return on<Request>([&service, decode, encode](Call& call, Request&& request) {
    Result<membership::Change> decoded = decode(request);
    if (!decoded) return call.refuse(decoded.error());
    const auto fill = [encode](membership::Changed&& result, Response& out) {
      encode(result, out);
    };
    service.change_membership(std::move(*decoded), call.caller(),
                              aspen_done<Response, membership::Changed>(call, fill));
  });
}

// The new leader's name and addresses are the view's; if there is none the id must do.
void answer_transfer(pipeline::Service& service, const membership::TransferResult& result,
                     Call& call) {
  using aspen::v1::TransferLeadershipResponse;
  service.view(call.caller(), [to = &call, result](Result<pipeline::Reply<NodeView>>&& view) {
    answer_with<TransferLeadershipResponse>(*to, [&](TransferLeadershipResponse& response) {
      const Config config = view ? std::move(view->body.config) : Config();
      encode_leader(result.leader, config, *response.mutable_leader());
      response.set_term(result.term.value);
    });
  });
}

pipeline::ServeCall transfer(pipeline::Service& service) {
  using aspen::v1::TransferLeadershipRequest;
  return on<TransferLeadershipRequest>([&service](Call& call, TransferLeadershipRequest&& request) {
    auto done = [&service,
                 to = &call](Result<pipeline::Reply<membership::TransferResult>>&& reply) {
      if (!reply) return to->refuse(reply.error());
      // After the server's stop the service may be gone, but no call is unfinished.
      if (to->finished()) return to->refuse(Error{Code::cancelled});
      answer_transfer(service, reply->body, *to);
    };
    service.transfer_leadership(NodeId(request.node_id()), call.caller(), std::move(done));
  });
}

pipeline::ServeCall trigger_snapshot(pipeline::Service& service) {
  using aspen::v1::TriggerSnapshotRequest;
  return on<TriggerSnapshotRequest>([&service](Call& call, TriggerSnapshotRequest&&) {
    const auto fill = [](pipeline::SnapshotResult&& result, auto& out) {
      out.mutable_through()->set_term(result.through.term.value);
      out.mutable_through()->set_index(result.through.index.value);
      out.set_bytes(result.state_bytes);
    };
    service.snapshot(
        call.caller(),
        aspen_done<aspen::v1::TriggerSnapshotResponse, pipeline::SnapshotResult>(call, fill));
  });
}

pipeline::ServeCall drain(const AspenClusterPorts& ports) {
  return on<aspen::v1::DrainRequest>(
      [&service = ports.service, told = ports.on_drained](Call& call, aspen::v1::DrainRequest&&) {
        service.drain(call.caller(),
                      [&call, told](Result<pipeline::Reply<pipeline::DrainResult>>&& how) {
                        if (!how) return call.refuse(how.error());
                        // The response is empty. While it is written the server cannot end.
                        call.answer(0, [&told](char*) {
                          if (told) told();
                        });
                      });
      });
}

pipeline::MakeStreamHandler watch_nodes(const AspenClusterPorts& ports) {
  const auto places = std::make_shared<Places>(limits::node_watches_max);
  return [ports, places](std::shared_ptr<pipeline::Stream> stream, std::string_view) {
    return std::make_shared<NodeWatch>(NodeWatch::Ports{ports.service, ports.background, *places},
                                       std::move(stream));
  };
}

}  // namespace

pipeline::MethodTable aspen_cluster_methods(const AspenClusterPorts& ports) {
  pipeline::Service& service = ports.service;
  const auto row = [](const char* name, pipeline::ServeCall serve) -> pipeline::Method {
    return {{cluster_service, name}, Shape::unary, std::move(serve), aspen_status};
  };
  const auto change = [](const char* name, pipeline::ServeCall serve) -> pipeline::Method {
    return {{cluster_service, name}, Shape::unary, std::move(serve), change_status, Effect::write};
  };
  const auto metrics = [](const NodeView& view, auto& out) { encode_metrics(view, out); };
  const auto node_id = [](const NodeView& view, auto& out) { encode_node_id(view, out); };
  return {
      row("Init", init(service)),
      row("State", state(ports)),
      row("Metrics",
          viewing<aspen::v1::MetricsRequest, aspen::v1::MetricsResponse>(service, metrics)),
      row("NodeId", viewing<aspen::v1::NodeIdRequest, aspen::v1::NodeIdResponse>(service, node_id)),
      row("Ping", ping(service)),
      change("AddLearner", changing(service, decode_add, encode_add)),
      change("ChangeMembership", changing(service, decode_change, encode_change)),
      change("RemoveNode", changing(service, decode_remove, encode_remove)),
      row("TransferLeadership", transfer(service)),
      row("TriggerSnapshot", trigger_snapshot(service)),
      row("Drain", drain(ports)),
      {{cluster_service, "WatchNodes"}, Shape::server_stream, watch_nodes(ports), aspen_status},
  };
}

}  // namespace aspen::services
