// What each revision of the model's state changed, as the replica said that applied it first: that
// others change the same is checked with their states. It stands for the history on the replicas'
// disks, and is what clients that watch must be told.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "node/base/bytes.h"
#include "node/kv/history.h"
#include "tests/sim/core/plan.h"

namespace aspen::sim {

struct Change {
  kv::Revision revision = 0;
  std::uint64_t key = 0;
  std::uint64_t value = 0;  // 0: deleted
  Time held_until = 0;      // deleted with its lease: the holder counts on it until then
};
// Of whole revisions, in order; each revision changes something.
using Changes = std::span<const Change>;

class Revisions {
 public:
  // Those of them that no replica had applied before.
  Changes add(Changes changes);

  [[nodiscard]] kv::Revision newest() const noexcept {
    return changes_.empty() ? kv::revision_initial : changes_.back().revision;
  }
  // All changes have places, from 0 on. Null: nobody has applied so much.
  [[nodiscard]] const Change* at(std::size_t place) const noexcept {
    return place < changes_.size() ? &changes_[place] : nullptr;
  }
  // Of the first change at or behind a revision.
  [[nodiscard]] std::size_t place_from(kv::Revision revision) const noexcept;
  // Precondition: first <= last <= newest().
  [[nodiscard]] Changes between(kv::Revision first, kv::Revision last) const noexcept;

 private:
  std::vector<Change> changes_;
};

// As the product's store lays them out. Precondition: there are some.
[[nodiscard]] kv::History history_of(Changes changes);
// As the product tells it to clients.
[[nodiscard]] Bytes event_of(const Change& change);

}  // namespace aspen::sim
