// Whether a leader waits for its own disk where the others do not: how long its writes take until
// they are durable, compared with how long a quorum without it takes for the same entries. What the
// network and the others' disks take counts for the others, so that equal slowness is none.
//
// One write at a time is followed, now and then. The verdict on it stands until the next one's, and
// for a while without writes. Time under the verdict `slow` adds up, time under `well` is paid back
// faster, so that neither a short stall nor a busy moment decides.
//
//   begin ──> others hold it ──> own disk holds it     slow if much later, else well
//        └──> own disk holds it                        well
//
// Owner: the RaftActor of a leader. A value without a clock: it is told the time, which never falls
// from one call to the next.
#pragma once

#include <cstdint>
#include <optional>

#include "node/base/ids.h"
#include "node/base/time.h"
#include "node/raft/core.h"

namespace aspen::replica {

struct DiskTuning {
  Duration every = std::chrono::milliseconds(20);  // from the end of one write to the next
  // Slow: so many times as long as the others, and at least so long.
  std::int64_t ratio = 4;
  Duration least = std::chrono::milliseconds(20);
  // So much time under the verdict `slow` is long enough to hand over.
  Duration hand_over_after = std::chrono::seconds(5);
  std::int64_t well_counts = 3;  // times as much as `slow` does
  // Without a write a verdict stands so long, and what adds up is kept so long.
  Duration verdict_stands = std::chrono::seconds(1);
  Duration idle_max = std::chrono::seconds(60);
  // Between two hand-overs of the leadership that this node takes part in.
  Duration calm = std::chrono::seconds(60);
  // A longer time between two calls says that the process stood still, and of the disk nothing.
  Duration step_max = std::chrono::milliseconds(500);
};

// The newest write for which the disk was slow.
struct DiskTimes {
  Duration own{};
  Duration others{};
  friend bool operator==(const DiskTimes&, const DiskTimes&) noexcept = default;
};

class DiskComparison {
 public:
  explicit DiskComparison(const DiskTuning& tuning = {}) noexcept : tuning_(tuning) {}

  // A write up to the entry `last` was given to the own disk. Ignored if none is to be followed.
  void begin(Index last, raft::IoId io, Instant now) noexcept;
  // The entry that the others have to hold. Absent: nothing is awaited from them.
  [[nodiscard]] std::optional<Index> awaited() const noexcept;
  // A quorum without this node holds what was awaited.
  void others_hold(Instant now) noexcept;
  void own_disk_holds(raft::IoId io, Instant now) noexcept;
  // Time passes.
  void tick(Instant now) noexcept { advance(now); }
  // This node leads no more, or other members vote: what was measured counts no more.
  void forget() noexcept;
  // The leadership was handed over, to this node or by it.
  void handed_over(Instant now) noexcept;

  // Set while the own disk has been the slow one for long enough to hand over.
  [[nodiscard]] std::optional<DiskTimes> too_slow(Instant now) const noexcept;
  // Set once the own disk has lacked, for `timeout` of this process's running time, a slow write
  // that the others hold.
  [[nodiscard]] std::optional<DiskTimes> hung(Instant now, Duration timeout) const noexcept;
  // The last hand-over is too new for another one.
  [[nodiscard]] bool calm(Instant now) const noexcept { return calm_until_ && now < *calm_until_; }

 private:
  enum class Verdict : std::uint8_t { none, well, slow };
  struct Followed {
    Index last;
    raft::IoId io;
    Instant begun;
    std::optional<Duration> others;
    Duration overdue{};  // since the others hold it
  };

  void advance(Instant now) noexcept;
  void settle(Verdict verdict, Instant now) noexcept;
  [[nodiscard]] Verdict in_force(Instant now) const noexcept;
  [[nodiscard]] bool is_slow(Duration own, Duration others) const noexcept;

  DiskTuning tuning_;
  std::optional<Followed> followed_;
  Verdict last_ = Verdict::none;
  Instant settled_;
  Instant seen_;
  Duration slow_for_{};  // at most tuning_.hand_over_after
  DiskTimes times_;
  std::optional<Instant> calm_until_;
};

}  // namespace aspen::replica
