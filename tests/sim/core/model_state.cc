#include "tests/sim/core/model_state.h"

#include <utility>

#include "node/base/assert.h"
#include "node/base/membership.h"

namespace aspen::sim {

std::uint64_t fold(std::uint64_t hash, std::uint64_t value) noexcept {
  hash = (hash ^ value) * 0x9e3779b97f4a7c15U;
  return hash ^ (hash >> 29U);
}

Bytes encode(const Command& command, std::size_t padding_bytes) {
  Writer out;
  out.reserve(26 + padding_bytes);
  out.u64(command.operation).u8(static_cast<std::uint8_t>(command.action)).u8(command.target);
  out.u64(command.value).u64(command.expected);
  if (padding_bytes > 0) out.raw(std::string(padding_bytes, 'x'));
  return Bytes(out.view());
}

std::optional<Command> decode_command(const Bytes& bytes) {
  Reader in(bytes.view());
  Command command;
  command.operation = in.u64();
  command.action = static_cast<RegisterAction>(in.u8());
  command.target = in.u8();
  command.value = in.u64();
  command.expected = in.u64();
  const bool sound = in.ok() && command.operation != 0 && command.target < registers_max;
  if (!sound) return std::nullopt;
  return command;
}

std::optional<CommandResult> ModelState::apply(const Entry& entry, std::uint64_t chain_there,
                                               std::vector<Change>& changes) {
  ASPEN_ASSERT(entry.id.index == applied + 1);
  applied = entry.id.index;
  term = entry.id.term;
  chain = chain_there;
  digest = fold(digest, chain);
  if (entry.kind == EntryKind::config) {
    auto decoded = decode_config(entry.payload.view());
    ASPEN_ASSERT(decoded.has_value());
    config = {entry.id, std::move(*decoded)};
  }
  if (entry.kind != EntryKind::command) return std::nullopt;
  if (const auto command = decode_command(entry.payload)) return execute(*command, changes);
  if (const auto command = decode_lease_command(entry.payload)) execute(*command, changes);
  return std::nullopt;
}

CommandResult ModelState::execute(const Command& command, std::vector<Change>& changes) {
  std::uint64_t& target = registers[command.target];
  CommandResult result{Answer::done, target};
  if (command.action == RegisterAction::cas && target != command.expected) {
    result.answer = Answer::mismatch;
  } else {
    target = command.value;
    changes.push_back({++revision, command.target, command.value});
  }
  digest = fold(digest, result.seen * 2 + (result.answer == Answer::done ? 1 : 0));
  return result;
}

void ModelState::execute(const LeaseCommand& command, std::vector<Change>& changes) {
  // Each lease has two keys, which come and go in one revision.
  const auto change_keys = [&](std::uint64_t lease, std::uint64_t value, Time held_until) {
    const std::uint64_t key = registers_max + 2 * lease;
    changes.push_back({++revision, key, value, held_until});
    changes.push_back({revision, key + 1, value, held_until});
  };
  leases.hear_time(command.clock_ms);
  switch (command.action) {
    case LeaseAction::grant:
      if (leases.grant(command)) change_keys(command.lease, command.lease, 0);
      break;
    case LeaseAction::renew:
      leases.renew(command);
      break;
    case LeaseAction::say_time:
      while (const auto ended = leases.end_one()) change_keys(ended->id, 0, ended->held_until);
      break;
  }
  digest = fold(fold(digest, leases.clock_ms), static_cast<std::uint64_t>(revision));
  for (const ModelLease& lease : leases.leases) digest = fold(digest, lease.id ^ lease.ends_ms);
}

}  // namespace aspen::sim
