#include "tests/sim/core/clients.h"

#include <fmt/format.h>

#include <algorithm>

#include "node/base/assert.h"
#include "tests/sim/core/replica.h"

namespace aspen::sim::core {

Clients::Clients(World& world)
    : Workload(world), world_(world), dice_(world.stream("clients")), waiting_(world.nodes()) {}

Clients::Record& Clients::record_of(AttemptId id) {
  ASPEN_ASSERT(id > 0 && id < attempts_.size());
  records_.resize(attempts_.size());
  return records_[id];
}

// A leader that lost its followers gathers a log of its own from the bursts.
void Clients::send(AttemptId id, std::size_t node) {
  const bool bursts = writes(at(id).operation.kind) && !healing_;
  for (std::uint64_t n = bursts ? dice_.below(world_.plan().burst + 1) : 0; n > 0; --n) {
    const AttemptId extra = add_attempt(at(id).client);
    at(extra).operation = {Kind::put, {key_of(dice_.below(world_.plan().workload.keys))}};
    at(extra).node = static_cast<std::uint32_t>(node);
    submit(extra);
  }
  submit(id);
}

void Clients::submit(AttemptId id) {
  const Operation& operation = at(id).operation;
  Replica& replica = world_.replica(at(id).node);
  record_of(id).boot = replica.boots();
  if (!writes(operation.kind)) return replica.read(id);
  const Command command{
      id, operation.kind == Kind::swap ? RegisterAction::cas : RegisterAction::write,
      static_cast<std::uint8_t>(number_of(operation.keys.front())), operation.expected};
  replica.propose(id, encode(command, dice_.below(world_.plan().workload.payload_bytes + 1)));
}

// ---- what a node says

Clients::Record* Clients::end(std::size_t node, AttemptId id, Fate fate) {
  Record& record = record_of(id);
  if (at(id).node != node || record.fate != Fate::open) {
    world_.violate("one end for each request",
                   fmt::format("n{} ends attempt {} again, or it is not its", node + 1, id));
    return nullptr;
  }
  record.fate = fate;
  return &record;
}

void Clients::completed(std::size_t node, const raft::Completion& completion) {
  const AttemptId id = completion.request.value;
  if (completion.outcome == raft::Outcome::unknown) {
    if (end(node, id, Fate::unknown) != nullptr) reply(id, {Code::leader_lost});
    return;
  }
  const bool committed = completion.outcome == raft::Outcome::committed;
  Record* record = end(node, id, committed ? Fate::done : Fate::refused);
  if (record == nullptr) return;
  if (committed) {
    record->acknowledged = completion.id;
    world_.oracle().acknowledged(node, completion.id, world_.replica(node).core());
    waiting_[node].push_back(id);
  } else {
    Answer refusal{certainly_not_applied(completion.reason) ? completion.reason
                                                            : Code::overwritten};
    if (completion.leader) refusal.leader = place_of(completion.leader);
    reply(id, refusal);
  }
  check_position(id);
}

void Clients::note_commit(std::size_t node) {
  highest_commit_ = std::max(highest_commit_, world_.replica(node).core().metrics().commit.index);
}

void Clients::granted(std::size_t node, const raft::ReadGrant& grant) {
  const AttemptId id = grant.request.value;
  world_.record(node, "grants read {} at {}", id, grant.index.value);
  if (end(node, id, Fate::done) == nullptr) return;
  if (grant.index > highest_commit_) note_commit(node);
  if (grant.index > highest_commit_) {
    world_.violate("a read index is committed",
                   fmt::format("read {} is granted {}", id, grant.index.value));
  }
  const Revision floor = at(id).floor;
  if (floor == kv::revision_initial || static_cast<Revision>(grant.index.value) >= floor) return;
  world_.violate(
      "a read sees what was acknowledged before it (witness)",
      fmt::format("read {} at n{} is granted {}, but {} was acknowledged before it began", id,
                  node + 1, grant.index.value, floor));
}

void Clients::applied(std::size_t node, const Entry& entry, const CommandResult& result) {
  const AttemptId id = decode_command(entry.payload).value().operation;
  Record& record = record_of(id);
  if (at(id).node == node && record.boot == world_.replica(node).boots()) record.result = result;
}

void Clients::answer_writes(std::size_t node, Index applied_index) {
  std::erase_if(waiting_[node], [&](AttemptId id) {
    const Record& record = record_of(id);
    if (record.boot != world_.replica(node).boots()) return true;
    if (record.acknowledged.index > applied_index) return false;
    if (!record.result) return true;  // a snapshot has passed it
    reply(id, {.revision = static_cast<Revision>(record.acknowledged.index.value),
               .succeeded = record.result->answer == sim::Answer::done,
               .seen = {{at(id).operation.keys.front(), record.result->seen}}});
    return true;
  });
}

void Clients::answer_read(AttemptId id, const ModelState& state) {
  const std::string& key = at(id).operation.keys.front();
  reply(id, {.revision = std::max(kv::revision_initial, static_cast<Revision>(state.applied.value)),
             .seen = {{key, state.registers[number_of(key)]}}});
}

void Clients::in_log(AttemptId id, LogId entry) {
  if (id == 0) return;
  if (id >= attempts_.size() || record_of(id).boot == 0) {
    return world_.violate("only proposals are committed",
                          fmt::format("entry {} is nobody's", entry.index.value));
  }
  Record& record = record_of(id);
  if (record.log != LogId{}) {
    world_.violate("a proposal is committed once",
                   fmt::format("attempt {} is at {} and at {}", id, record.log.index.value,
                               entry.index.value));
  }
  record.log = entry;
  check_position(id);
}

void Clients::check_position(AttemptId id) {
  const Record& record = record_of(id);
  if (record.log == LogId{}) return;
  if (record.fate == Fate::refused) {
    world_.violate("definite refusals are not in the log",
                   fmt::format("attempt {} was refused, and is at {}", id, record.log.index.value));
  }
  if (record.fate == Fate::done && record.acknowledged != record.log) {
    world_.violate("acknowledged where it is",
                   fmt::format("attempt {} is at {}, said to be at {}", id, record.log.index.value,
                               record.acknowledged.index.value));
  }
}

// ---- the end

void Clients::check_end() {
  for (AttemptId id = 1; id < attempts_.size(); ++id) {
    const Record& record = record_of(id);
    const std::size_t node = at(id).node;
    if (!writes(at(id).operation.kind)) {
      // A crash takes the reads of its node with it.
      const bool owed = record.boot == world_.replica(node).boots() && world_.belongs(node);
      if (!owed || record.fate != Fate::open) continue;
      return world_.violate("each read ends", fmt::format("read {} hangs at n{}", id, node + 1));
    }
    if (record.fate != Fate::done || record.log == record.acknowledged) continue;
    return world_.violate(
        "no acknowledged write is lost",
        fmt::format("attempt {} was acknowledged at {}", id, record.acknowledged.index.value));
  }
  check_linearizable_history();
}

}  // namespace aspen::sim::core
