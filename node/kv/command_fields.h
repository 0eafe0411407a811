// The fields that follow each command's tag in the log. `io` is a FieldWriter or a FieldReader.
// Pure.
#pragma once

#include <utility>

#include "node/auth/codec.h"
#include "node/base/limits.h"
#include "node/kv/command_checks.h"
#include "node/kv/field_codec.h"

namespace aspen::kv {

inline constexpr auto put_fields = [](auto& io, auto& m) {
  io(m.key);
  io.value(m);
  io(m.lease);
  io.flags(m.prev_kv, m.ignore_value, m.ignore_lease);
};

inline constexpr auto delete_range_fields = [](auto& io, auto& m) {
  io(m.key, m.range_end);
  io.flags(m.prev_kv);
};

inline constexpr auto range_fields = [](auto& io, auto& m) {
  io(m.key, m.range_end, m.limit, m.revision, m.sort_order, m.sort_target);
  io.flags(m.serializable, m.keys_only, m.count_only);
  io(m.min_mod_revision, m.max_mod_revision, m.min_create_revision, m.max_create_revision);
};

inline constexpr auto compare_fields = [](auto& io, auto& m) {
  io(m.result, m.target, m.key, m.range_end, m.number, m.value);
};

// The operations of a transaction have the tags of the command table, which defines these.
void operation_fields(FieldWriter& io, const RequestOp& operation);
void operation_fields(FieldReader& io, RequestOp& operation);

// Depth: validate() bounds what is written, and the FieldReader what is read.
inline constexpr auto txn_fields = [](auto& io, auto& m) {
  const auto operation = [](auto& same, auto& each) { operation_fields(same, each); };
  io.list(m.compare, io.operations_max, compare_fields);
  io.list(m.success, io.operations_max, operation);
  io.list(m.failure, io.operations_max, operation);
};

inline constexpr auto compact_fields = [](auto& io, auto& m) {
  io(m.revision);
  io.flags(m.physical);
};

inline constexpr auto lease_grant_fields = [](auto& io, auto& m) {
  io(m.id, m.ttl_s);
  // A longer one would leave the lease clock's range.
  io.require(m.id != 0 && m.ttl_s > 0 && m.ttl_s <= limits::lease_seconds_max);
};

inline constexpr auto lease_revoke_fields = [](auto& io, auto& m) { io(m.id); };

inline constexpr auto lease_renew_fields = [](auto& io, auto& m) {
  io.list(m.ids, limits::lease_renewals_max, [](auto& same, auto& id) { same(id); });
};

inline constexpr auto no_fields = [](auto& /*io*/, auto& /*m*/) {};

inline constexpr auto erase_fields = [](auto& io, auto& m) {
  io(m.key, m.range_end);
  io.require(!m.key.empty());
};

inline constexpr auto alarm_fields = [](auto& io, auto& m) {
  io.flags(m.raise, m.alarm.found);
  io.id(m.alarm.member);
  io.byte(m.alarm.kind);
  io.require(is_known(m.alarm.kind));
};

inline void encode_auth(FieldWriter& io, const AuthRequest& request) {
  io(auth::encode(request.change));
}

inline void decode_auth(FieldReader& io, AuthRequest& request) {
  Result<auth::Change> change = auth::decode<auth::Change>(io.in.bytes());
  io.require(change.has_value());
  if (change) request.change = std::move(*change);
}

inline constexpr auto fence_fields = [](auto& io, auto& m) {
  io(m.fence.prefix);
  io.byte(m.fence.state);
  io(m.fence.token, m.fence.return_revision, m.fence.frozen_at, m.revision_min);
  io.flags(m.require_empty);
  io.require(validate_fence(m).has_value());
};

inline constexpr auto fenced_txn_fields = [](auto& io, auto& m) {
  io(m.prefix, m.token);
  txn_fields(io, m.txn);
};

inline constexpr auto role_fields = [](auto& io, auto& m) {
  io.byte(m.action);
  io(m.self.value, m.timeline, m.nonce, m.unix_ms, m.source, m.token.cluster.value,
     m.token.timeline, m.token.revision, m.token.nonce, m.revision_bump);
  io.require(validate_role_change(m).has_value());
};

inline constexpr auto replay_fields = [](auto& io, auto& m) {
  io(m.step.session, m.step.sequence, m.part);
  io.flags(m.more, m.frees_space);
  io(m.data);
  io.require(validate_replay(m).has_value());
};

inline constexpr auto replay_erase_fields = [](auto& io, auto& m) {
  io(m.step.session, m.step.sequence);
  erase_fields(io, m.erase);
};

}  // namespace aspen::kv
