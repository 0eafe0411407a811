#include "node/kv/erasure.h"

#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/kv/cursor.h"
#include "node/kv/errors.h"

namespace aspen::kv {
namespace {

// An erased range costs readers more than a few erased rows.
constexpr std::size_t rows_erased_singly_max = 32;

// The keys of a request, [lower, upper); an empty upper means no bound.
struct Bounds {
  std::string lower;
  std::string upper;
};

Bounds bounds_of(const EraseRequest& request) {
  ASPEN_ASSERT(!request.key.empty());
  if (request.range_end.empty()) return {request.key, request.key + '\0'};
  const KeyInterval interval = interval_of(request.key, request.range_end);
  return {std::string(interval.lower), std::string(interval.upper)};
}

layout::RowRange key_rows_of(const Bounds& bounds) {
  return layout::key_rows(bounds.lower, bounds.upper);
}

layout::RowRange version_rows_of(const Bounds& bounds) {
  return layout::version_rows(bounds.lower, bounds.upper);
}

}  // namespace

Erasure::Erasure(const EraseRequest& request, Revision revision)
    : revision_(revision),
      keys_(key_rows_of(bounds_of(request))),
      versions_(version_rows_of(bounds_of(request))),
      next_row_(keys_.lower) {
  ASPEN_ASSERT(revision > revision_initial);
}

Result<bool> Erasure::step(const StateView& view, StateBatch& batch) {
  ASPEN_ASSERT(noted_keys_ == 0);  // the step before has written its own
  ASPEN_ASSERT(run_.lease == 0);
  if (keys_.lower >= keys_.upper) return true;
  const auto rows = view.iterator(next_row_, keys_.upper);
  rows->seek(next_row_);
  for (std::size_t keys = 0; rows->valid(); rows->next(), ++keys) {
    const bool full =
        keys == limits::erase_step_keys_max || batch.size_bytes() >= limits::apply_batch_bytes_max;
    if (full) {
      next_row_ = rows->key();
      end_run(batch);
      write_keys(batch);
      return false;
    }
    const auto erased = erase(batch, layout::key_of_key_row(rows->key()), rows->value());
    if (!erased) return tl::unexpected(erased.error());
  }
  if (const auto sound = rows->status(); !sound) return tl::unexpected(sound.error());
  end_run(batch);
  write_keys(batch);
  if (erased_ > 0) {
    batch.erase_range(keys_.lower, keys_.upper);
    batch.put(layout::erased_range_row(revision_), layout::encode(versions_));
  }
  return true;
}

Result<void> Erasure::erase(StateBatch& batch, std::string_view key, std::string_view row) {
  const auto meta = layout::decode_meta(row);
  if (!meta) return tl::unexpected(meta.error());
  if (meta->mod >= revision_) return tl::unexpected(errors::row_from_future);
  if (key.empty()) return fail(Code::corrupt, "state store: malformed key row");
  layout::append(noted_, layout::ErasedKey{meta->mod, key});
  detach(batch, meta->lease, key);
  ++erased_;
  ++noted_keys_;
  const bool full = noted_keys_ == row_keys_max || noted_.size() >= row_bytes;
  if (full) write_keys(batch);
  return {};
}

// No other key lies between those of a run: all that do are erased.
void Erasure::detach(StateBatch& batch, LeaseId lease, std::string_view key) {
  if (lease != run_.lease) end_run(batch);
  if (lease == 0) return;
  run_.lease = lease;
  std::string row = layout::attached_row(lease, key);
  ASPEN_ASSERT(run_.first_rows.empty() || run_.first_rows.back() < row);
  if (run_.first_rows.size() < rows_erased_singly_max) {
    run_.first_rows.push_back(std::move(row));
  } else {
    run_.last_row = std::move(row);
  }
}

void Erasure::end_run(StateBatch& batch) {
  const Run run = std::exchange(run_, Run());
  if (run.last_row.empty()) {
    for (const std::string& row : run.first_rows) batch.erase(row);
  } else {
    batch.erase_range(run.first_rows.front(), run.last_row + '\0');
  }
}

void Erasure::write_keys(StateBatch& batch) {
  if (noted_keys_ == 0) return;
  ASPEN_ASSERT(noted_.size() > noted_keys_);
  batch.put(layout::change_row({revision_, rows_written_}), noted_.view());
  ++rows_written_;
  noted_.clear();
  noted_keys_ = 0;
}

}  // namespace aspen::kv
