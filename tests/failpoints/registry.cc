#include "tests/failpoints/registry.h"

#include <unistd.h>

#include <charconv>
#include <cstdio>
#include <thread>

#include "node/base/assert.h"
#include "node/base/quantity.h"

namespace aspen::failpoints {
namespace {

constexpr int exit_panic = 2;  // as a Go program

constexpr std::string_view names[] = {
    // Log and network.
    "raftBeforeSave", "walBeforeSync", "walAfterSync", "raftAfterSave", "raftBeforeLeaderSend",
    "raftBeforeFollowerSend",
    // Apply and watches.
    "beforeApplyOneConfChange", "beforeCommit", "afterCommit", "afterStartFlush",
    "beforeSendWatchResponse",
    // Snapshots.
    "snapshotAfterCheckpoint", "snapshotBeforeSendChunk", "raftBeforeSaveSnap", "raftAfterSaveSnap",
    "raftBeforeApplySnap", "applyBeforeOpenSnapshot", "raftAfterApplySnap", "raftAfterWALRelease",
    // Compaction and defragmentation.
    "compactAfterCommitScheduledCompact", "compactBeforeCommitBatch", "compactAfterCommitBatch",
    "compactBeforeSetFinishedCompact", "compactAfterSetFinishedCompact", "defragBeforeCopy",
    "defragBeforeRename",
    // Settings.
    "logKeepEntries", "flushEntries", "compactBatchRows"};

constexpr Error unknown_name{Code::not_found, "failpoint does not exist"};

std::optional<std::uint64_t> parse_number(std::string_view text) {
  std::uint64_t number = 0;
  const auto [rest, error] = std::from_chars(text.begin(), text.end(), number);
  if (rest != text.end() || error != std::errc()) return std::nullopt;
  return number;
}

// Leaves `text` as it is unless it has both ends.
bool unwrap(std::string_view& text, std::string_view open, std::string_view close) {
  if (!text.starts_with(open) || !text.substr(open.size()).ends_with(close)) return false;
  text = text.substr(open.size(), text.size() - open.size() - close.size());
  return true;
}

std::optional<Action> parse_action(std::string_view text) {
  Action action{std::string(text)};
  if (const auto count = parse_number(text.substr(0, text.find('*')))) {
    action.count_max = *count;
    text.remove_prefix(text.find('*') + 1);
  }
  if (text == "panic" || unwrap(text, "panic(", ")")) {
    action.kind = Action::Kind::panic;
  } else if (unwrap(text, "sleep(\"", "\")") || unwrap(text, "sleep(", ")")) {
    const auto duration = parse_duration_or_number(text, std::chrono::milliseconds(1));
    if (!duration) return std::nullopt;
    action.kind = Action::Kind::sleep;
    action.argument = static_cast<std::uint64_t>(*duration / std::chrono::nanoseconds(1));
  } else if (unwrap(text, "return(", ")")) {
    const auto number = parse_number(text);
    if (!number) return std::nullopt;
    action.kind = Action::Kind::value;
    action.argument = *number;
  } else if (text != "off") {
    return std::nullopt;
  }
  return action;
}

}  // namespace

Registry::Registry() {
  for (const std::string_view name : names) actions_.emplace(name, std::nullopt);
}

Result<void> Registry::enable(std::string_view name, std::string_view action) {
  if (!actions_.contains(name)) return tl::unexpected(unknown_name);
  std::optional<Action> parsed = parse_action(action);
  if (!parsed) {
    return fail(Code::invalid_argument,
                "expected panic, sleep(MILLISECONDS), sleep(\"1s\"), return(NUMBER) or off, "
                "optionally after COUNT*");
  }
  const std::lock_guard lock(mutex_);
  actions_.at(name) = std::move(parsed);
  return {};
}

Result<void> Registry::enable_all(std::string_view list) {
  while (!list.empty()) {
    const std::string_view item = list.substr(0, list.find(';'));
    list.remove_prefix(std::min(list.size(), item.size() + 1));
    if (item.empty()) continue;
    const std::size_t equals = item.find('=');
    if (equals == std::string_view::npos)
      return fail(Code::invalid_argument, "expected NAME=ACTION");
    if (auto done = enable(item.substr(0, equals), item.substr(equals + 1)); !done) return done;
  }
  return {};
}

Result<void> Registry::disable(std::string_view name) {
  if (const auto enabled = status(name); !enabled) return tl::unexpected(enabled.error());
  const std::lock_guard lock(mutex_);
  actions_.at(name).reset();
  return {};
}

Result<Action> Registry::status(std::string_view name) {
  if (!actions_.contains(name)) return tl::unexpected(unknown_name);
  const std::lock_guard lock(mutex_);
  if (const std::optional<Action>& action = actions_.at(name)) return *action;
  return fail(Code::failed_precondition, "failpoint is disabled");
}

std::string Registry::list() {
  const std::lock_guard lock(mutex_);
  std::string lines;
  for (const auto& [name, action] : actions_) {
    lines.append(name).append("=").append(action ? action->text : "").append("\n");
  }
  return lines;
}

std::optional<std::uint64_t> Registry::reach(std::string_view name) {
  ASPEN_ASSERT(actions_.contains(name));
  std::unique_lock lock(mutex_);
  std::optional<Action>& enabled = actions_.at(name);
  if (!enabled || enabled->count == enabled->count_max) return std::nullopt;
  ++enabled->count;
  const Action action = *enabled;
  lock.unlock();
  switch (action.kind) {
    case Action::Kind::off:
      break;
    case Action::Kind::value:
      return action.argument;
    case Action::Kind::sleep:
      std::this_thread::sleep_for(std::chrono::nanoseconds(action.argument));
      break;
    case Action::Kind::panic:
      panic_.lock();
      std::fputs(("failpoint panic: " + std::string(name) + "\n").c_str(), stderr);
      ::_exit(exit_panic);
  }
  return std::nullopt;
}

}  // namespace aspen::failpoints
