#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "aspen/v1/actors.pb.h"
#include "node/api/services/actors.h"
#include "node/api/services/services.h"
#include "node/base/assert.h"

namespace aspen::services {
namespace {

using namespace std::chrono_literals;

std::uint64_t nanoseconds(Duration duration) noexcept {
  return static_cast<std::uint64_t>(duration.count());
}

constexpr Duration id_wait_max = std::chrono::milliseconds(250);
constexpr std::uint32_t top_interval_ms_max = 10'000;
constexpr Error not_served{Code::unsupported, "this server does not support actor inspection"};

aspen::v1::ActorState state_of(ActorState state) {
  switch (state) {
    case ActorState::starting:
      return aspen::v1::ACTOR_STATE_STARTING;
    case ActorState::running:
      return aspen::v1::ACTOR_STATE_RUNNING;
    case ActorState::stopping:
      return aspen::v1::ACTOR_STATE_STOPPING;
    case ActorState::restarting:
      return aspen::v1::ACTOR_STATE_RESTARTING;
  }
  ASPEN_UNREACHABLE();
}

void encode(const ActorLine& line, aspen::v1::Actor& out) {
  out.set_id(line.id);
  out.set_parent(line.parent);
  out.set_name(line.name);
  out.set_kind(std::string(line.type));
  out.set_state(state_of(line.state));
  out.set_restarts(line.restarts);
  out.set_mailbox(line.depth);
  out.set_mailbox_max(line.mailbox_max);
  out.set_worker(static_cast<std::uint32_t>(line.worker));
}

Result<ActorKey> decode(const aspen::v1::ActorRef& ref) {
  switch (ref.by_case()) {
    case aspen::v1::ActorRef::kId:
      return ActorKey(ref.id());
    case aspen::v1::ActorRef::kName:
      return ActorKey(ref.name());
    case aspen::v1::ActorRef::BY_NOT_SET:
      break;
  }
  return fail(Code::invalid_argument, "an actor ID or name is required");
}

Result<EndAs> decode(aspen::v1::KillRequest::How how) {
  if (how == aspen::v1::KillRequest::HOW_STOP) return EndAs::stopped;
  if (how == aspen::v1::KillRequest::HOW_FAIL) return EndAs::failed;
  return fail(Code::invalid_argument, "how must be HOW_STOP or HOW_FAIL");
}

void encode(const ActorWork& work, aspen::v1::ActorLoad& out) {
  encode(work.line, *out.mutable_actor());
  out.set_messages(work.messages);
  out.set_busy_nanoseconds(nanoseconds(work.busy));
  out.set_turn_nanoseconds_max(nanoseconds(work.line.load.longest_turn));
}

// Adds the node's id, or 0, and responds. It waits for the id only briefly, because these methods
// are used when the node's actors hang.
template <class Response>
void respond_with_node_id(const Ports& ports, const CallPtr& call, Response response) {
  pipeline::RequestContext context = call->context();
  context.deadline = std::min(context.deadline, ports.clock.now() + id_wait_max);
  auto done = [call, response = std::move(response)](const auto& view) mutable {
    response.set_node_id(view ? view->body.self.id.value : 0);
    respond(*call, response);
  };
  call->pipeline().submit(pipeline::GetStatus{}, std::move(context), std::move(done));
}

void actor_tree(const Ports& ports, const CallPtr& call, const v1::TreeRequest& request) {
  const Result<std::vector<ActorLine>> lines = ports.actors->tree(request.root());
  if (!lines) return call->end(lines.error());
  v1::TreeResponse out;
  for (const ActorLine& line : *lines) encode(line, *out.add_actors());
  respond_with_node_id(ports, call, std::move(out));
}

Result<TopOptions> decode(const aspen::v1::TopRequest& request) {
  using aspen::v1::TopRequest;
  static const std::map<int, ActorOrder> orders{{TopRequest::ORDER_UNSPECIFIED, ActorOrder::busy},
                                                {TopRequest::ORDER_BUSY, ActorOrder::busy},
                                                {TopRequest::ORDER_MESSAGES, ActorOrder::messages},
                                                {TopRequest::ORDER_MAILBOX, ActorOrder::mailbox},
                                                {TopRequest::ORDER_RESTARTS, ActorOrder::restarts}};
  const auto order = orders.find(request.order());
  if (order == orders.end()) {
    return fail(Code::invalid_argument, "the order must be busy, messages, mailbox or restarts");
  }
  TopOptions options;
  options.by = order->second;
  if (request.limit() != 0) options.limit = request.limit();
  if (request.interval_milliseconds() > top_interval_ms_max) {
    return fail(Code::invalid_argument, "the interval must be at most 10 seconds");
  }
  if (request.interval_milliseconds() != 0) {
    options.interval = std::chrono::milliseconds(request.interval_milliseconds());
  }
  return options;
}

void top_actors(const Ports& ports, const CallPtr& call, const v1::TopRequest& request) {
  const Result<TopOptions> options = decode(request);
  if (!options) return call->end(options.error());
  ports.actors->top(*options, [&ports, call, interval = options->interval](const auto& busiest) {
    if (!busiest) return call->end(busiest.error());
    if (call->ended()) return;
    v1::TopResponse out;
    out.set_interval_milliseconds(static_cast<std::uint32_t>(interval / 1ms));
    for (const ActorWork& work : *busiest) encode(work, *out.add_actors());
    respond_with_node_id(ports, call, std::move(out));
  });
}

void encode(const ActorDetail& detail, aspen::v1::InspectResponse& out) {
  encode(detail.line, *out.mutable_actor());
  if (detail.line.last_failure) out.set_last_failure(detail.line.last_failure->what);
  out.set_behind_nanoseconds(nanoseconds(detail.line.load.behind));
  out.set_turn_nanoseconds(nanoseconds(detail.line.load.turn));
  out.set_answered(detail.says.has_value());
  if (!detail.says) return;
  for (const auto& bound : detail.says->bounds) {
    aspen::v1::InspectResponse::Lane& lane = *out.add_lanes();
    lane.set_name(std::string(bound.of));
    lane.set_waiting(bound.used);
    lane.set_waiting_max(bound.max);
    if (bound.of == "messages") lane.set_refused_total(detail.line.refused);
  }
  for (const auto& each : detail.says->handled) {
    if (each.count > 0) (*out.mutable_handled_total())[std::string(each.message)] = each.count;
  }
  for (const std::uint64_t id : detail.says->waits_for) out.add_waits_for(id);
  for (const auto& line : detail.says->description.lines()) {
    aspen::v1::InspectResponse::Field& field = *out.add_fields();
    field.set_name(line.name);
    field.set_value(line.value);
  }
}

void inspect_actor(const Ports& ports, const CallPtr& call, const v1::InspectRequest& request) {
  const Result<ActorKey> key = decode(request.actor());
  if (!key) return call->end(key.error());
  ports.actors->inspect(*key, [call, actors = ports.actors](const auto& detail) {
    if (!detail) return call->end(detail.error());
    if (call->ended()) return;
    v1::InspectResponse out;
    encode(*detail, out);
    for (const ActorLine& line : actors->tree(detail->line.id).value_or(std::vector<ActorLine>())) {
      if (line.parent == detail->line.id) out.add_children(line.id);
    }
    respond(*call, out);
  });
}

void kill_actor(const Ports& ports, const CallPtr& call, const v1::KillRequest& request) {
  const Result<ActorKey> key = decode(request.actor());
  if (!key) return call->end(key.error());
  const Result<EndAs> how = decode(request.how());
  if (!how) return call->end(how.error());
  const Result<ActorLine> ended = ports.actors->end(*key, *how);
  if (!ended) return call->end(ended.error());
  v1::KillResponse out;
  encode(*ended, *out.mutable_actor());
  respond(*call, out);
}

}  // namespace

void add_actors_service(rpc::Router& router, const Environment& environment) {
  const ServiceRoutes routes{router, pipeline::actors_service, aspen_status};
  if (environment.ports.actors == nullptr) {
    for (const char* method : {"Tree", "Top", "Inspect", "Kill"}) {
      routes.add(method, [](const CallPtr& call, std::string_view) { call->end(not_served); });
    }
    return;
  }
  const auto ports = std::cref(environment.ports);
  routes.add("Tree", on<v1::TreeRequest>(actor_tree, ports));
  routes.add("Top", on<v1::TopRequest>(top_actors, ports));
  routes.add("Inspect", on<v1::InspectRequest>(inspect_actor, ports));
  routes.add("Kill", on<v1::KillRequest>(kill_actor, ports));
}

}  // namespace aspen::services
