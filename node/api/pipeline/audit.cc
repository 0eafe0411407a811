#include "node/api/pipeline/audit.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <variant>

#include "node/api/pipeline/footprint.h"
#include "node/auth/errors.h"
#include "node/auth/fences.h"
#include "node/base/limits.h"
#include "node/kv/replication.h"
#include "node/kv/validate.h"

namespace aspen::pipeline {
namespace {

std::string bounded(std::string_view text, AuditRecord& record) {
  if (text.size() > limits::audit_text_bytes_max) record.truncated = true;
  return std::string(text.substr(0, limits::audit_text_bytes_max));
}

void describe_change(const auth::Change& change, AuditRecord& record) {
  using Kind = auth::Change::Kind;
  if (!change.user.empty()) record.details.emplace_back("user", bounded(change.user, record));
  if (!change.role.empty()) record.details.emplace_back("role", bounded(change.role, record));
  const auth::Permission& permission = change.permission;
  if (change.kind == Kind::grant_permission) {
    const bool reads = permission.mode != auth::Mode::write;
    const bool writes = permission.mode != auth::Mode::read;
    record.details.emplace_back("permission",
                                std::string(reads ? "read" : "") + (writes ? "write" : ""));
  }
  if (change.kind == Kind::grant_permission || change.kind == Kind::revoke_permission) {
    record.keys.emplace_back(bounded(permission.key, record),
                             bounded(permission.range_end, record));
  }
  if (change.kind != Kind::set_limits) return;
  const auth::Limits& set = change.limits;
  record.details.emplace_back("prefix", bounded(set.prefix, record));
  record.details.emplace_back("max_bytes", std::to_string(set.bytes));
  record.details.emplace_back("max_keys", std::to_string(set.keys));
  record.details.emplace_back("max_leases", std::to_string(set.leases));
  record.details.emplace_back("max_requests_per_second", std::to_string(set.requests_per_second));
  record.details.emplace_back("max_watches", std::to_string(set.watches));
}

void describe_members(const membership::Change& change, AuditRecord& record) {
  const auto describe_one = [&record](const auto& what) {
    if constexpr (requires { what.id.value; }) {
      record.details.emplace_back("member", to_hex(what.id.value));
    }
    if constexpr (requires { std::string_view(what.peer_address); }) {
      record.details.emplace_back("peer_address", bounded(what.peer_address, record));
    }
    if constexpr (requires { what.voters; }) {
      std::string voters;
      for (const NodeId id : what.voters) voters += (voters.empty() ? "" : ",") + to_hex(id.value);
      record.details.emplace_back("voters", bounded(voters, record));
    }
  };
  std::visit(describe_one, change.what);
}

void describe_keys(const Footprint& footprint, AuditRecord& record) {
  std::set<std::pair<std::string_view, std::string_view>> seen;
  for (const auto* ranges : {&footprint.writes, &footprint.reads}) {
    for (const KeyRange& range : *ranges) {
      if (!seen.emplace(range.key, range.end).second || seen.size() > limits::audit_keys_max)
        continue;
      record.keys.emplace_back(bounded(range.key, record), bounded(range.end, record));
    }
  }
  if (seen.size() > limits::audit_keys_max) record.truncated = true;
  for (const auto* leases : {&footprint.lease_writes, &footprint.lease_reads}) {
    if (leases->empty()) continue;
    record.details.emplace_back("lease", to_hex(static_cast<std::uint64_t>(leases->front())));
    if (std::ranges::count(*leases, leases->front()) != std::ssize(*leases))
      record.truncated = true;
  }
}

template <class... R>
bool is_any_of(const RequestRef& request) {
  return ((request_as<R>(request) != nullptr) || ...);
}

}  // namespace

AuditRecord describe(const RequestRef& request, const RequestContext& context) {
  AuditRecord record{{}, context.client->address, {}};
  record.principal = bounded(context.principal.name(), record);
  if (const Operation* called = context.operation) {
    record.operation = std::string(called->service).append("/").append(called->method);
  }
  if (context.principal.rejected.code != Code::ok) {
    record.details.emplace_back("reason", context.principal.rejected.what);
  }
  if (const auto* login = request_as<LogIn>(request))
    record.principal = bounded(login->user, record);
  if (const auto* change = request_as<ChangeAuth>(request)) describe_change(change->change, record);
  if (const auto* members = request_as<ChangeMembers>(request)) {
    describe_members(members->change, record);
  }
  if (const auto* read = request_as<ReadAuth>(request); read != nullptr && read->counted_prefix) {
    record.details.emplace_back("prefix", bounded(*read->counted_prefix, record));
  }
  const auto* command = request_as<kv::Request>(request);
  if (const auto* set = std::get_if<kv::FenceRequest>(command)) {
    record.details.emplace_back("prefix", bounded(set->fence.prefix, record));
    record.details.emplace_back("fence", auth::name_of(set->fence.state));
  }
  if (const auto* role = std::get_if<kv::RoleRequest>(command)) {
    record.details.emplace_back("action", kv::name_of(role->action));
    if (!role->source.empty()) record.details.emplace_back("source", bounded(role->source, record));
  }
  describe_keys(footprint_of(request), record);
  return record;
}

bool is_audited(const RequestRef& request, const Operation* called, AuditLevel level) {
  if (const Unit unit = accounting_of(called).audit; unit != Unit::request) {
    return unit == Unit::call && request_as<StartCall>(request) != nullptr &&
           (level == AuditLevel::reads || called->effect != Effect::read);
  }
  if (const auto* part = request_as<RangePart>(request); part != nullptr && part->continues)
    return false;
  if (const auto* command = request_as<kv::Request>(request)) {
    if (std::holds_alternative<kv::AlarmRequest>(*command) ||
        std::holds_alternative<kv::FenceRequest>(*command) ||
        std::holds_alternative<kv::RoleRequest>(*command))
      return true;
    const auto* replay = std::get_if<kv::ReplayRequest>(command);
    if (replay != nullptr && replay->changes_users) return true;
    const auto* txn = std::get_if<kv::TxnRequest>(command);
    const bool read = std::holds_alternative<kv::RangeRequest>(*command) ||
                      (txn != nullptr && kv::is_read_only(*txn));
    return level >= (read ? AuditLevel::reads : AuditLevel::writes);
  }
  if (is_any_of<RangePart, EncodedRange, CreateWatch, GetLease, ListLeases, Hash, HashKv, Pull>(
          request)) {
    return level == AuditLevel::reads;
  }
  if (const auto* read = request_as<ReadAuth>(request)) {
    return read->with_hashes || (level == AuditLevel::reads &&
                                 (read->scope != ReadAuth::Scope::status || read->counted_prefix));
  }
  return is_any_of<LogIn, ChangeAuth, InitRequest, ChangeMembers, TransferLeadership, Drain,
                   TakeSnapshot, Defragment>(request);
}

bool is_refusal(const Error& error) noexcept {
  return error.code == Code::unauthenticated || auth::errors::is_denial(error) ||
         auth::errors::is_limit(error) || error == auth::errors::login_failed;
}

std::function<void(const Error&)> audit_later(const RequestRef& request,
                                              const RequestContext& context,
                                              const Security& security) {
  return
      [sink = security.audit, always = is_audited(request, context.operation, security.audit_level),
       record = describe(request, context)](const Error& outcome) mutable {
        record.outcome = outcome;
        if (always || is_refusal(outcome)) sink->record(std::move(record));
      };
}

}  // namespace aspen::pipeline
