// Batches for a standby, replayed one after the other. The laws: what is accepted comes back when
// it is encoded; and short of a base copy, whose rows the follower has audited, none harms the
// store.
#include "node/kv/replication_batch.h"

#include "node/auth/codec.h"
#include "node/kv/audit.h"
#include "node/kv/command.h"
#include "node/kv/layout.h"
#include "node/kv/store.h"
#include "tests/contract/memory_state_store.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::replication_batch {
namespace {

using kv::ReplicationBatch;

void apply(kv::Store& store, const kv::Request& request) {
  const std::uint64_t index = store.applied().index.value + 1;
  const Entry entry{{Term(1), Index(index)},
                    EntryKind::command,
                    kv::encode_command({{1, index}, 0}, kv::encode_request(request))};
  ASPEN_ASSERT(store.apply({&entry, 1}).has_value());
}

void attempt(std::string_view input) {
  contract::MemoryStateStore state;
  kv::Store store = kv::Store::open(state).value();
  apply(store, kv::RoleRequest{.self = ClusterId(2), .timeline = 1, .nonce = 1});
  const std::string empty_state = kv::layout::encode(kv::State());
  for (Reader in(input); in.ok() && in.left() > 0;) {
    auto batch = kv::decode_batch(in.bytes());
    if (!batch) continue;
    ASPEN_ASSERT(kv::decode_batch(kv::encode(*batch)) == *batch);
    batch->rows.clear();
    batch->state_row = empty_state;
    const std::string text = kv::encode(*batch);
    if (text.size() > kv::replay_part_bytes_max) continue;
    apply(store,
          kv::ReplayRequest{{1, store.state().standby->sequence + 1}, 0, false, false, text});
  }
  const kv::Store again = kv::Store::open(state).value();
  ASPEN_ASSERT(again.state() == store.state() && again.leases() == store.leases());
  ASPEN_ASSERT(again.auth().policy->dump() == store.auth().policy->dump());
  ASPEN_ASSERT(kv::audit(state).has_value());
}

std::vector<std::string> seeds() {
  using enum ReplicationBatch::Kind;
  const kv::SourceState source{ClusterId(1), ClusterRole::demoted, 4, 2, {{ClusterId(1)}}, 9, 6};
  const auth::Update policy{{3}, {{"u", "", true, 2, {"r"}}}, {{"r", 3, {}, {"k", 100, 2, 1}}}};
  const std::string key(auth::token_key_bytes, 'k');
  const kv::SyncState sync{
      true, {{7, 10, "\3"}, {8, 5}}, auth::encode(auth::Fences{{}, {{"k", 3}}}), {ClusterId(1)}};
  Writer out;
  for (const ReplicationBatch& batch : std::vector<ReplicationBatch>{
           {begin_copy, source, 0, 1, 1, {}, {}, {}, auth::encode(auth::Update()), key},
           {copy_rows, source, 0, 1, 1, {}, {}, {}, "", "", {}, {{"kk", "v"}}},
           {end_copy, source, 5, 1, 1, {}, {}, {}, "", "", {true}},
           {changes,
            source,
            6,
            1,
            4,
            {{"k", 2, 2, 1, "v", 7}, {"k", 2, 3, 2, "w", 0}, {"k", 0, 4, 0, "", 0}},
            {},
            {{7, 10}},
            auth::encode(policy),
            key},
           {changes, source, 7, 4, 4, {}, {}, {}, "", "", sync}})
    out.bytes(kv::encode(batch));
  return {out.take()};
}

const Target target{"replication_batch", seeds, attempt, {1024, 1024 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::replication_batch
