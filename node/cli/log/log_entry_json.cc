#include "node/cli/log/log_entry_json.h"

#include <nlohmann/json.hpp>

#include "node/auth/fences.h"
#include "node/base/base64.h"
#include "node/base/membership.h"
#include "node/base/utf8.h"
#include "node/kv/command.h"
#include "node/kv/replication.h"
#include "node/platform/json/json_text.h"

namespace aspen::cli {
namespace {

using Json = nlohmann::ordered_json;

// A JSON object that leaves out what is empty, zero or false.
class SparseObject {
 public:
  SparseObject& always(const std::string& key, Json value) {
    json_[key] = std::move(value);
    return *this;
  }
  template <class T>
  SparseObject& add(const char* key, const T& value) {
    return value == T{} ? *this : always(key, value);
  }
  SparseObject& add(const char* key, const std::string& bytes) {
    if (bytes.empty()) return *this;
    if (is_valid_utf8(bytes)) return always(key, bytes);
    return always(std::string(key) + "_base64", encode_base64(bytes));
  }
  SparseObject& lease(const char* key, kv::LeaseId id) {
    return id == 0 ? *this : always(key, to_hex(static_cast<std::uint64_t>(id)));
  }
  template <class Request>
  SparseObject& range(const Request& request) {
    return add("key", request.key).add("range_end", request.range_end);
  }

  Json take() { return std::move(json_); }
  Json named(const std::string& name) { return SparseObject().always(name, take()).take(); }

