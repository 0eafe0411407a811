#include "tests/sim/core/trace.h"

#include <variant>

namespace aspen::sim::core {

namespace {

struct MessageRecorder {
  Simulation& simulation;
  const Hop& hop;

  template <class... Values>
  void line(fmt::format_string<const char* const&, const std::size_t&, const Values&...> format,
            const Values&... values) const {
    simulation.record(hop.node, format, hop.arrow, hop.peer + 1, values...);
  }

  void operator()(const raft::PreVote& m) const {
    line("{} n{} PreVote term {} last {}.{}", m.term.value, m.last.term.value, m.last.index.value);
  }
  void operator()(const raft::PreVoteReply& m) const {
    line("{} n{} PreVoteReply term {} granted {}", m.term.value, m.granted);
  }
  void operator()(const raft::Vote& m) const {
    line("{} n{} Vote term {} last {}.{} transfer {}", m.term.value, m.last.term.value,
         m.last.index.value, m.transfer);
  }
  void operator()(const raft::VoteReply& m) const {
    line("{} n{} VoteReply term {} granted {}", m.term.value, m.granted);
  }
  void operator()(const raft::Append& m) const {
    line("{} n{} Append term {} prev {}.{} +{} commit {}", m.term.value, m.prev.term.value,
         m.prev.index.value, m.entries.size(), m.commit.value);
  }
  void operator()(const raft::AppendReply& m) const {
    line("{} n{} AppendReply term {} epoch {} accepted {} match {} conflict {}", m.term.value,
         m.epoch.value, m.accepted, m.match.value, m.conflict_term.value);
  }
  void operator()(const raft::Heartbeat& m) const {
    line("{} n{} Heartbeat term {} commit {} read {} epoch {}", m.term.value, m.commit.value,
         m.read.value, m.epoch.value);
  }
  void operator()(const raft::HeartbeatReply& m) const {
    line("{} n{} HeartbeatReply term {} epoch {} read {} match {}", m.term.value, m.epoch.value,
         m.read.value, m.match.value);
  }
  void operator()(const raft::ReadIndex& m) const {
    line("{} n{} ReadIndex term {} context {}", m.term.value, m.context);
  }
  void operator()(const raft::ReadIndexReply& m) const {
    line("{} n{} ReadIndexReply term {} context {} granted {} index {}", m.term.value, m.context,
         m.granted, m.index.value);
  }
  void operator()(const raft::TimeoutNow& m) const {
    line("{} n{} TimeoutNow term {}", m.term.value);
  }
};

}  // namespace

void record_message(Simulation& simulation, const Hop& hop, const raft::Message& message) {
  std::visit(MessageRecorder{simulation, hop}, message);
}

}  // namespace aspen::sim::core
