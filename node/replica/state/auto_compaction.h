// Which history goes by itself: what is older than an age, or all but a number of revisions. Every
// node remembers which revision was the newest when, so that a new leader knows it too.
//
// Owner: the RaftActor. Bound: samples_max samples.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>

#include "node/base/time.h"
#include "node/kv/types.h"

namespace aspen::replica {

// What stays; neither: all.
struct KeptHistory {
  Duration age{0};
  kv::Revision revisions = 0;
};

class AutoCompaction {
 public:
  static constexpr std::size_t samples_max = 16;

  explicit AutoCompaction(KeptHistory kept) noexcept : kept_(kept) {}

  // The state is at `newest`.
  void look(Instant now, kv::Revision newest);
  // The revision to compact at, each one once; nothing while little would go.
  [[nodiscard]] std::optional<kv::Revision> due(Instant now);

 private:
  struct Sample {
    Instant at;
    kv::Revision newest = 0;
  };
  static constexpr int samples_per_age = 10;

  [[nodiscard]] kv::Revision target(Instant now) const noexcept;

  const KeptHistory kept_;
  std::deque<Sample> samples_;  // ascending
  kv::Revision newest_ = 0;
  kv::Revision done_ = 0;
};

}  // namespace aspen::replica
