// A delete of any number of keys, in steps of bounded memory. Each step notes keys among the
// changes of the revision that the delete will have, which nobody sees yet: readers know the
// revision before it. The last step takes the rows of the newest keys away in one piece, says which
// versions are gone (ErasedRanges), and the revision begins. No key costs a read or a row of its
// own, as other commands wait meanwhile.
//
// Owner: the Store. Bounds of a step: limits::erase_step_keys_max keys,
// limits::apply_batch_bytes_max.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "node/base/bytes.h"
#include "node/base/error.h"
#include "node/kv/layout.h"
#include "node/kv/messages.h"
#include "node/port/state_store.h"

namespace aspen::kv {

class Erasure {
 public:
  // Keys that are noted in one row, which is full with so many bytes.
  static constexpr std::size_t row_keys_max = 256;
  static constexpr std::size_t row_bytes = 16 * 1024;

  Erasure(const EraseRequest& request, Revision revision);

  // Adds the rows of the next step. True if it is the last one. Possible errors: io_error, corrupt.
  [[nodiscard]] Result<bool> step(const StateView& view, StateBatch& batch);
  [[nodiscard]] std::int64_t erased() const noexcept { return erased_; }

 private:
  [[nodiscard]] Result<void> erase(StateBatch& batch, std::string_view key, std::string_view row);
  void write_keys(StateBatch& batch);
  void detach(StateBatch& batch, LeaseId lease, std::string_view key);
  void end_run(StateBatch& batch);

  const Revision revision_;
  const layout::RowRange keys_;  // rows of the newest keys
  const layout::RowRange versions_;
  std::string next_row_;
  std::int64_t erased_ = 0;
  Writer noted_;  // keys for one row
  std::size_t noted_keys_ = 0;
  std::uint32_t rows_written_ = 0;

  // Keys in a row that are attached to one lease: the rows that say so go together if they are
  // many.
  struct Run {
    LeaseId lease = 0;
    std::vector<std::string> first_rows{};
    std::string last_row{};  // behind those
  };
  Run run_;
};

}  // namespace aspen::kv
