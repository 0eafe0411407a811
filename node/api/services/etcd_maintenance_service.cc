#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "node/api/services/etcd_membership.h"
#include "node/api/services/messages.h"
#include "node/api/services/snapshot_stream.h"
#include "node/api/services/status.h"
#include "node/api/services/tables.h"
#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/wire/etcd_names.h"

namespace aspen::services {
namespace {

using pipeline::Call;
using pipeline::NodeView;
using pipeline::Shape;

constexpr const char* maintenance_service = "etcdserverpb.Maintenance";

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

pipeline::ServeCall alarm(pipeline::Service& service) {
  using etcdserverpb::AlarmRequest;
  using etcdserverpb::AlarmResponse;
  return on<AlarmRequest>([&service](Call& call, AlarmRequest&& request) {
    if (!AlarmRequest::AlarmAction_IsValid(request.action())) {
      return call.refuse({Code::invalid_argument,
                          "etcdserver: unknown action: there are GET, ACTIVATE and DEACTIVATE"});
    }
    const bool get = request.action() == AlarmRequest::GET;
    if (!get && request.alarm() == etcdserverpb::NONE) {
      const auto nothing = [](kv::AlarmsResponse&&, auto&) {};
      return service.alarms(call.caller(),
                            etcd_done<AlarmResponse, kv::AlarmsResponse>(call, nothing));
    }
    const int wanted = get ? request.alarm() : static_cast<int>(etcdserverpb::NONE);
    const auto done = [to = &call, wanted](Result<pipeline::Reply<kv::AlarmsResponse>>&& reply) {
      if (!reply) return to->refuse(reply.error());
      answer_with<AlarmResponse>(*to, [&reply, wanted](AlarmResponse& out) {
        encode_alarms(reply->body.alarms, wanted, out);
        set_header(reply->header, *out.mutable_header());
      });
    };
    if (get) return service.alarms(call.caller(), done);
    // What does not fit the kind's type names no alarm either.
    const int number = request.alarm();
    const auto kind = static_cast<kv::AlarmKind>(number > 0 && number <= UINT8_MAX ? number : 0);
    service.set_alarm(
        {request.action() == AlarmRequest::ACTIVATE, {NodeId(request.memberid()), kind}},
        call.caller(), done);
  });
}

pipeline::ServeCall defragment(pipeline::Service& service) {
  using etcdserverpb::DefragmentRequest;
  return on<DefragmentRequest>([&service](Call& call, DefragmentRequest&&) {
    using pipeline::DefragmentResult;
    const auto fill = [](DefragmentResult&&, auto&) {};
    service.defragment(call.caller(),
                       etcd_done<etcdserverpb::DefragmentResponse, DefragmentResult>(call, fill));
  });
}

// No version of etcd reads the data of this one, so that every target is a wrong one.
pipeline::ServeCall downgrade(pipeline::Service& service) {
  using etcdserverpb::DowngradeRequest;
  return on<DowngradeRequest>([&service](Call& call, DowngradeRequest&& request) {
    if (request.action() != DowngradeRequest::CANCEL) {
      return call.refuse(
          {Code::invalid_argument, is_version(request.version())
                                       ? "etcdserver: invalid downgrade target version"
                                       : "etcdserver: wrong downgrade target version format"});
    }
    const auto fill = [](NodeView&&, auto& out) {
      const std::string_view version(wire::etcd_api_version);
      out.set_version(std::string(version.substr(0, version.rfind('.'))));
    };
    service.view(call.caller(), etcd_done<etcdserverpb::DowngradeResponse, NodeView>(call, fill));
  });
}

pipeline::ServeCall status(pipeline::Service& service) {
  using etcdserverpb::StatusRequest;
  using etcdserverpb::StatusResponse;
  return on<StatusRequest>([&service](Call& call, StatusRequest&&) {
    service.view(call.caller(), [to = &call](Result<pipeline::Reply<NodeView>>&& view) {
      if (!view) return to->refuse(view.error());
      answer_with<StatusResponse>(*to, [&view](StatusResponse& out) {
        encode_status(view->body, out);
        set_header(view->header, *out.mutable_header());
        // Who asks compares it with the leader's, and a node without a cluster has neither yet.
        if (!view->header.member) {
          out.mutable_header()->set_member_id(stand_in_id(view->body.self));
        }
      });
    });
  });
}

pipeline::ServeCall hash(pipeline::Service& service) {
  using etcdserverpb::HashRequest;
  return on<HashRequest>([&service](Call& call, HashRequest&&) {
    const auto fill = [](kv::HashResponse&& result, auto& out) { out.set_hash(result.hash); };
    service.hash(call.caller(),
                 etcd_done<etcdserverpb::HashResponse, kv::HashResponse>(call, fill));
  });
}

pipeline::ServeCall hash_kv(pipeline::Service& service) {
  using etcdserverpb::HashKVRequest;
  return on<HashKVRequest>([&service](Call& call, HashKVRequest&& request) {
    const auto fill = [](kv::HashKvResponse&& result, auto& out) {
      out.set_hash(result.hash);
      out.set_compact_revision(result.compact_revision);
      out.set_hash_revision(result.hash_revision);
    };
    service.hash_kv(request.revision(), call.caller(),
                    etcd_done<etcdserverpb::HashKVResponse, kv::HashKvResponse>(call, fill));
  });
}

// Unlike a change of the membership it must be sent to the leader itself, as in etcd.
pipeline::ServeCall move_leader(pipeline::Service& service) {
  using etcdserverpb::MoveLeaderRequest;
  using etcdserverpb::MoveLeaderResponse;
  return on<MoveLeaderRequest>([&service](Call& call, MoveLeaderRequest&& request) {
    const NodeId target(request.targetid());
    auto judge = [&service, target, to = &call](Result<pipeline::Reply<NodeView>>&& view) {
      // After the server's stop the service may be gone, but no call is unfinished.
      if (to->finished()) return to->refuse(Error{Code::cancelled});
      if (!view) return to->refuse(view.error(), etcd_status);
      const Result<void> allowed = may_move_leader(target, view->body);
      if (!allowed) return to->refuse(allowed.error(), etcd_status);
      const auto fill = [](membership::TransferResult&&, auto&) {};
      service.transfer_leadership(
          target, to->caller(),
          etcd_done<MoveLeaderResponse, membership::TransferResult>(*to, fill));
    };
    service.view(call.caller(), std::move(judge));
  });
}

}  // namespace

pipeline::MethodTable etcd_maintenance_methods(pipeline::Service& service, Background& background) {
  const auto row = [](const char* name, pipeline::ServeCall serve) -> pipeline::Method {
    return {{maintenance_service, name}, Shape::unary, std::move(serve), etcd_status};
  };
  const auto places = std::make_shared<Places>(limits::snapshot_clients_max);
  const auto snapshot = [&service, &background, places](std::shared_ptr<pipeline::Stream> stream,
                                                        std::string_view) {
    return std::make_shared<SnapshotStream>(SnapshotStream::Ports{service, background, *places},
                                            std::move(stream));
  };
  pipeline::Method moving = row("MoveLeader", move_leader(service));
  moving.status_of = etcd_transfer_status;
  return {
      row("Alarm", alarm(service)),
      row("Defragment", defragment(service)),
      row("Downgrade", downgrade(service)),
      row("Status", status(service)),
      row("Hash", hash(service)),
      row("HashKV", hash_kv(service)),
      std::move(moving),
      {{maintenance_service, "Snapshot"}, Shape::server_stream, snapshot, etcd_status},
  };
}

}  // namespace aspen::services
