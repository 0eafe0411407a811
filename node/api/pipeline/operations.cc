#include "node/api/pipeline/operations.h"

#include <algorithm>
#include <cstddef>
#include <type_traits>
#include <utility>
#include <variant>

#include "node/api/pipeline/footprint.h"
#include "node/kv/command.h"
#include "node/kv/footprint.h"

namespace aspen::pipeline {
namespace {

// ---- sets of request types. The alternatives of kv::Request have the low bits.

constexpr std::size_t kv_types = std::variant_size_v<kv::Request>;
static_assert(kv_types + std::variant_size_v<RequestRef> <= 8 * sizeof(RequestSet));

// The number of alternatives, if T is not one of them.
template <class T, class... Alternatives>
constexpr std::size_t index_in(const std::variant<Alternatives...>*) {
  const std::array<bool, sizeof...(Alternatives)> same{std::is_same_v<T, Alternatives>...};
  return static_cast<std::size_t>(std::find(same.begin(), same.end(), true) - same.begin());
}

template <class R>
constexpr RequestSet bit_of() {
  constexpr std::size_t in_kv = index_in<R>(static_cast<const kv::Request*>(nullptr));
  constexpr std::size_t in_others = index_in<const R*>(static_cast<const RequestRef*>(nullptr));
  static_assert(in_kv < kv_types || in_others < std::variant_size_v<RequestRef>);
  return RequestSet{1} << (in_kv < kv_types ? in_kv : kv_types + in_others);
}

template <class... R>
constexpr RequestSet of = (bit_of<R>() | ...);
constexpr RequestSet none = 0;
// What a contender for a lock or an election does (node/api/services/contender.h).
constexpr RequestSet contending = of<kv::TxnRequest, kv::LeaseGrantRequest, kv::LeaseRevokeRequest,
                                     RenewLease, OpenWatchSession, CreateWatch>;

// ---- the table

using enum Shape;
using enum Access;
using enum Effect;

// clang-format off
constexpr Operation table[] = {
    // service, method, shape, who may call it, effect, requests, JSON routes
    {kv_service, "Range", unary, user, read, of<kv::RangeRequest, EncodedRange>, {"/v3/kv/range"}},
    {kv_service, "RangeStream", server_stream, user, read, of<RangePart>},
    {kv_service, "Put", unary, user, any_member_write, of<kv::PutRequest>, {"/v3/kv/put"}},
    // The backend repeats a delete that is too large as a kv::EraseRequest, if all members know it.
    {kv_service, "DeleteRange", unary, user, any_member_write, of<kv::DeleteRangeRequest>,
     {"/v3/kv/deleterange"}},
    {kv_service, "Txn", unary, user, any_member_write, of<kv::TxnRequest>, {"/v3/kv/txn"}},
    {kv_service, "Compact", unary, admin, any_member_write, of<kv::CompactRequest>,
     {"/v3/kv/compaction"}},

    // As in etcd, the stream opens without a login, and each watch on it is refused.
    {watch_service, "Watch", bidi, anyone, read, of<OpenWatchSession, CreateWatch>, {"/v3/watch"}},

    {lease_service, "LeaseGrant", unary, user, any_member_write, of<kv::LeaseGrantRequest>,
     {"/v3/lease/grant"}},
    {lease_service, "LeaseRevoke", unary, user, any_member_write, of<kv::LeaseRevokeRequest>,
     {"/v3/lease/revoke", "/v3/kv/lease/revoke"}},
    {lease_service, "LeaseKeepAlive", bidi, user, write, of<RenewLease>, {"/v3/lease/keepalive"}},
    {lease_service, "LeaseTimeToLive", unary, user, read, of<GetLease>,
     {"/v3/lease/timetolive", "/v3/kv/lease/timetolive"}},
    {lease_service, "LeaseLeases", unary, user, read, of<ListLeases>,
     {"/v3/lease/leases", "/v3/kv/lease/leases"}},

    {cluster_service, "MemberAdd", unary, admin, any_member_write, of<GetStatus, ChangeMembers>,
     {"/v3/cluster/member/add"}},
    {cluster_service, "MemberRemove", unary, admin, any_member_write, of<GetStatus, ChangeMembers>,
     {"/v3/cluster/member/remove"}},
    {cluster_service, "MemberUpdate", unary, admin, any_member_write, of<ChangeMembers>,
     {"/v3/cluster/member/update"}},
    {cluster_service, "MemberPromote", unary, admin, any_member_write, of<ChangeMembers>,
     {"/v3/cluster/member/promote"}},
    {cluster_service, "MemberList", unary, user, read, of<ListMembers>,
     {"/v3/cluster/member/list"}},

    {maintenance_service, "Status", unary, user, read, of<GetStatus>, {"/v3/maintenance/status"}},
    {maintenance_service, "Alarm", unary, user, write, of<ListAlarms, kv::AlarmRequest>,
     {"/v3/maintenance/alarm"}, of<kv::AlarmRequest>},
    {maintenance_service, "Defragment", unary, admin, write, of<Defragment>,
     {"/v3/maintenance/defragment"}},
    {maintenance_service, "Hash", unary, admin, read, of<Hash>, {"/v3/maintenance/hash"}},
    {maintenance_service, "HashKV", unary, admin, read, of<HashKv>, {"/v3/maintenance/hashkv"}},
    {maintenance_service, "Snapshot", server_stream, admin, read, of<TakeSnapshot>,
     {"/v3/maintenance/snapshot"}},
    {maintenance_service, "MoveLeader", unary, admin, write, of<GetStatus, TransferLeadership>,
     {"/v3/maintenance/transfer-leadership"}},
    {maintenance_service, "Downgrade", unary, admin, read, of<GetStatus>,
     {"/v3/maintenance/downgrade"}},

    {auth_service, "AuthEnable", unary, admin, write, of<ChangeAuth>, {"/v3/auth/enable"}},
    {auth_service, "AuthDisable", unary, admin, write, of<ChangeAuth>, {"/v3/auth/disable"}},
    {auth_service, "AuthStatus", unary, anyone, read, of<ReadAuth>, {"/v3/auth/status"}},
    {auth_service, "Authenticate", unary, anyone, read, of<LogIn>, {"/v3/auth/authenticate"}},
    {auth_service, "UserAdd", unary, admin, write, of<ChangeAuth>, {"/v3/auth/user/add"}},
    {auth_service, "UserGet", unary, user, read, of<ReadAuth>, {"/v3/auth/user/get"}},
    {auth_service, "UserList", unary, admin, read, of<ReadAuth>, {"/v3/auth/user/list"}},
    {auth_service, "UserDelete", unary, admin, write, of<ChangeAuth>, {"/v3/auth/user/delete"}},
    {auth_service, "UserChangePassword", unary, admin, write, of<ChangeAuth>,
     {"/v3/auth/user/changepw"}},
    {auth_service, "UserGrantRole", unary, admin, write, of<ChangeAuth>, {"/v3/auth/user/grant"}},
    {auth_service, "UserRevokeRole", unary, admin, write, of<ChangeAuth>, {"/v3/auth/user/revoke"}},
    {auth_service, "RoleAdd", unary, admin, write, of<ChangeAuth>, {"/v3/auth/role/add"}},
    {auth_service, "RoleGet", unary, user, read, of<ReadAuth>, {"/v3/auth/role/get"}},
    {auth_service, "RoleList", unary, admin, read, of<ReadAuth>, {"/v3/auth/role/list"}},
    {auth_service, "RoleDelete", unary, admin, write, of<ChangeAuth>, {"/v3/auth/role/delete"}},
    {auth_service, "RoleGrantPermission", unary, admin, write, of<ChangeAuth>,
     {"/v3/auth/role/grant"}},
    {auth_service, "RoleRevokePermission", unary, admin, write, of<ChangeAuth>,
     {"/v3/auth/role/revoke"}},

    {lock_service, "Lock", long_poll, user, write, contending, {"/v3/lock/lock"}},
    {lock_service, "Unlock", unary, user, any_member_write, of<kv::DeleteRangeRequest>,
     {"/v3/lock/unlock"}},

    {election_service, "Campaign", long_poll, user, write, contending, {"/v3/election/campaign"}},
    {election_service, "Proclaim", unary, user, any_member_write, of<kv::TxnRequest>,
     {"/v3/election/proclaim"}},
    {election_service, "Leader", unary, user, read, of<kv::RangeRequest>, {"/v3/election/leader"}},
    {election_service, "Observe", server_stream, user, read,
     of<kv::RangeRequest, OpenWatchSession, CreateWatch>, {"/v3/election/observe"}},
    {election_service, "Resign", unary, user, any_member_write, of<kv::TxnRequest>,
     {"/v3/election/resign"}},

    {aspen_cluster_service, "Init", unary, admin, write, of<InitRequest>},
    {aspen_cluster_service, "State", unary, user, read, of<GetStatus>},
    {aspen_cluster_service, "Metrics", unary, user, read, of<GetStatus>},
    {aspen_cluster_service, "NodeId", unary, user, read, of<GetStatus>},
    {aspen_cluster_service, "Ping", unary, user, read, of<GetStatus>},
    {aspen_cluster_service, "WatchNodes", server_stream, user, read, of<GetStatus>},
    {aspen_cluster_service, "AddLearner", unary, admin, write, of<ChangeMembers>},
    {aspen_cluster_service, "ChangeMembership", unary, admin, write, of<ChangeMembers>},
    {aspen_cluster_service, "RemoveNode", unary, admin, write, of<ChangeMembers>},
    {aspen_cluster_service, "TransferLeadership", unary, admin, write,
     of<TransferLeadership, GetStatus>},
    {aspen_cluster_service, "TriggerSnapshot", unary, admin, read, of<TakeSnapshot>},
    {aspen_cluster_service, "Drain", unary, admin, write, of<Drain>},

    {actors_service, "Tree", unary, admin, read, of<GetStatus>},
    {actors_service, "Top", unary, admin, read, of<GetStatus>},
    {actors_service, "Inspect", unary, admin, read, none},
    {actors_service, "Kill", unary, owner, write, none},

    {access_service, "SetLimits", unary, admin, write, of<ChangeAuth>},
    {access_service, "GetLimits", unary, user, read, of<ReadAuth>},
    {access_service, "Usage", unary, admin, read, of<ReadAuth>},
    {access_service, "Export", unary, admin, read, of<ReadAuth>},
    {access_service, "SetFence", unary, admin, write, of<ReadAuth, kv::FenceRequest>},
    {access_service, "ListFences", unary, admin, read, of<ReadAuth>},
    {access_service, "FencedTxn", unary, admin, write, of<kv::FencedTxnRequest, kv::RangeRequest>},

    {standby_service, "GetRole", unary, user, read, of<GetReplication>},
    {standby_service, "Demote", unary, admin, write, of<GetReplication, kv::RoleRequest>},
    {standby_service, "Promote", unary, admin, write, of<GetReplication, kv::RoleRequest>},
    {standby_service, "Follow", unary, admin, write, of<GetReplication, kv::RoleRequest>},
    {standby_service, "Pull", unary, user, read, of<Pull, ReadAuth>},
    {standby_service, "Replay", unary, admin, write, of<kv::ReplayRequest, kv::ReplayEraseRequest>},

    {diagnostics_service, "KeyUsage", server_stream, user, read, of<ReadAuth>},
    {diagnostics_service, "Activity", unary, admin, read, none},
    {diagnostics_service, "Describe", unary, admin, read, none},

    {health_service, "Check", unary, anyone, read, none},
    {health_service, "Watch", server_stream, anyone, read, none},
    {reflection_service, "ServerReflectionInfo", bidi, anyone, read, none},
    {old_reflection_service, "ServerReflectionInfo", bidi, anyone, read, none},
};

// The operations of tenants that are not rate-limited and audited once for each call.
struct Exemption {
  std::string_view service;
  std::array<std::string_view, 5> methods;
  Accounting accounting;
};
constexpr Exemption exemptions[] = {
    // The request has the keys, and shows whether it only frees space.
    {kv_service, {"Range", "Put", "DeleteRange", "Txn"}, {Unit::request, Unit::request}},
    {watch_service, {"Watch"}, {Unit::request, Unit::request}},
    {lease_service, {"LeaseGrant", "LeaseRevoke", "LeaseTimeToLive", "LeaseLeases"},
     {Unit::request, Unit::request}},
    {lock_service, {"Unlock"}, {Unit::request, Unit::request}},
    {election_service, {"Proclaim", "Leader", "Resign"}, {Unit::request, Unit::request}},
    // The request has the keys, but the call must not fail midway.
    {kv_service, {"RangeStream"}, {Unit::call, Unit::request}},
    {lock_service, {"Lock"}, {Unit::call, Unit::request}},
    {election_service, {"Campaign", "Observe"}, {Unit::call, Unit::request}},
    {diagnostics_service, {"KeyUsage"}, {Unit::call, Unit::request}},
    {standby_service, {"Pull"}, {Unit::call, Unit::request}},
    // A throttled client must keep its leases, log in, and see its limits and the alarms.
    {lease_service, {"LeaseKeepAlive"}, {Unit::nothing, Unit::nothing}},
    {auth_service, {"AuthStatus", "Authenticate", "UserGet", "RoleGet"},
     {Unit::nothing, Unit::request}},
    {access_service, {"GetLimits"}, {Unit::nothing, Unit::request}},
    {maintenance_service, {"Alarm"}, {Unit::nothing, Unit::request}},
    // Clients and probes find a healthy member by these. They touch no keys.
    {cluster_service, {"MemberList"}, {Unit::nothing, Unit::nothing}},
    {maintenance_service, {"Status"}, {Unit::nothing, Unit::nothing}},
    {aspen_cluster_service, {"State", "Metrics", "NodeId", "Ping", "WatchNodes"},
     {Unit::nothing, Unit::nothing}},
    {standby_service, {"GetRole"}, {Unit::nothing, Unit::nothing}},
    {health_service, {"Check", "Watch"}, {Unit::nothing, Unit::nothing}},
    {reflection_service, {"ServerReflectionInfo"}, {Unit::nothing, Unit::nothing}},
    {old_reflection_service, {"ServerReflectionInfo"}, {Unit::nothing, Unit::nothing}},
};
// clang-format on

// ---- the keys of each type of request. A type without an overload does not compile.

void add_keys(const kv::Request& request, Footprint& out) {
  out = kv::footprint_of(request);
}

void add_keys(const RenewLease& request, Footprint& out) {
  out.lease_writes.push_back(request.id);
  out.frees_space = kv::traits_of(kv::LeaseRenewRequest{}).frees_space;
}

void add_keys(const GetLease& request, Footprint& out) {
  if (request.with_keys) out.lease_reads.push_back(request.id);
}

void add_keys(const EncodedRange& request, Footprint& out) {
  out = kv::footprint_of(request.range);
}
void add_keys(const RangePart& request, Footprint& out) {
  out = kv::footprint_of(request.range);
}

void add_keys(const CreateWatch& request, Footprint& out) {
  out.reads.push_back({request.spec.key, request.spec.range_end});
}

template <class R, class... Types>
concept OneOf = (std::is_same_v<R, Types> || ...);

// These read every key.
template <OneOf<HashKv, Hash, TakeSnapshot, Pull> R>
void add_keys(const R&, Footprint& out) {
  constexpr std::string_view zero("\0", 1);
  out.reads.push_back({zero, zero});
}

void add_keys(const ChangeAuth&, Footprint& out) {
  out.admin = true;
}

void add_keys(const ReadAuth& request, Footprint& out) {
  out.admin = request.scope == ReadAuth::Scope::all;
  if (request.scope == ReadAuth::Scope::user) out.user = request.name;
  if (request.scope == ReadAuth::Scope::role) out.role = request.name;
}

// These touch no keys.
template <
    OneOf<StartCall, OpenWatchSession, ListLeases, GetStatus, ListMembers, InitRequest,
          ChangeMembers, TransferLeadership, Drain, ListAlarms, Defragment, LogIn, GetReplication>
        R>
void add_keys(const R&, Footprint&) {}

template <std::size_t... Index>
std::uint8_t newest_format(RequestSet requests, std::index_sequence<Index...>) {
  const auto format = [requests](const kv::Request& command) {
    const bool listed = (type_of(&command) & requests) != 0;
    return listed ? kv::traits_of(command).format : std::uint8_t{0};
  };
  return std::max({format(kv::Request(std::in_place_index<Index>))...});
}

}  // namespace

std::uint8_t Operation::format() const {
  // A range is read, not logged. The replica logs renewals in batches.
  RequestSet commands = requests & ~of<kv::RangeRequest>;
  if ((requests & of<RenewLease>) != 0) commands |= of<kv::LeaseRenewRequest>;
  if ((requests & of<ChangeAuth>) != 0) commands |= of<kv::AuthRequest>;
  return newest_format(commands, std::make_index_sequence<kv_types>());
}

Accounting accounting_of(const Operation* called) noexcept {
  if (called == nullptr) return {Unit::request, Unit::request};
  if (called->access >= admin) {
    return {Unit::request, called->requests == none ? Unit::call : Unit::request};
  }
  const auto* found = std::ranges::find_if(exemptions, [called](const Exemption& row) {
    return row.service == called->service && std::ranges::count(row.methods, called->method) > 0;
  });
  return found == std::end(exemptions) ? Accounting() : found->accounting;
}

std::span<const Operation> operations() noexcept {
  return table;
}

const Operation* find_operation(std::string_view service, std::string_view method) noexcept {
  const auto* found = std::ranges::find_if(
      table, [&](const Operation& row) { return row.service == service && row.method == method; });
  return found == std::end(table) ? nullptr : found;
}

Footprint footprint_of(const RequestRef& request) {
  Footprint footprint;
  std::visit([&footprint](const auto* typed) { add_keys(*typed, footprint); }, request);
  return footprint;
}

RequestSet type_of(const RequestRef& request) noexcept {
  const auto* command = request_as<kv::Request>(request);
  return RequestSet{1} << (command != nullptr ? command->index() : kv_types + request.index());
}

}  // namespace aspen::pipeline
