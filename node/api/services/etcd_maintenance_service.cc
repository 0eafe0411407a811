#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "node/api/services/etcd_membership.h"
#include "node/api/services/services.h"
#include "node/api/services/snapshot_stream.h"
#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/wire/etcd_names.h"

namespace aspen::services {
namespace {

using pipeline::NodeView;

// As etcd prints its message.
std::string text_of(const kv::Alarm& alarm) {
  const std::string member =
      alarm.member ? "memberID:" + std::to_string(alarm.member.value) + " " : std::string();
  return member + "alarm:" + (alarm.kind == kv::AlarmKind::corrupt ? "CORRUPT" : "NOSPACE");
}

void encode_status(const NodeView& view, etcdserverpb::StatusResponse& out) {
  const raft::Metrics& raft = view.raft;
  out.set_version(wire::etcd_api_version);
  out.set_storageversion(wire::etcd_api_version);
  // In etcd the file is never empty and holds at least what is in use; clients divide by its size.
  // Here the newest data is in memory and in the log, and before the start all of it.
  const std::uint64_t size_bytes = std::max(view.db_bytes, view.db_in_use_bytes);
  out.set_dbsize(static_cast<std::int64_t>(std::max<std::uint64_t>(size_bytes, 1)));
  out.set_dbsizequota(static_cast<std::int64_t>(view.quota_bytes));
  out.set_dbsizeinuse(static_cast<std::int64_t>(view.db_in_use_bytes));
  out.set_leader(raft.soft.leader.value);
  out.set_raftterm(raft.soft.term.value);
  out.set_raftindex(raft.commit.index.value);
  out.set_raftappliedindex(view.applied.value);
  const Member* self = view.config.find(view.self.id);
  out.set_islearner(self != nullptr && self->role == Role::learner);
  const std::string no_leader = etcd_status(Error{Code::no_leader}).text;
  if (!raft.soft.leader) out.add_errors(no_leader);
  for (const kv::Alarm& alarm : view.alarms) out.add_errors(text_of(alarm));
  for (const std::string& error : view.errors) {
    if (error != no_leader) out.add_errors(error);
  }
}

// Never 0, which stands for no leader.
std::uint64_t stand_in_id(const PeerId& self) {
  ASPEN_ASSERT(!self.id);
  return std::max<std::uint64_t>(self.incarnation.high ^ self.incarnation.low, 1);
}

// Major and minor version, perhaps a patch: 3.5, 3.5.0.
bool is_version(std::string_view text) {
  const auto digit = [](char c) { return c >= '0' && c <= '9'; };
  const auto dots = std::ranges::count(text, '.');
  const bool parts = (dots == 1 || dots == 2) && text.find("..") == std::string_view::npos;
  return parts && digit(text.front()) && digit(text.back()) &&
         std::ranges::all_of(text, [&](char c) { return c == '.' || digit(c); });
}

// Those of one kind; NONE: all, as etcd asks for them.
void encode_alarms(const std::vector<kv::Alarm>& alarms, int wanted,
                   etcdserverpb::AlarmResponse& out) {
  for (const kv::Alarm& alarm : alarms) {
    const int kind = static_cast<int>(alarm.kind);
    if (wanted != etcdserverpb::NONE && wanted != kind) continue;
    etcdserverpb::AlarmMember& member = *out.add_alarms();
    member.set_memberid(alarm.member.value);
    member.set_alarm(static_cast<etcdserverpb::AlarmType>(kind));
  }
}

void handle_alarm(const CallPtr& call, const etcdserverpb::AlarmRequest& request) {
  using etcdserverpb::AlarmRequest;
  using etcdserverpb::AlarmResponse;
  if (!AlarmRequest::AlarmAction_IsValid(request.action())) {
    return call->end({Code::invalid_argument,
                      "etcdserver: unknown action: there are GET, ACTIVATE and DEACTIVATE"});
  }
  const bool get = request.action() == AlarmRequest::GET;
  const int number = request.alarm();
  const auto encode = [wanted = get ? number : 0](const kv::AlarmsResponse& body, auto& out) {
    encode_alarms(body.alarms, wanted, out);
  };
  if (get) return serve<AlarmResponse>(call, pipeline::ListAlarms{}, encode);
  if (number == etcdserverpb::NONE) {
    return serve<AlarmResponse>(call, pipeline::ListAlarms{}, no_body);
  }
  // A number that does not fit the kind's type names no alarm either.
  const auto kind = static_cast<kv::AlarmKind>(number > 0 && number <= UINT8_MAX ? number : 0);
  const bool raise = request.action() == AlarmRequest::ACTIVATE;
  serve<AlarmResponse>(call, kv::AlarmRequest{raise, {NodeId(request.memberid()), kind}}, encode);
}

void defragment(const CallPtr& call, const etcdserverpb::DefragmentRequest&) {
  serve<etcdserverpb::DefragmentResponse>(call, pipeline::Defragment{}, no_body);
}

// No version of etcd reads Aspen's data, so every target version is invalid.
void downgrade(const CallPtr& call, const etcdserverpb::DowngradeRequest& request) {
  if (request.action() != etcdserverpb::DowngradeRequest::CANCEL) {
    return call->end(
        {Code::invalid_argument, is_version(request.version())
                                     ? "etcdserver: invalid downgrade target version"
                                     : "etcdserver: wrong downgrade target version format"});
  }
  const auto encode = [](const NodeView&, auto& out) {
    const std::string_view version(wire::etcd_api_version);
    out.set_version(std::string(version.substr(0, version.rfind('.'))));
  };
  serve<etcdserverpb::DowngradeResponse>(call, pipeline::GetStatus{}, encode);
}

void member_status(const CallPtr& call, const etcdserverpb::StatusRequest&) {
  submit(call, pipeline::GetStatus{}, [call](pipeline::Reply<NodeView>& view) {
    // Clients compare it with the leader's id, and a node without a cluster has neither.
    if (!view.header.member) view.header.member = NodeId(stand_in_id(view.body.self));
    etcdserverpb::StatusResponse out;
    encode_status(view.body, out);
    set_header(view.header, *out.mutable_header());
    respond(*call, out);
  });
}

void hash_state(const CallPtr& call, const etcdserverpb::HashRequest&) {
  const auto encode = [](const kv::HashResponse& result, auto& out) { out.set_hash(result.hash); };
  serve<etcdserverpb::HashResponse>(call, pipeline::Hash{}, encode);
}

void hash_kv(const CallPtr& call, const etcdserverpb::HashKVRequest& request) {
  const auto encode = [](const kv::HashKvResponse& result, auto& out) {
    out.set_hash(result.hash);
    out.set_compact_revision(result.compact_revision);
    out.set_hash_revision(result.hash_revision);
  };
  serve<etcdserverpb::HashKVResponse>(call, pipeline::HashKv{request.revision()}, encode);
}

// Unlike a membership change it must be sent to the leader itself, as in etcd.
void move_leader(const CallPtr& call, const etcdserverpb::MoveLeaderRequest& request) {
  const auto judge = [call, target = NodeId(request.targetid())](const auto& view) {
    if (!view) return call->end(view.error(), etcd_status);
    if (call->ended()) return;
    const Result<void> allowed = may_move_leader(target, view->body);
    if (!allowed) return call->end(allowed.error(), etcd_status);
    serve<etcdserverpb::MoveLeaderResponse>(call, pipeline::TransferLeadership{target}, no_body);
  };
  call->pipeline().submit(pipeline::GetStatus{}, call->context(), judge);
}

}  // namespace

void add_maintenance_service(rpc::Router& router, Environment& environment) {
  namespace pb = etcdserverpb;
  const ServiceRoutes routes{router, pipeline::maintenance_service};
  routes.add("Alarm", on<pb::AlarmRequest>(handle_alarm));
  routes.add("Defragment", on<pb::DefragmentRequest>(defragment));
  routes.add("Downgrade", on<pb::DowngradeRequest>(downgrade));
  routes.add("Status", on<pb::StatusRequest>(member_status));
  routes.add("Hash", on<pb::HashRequest>(hash_state));
  routes.add("HashKV", on<pb::HashKVRequest>(hash_kv));
  routes.add("MoveLeader", on<pb::MoveLeaderRequest>(move_leader), etcd_transfer_status);
  const auto limit = std::make_shared<StreamLimit>(limits::snapshot_clients_max);
  routes.add("Snapshot", [&environment, limit](const CallPtr& call, std::string_view request) {
    if (!limit->take()) {
      return call->end({Code::overloaded, "too many concurrent snapshot downloads"});
    }
    call->attach(std::make_shared<SnapshotStream>(call, request, environment.background, *limit));
  });
}

}  // namespace aspen::services
