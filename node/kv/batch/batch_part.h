// What the parts of a batch share. Each part has its own state, and knows only those before it:
// access, quotas, leases, keys, fences, replay.
//
// Owner: the BatchBuilder.
#pragma once

#include <cstddef>

#include "node/kv/journal.h"
#include "node/kv/snapshot.h"
#include "node/port/state_store.h"

namespace aspen::kv {

struct BatchDraft {
  // It lacks what the batch has written: a command that reads it says `reads_stored_rows` in its
  // row of the command table.
  const StateView& view;
  State state;
  StateBatch rows{};
  std::size_t memory_bytes = 0;  // with the copies that will be made of the rows
  JournalEntry noted{};          // by the current command
};

class BatchPart {
 public:
  BatchPart(const BatchPart&) = delete;
  BatchPart& operator=(const BatchPart&) = delete;

 protected:
  explicit BatchPart(BatchDraft& draft)
      : view_(draft.view),
        state_(draft.state),
        batch_(draft.rows),
        memory_bytes_(draft.memory_bytes),
        noted_(draft.noted) {}
  ~BatchPart() = default;

  const StateView& view_;
  State& state_;
  StateBatch& batch_;
  std::size_t& memory_bytes_;
  JournalEntry& noted_;
};

}  // namespace aspen::kv
