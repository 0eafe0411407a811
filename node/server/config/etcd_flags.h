// Every flag of etcd 3.4 to 3.7, and what aspen-etcd and aspen-node do with it. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace aspen::config {

enum class FlagType : std::uint8_t { text, boolean, number, duration };

enum class Treatment : std::uint8_t {
  honoured,
  ignored,  // it means nothing here: accepted with one log line
  refused,  // where ignoring it would form a wrong cluster: see its note
};

struct Flag {
  std::string_view name;
  FlagType type;
  std::string_view fallback;  // etcd's default
  Treatment treatment;
  std::string_view note;  // what it does, or why it is ignored or refused
  // For the hints of aspen-node: what to use there, or else the consequence of removing the flag.
  std::string_view counterpart = {};
  std::string_view consequence = {};
};

[[nodiscard]] std::span<const Flag> all_flags();
// Null if etcd has no such flag. The prefix "experimental-" is optional, as etcd dropped it.
[[nodiscard]] const Flag* find_flag(std::string_view name);

[[nodiscard]] std::string help_text();
// docs/etcd/flags.md.
[[nodiscard]] std::string help_markdown();

}  // namespace aspen::config
