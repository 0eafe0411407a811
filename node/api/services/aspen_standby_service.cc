#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "aspen/v1/standby.pb.h"
#include "node/api/services/services.h"
#include "node/auth/errors.h"
#include "node/history/ancestry.h"
#include "node/history/failover_pause.h"
#include "node/history/revision_bump.h"
#include "node/kv/errors.h"
#include "node/kv/journal.h"
#include "node/kv/replication.h"
#include "node/kv/validate.h"

namespace aspen::services {
namespace {

using StatusReply = pipeline::Reply<kv::ReplicationStatus>;
using RoleAction = kv::RoleRequest::Action;

void respond_status(rpc::Call& call, const StatusReply& reply, WallTime now) {
  const kv::ReplicationStatus& status = reply.body;
  v1::StandbyStatus out;
  set_header(reply.header, *out.mutable_header());
  out.set_role(static_cast<v1::ClusterRole>(status.standby.role));
  for (const Timeline& timeline : status.record.timelines) {
    v1::Timeline& each = *out.add_timelines();
    each.set_cluster_id(timeline.cluster.value);
    each.set_after_revision(timeline.after);
    each.set_nonce(timeline.nonce);
  }
  if (const auto token = kv::token_of(status)) out.set_demotion_token(to_string(*token));
  const kv::StandbyLag lag = kv::lag_of(status.standby, status.revision, now);
  out.set_source(status.record.source);
  out.set_lag_revisions(lag.revisions);
  out.set_lag_seconds(lag.seconds);
  out.set_synced_unix_ms(status.standby.synced_ms);
  out.set_compact_revision(status.compact_revision);
  out.set_policy_version(status.policy_version);
  out.set_session(status.record.session);
  respond(call, out);
}

void get_cluster_role(const Clock& clock, const CallPtr& call, const v1::GetRoleRequest&) {
  submit(call, pipeline::GetReplication{}, [call, now = clock.wall()](const StatusReply& reply) {
    respond_status(*call, reply, now);
  });
}

kv::Revision default_bump(const kv::ReplicationStatus& status, WallTime now) {
  const kv::Revision known = std::max(status.revision, status.standby.source_revision);
  return std::min(history::bumped_revision(known, now) - status.revision, kv::failover_bump_max);
}

template <class Then>
void apply_role_change(const CallPtr& call, const kv::RoleRequest& command, Then then) {
  submit(call, command,
         [call, then](const auto&) { submit(call, pipeline::GetReplication{}, then); });
}

// A change that would fail or do nothing stays out of the log.
void change_role(const Clock& clock, const CallPtr& call, kv::RoleRequest request) {
  const WallTime now = clock.wall();
  request.unix_ms = now.ns / 1'000'000;
  submit(call, pipeline::GetReplication{}, [&clock, call, request, now](const StatusReply& before) {
    kv::RoleRequest command = request;
    command.self = before.header.cluster;
    if (command.timeline == 0) command.timeline = before.body.record.timelines.size();
    const bool by_clock = command.action == RoleAction::fail_over && command.revision_bump == 0;
    if (by_clock) command.revision_bump = default_bump(before.body, now);
    if (const auto valid = kv::validate(command); !valid) return call->end(valid.error());
    Result<bool> changes = kv::check_role_change(before.body, command);
    // A recovery gives a demoted cluster another id than its token has.
    if (changes && command.action == RoleAction::promote &&
        before.body.standby.role == ClusterRole::demoted)
      changes = tl::unexpected(kv::errors::own_token);
    if (!changes) {
      call->pipeline().audit_refusal(command, call->context(), changes.error());
      return call->end(changes.error());
    }
    if (!*changes) return respond_status(*call, before, now);
    const auto finish = [call, now](const StatusReply& after) {
      respond_status(*call, after, now);
    };
    if (!by_clock) return apply_role_change(call, command, finish);
    const kv::RoleRequest pause{RoleAction::follow, command.self,
                                command.timeline,   history::failover_session(now.ns),
                                command.unix_ms,    before.body.record.source};
    apply_role_change(call, pause, [&clock, call, command, finish](const StatusReply& paused) {
      kv::RoleRequest failover = command;
      failover.revision_bump = default_bump(paused.body, clock.wall());
      apply_role_change(call, failover, finish);
    });
  });
}

void demote(const Clock& clock, const CallPtr& call, const v1::DemoteRequest& request) {
  // It need not be secret, only differ between clusters that were given the same id.
  const auto nonce = history::demotion_nonce(clock.wall().ns);
  change_role(clock, call,
              {.action = RoleAction::demote, .timeline = request.timeline(), .nonce = nonce});
}

void promote(const Clock& clock, const CallPtr& call, const v1::PromoteRequest& request) {
  if (request.has_failover()) {
    return change_role(clock, call,
                       {.action = RoleAction::fail_over,
                        .timeline = request.failover().timeline(),
                        .revision_bump = request.failover().revision_bump()});
  }
  const auto token = parse_demotion_token(request.demotion_token());
  if (!token) {
    return call->end({Code::invalid_argument,
                      "the demotion token is malformed or incomplete: `aspenctl standby demote` "
                      "prints it again"});
  }
  change_role(clock, call, {.action = RoleAction::promote, .token = *token});
}

void follow(const Clock& clock, const CallPtr& call, const v1::FollowRequest& request) {
  change_role(clock, call,
              {.action = RoleAction::follow,
               .timeline = request.timeline(),
               .nonce = request.session(),
               .source = request.source()});
}

// A base without a policy tells a restore that users have changed.
std::string without_users(const std::string& journal) {
  std::string text;
  std::vector<kv::JournalEntry> entries = kv::decode_journal(journal).value();
  for (kv::JournalEntry& each : entries) {
    if (!each.policy.empty()) each.set_policy({}, 1);
    each.policy.clear();
    text += kv::encode(each);
  }
  return text;
}

void pull(const CallPtr& call, const v1::PullRequest& request) {
  kv::PullRequest asked{request.after_revision(), request.max_bytes(), request.sync(),
                        request.follower()};
  asked.journal_after = {request.journal_index(), request.journal_revision()};
  submit(call, pipeline::Pull{std::move(asked)}, [call](pipeline::Reply<kv::PullResponse>& reply) {
    kv::JournalPage& journal = reply.body.journal;
    v1::PullResponse out;
    out.set_batch(std::move(reply.body.batch));
    out.set_journal(std::move(journal.entries));
    out.set_journal_index(journal.index);
    if (!journal.has_users) return respond(*call, out);
    // This checks the right to export password hashes, and shows in the audit log.
    call->pipeline().submit(
        pipeline::ReadAuth{.scope = pipeline::ReadAuth::Scope::all, .with_hashes = true},
        call->context(), [call, out = std::move(out)](auto&& users) mutable {
          if (!users && users.error() != auth::errors::permission_denied)
            return call->end(users.error());
          if (!users) out.set_journal(without_users(out.journal()));
          respond(*call, out);
        });
  });
}

void replay(const CallPtr& call, v1::ReplayRequest& request) {
  const kv::ReplayStep step{request.session(), request.sequence()};
  if (request.has_large_delete()) {
    const etcdserverpb::DeleteRangeRequest& range = request.large_delete();
    return serve<v1::ReplayResponse>(
        call, kv::ReplayEraseRequest{step, {range.key(), range.range_end()}}, no_body);
  }
  serve<v1::ReplayResponse>(
      call,
      kv::ReplayRequest{step, request.part(), request.more(), request.frees_space(),
                        std::move(*request.mutable_data()), request.changes_users(),
                        request.rotates_token_key()},
      no_body);
}

}  // namespace

void add_standby_service(rpc::Router& router, const Environment& environment) {
  const ServiceRoutes routes{router, pipeline::standby_service, aspen_status};
  const auto clock = std::cref(environment.ports.clock);
  routes.add("GetRole", on<v1::GetRoleRequest>(get_cluster_role, clock));
  routes.add("Demote", on<v1::DemoteRequest>(demote, clock));
  routes.add("Promote", on<v1::PromoteRequest>(promote, clock));
  routes.add("Follow", on<v1::FollowRequest>(follow, clock));
  routes.add("Pull", on<v1::PullRequest>(pull));
  routes.add("Replay", on<v1::ReplayRequest>(replay));
}

}  // namespace aspen::services
