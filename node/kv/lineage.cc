#include "node/kv/lineage.h"

#include <algorithm>
#include <array>
#include <string>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/kv/layout.h"

namespace aspen::kv {
namespace {

constexpr std::size_t lineage_clusters_max = 1024;
constexpr std::size_t descent_keys_max = 10'000;

// Whether `older` has the same life of the key, and the same value unless it has changed since.
Result<bool> shares_key(const StateView& view, const StateView& older, std::string_view key,
                        const layout::Meta& meta) {
  ASPEN_ASSERT(meta.mod > 0);
  const auto row = older.get(layout::key_row(key));
  if (!row) return tl::unexpected(row.error());
  if (!*row) return false;
  const auto before = layout::decode_meta(**row);
  if (!before) return tl::unexpected(before.error());
  if (before->create != meta.create) return false;
  if (before->mod != meta.mod) return before->mod < meta.mod && before->version < meta.version;
  ASPEN_ASSERT(before->mod > 0);
  const std::string version = layout::version_row(key, meta.mod);
  const auto ours = view.get(version);
  if (!ours) return tl::unexpected(ours.error());
  const auto theirs = older.get(version);
  if (!theirs) return tl::unexpected(theirs.error());
  return *ours == *theirs;
}

}  // namespace

Result<std::vector<ClusterId>> read_lineage(const StateView& view) {
  const auto row = view.get(layout::lineage_row);
  if (!row) return tl::unexpected(row.error());
  std::vector<ClusterId> clusters;
  if (!*row) return clusters;
  Reader in(**row);
  while (in.ok() && !in.done()) clusters.emplace_back(in.u64());
  if (!in.ok()) return fail(Code::corrupt, "state store: malformed lineage row");
  ASPEN_ASSERT(clusters.size() * sizeof(std::uint64_t) == (*row)->size());
  return clusters;
}

Result<void> add_to_lineage(const StateView& view, std::span<const ClusterId> added,
                            StateBatch& batch) {
  auto clusters = read_lineage(view);
  if (!clusters) return tl::unexpected(clusters.error());
  const std::size_t before = clusters->size();
  for (const ClusterId id : added.last(std::min(added.size(), lineage_clusters_max))) {
    if (id.value != 0 && std::ranges::count(*clusters, id) == 0) clusters->push_back(id);
  }
  if (clusters->size() == before) return {};
  const std::size_t first = clusters->size() - std::min(clusters->size(), lineage_clusters_max);
  Writer row;
  for (std::size_t i = first; i < clusters->size(); ++i) row.u64((*clusters)[i].value);
  batch.put(layout::lineage_row, row.view());
  return {};
}

Result<void> extend_lineage(StateStore& store, const Succession& succession) {
  ASPEN_ASSERT(succession.to.value != 0);
  StateBatch batch;
  const auto added = add_to_lineage(store, std::array{succession.from, succession.to}, batch);
  return !added || batch.empty() ? added : store.write(batch);
}

Result<Descent> descent(const StateView& view, const StateView& older, Revision older_revision) {
  ASPEN_ASSERT(older_revision >= 0);
  const layout::RowRange range = layout::key_rows({}, {});
  const auto rows = view.iterator(range.lower, range.upper);
  std::size_t shared = 0;
  for (rows->seek(range.lower); rows->valid() && shared < descent_keys_max; rows->next()) {
    const auto meta = layout::decode_meta(rows->value());
    if (!meta) return tl::unexpected(meta.error());
    if (meta->create > older_revision) continue;
    const auto same = shares_key(view, older, layout::key_of_key_row(rows->key()), *meta);
    if (!same) return tl::unexpected(same.error());
    if (!*same) return Descent::contradicted;
    ++shared;
  }
  ASPEN_ASSERT(shared <= descent_keys_max);
  if (const auto read = rows->status(); !read) return tl::unexpected(read.error());
  return shared > 0 ? Descent::confirmed : Descent::no_evidence;
}

}  // namespace aspen::kv
