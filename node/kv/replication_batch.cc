#include "node/kv/replication_batch.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/base/checksum.h"
#include "node/kv/errors.h"
#include "node/kv/field_codec.h"
#include "node/kv/floor.h"

namespace aspen::kv {
namespace {

constexpr std::uint8_t batch_format = 1;
constexpr std::size_t batch_items_max = std::size_t{1} << 22U;

bool is_revision(Revision revision) {
  return revision >= 0 && revision <= raised_revision_max / 2 * 3;
}

constexpr auto change_fields = [](auto& io, auto& m) {
  io(m.key, m.mod_revision, m.version);
  io.require(!m.key.empty() && m.version >= 0);
  if (m.version == 0) return;
  io(m.create_revision, m.lease, m.value);
};

constexpr auto copied_row_fields = [](auto& io, auto& m) {
  io(m.key, m.value);
  io.require(!m.key.empty() && copied_tables.find(m.key.front()) != std::string_view::npos);
};

constexpr auto source_fields = [](auto& io, auto& m) {
  io(m.cluster.value);
  io.byte(m.role);
  io(m.revision, m.compact_revision);
  io.list(m.timelines, batch_items_max, [](auto& same, auto& timeline) {
    same(timeline.cluster.value, timeline.after, timeline.nonce);
  });
  io(m.nonce, m.policy_version, m.history_after);
  io.require(m.role <= ClusterRole::copying && is_revision(m.revision) && !m.timelines.empty());
};

constexpr auto batch_fields = [](auto& io, auto& m) {
  io.byte(m.kind);
  source_fields(io, m.source);
  io(m.synced_ms, m.after, m.through);
  io.list(m.changes, batch_items_max, change_fields);
  io(m.erase.key, m.erase.range_end);
  io.list(m.leases, batch_items_max, replicated_lease_fields);
  io(m.policy, m.token_key);
  io.flags(m.sync.present);
  io.list(m.sync.leases, batch_items_max, replicated_lease_fields);
  io(m.sync.fences);
  io.list(m.sync.lineage, batch_items_max, [](auto& same, auto& id) { same(id.value); });
  io.list(m.rows, batch_items_max, copied_row_fields);
  io(m.state_row);
};

bool is_sound(const ReplicationBatch& batch) {
  const std::vector<KeyValue>& changes = batch.changes;
  const bool within = changes.empty() || (changes.front().mod_revision > batch.after &&
                                          changes.back().mod_revision <= batch.through);
  return batch.kind <= ReplicationBatch::Kind::end_copy && batch.synced_ms >= 0 &&
         is_revision(batch.after) && is_revision(batch.through) && batch.after <= batch.through &&
         within && std::ranges::is_sorted(changes, {}, &KeyValue::mod_revision);
}

}  // namespace

std::string encode(const ReplicationBatch& batch) {
  ASPEN_ASSERT(is_sound(batch));
  FieldWriter io;
  io.byte(batch_format);
  batch_fields(io, batch);
  return io.out.take();
}

Result<ReplicationBatch> decode_batch(std::string_view text) {
  FieldReader io{{Reader(text)}};
  const std::uint8_t format = io.in.u8();
  if (format > batch_format) {
    return fail(Code::unsupported,
                "etcdserver: the replication batch has a newer format: upgrade the standby first");
  }
  ReplicationBatch batch;
  batch_fields(io, batch);
  if (format == 0 || !io.in.done() || !is_sound(batch))
    return tl::unexpected(errors::invalid_batch);
  ASPEN_ASSERT(!batch.source.timelines.empty());
  return batch;
}

std::string fences_checksum(std::string_view fences) {
  return to_hex(checksum64(fences));
}

}  // namespace aspen::kv
