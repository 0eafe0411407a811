// Hands the clients' operations to Raft cores, and checks each against the log: a definite refusal
// is never in it, an acknowledged write is never missing, and a granted read sees what was
// acknowledged before it began. A log index stands for a revision.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "node/raft/core.h"
#include "tests/sim/core/model_state.h"
#include "tests/sim/workload.h"

namespace aspen::sim::core {

class World;

class Clients final : public Workload {
 public:
  explicit Clients(World& world);

  // The bounds of recovery are shorter than the clients' timeouts.
  using Workload::give_up_all;

  // ---- what a node says
  void completed(std::size_t node, const raft::Completion& completion);
  void granted(std::size_t node, const raft::ReadGrant& grant);
  // Before it grants a read: no read index may exceed what some node has committed.
  void note_commit(std::size_t node);
  void applied(std::size_t node, const Entry& entry, const CommandResult& result);
  void answer_writes(std::size_t node, Index applied);
  void answer_read(AttemptId id, const ModelState& state);
  // A command is committed for good.
  void in_log(AttemptId id, LogId entry);

  // All that was acknowledged is in the committed prefix; the history is linearizable.
  void check_end();

 private:
  // What the core and the log say of an attempt.
  struct Record {
    std::uint32_t boot = 0;  // of the node that got it; 0: none did
    Fate fate = Fate::open;
    LogId acknowledged;                   // where the node says it is
    LogId log;                            // where it is
    std::optional<CommandResult> result;  // at the node that proposed it
  };

  void send(AttemptId id, std::size_t node) override;
  void submit(AttemptId id);
  [[nodiscard]] Record& record_of(AttemptId id);
  // The record, if this is the first end of a request that this node got.
  [[nodiscard]] Record* end(std::size_t node, AttemptId id, Fate fate);
  void check_position(AttemptId id);

  World& world_;
  Dice dice_;
  std::deque<Record> records_;
  std::vector<std::vector<AttemptId>> waiting_;  // by node: committed, not applied there
  Index highest_commit_;
};

}  // namespace aspen::sim::core
