#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "aspen/v1/actors.pb.h"
#include "node/api/services/messages.h"
#include "node/api/services/status.h"
#include "node/api/services/tables.h"
#include "node/base/assert.h"

namespace aspen::services {
namespace {

using namespace std::chrono_literals;
using pipeline::Call;

std::uint64_t nanoseconds(Duration duration) noexcept {
  return static_cast<std::uint64_t>(duration.count());
}

constexpr const char* actors_service = "aspen.v1.Actors";
constexpr Duration id_wait_max = std::chrono::milliseconds(250);
constexpr std::uint32_t top_interval_ms_max = 10'000;
constexpr Error not_served{Code::unsupported, "this server does not support actor inspection"};
constexpr Error not_here{
    Code::permission_denied,
    "actors can be killed only through the control socket in the data directory"};

aspen::v1::ActorState state_of(pipeline::ActorState state) {
  switch (state) {
    case pipeline::ActorState::starting:
      return aspen::v1::ACTOR_STATE_STARTING;
    case pipeline::ActorState::running:
      return aspen::v1::ACTOR_STATE_RUNNING;
    case pipeline::ActorState::stopping:
      return aspen::v1::ACTOR_STATE_STOPPING;
    case pipeline::ActorState::restarting:
      return aspen::v1::ACTOR_STATE_RESTARTING;
  }
  ASPEN_UNREACHABLE();
}

void encode(const pipeline::ActorLine& line, aspen::v1::Actor& out) {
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

Result<pipeline::ActorKey> decode(const aspen::v1::ActorRef& ref) {
  switch (ref.by_case()) {
    case aspen::v1::ActorRef::kId:
      return pipeline::ActorKey(ref.id());
    case aspen::v1::ActorRef::kName:
      return pipeline::ActorKey(ref.name());
    case aspen::v1::ActorRef::BY_NOT_SET:
      break;
  }
  return fail(Code::invalid_argument, "an actor ID or name is required");
}

Result<pipeline::EndAs> decode(aspen::v1::KillRequest::How how) {
  if (how == aspen::v1::KillRequest::HOW_STOP) return pipeline::EndAs::stopped;
  if (how == aspen::v1::KillRequest::HOW_FAIL) return pipeline::EndAs::failed;
  return fail(Code::invalid_argument, "how must be HOW_STOP or HOW_FAIL");
}

void encode(const pipeline::ActorWork& work, aspen::v1::ActorLoad& out) {
  encode(work.line, *out.mutable_actor());
  out.set_messages(work.messages);
  out.set_busy_nanoseconds(nanoseconds(work.busy));
  out.set_turn_nanoseconds_max(nanoseconds(work.line.load.longest_turn));
}

// With the node's id, which is not waited for long; 0 if it is not known.
void with_node_id(const AspenActorsPorts& ports, const Call& call,
                  std::function<void(std::uint64_t)> then) {
  pipeline::Caller hurried = call.caller();
  hurried.deadline = std::min(hurried.deadline, ports.clock.now() + id_wait_max);
  ports.service.view(std::move(hurried), [then = std::move(then)](auto&& view) {
    then(view ? view->body.self.id.value : 0);
  });
}

pipeline::ServeCall tree(const AspenActorsPorts& ports) {
  using aspen::v1::TreeRequest;
  using aspen::v1::TreeResponse;
  return on<TreeRequest>([ports](Call& call, TreeRequest&& request) {
    if (ports.actors == nullptr) return call.refuse(not_served);
    Result<std::vector<pipeline::ActorLine>> lines =
        ports.actors->tree(call.caller(), request.root());
    if (!lines) return call.refuse(lines.error());
    // A tree that is just healing is what one looks for.
    with_node_id(ports, call, [to = &call, lines = std::move(*lines)](std::uint64_t node) {
      answer_with<TreeResponse>(*to, [&](TreeResponse& out) {
        out.set_node_id(node);
        for (const pipeline::ActorLine& line : lines) encode(line, *out.add_actors());
      });
    });
  });
}

Result<pipeline::TopOptions> decode(const aspen::v1::TopRequest& request) {
  using aspen::v1::TopRequest;
  static const std::map<int, pipeline::ActorOrder> orders{
      {TopRequest::ORDER_UNSPECIFIED, pipeline::ActorOrder::busy},
      {TopRequest::ORDER_BUSY, pipeline::ActorOrder::busy},
      {TopRequest::ORDER_MESSAGES, pipeline::ActorOrder::messages},
      {TopRequest::ORDER_MAILBOX, pipeline::ActorOrder::mailbox},
      {TopRequest::ORDER_RESTARTS, pipeline::ActorOrder::restarts}};
  const auto order = orders.find(request.order());
  if (order == orders.end()) {
    return fail(Code::invalid_argument, "the order must be busy, messages, mailbox or restarts");
  }
  pipeline::TopOptions options;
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

pipeline::ServeCall top(const AspenActorsPorts& ports) {
  using aspen::v1::TopRequest;
  using aspen::v1::TopResponse;
  return on<TopRequest>([ports](Call& call, TopRequest&& request) {
    if (ports.actors == nullptr) return call.refuse(not_served);
    const Result<pipeline::TopOptions> options = decode(request);
    if (!options) return call.refuse(options.error());
    const auto answer = [to = &call, interval = options->interval](
                            std::uint64_t node, const std::vector<pipeline::ActorWork>& busiest) {
      answer_with<TopResponse>(*to, [&](TopResponse& out) {
        out.set_node_id(node);
        out.set_interval_milliseconds(static_cast<std::uint32_t>(interval / 1ms));
        for (const pipeline::ActorWork& work : busiest) encode(work, *out.add_actors());
      });
    };
    ports.actors->top(call.caller(), *options, [ports, to = &call, answer](auto&& busiest) {
      if (!busiest) return to->refuse(busiest.error());
      with_node_id(ports, *to,
                   [answer, all = std::move(*busiest)](std::uint64_t node) { answer(node, all); });
    });
  });
}

void encode(const pipeline::ActorDetail& detail, aspen::v1::InspectResponse& out) {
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

pipeline::ServeCall inspect(pipeline::Actors* actors) {
  using aspen::v1::InspectRequest;
  using aspen::v1::InspectResponse;
  return on<InspectRequest>([actors](Call& call, InspectRequest&& request) {
    if (actors == nullptr) return call.refuse(not_served);
    const Result<pipeline::ActorKey> key = decode(request.actor());
    if (!key) return call.refuse(key.error());
    actors->inspect(call.caller(), *key, [to = &call, actors](auto&& detail) {
      if (!detail) return to->refuse(detail.error());
      answer_with<InspectResponse>(*to, [&](InspectResponse& out) {
        encode(*detail, out);
        const auto family = actors->tree({}, detail->line.id);
        if (!family) return;
        for (const pipeline::ActorLine& line : *family) {
          if (line.parent == detail->line.id) out.add_children(line.id);
        }
      });
    });
  });
}

pipeline::ServeCall kill(pipeline::Actors* actors) {
  using aspen::v1::KillRequest;
  using aspen::v1::KillResponse;
  return on<KillRequest>([actors](Call& call, KillRequest&& request) {
    if (actors == nullptr) return call.refuse(not_served);
    const pipeline::Caller& caller = call.caller();
    if (!caller.connection->over_control_socket()) return call.refuse(not_here);
    const Result<pipeline::ActorKey> key = decode(request.actor());
    if (!key) return call.refuse(key.error());
    const Result<pipeline::EndAs> how = decode(request.how());
    if (!how) return call.refuse(how.error());
    const Result<pipeline::ActorLine> ended = actors->end(caller, *key, *how);
    if (!ended) return call.refuse(ended.error());
    answer_with<KillResponse>(call,
                              [&](KillResponse& out) { encode(*ended, *out.mutable_actor()); });
  });
}

}  // namespace

pipeline::MethodTable aspen_actors_methods(const AspenActorsPorts& ports) {
  return {
      {{actors_service, "Tree"}, pipeline::Shape::unary, tree(ports), aspen_status},
      {{actors_service, "Top"}, pipeline::Shape::unary, top(ports), aspen_status},
      {{actors_service, "Inspect"}, pipeline::Shape::unary, inspect(ports.actors), aspen_status},
      {{actors_service, "Kill"},
       pipeline::Shape::unary,
       kill(ports.actors),
       aspen_status,
       pipeline::Effect::write},
  };
}

}  // namespace aspen::services
