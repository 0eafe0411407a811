// The disk space of all members, as they report it, and what follows for a put. The leader admits
// only what a quorum can store: a put that cannot commit blocks every later entry, deletes too.
//
// A member that has not reported yet never makes the leader refuse a put.
//
// Owner: the RaftActor. Bounds: a report for each member; positions_max positions of the log.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "node/base/ids.h"
#include "node/base/time.h"
#include "node/replica/driver/consensus.h"
#include "node/wire/space_codec.h"

namespace aspen::replica {

class QuorumSpace {
 public:
  // At least so often; also at each measurement after the log has grown.
  static constexpr Duration report_interval = std::chrono::milliseconds(500);

  enum class Verdict : std::uint8_t {
    admit,
    wait,    // the puts in flight may take the rest of the space: later reports will tell
    refuse,  // too many voters are full
  };

  struct Received {
    wire::SpaceReport report;
    Instant at;
  };
  // Outlives a restart of the replica, which a full disk can cause: without the reports, a full
  // member refuses puts that a quorum can store.
  struct Memory {
    std::map<NodeId, Received> reports;  // this member's too
    std::uint64_t state_peak_bytes = 0;
  };

  QuorumSpace(Consensus& consensus, Memory& memory) : consensus_(consensus), memory_(memory) {}

  // ---- inputs. Precondition of all: there is a core.
  // Sends this member's report to the others if that is due, and judges all reports again.
  void report(NodeId self, const wire::SpaceReport& own);
  void reported(NodeId member, const wire::SpaceReport& report);
  // The member may have restarted.
  void linked(NodeId member);
  // This member was elected, or an input has changed.
  void judge();
  void writing(const raft::LogIo& io) noexcept;
  // The put is not in a write of the log yet.
  void admitted(std::uint64_t bytes) noexcept { admitted_bytes_ += bytes; }

  // ---- conclusions
  // On the leader.
  [[nodiscard]] Verdict verdict() const noexcept;
  // A quorum of voters has reported space.
  [[nodiscard]] bool quorum_has_space() const noexcept { return quorum_has_space_; }
  [[nodiscard]] wire::SpaceLevel own_level() const noexcept { return own_level_; }
  // This member is full, and a quorum of the others is not.
  [[nodiscard]] bool leader_should_change() const noexcept {
    return own_level_ != wire::SpaceLevel::available && quorum_has_space_;
  }
  // The full voters, if the cluster refuses puts because of them; else none.
  [[nodiscard]] const std::vector<NodeId>& blocking() const noexcept { return blocking_; }
  // A quorum of voters drops the leader's puts, so this leader can never commit again.
  [[nodiscard]] bool quorum_is_stalled() const noexcept { return quorum_is_stalled_; }
  // False if every quorum needs a voter that is silent or stalled: then deletes time out too.
  [[nodiscard]] bool commits() const noexcept { return commits_; }
  // The states of a quorum of voters without this member include the entries up to there.
  [[nodiscard]] Index applied_by_others() const;
  // A compaction up to this index frees the voters that may lack space, whichever minority fails
  // next: they have applied it, or every member that could lead has flushed it. The commit index is
  // not durable, so a leader without it in its state would need those voters to apply it again.
  [[nodiscard]] Index secured_through() const;
  [[nodiscard]] bool is_full(NodeId member) const;
  // About the size of the log's entries after `after`, up to `through`.
  [[nodiscard]] std::uint64_t bytes_between(Index after, Index through) const noexcept;
  // Absent if the member has not reported lately.
  [[nodiscard]] std::optional<wire::SpaceReport> report_of(NodeId member) const;

 private:
  // The value of written_bytes_ when the log ended at `last`.
  struct Position {
    Index last;
    std::uint64_t bytes = 0;
  };
  static constexpr std::size_t positions_max = 256;

  // The newest one at or before `index`, or the oldest. Precondition: there is one.
  [[nodiscard]] const Position& position_at(Index index) const noexcept;
  // The value of written_bytes_ at which the member has used its space.
  [[nodiscard]] std::uint64_t limit_of(const wire::SpaceReport& report) const noexcept;

  Consensus& consensus_;
  NodeId self_;
  Memory& memory_;
  std::set<NodeId> linked_;  // at some time since the replica started
  Instant next_report_at_;
  std::deque<Position> positions_;
  std::uint64_t written_bytes_ = 0;  // to the log, since the replica started
  std::uint64_t admitted_bytes_ = 0;
  std::uint64_t limit_bytes_ = UINT64_MAX;
  std::vector<NodeId> blocking_;
  wire::SpaceLevel own_level_ = wire::SpaceLevel::available;
  bool commits_ = true;
  bool quorum_has_space_ = false;
  bool quorum_is_stalled_ = false;
};

}  // namespace aspen::replica
