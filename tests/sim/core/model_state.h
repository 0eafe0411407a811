// The model's state machine: a few registers, leases with keys, and a digest into which every
// applied entry and every answer is folded, so that two replicas that ever applied different things
// differ for good.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/base/entry.h"
#include "node/raft/core.h"
#include "tests/sim/core/model_leases.h"
#include "tests/sim/core/revisions.h"
#include "tests/sim/wgl.h"

namespace aspen::sim {

inline constexpr std::size_t registers_max = 8;

// A command as it stands in an entry.
struct Command {
  std::uint64_t operation = 0;  // the workload's number of it, from 1
  RegisterAction action = RegisterAction::write;
  std::uint8_t target = 0;
  std::uint64_t value = 0;
  std::uint64_t expected = 0;
};

[[nodiscard]] Bytes encode(const Command& command, std::size_t padding_bytes);
// Nothing if the bytes are no command.
[[nodiscard]] std::optional<Command> decode_command(const Bytes& bytes);

struct CommandResult {
  Answer answer = Answer::done;
  std::uint64_t seen = 0;  // what was there before
};

struct ModelState {
  Index applied;
  Term term;                // of the entry applied last
  std::uint64_t chain = 0;  // of the log up to it
  raft::LoggedConfig config;
  std::uint64_t digest = 0;
  std::array<std::uint64_t, registers_max> registers{};
  kv::Revision revision = kv::revision_initial;
  ModelLeases leases;
  friend bool operator==(const ModelState&, const ModelState&) = default;
  [[nodiscard]] LogId id() const noexcept { return {term, applied}; }

  // Precondition: `entry` follows `applied`. The result, if it is a command of a register. Adds
  // what it changed to `changes`.
  std::optional<CommandResult> apply(const Entry& entry, std::uint64_t chain,
                                     std::vector<Change>& changes);

 private:
  CommandResult execute(const Command& command, std::vector<Change>& changes);
  void execute(const LeaseCommand& command, std::vector<Change>& changes);
};

// One step of the hash that chains entries and answers.
[[nodiscard]] std::uint64_t fold(std::uint64_t hash, std::uint64_t value) noexcept;

}  // namespace aspen::sim
