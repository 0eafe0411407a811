#include "node/replication/standby/pruned_floors.h"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <vector>

#include "node/auth/codec.h"

namespace aspen::replication {

void keep_floors(kv::ReplicationBatch& batch, const auth::Fences& earlier) {
  if (!batch.sync.present || !may_lack_floors(batch)) return;
  auto now =
      batch.sync.fences.empty() ? auth::Fences() : auth::decode<auth::Fences>(batch.sync.fences);
  if (!now) return;
  const std::size_t known = now->floors.size();
  const auto keep = [&](const auth::PrefixFloor& floor) {
    const bool pruned =
        std::ranges::count(now->floors, floor.prefix, &auth::PrefixFloor::prefix) == 0;
    if (pruned && floor.revision > batch.after) now->floors.push_back(floor);
  };
  for (const auth::Fence& each : earlier.fences) {
    if (each.state == auth::Fence::State::restoring && !each.prefix.empty())
      keep({each.prefix, batch.source.compact_revision});
  }
  std::ranges::for_each(earlier.floors, keep);
  if (now->floors.size() == known) return;
  batch.sync.fences = auth::encode(*now);
  batch.source.nonce = 0;  // this is not the final state of a demoted source
}

void keep_floors(kv::ReplicationBatch& batch, std::string_view journal) {
  if (!may_lack_floors(batch)) return;
  auto entries = kv::decode_journal(journal).value_or(std::vector<kv::JournalEntry>());
  for (; !entries.empty(); entries.pop_back()) {
    if (const auto fences = auth::decode<auth::Fences>(entries.back().fences))
      keep_floors(batch, *fences);
  }
}

}  // namespace aspen::replication
