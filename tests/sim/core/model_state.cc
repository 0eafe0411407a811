#include "tests/sim/core/model_state.h"

#include <utility>

#include "node/base/assert.h"
#include "node/base/membership.h"
#include "tests/sim/simulation.h"

namespace aspen::sim::core {

Bytes encode(const Command& command, std::size_t padding_bytes) {
  Writer out;
  out.reserve(18 + padding_bytes);
  out.u64(command.operation).u8(static_cast<std::uint8_t>(command.action)).u8(command.target);
  out.u64(command.expected);
  if (padding_bytes > 0) out.raw(std::string(padding_bytes, 'x'));
  return Bytes(out.view());
}

std::optional<Command> decode_command(const Bytes& bytes) {
  Reader in(bytes.view());
  Command command;
  command.operation = in.u64();
  command.action = static_cast<RegisterAction>(in.u8());
  command.target = in.u8();
  command.expected = in.u64();
  const bool sound = in.ok() && command.operation != 0 && command.target < registers_max;
  if (!sound) return std::nullopt;
  return command;
}

std::optional<CommandResult> ModelState::apply(const Entry& entry, std::uint64_t chain_there) {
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
  const auto command = decode_command(entry.payload);
  if (!command) return std::nullopt;
  std::uint64_t& target = registers[command->target];
  const bool mismatch = command->action == RegisterAction::cas && target != command->expected;
  const CommandResult result{mismatch ? Answer::mismatch : Answer::done, target};
  if (!mismatch) target = command->operation;
  digest = fold(digest, result.seen * 2 + (mismatch ? 0 : 1));
  return result;
}

}  // namespace aspen::sim::core
