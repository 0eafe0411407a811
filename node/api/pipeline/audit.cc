#include "node/api/pipeline/audit.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <variant>

#include "node/api/pipeline/footprint.h"
#include "node/auth/errors.h"
#include "node/base/limits.h"
#include "node/kv/validate.h"

namespace aspen::pipeline {
namespace {

std::string bounded(std::string_view text) {
  return std::string(text.substr(0, limits::audit_text_bytes_max));
}

void describe_change(const auth::Change& change, AuditRecord& record) {
  using Kind = auth::Change::Kind;
  if (!change.user.empty()) record.details.emplace_back("user", bounded(change.user));
  if (!change.role.empty()) record.details.emplace_back("role", bounded(change.role));
  const auth::Permission& permission = change.permission;
  if (change.kind == Kind::grant_permission) {
    const bool reads = permission.mode != auth::Mode::write;
    const bool writes = permission.mode != auth::Mode::read;
    record.details.emplace_back("permission",
                                std::string(reads ? "read" : "") + (writes ? "write" : ""));
  }
  if (change.kind == Kind::grant_permission || change.kind == Kind::revoke_permission) {
    record.keys.emplace_back(bounded(permission.key), bounded(permission.range_end));
  }
}

void describe_members(const membership::Change& change, AuditRecord& record) {
  const auto describe_one = [&record](const auto& what) {
    if constexpr (requires { what.id.value; }) {
      record.details.emplace_back("member", to_hex(what.id.value));
    }
    if constexpr (requires { std::string_view(what.peer_address); }) {
      record.details.emplace_back("peer_address", bounded(what.peer_address));
    }
    if constexpr (requires { what.voters; }) {
      std::string voters;
      for (const NodeId id : what.voters) voters += (voters.empty() ? "" : ",") + to_hex(id.value);
      record.details.emplace_back("voters", bounded(voters));
    }
  };
  std::visit(describe_one, change.what);
}

template <class... R>
bool is_any_of(const RequestRef& request) {
  return ((request_as<R>(request) != nullptr) || ...);
}

}  // namespace

AuditRecord describe(const RequestRef& request, const RequestContext& context) {
  AuditRecord record{bounded(context.principal.name()), context.client->address, {}};
  if (const Operation* called = context.operation) {
    record.operation = std::string(called->service).append("/").append(called->method);
  }
  if (context.principal.rejected.code != Code::ok) {
    record.details.emplace_back("reason", context.principal.rejected.what);
  }
  if (const auto* login = request_as<LogIn>(request)) record.principal = bounded(login->user);
  if (const auto* change = request_as<ChangeAuth>(request)) describe_change(change->change, record);
  if (const auto* members = request_as<ChangeMembers>(request)) {
    describe_members(members->change, record);
  }
  const Footprint footprint = footprint_of(request);
  for (const auto* ranges : {&footprint.writes, &footprint.reads}) {
    for (const KeyRange& range : *ranges) {
      if (record.keys.size() == limits::audit_keys_max) break;
      std::pair keys(bounded(range.key), bounded(range.end));
      if (std::ranges::count(record.keys, keys) == 0) record.keys.push_back(std::move(keys));
    }
  }
  for (const auto* leases : {&footprint.lease_writes, &footprint.lease_reads}) {
    if (leases->empty()) continue;
    record.details.emplace_back("lease", to_hex(static_cast<std::uint64_t>(leases->front())));
  }
  return record;
}

bool is_audited(const RequestRef& request, AuditLevel level) {
  if (const auto* command = request_as<kv::Request>(request)) {
    if (std::holds_alternative<kv::AlarmRequest>(*command)) return true;
    const auto* txn = std::get_if<kv::TxnRequest>(command);
    const bool read = std::holds_alternative<kv::RangeRequest>(*command) ||
                      (txn != nullptr && kv::is_read_only(*txn));
    return level >= (read ? AuditLevel::reads : AuditLevel::writes);
  }
  if (is_any_of<RangePart, EncodedRange, CreateWatch, GetLease, ListLeases, Hash, HashKv>(
          request)) {
    return level == AuditLevel::reads;
  }
  if (const auto* read = request_as<ReadAuth>(request)) {
    return level == AuditLevel::reads && read->scope != ReadAuth::Scope::status;
  }
  return is_any_of<LogIn, ChangeAuth, InitRequest, ChangeMembers, TransferLeadership, Drain,
                   TakeSnapshot>(request);
}

bool is_refusal(const Error& error) noexcept {
  return error.code == Code::unauthenticated || auth::errors::is_denial(error) ||
         auth::errors::is_limit(error);
}

}  // namespace aspen::pipeline