 private:
  Json json_ = Json::object();
};

// The numbers are part of the log's format. One without a name is printed as it is.
template <class Enum>
std::string enumerator_name(Enum value, std::initializer_list<const char*> names) {
  const auto number = static_cast<std::size_t>(value);
  return number < names.size() ? names.begin()[number] : std::to_string(number);
}

Json request_json(const kv::RangeRequest& range) {
  SparseObject json;
  json.range(range).add("limit", range.limit).add("revision", range.revision);
  if (range.sort_order != kv::SortOrder::none || range.sort_target != kv::SortTarget::key) {
    json.add("sort_order", enumerator_name(range.sort_order, {"none", "ascend", "descend"}));
    json.add("sort_target",
             enumerator_name(range.sort_target, {"key", "version", "create", "mod", "value"}));
  }
  return json.add("serializable", range.serializable)
      .add("keys_only", range.keys_only)
      .add("count_only", range.count_only)
      .add("min_mod_revision", range.min_mod_revision)
      .add("max_mod_revision", range.max_mod_revision)
      .add("min_create_revision", range.min_create_revision)
      .add("max_create_revision", range.max_create_revision)
      .named("range");
}

Json request_json(const kv::PutRequest& put) {
  return SparseObject()
      .add("key", put.key)
      .add("value", put.value)
      .lease("lease", put.lease)
      .add("prev_kv", put.prev_kv)
      .add("ignore_value", put.ignore_value)
      .add("ignore_lease", put.ignore_lease)
      .named("put");
}

Json request_json(const kv::DeleteRangeRequest& request) {
  return SparseObject().range(request).add("prev_kv", request.prev_kv).named("delete_range");
}

Json request_json(const kv::EraseRequest& request) {
  return SparseObject().range(request).add("large", true).named("delete_range");
}

Json request_json(std::monostate) {
  return Json::object();
}

Json compare_json(const kv::Compare& compare) {
  SparseObject json;
  json.range(compare)
      .add("target",
           enumerator_name(compare.target, {"version", "create", "mod", "value", "lease"}))
      .add("result", enumerator_name(compare.result, {"equal", "greater", "less", "not_equal"}));
  if (compare.target == kv::CompareTarget::value) return json.add("value", compare.value).take();
  if (compare.target == kv::CompareTarget::lease) return json.lease("lease", compare.number).take();
  return json.always("number", compare.number).take();
}

Json request_json(const kv::TxnRequest& txn) {
  const auto visitor = [](const auto& request) { return request_json(request); };
  Json json = Json::object();
  for (const kv::Compare& compare : txn.compare) json["compare"].push_back(compare_json(compare));
  for (const auto& each : txn.success) json["success"].push_back(std::visit(visitor, each.request));
  for (const auto& each : txn.failure) json["failure"].push_back(std::visit(visitor, each.request));
  return SparseObject().always("txn", std::move(json)).take();
}

Json request_json(const kv::CompactRequest& request) {
  return SparseObject()
      .add("revision", request.revision)
      .add("physical", request.physical)
      .named("compact");
}

Json request_json(const kv::LeaseGrantRequest& grant) {
  return SparseObject().lease("id", grant.id).add("ttl", grant.ttl_s).named("lease_grant");
}

Json request_json(const kv::LeaseRevokeRequest& revoke) {
  return SparseObject().lease("id", revoke.id).named("lease_revoke");
}

Json request_json(const kv::LeaseRenewRequest& renew) {
  Json ids = Json::array();
  for (const kv::LeaseId id : renew.ids) ids.push_back(to_hex(static_cast<std::uint64_t>(id)));
  return SparseObject().always("ids", std::move(ids)).named("lease_renew");
}

Json request_json(const kv::LeaseClockRequest&) {
  return SparseObject().named("lease_clock");
}

Json request_json(const kv::AlarmRequest& request) {
  return SparseObject()
      .always("action", request.raise ? "activate" : "deactivate")
      .add("alarm", enumerator_name(request.alarm.kind, {"NONE", "NOSPACE", "CORRUPT"}))
      .add("node_id", to_hex(request.alarm.member.value))
      .add("automatic", request.alarm.found)
      .named("alarm");
}

// Never prints `secret`: it is a password hash, or the key that signs tokens.
Json request_json(const kv::AuthRequest& request) {
  const auth::Change& change = request.change;
  SparseObject json;
  json.add("action", enumerator_name(change.kind, {"enable", "disable", "add_user", "delete_user",
                                                   "change_password", "grant_role", "revoke_role",
                                                   "add_role", "delete_role", "grant_permission",
                                                   "revoke_permission", "set_limits"}));
  json.add("user", change.user).add("role", change.role).add("no_password", change.no_password);
  if (change.kind == auth::Change::Kind::grant_permission) {
    json.add("access", enumerator_name(change.permission.mode, {"read", "write", "readwrite"}));
  }
  return json.range(change.permission)
      .add("prefix", change.limits.prefix)
      .add("bytes", change.limits.bytes)
      .add("keys", change.limits.keys)
      .add("leases", change.limits.leases)
      .add("requests_per_second", change.limits.requests_per_second)
      .add("watches", change.limits.watches)
      .named("auth");
}

Json request_json(const kv::FenceRequest& request) {
  return SparseObject()
      .add("prefix", request.fence.prefix)
      .always("state", auth::name_of(request.fence.state))
      .add("token", to_hex(request.fence.token))
      .add("return_revision", request.fence.return_revision)
      .add("copied_revision", request.fence.frozen_at)
      .add("min_revision", request.revision_min)
      .add("require_empty", request.require_empty)
      .named("fence");
}

Json request_json(const kv::FencedTxnRequest& request) {
  return SparseObject()
      .add("prefix", request.prefix)
      .add("token", to_hex(request.token))
      .always("txn", request_json(request.txn).at("txn"))
      .named("fenced_txn");
}

Json request_json(const kv::RoleRequest& request) {
  const bool promotes = request.action == kv::RoleRequest::Action::promote;
  return SparseObject()
      .always("action", kv::name_of(request.action))
      .add("timeline", request.timeline)
      .add("source", request.source)
      .add("token", promotes ? to_string(request.token) : "")
      .add("revision_bump", request.revision_bump)
      .named("role");
}

Json request_json(const kv::ReplayRequest& request) {
  return SparseObject()
      .add("sequence", request.step.sequence)
      .add("part", request.part)
      .add("more", request.more)
      .add("bytes", request.data.size())
      .named("replay");
}

Json request_json(const kv::ReplayEraseRequest& request) {
  return SparseObject()
      .add("sequence", request.step.sequence)
      .range(request.erase)
      .named("replay_delete");
}

Result<void> describe_command_entry(const Entry& entry, SparseObject& json) {
  const Result<kv::Command> command = kv::decode_command(entry.payload);
  if (!command) return tl::unexpected(command.error());
  const bool lease_clock = kv::traits_of(command->request).uses_lease_clock;
  json.add(lease_clock ? "lease_clock_ms" : "time_ms", command->header.time_ms);
  if (const auto& caller = command->caller)
    json.add("user", caller->name).add("roles", caller->roles);
  json.always("request",
              std::visit([](const auto& each) { return request_json(each); }, command->request));
  return {};
}

Result<void> describe_config_entry(const Entry& entry, SparseObject& json) {
  const Result<Config> config = decode_config(entry.payload.view());
  if (!config) return tl::unexpected(config.error());
  Json members = Json::array();
  for (const Member& member : config->members) {
    members.push_back(
        SparseObject()
            .add("name", member.name)
            .add("node_id", to_hex(member.peer.id.value))
            .add("role", enumerator_name(member.role, {"voter", "learner", "leaving"}))
            .add("outgoing", member.outgoing)
            .add("peer_address", member.peer_address)
            .add("client_addresses", member.client_addresses)
            .take());
  }
  json.always("members", std::move(members));
  return {};
}

}  // namespace

LogEntryJson log_entry_json(const Entry& entry) {
  SparseObject json;
  json.always("index", entry.id.index.value).always("term", entry.id.term.value);
  json.add("type", enumerator_name(entry.kind, {"noop", "request", "membership"}));
  Result<void> decoded;
  if (entry.kind == EntryKind::command) decoded = describe_command_entry(entry, json);
  if (entry.kind == EntryKind::config) decoded = describe_config_entry(entry, json);
  if (!decoded) json.always("error", decoded.error().what);
  return {platform::dump_json(json.take()) + "\n", decoded.has_value()};
}

}  // namespace aspen::cli
